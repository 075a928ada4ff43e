/* SPDX-License-Identifier: MIT
 *
 * worker_pool.c - helpers for request handlers, which run on a fixed pool of
 * worker threads.
 *
 * A waiting handler ties up its worker. These helpers let it check first that
 * enough workers are left for other clients. */
#include <time.h>

#include "http/internal.h"
#include "http/workers/watchdog.h"

bool http_workers_are_scarce(const struct http *http)
{
    const unsigned connections =
        atomic_load_explicit(&http->connections, memory_order_relaxed);

    return connections * 8 > http->settings.worker_count * 7;
}

bool http_sleep_before_retry(const struct http *http, uint64_t until_ns)
{
    const struct timespec pause = {.tv_nsec = 50000000};

    if (net_clock_ns() >= until_ns || !atomic_load(&http->serving)) {
        return false;
    }
    (void)nanosleep(&pause, NULL);
    return true;
}

void request_extend_deadline(struct http_request *request, uint32_t factor)
{
    const uint64_t timeout_ns =
        request->http->settings.request_timeout_ms * NS_PER_MS;
    struct watchdog_slot *slot = mg_get_thread_pointer(request->connection);

    request->deadline_ns = net_clock_ns() + factor * timeout_ns;
    watchdog_set_read_deadline(slot, 0);
    watchdog_set_write_deadline(slot, request->deadline_ns + timeout_ns);
}

void http_warn_rate_limited(const struct http *http,
                            atomic_uint_fast64_t *warned_ns,
                            const char *message)
{
    /* Load the time of the last warning before reading the clock. Otherwise
     * another thread could store a time later than `now`, and `now - warned`
     * would wrap around. */
    uint64_t warned = atomic_load(warned_ns);
    const uint64_t now = net_clock_ns();

    if (http->settings.warn != NULL &&
        (warned == 0 || now - warned >= 60 * NS_PER_S) &&
        atomic_compare_exchange_strong(warned_ns, &warned, now)) {
        http->settings.warn(message);
    }
}
