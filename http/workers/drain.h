/* SPDX-License-Identifier: MIT
 *
 * drain.h - closes all client connections before civetweb, the HTTP library, is
 * stopped.
 *
 * There are two reasons for this order. First, civetweb sends nothing after
 * mg_stop(), not even finished responses. Second, an open connection can delay
 * mg_stop() by two seconds. */
#ifndef HTTP_WORKERS_DRAIN_H
#define HTTP_WORKERS_DRAIN_H

#include "http/internal.h"

/* If all worker threads are busy, closes unused connections to free workers for
 * other clients. A connection is unused if it is at least a second old and its
 * client has sent nothing. Any thread may call this. */
void drain_silent_connections(struct http *http);

/* drain_connections() closes all client connections at shutdown. First it stops
 * accepting new ones. Then it keeps responding on open connections for a grace
 * period, by default HTTP_DRAIN_MS. Finally it shuts down the connections that
 * remain.
 *
 * By default, all this takes less than a second. Call it from the thread that
 * stops the server. */
enum { HTTP_DRAIN_MS = 300 };
void drain_connections(struct http *http);

#endif
