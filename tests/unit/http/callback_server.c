/* SPDX-License-Identifier: MIT
 *
 * callback_server.c - starts civetweb with a single callback. */
#include "tests/unit/http/callback_server.h"

#include <string.h>

#include "tests/t.h"

struct mg_context *callback_server_start(int (*respond)(struct mg_connection *),
                                         int *port)
{
    const char *options[] = {"listening_ports", "127.0.0.1:0", "num_threads",
                             "2", NULL};
    const struct mg_callbacks callbacks = {.begin_request = respond};
    struct mg_context *server = mg_start(&callbacks, NULL, options);
    struct mg_server_port listener;

    assert_int_equal(mg_get_server_ports(server, 1, &listener), 1);
    *port = listener.port;
    return server;
}

void callback_server_send(struct mg_connection *connection, int status,
                          const char *body)
{
    mg_printf(connection,
              "HTTP/1.1 %d Test\r\nRaft-Index: 1\r\n"
              "Content-Length: %zu\r\n\r\n%s",
              status, strlen(body), body);
}
