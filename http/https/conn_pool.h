/* SPDX-License-Identifier: MIT
 *
 * conn_pool.h - keeps HTTPS connections to other servers open for a moment, so
 * that a follower does not need a TLS handshake for each request it forwards.
 *
 * If a server closed an idle connection just as we sent a write on it, the
 * write's outcome would be unknown. The pool therefore keeps a connection for
 * only half as long as the busiest server does. That also returns the leader's
 * workers promptly, and bounds how long a replaced certificate stays in use.
 *
 * Any thread may call these functions, except the first two. */
#ifndef HTTP_HTTPS_CONN_POOL_H
#define HTTP_HTTPS_CONN_POOL_H

#include "http/client/http_conn.h"

enum { CONN_POOL_MAX_IDLE = 64 };

/* Returns a pool that keeps a connection for `idle_ms`, or NULL if memory runs
 * out. */
struct conn_pool *conn_pool_create(uint32_t idle_ms);

/* Closes the idle connections, and frees the pool. Accepts NULL. */
void conn_pool_destroy(struct conn_pool *pool);

/* Gives `conn` an idle connection to `address`, or returns false if the caller
 * must open one. Either way, it sets conn->keeps_alive for HTTPS. For plain
 * HTTP, it always returns false, and `pool` may be NULL. */
bool conn_pool_take(struct conn_pool *pool, struct http_conn *conn,
                    const char *address);

/* Like http_conn_close(), but keeps an HTTPS connection if there is room. The
 * last response must have been read to its end, and have offered keep-alive. */
void conn_pool_put(struct conn_pool *pool, struct http_conn *conn,
                   const char *address);

/* Closes the connections that have been idle for too long at the time `now`. */
void conn_pool_expire(struct conn_pool *pool, uint64_t now);

#endif
