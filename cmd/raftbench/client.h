/* SPDX-License-Identifier: MIT
 *
 * client.h - a load-generating client with many keep-alive connections, each
 * with one request in flight.
 *
 * The client is closed-loop: a connection sends its next request when the
 * previous response arrives. It uses one thread, non-blocking sockets and
 * poll() to keep its overhead low, because it shares the CPUs with the servers
 * under test. */
#ifndef RAFTBENCH_CLIENT_H
#define RAFTBENCH_CLIENT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cmd/raftbench/http_message.h"
#include "cmd/raftbench/target.h"

enum { CLIENT_MAX_CONNECTIONS = 1000, CLIENT_SPREAD = TARGETS_MAX };

enum client_outcome {
    CLIENT_RESPONDED = 1, /* a response other than a redirect arrived */
    /* Connecting failed, so the request was never sent. */
    CLIENT_CONNECT_FAILED,
    CLIENT_TIMEOUT, /* no response arrived in time */
    /* The connection closed before the response was complete. */
    CLIENT_CLOSED,
    /* The response was malformed, or redirected to an unusable address. */
    CLIENT_MALFORMED,
    CLIENT_TOO_MANY_REDIRECTS /* redirected more than five times */
};

struct client_result {
    enum client_outcome outcome;
    int status; /* the HTTP status, for CLIENT_RESPONDED */
    /* True if the response's Raft-Outcome header says that the request had no
     * effect. */
    bool is_not_executed;
    /* The response body, for CLIENT_RESPONDED. It is valid only during the
     * done() callback. */
    const char *body;
    size_t body_bytes;
    uint64_t started_ns; /* when the request was first sent */
    uint64_t ended_ns;
    size_t target; /* the index of the last server tried */
};

/* The callbacks that generate requests and consume their results. */
struct client_workload {
    void *self;
    /* Fills in a connection's next request. The request's body buffer has room
     * for body_capacity bytes. Returns false if the connection has no more
     * requests to send. */
    bool (*next)(void *self, uint32_t connection,
                 struct client_request *request);
    void (*done)(void *self, uint32_t connection,
                 const struct client_result *result);
};

struct client_settings {
    /* The servers. Following a redirect may add to this list. */
    struct targets *targets;
    /* The part of `targets` that the connections use: target_count servers,
     * from index first_target on. After a failure, a connection moves on to the
     * next of these servers. */
    size_t first_target;
    size_t target_count;
    /* The index of the server that all connections start with, or CLIENT_SPREAD
     * to distribute them evenly. */
    size_t start_target;
    /* If true, a connection sends every new request to the server that it
     * started with. If false, it stays with the server that a redirect or a
     * failure led it to. */
    bool forget_redirects;
    uint32_t connection_count;
    uint32_t timeout_ms;
    uint32_t pause_ms; /* the pause after each response, or 0 for none */
    size_t body_capacity;
};

/* Runs the workload until next() has returned false for every connection. After
 * a failure or a 5xx status, a connection waits 10 ms and moves to the next
 * server. Returns false, with errno set, if allocation or poll() fails. */
bool client_run(const struct client_settings *settings,
                const struct client_workload *work);

#endif
