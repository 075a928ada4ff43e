/* SPDX-License-Identifier: MIT
 *
 * conn_pool.c - a list of idle HTTPS connections, oldest first. */
#include "http/https/conn_pool.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>

#include "http/internal.h"

struct idle_conn {
    struct stream stream;
    char address[HTTP_ADDRESS_BYTES];
    uint64_t until_ns;
};

struct conn_pool {
    uint32_t idle_ms;
    pthread_mutex_t lock; /* guards the remaining fields */
    size_t count;
    struct idle_conn idle[CONN_POOL_MAX_IDLE];
};

struct conn_pool *conn_pool_create(uint32_t idle_ms)
{
    struct conn_pool *pool = calloc(1, sizeof(*pool));

    if (pool != NULL) {
        pool->idle_ms = idle_ms;
        (void)pthread_mutex_init(&pool->lock, NULL);
    }
    return pool;
}

void conn_pool_destroy(struct conn_pool *pool)
{
    if (pool != NULL) {
        conn_pool_expire(pool, UINT64_MAX);
        (void)pthread_mutex_destroy(&pool->lock);
        free(pool);
    }
}

/* The caller holds the lock. */
static struct stream remove_at(struct conn_pool *pool, size_t index)
{
    const struct stream stream = pool->idle[index].stream;

    pool->count--;
    memmove(&pool->idle[index], &pool->idle[index + 1],
            (pool->count - index) * sizeof(pool->idle[0]));
    return stream;
}

void conn_pool_expire(struct conn_pool *pool, uint64_t now)
{
    (void)pthread_mutex_lock(&pool->lock);
    while (pool->count > 0 && now >= pool->idle[0].until_ns) {
        struct stream stream = remove_at(pool, 0);

        stream_close(&stream);
    }
    (void)pthread_mutex_unlock(&pool->lock);
}

/* Takes the newest idle connection to `address`, so that those we do not need
 * expire. Returns false if there is none. */
static bool take_newest(struct conn_pool *pool, const char *address,
                        struct stream *stream)
{
    bool is_found = false;

    (void)pthread_mutex_lock(&pool->lock);
    for (size_t i = pool->count; i-- > 0 && !is_found;) {
        is_found = strcmp(pool->idle[i].address, address) == 0;
        if (is_found) {
            *stream = remove_at(pool, i);
        }
    }
    (void)pthread_mutex_unlock(&pool->lock);
    return is_found;
}

/* An idle connection has input only if the server has closed it. */
static bool is_still_open(const struct stream *stream)
{
    struct pollfd input = {.fd = stream->fd, .events = POLLIN};

    return !stream_has_buffered_input(stream) && poll(&input, 1, 0) == 0;
}

bool conn_pool_take(struct conn_pool *pool, struct http_conn *conn,
                    const char *address)
{
    if (conn->https == NULL) {
        return false;
    }
    conn->keeps_alive = true;
    conn_pool_expire(pool, net_clock_ns());
    while (take_newest(pool, address, &conn->stream)) {
        if (is_still_open(&conn->stream)) {
            return true;
        }
        stream_close(&conn->stream);
    }
    return false;
}

void conn_pool_put(struct conn_pool *pool, struct http_conn *conn,
                   const char *address)
{
    if (conn->keeps_alive) {
        (void)pthread_mutex_lock(&pool->lock);
        if (pool->count < CONN_POOL_MAX_IDLE) {
            struct idle_conn *idle = &pool->idle[pool->count++];

            idle->stream = conn->stream;
            idle->until_ns = net_clock_ns() + pool->idle_ms * NS_PER_MS;
            (void)snprintf(idle->address, sizeof(idle->address), "%s", address);
            conn->stream = (struct stream){.fd = -1};
        }
        (void)pthread_mutex_unlock(&pool->lock);
    }
    http_conn_close(conn);
}
