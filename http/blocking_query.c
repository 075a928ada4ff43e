/* SPDX-License-Identifier: MIT
 *
 * blocking_query.c - blocking queries (long polls): reads that wait until a key
 * changes.
 *
 * Never call a kv_*() function while holding blocking_queries_lock. That could
 * deadlock, because on_change() takes this lock while the key-value map's lock
 * is held. */
#include "http/blocking_query.h"

#include "net/replica/threads.h"

struct blocking_query {
    struct http *http;
    struct kv_watch watch;
    /* The remaining fields are guarded by http->blocking_queries_lock. */
    /* The next newer query in the list. */
    struct blocking_query *next;
    /* The address of the pointer to this query in the list. It is used to
     * unlink the query, and is NULL afterwards. */
    struct blocking_query **link;
    pthread_cond_t woken;
};

static void enqueue(struct blocking_query *query)
{
    struct http *http = query->http;

    (void)pthread_mutex_lock(&http->blocking_queries_lock);
    query->link = http->blocking_queries_tail;
    *query->link = query;
    http->blocking_queries_tail = &query->next;
    http->blocking_query_count++;
    (void)pthread_mutex_unlock(&http->blocking_queries_lock);
}

static void wake_locked(struct blocking_query *query)
{
    struct http *http = query->http;

    if (query->link != NULL) {
        *query->link = query->next;
        *(query->next != NULL ? &query->next->link
                              : &http->blocking_queries_tail) = query->link;
        query->link = NULL;
        http->blocking_query_count--;
        (void)pthread_cond_signal(&query->woken);
    }
}

static void on_change(void *self)
{
    struct blocking_query *query = self;

    (void)pthread_mutex_lock(&query->http->blocking_queries_lock);
    wake_locked(query);
    (void)pthread_mutex_unlock(&query->http->blocking_queries_lock);
}

static void sleep_until_woken(struct blocking_query *query, uint64_t until_ns)
{
    struct http *http = query->http;

    (void)pthread_mutex_lock(&http->blocking_queries_lock);
    while (query->link != NULL && atomic_load(&http->serving) &&
           thread_wait_until(&query->woken, &http->blocking_queries_lock,
                             until_ns)) {
    }
    wake_locked(query);
    (void)pthread_mutex_unlock(&http->blocking_queries_lock);
}

void blocking_query_wait(struct http *http, const struct kv_range *range,
                         raft_index after, uint64_t until_ns)
{
    struct blocking_query query = {.http = http,
                                   .watch = {.range = *range,
                                             .after = after,
                                             .changed = on_change,
                                             .self = &query}};

    if (thread_condition_init(&query.woken) != 0) {
        /* The condition variable could not be created, so return without
         * waiting. An early return is harmless, because the client simply
         * repeats its query. */
        return;
    }
    enqueue(&query);
    blocking_query_free_workers(http);
    kv_watch_begin(http->kv, &query.watch);
    /* Register for change notifications first, and only then check whether the
     * keys have already changed. In the other order, a change between the two
     * steps would be missed. */
    const bool has_changed = kv_read(http->kv, range, NULL, NULL) > after;

    sleep_until_woken(&query, has_changed ? 0 : until_ns);
    kv_watch_end(http->kv, &query.watch);
    (void)pthread_cond_destroy(&query.woken);
}

size_t blocking_query_wake_oldest(struct http *http, size_t count)
{
    size_t woken = 0;

    (void)pthread_mutex_lock(&http->blocking_queries_lock);
    for (; http->blocking_queries != NULL && woken < count; woken++) {
        wake_locked(http->blocking_queries);
    }
    (void)pthread_mutex_unlock(&http->blocking_queries_lock);
    return woken;
}

void blocking_query_free_workers(struct http *http)
{
    const unsigned workers = http->settings.worker_count;

    if (atomic_load(&http->connections) < workers) {
        return;
    }
    const size_t woken = blocking_query_wake_oldest(http, workers / 8 + 1);

    if (woken > 0 && http->settings.warn != NULL &&
        !atomic_exchange(&http->warned_of_few_workers, true)) {
        http->settings.warn(
            "all HTTP workers are busy, so requests that wait for a key to "
            "change are being cut short: raise --http-workers to about 1.25 "
            "times the number of client connections");
    }
}
