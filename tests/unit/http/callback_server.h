/* SPDX-License-Identifier: MIT
 *
 * callback_server.h - an HTTP server whose responses the test writes itself. */
#ifndef TESTS_HTTP_CALLBACK_SERVER_H
#define TESTS_HTTP_CALLBACK_SERVER_H

#include <civetweb.h>

/* Listens on a free loopback port, and stores it in *port. `respond` runs on
 * the server's threads, and returns 1. Stop the server with mg_stop(). */
struct mg_context *callback_server_start(int (*respond)(struct mg_connection *),
                                         int *port);

/* Responds as a server does, with the header Raft-Index. */
void callback_server_send(struct mg_connection *connection, int status,
                          const char *body);

#endif
