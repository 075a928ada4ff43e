/* SPDX-License-Identifier: MIT
 *
 * blocking_query.h - blocking queries (long polls): reads that wait until a key
 * changes.
 *
 * Each blocking query occupies a worker thread. When all workers are busy, the
 * oldest queries return early so that other clients can be served. The clients
 * of those queries simply poll again.
 */
#ifndef HTTP_BLOCKING_QUERY_H
#define HTTP_BLOCKING_QUERY_H

#include "http/internal.h"

/* How many queries are woken at a time. */
enum { BLOCKING_QUERY_MAX_TURNS = 4 };

struct blocking_read {
    const struct kv_range *range;
    raft_index after; /* the log index that the client has seen */
    uint64_t wait_ns;
    enum read_level level;
    /* Waits until the map may be read at `level`, and returns 0. Otherwise
     * sends a response and returns its status. */
    int (*barrier)(struct http_request *request, enum read_level level);
};

/* Blocks the request's worker until a key in the range changes after the
 * client's index. The wait also ends after `wait_ns`, at shutdown, when the
 * client leaves, or when other clients need the thread. Returns 0 once the map
 * may be read, or the status of a response that it has sent.
 *
 * Unless the level is stale, two more rules apply. The query fails if this
 * server is cut off. And it does not wait if the client's index is beyond this
 * server's, because the client has probably seen data that no longer exists. */
int blocking_query_wait(struct http_request *request,
                        const struct blocking_read *read);

/* Returns true if this server is out of touch with its cluster, as
 * net/server/status/health.c defines it. Any thread may call this. */
bool blocking_query_is_cut_off(const struct http *http, uint64_t now_ns);

/* If this server is cut off, makes the waiting queries fail, except for stale
 * reads. The watchdog thread calls this, so that it also works while the event
 * loop hangs. */
void blocking_query_fail_if_cut_off(struct http *http);

/* Ends the query's wait, if it is waiting. Any thread may call this. */
void blocking_query_wake(struct blocking_query *query);

/* Ends the wait of up to `count` blocking queries (reads that wait for a key to
 * change), oldest first. Returns how many it woke. Any thread may call this. */
size_t blocking_query_wake_oldest(struct http *http, size_t count);

/* Frees about an eighth of the worker threads if all of them are busy. It does
 * so by waking the oldest reads that are waiting for a key to change. Logs a
 * warning the first time.
 *
 * Workers call this whenever they accept a connection or start such a read. */
void blocking_query_free_workers(struct http *http);

#endif
