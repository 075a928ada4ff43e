/* SPDX-License-Identifier: MIT
 *
 * baseline_http.c - measures the HTTP library (civetweb) with a handler that
 * does nothing. */
#include <civetweb.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "cmd/raftbench/baseline.h"
#include "cmd/raftbench/load.h"

struct empty_server {
    struct mg_context *civetweb;
    char host[32];
};

/* Responds to a GET with a fixed value, and to other requests with an empty
 * body.
 *
 * The request body is never read. If the body arrived together with the
 * headers, the HTTP library (civetweb) skips it and keeps the connection
 * open. */
static int respond(struct mg_connection *connection)
{
    static const char written[] = "HTTP/1.1 200 OK\r\n"
                                  "Content-Length: 0\r\n\r\n";
    static const char value[] =
        "HTTP/1.1 200 OK\r\n"
        "Content-Length: 64\r\n\r\n"
        "0000000000000001................................................";
    const bool reads =
        mg_get_request_info(connection)->request_method[0] == 'G';

    mg_write(connection, reads ? value : written,
             (reads ? sizeof(value) : sizeof(written)) - 1);
    return 200;
}

struct empty_server *empty_server_start(uint32_t port_number)
{
    /* Respond from the begin_request callback of the HTTP library (civetweb),
     * as raftd does. An ordinary handler would be slower, because civetweb
     * first looks for password files to see whether the URL needs
     * authentication. */
    const struct mg_callbacks callbacks = {.begin_request = respond};
    char listen[32];
    const char *options[] = {"listening_ports",
                             listen,
                             "num_threads",
                             "300",
                             "enable_keep_alive",
                             "yes",
                             "keep_alive_timeout_ms",
                             "10000",
                             "tcp_nodelay",
                             "1",
                             NULL};
    struct empty_server *server = calloc(1, sizeof(*server));
    struct mg_server_port port[1];

    if (server == NULL) {
        return NULL;
    }
    snprintf(listen, sizeof(listen), "127.0.0.1:%" PRIu32, port_number);
    mg_init_library(0);
    server->civetweb = mg_start(&callbacks, NULL, options);
    if (server->civetweb == NULL ||
        mg_get_server_ports(server->civetweb, 1, port) != 1) {
        empty_server_stop(server);
        return NULL;
    }
    snprintf(server->host, sizeof(server->host), "127.0.0.1:%d", port[0].port);
    return server;
}

void empty_server_stop(struct empty_server *server)
{
    if (server == NULL) {
        return;
    }
    if (server->civetweb != NULL) {
        mg_stop(server->civetweb);
    }
    mg_exit_library();
    free(server);
}

bool baseline_http(struct baseline *c, struct empty_server *server,
                   uint32_t connection_count)
{
    const struct load_settings settings = {.protocol = PROTOCOL_RAFT,
                                           .connection_count = connection_count,
                                           .duration_ms = c->duration_ms,
                                           .timeout_ms = 5000,
                                           .write_percent = 100,
                                           .key_count = connection_count,
                                           .value_bytes = 64,
                                           .key_prefix = "ceiling-"};
    struct targets targets = {0};
    struct load_result *result = calloc(1, sizeof(*result));
    const bool ran = result != NULL &&
                     targets_add(&targets, server->host, c->error) == 0 &&
                     load_run(&settings, &targets, result);

    if (ran) {
        *c->stats = result->writes;
        c->measured_ns = result->measured_ns;
    } else {
        snprintf(c->error, sizeof(c->error),
                 "could not measure the speed of the HTTP library (civetweb): "
                 "its load test failed");
    }
    if (result != NULL) {
        load_free(result);
    }
    free(result);
    return ran;
}
