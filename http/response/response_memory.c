/* SPDX-License-Identifier: MIT
 *
 * response_memory.c - the budget for large responses, and the line of requests
 * that wait for it.
 */
#include "http/response/response_memory.h"

#include "http/workers/watchdog.h"

struct memory_waiter {
    struct memory_waiter *next;
    size_t bytes;
    bool is_in_line;
    bool is_granted;
    pthread_cond_t left_line;
};

/* Takes waiters out of the line, oldest first, until one does not fit. Once the
 * server is stopping, those that do not fit leave without memory. The caller
 * holds the lock. */
static void advance_line(struct http *http)
{
    struct response_memory *memory = &http->response_memory;

    while (memory->first != NULL) {
        struct memory_waiter *waiter = memory->first;

        if (memory->reserved_bytes == 0 ||
            memory->reserved_bytes + waiter->bytes <=
                http->settings.max_response_memory_bytes) {
            memory->reserved_bytes += waiter->bytes;
            waiter->is_granted = true;
        } else if (atomic_load(&http->serving)) {
            return;
        }
        memory->first = waiter->next;
        memory->waiter_count--;
        waiter->is_in_line = false;
        (void)pthread_cond_signal(&waiter->left_line);
    }
}

bool response_memory_reserve(struct http_request *request, size_t bytes)
{
    struct response_memory *memory = &request->http->response_memory;
    struct memory_waiter waiter = {.bytes = bytes, .is_in_line = true};

    response_memory_shrink(request, 0);
    if (pthread_cond_init(&waiter.left_line, NULL) != 0) {
        return false;
    }
    (void)pthread_mutex_lock(&memory->lock);
    *(memory->first != NULL ? &memory->last->next : &memory->first) = &waiter;
    memory->last = &waiter;
    memory->waiter_count++;
    advance_line(request->http);
    const bool must_wait = waiter.is_in_line;

    if (must_wait) {
        watchdog_set_write_deadline(mg_get_thread_pointer(request->connection),
                                    0);
    }
    while (waiter.is_in_line) {
        (void)pthread_cond_wait(&waiter.left_line, &memory->lock);
    }
    (void)pthread_mutex_unlock(&memory->lock);
    (void)pthread_cond_destroy(&waiter.left_line);
    if (must_wait) {
        request_extend_deadline(request, 1);
    }
    request->reserved_bytes = waiter.is_granted ? bytes : 0;
    return waiter.is_granted;
}

void response_memory_shrink(struct http_request *request, size_t bytes)
{
    struct response_memory *memory = &request->http->response_memory;

    if (request->reserved_bytes <= bytes) {
        return;
    }
    (void)pthread_mutex_lock(&memory->lock);
    memory->reserved_bytes -= request->reserved_bytes - bytes;
    advance_line(request->http);
    (void)pthread_mutex_unlock(&memory->lock);
    request->reserved_bytes = bytes;
}

enum kv_found response_memory_get_value(struct http_request *request,
                                        const uint8_t *key, size_t key_bytes,
                                        struct kv_value *value)
{
    /* Our copy, cJSON's copy, and up to six characters per escaped byte. */
    enum { COPIES = 8 };
    size_t max_bytes = HTTP_SMALL_RESPONSE_BYTES;

    for (;;) {
        const enum kv_found found =
            kv_get_up_to(request->http->kv, key, key_bytes, max_bytes, value);

        if (found != KV_NO_MEMORY || value->byte_count <= max_bytes) {
            return found;
        }
        /* The value may grow while we wait, and then we must wait again. */
        max_bytes = value->byte_count;
        if (!response_memory_reserve(request, COPIES * max_bytes)) {
            return KV_NO_MEMORY;
        }
    }
}

int response_memory_write(struct http_request *request, const void *bytes,
                          size_t byte_count)
{
    if (request->reserved_bytes == 0) {
        return mg_write(request->connection, bytes, byte_count);
    }
    struct watchdog_slot *slot = mg_get_thread_pointer(request->connection);

    watchdog_set_stall_time(
        slot, net_clock_ns() + request->http->stalled_after_ms * NS_PER_MS);
    const int written = mg_write(request->connection, bytes, byte_count);

    watchdog_set_stall_time(slot, 0);
    return written;
}

unsigned response_memory_waiter_count(struct http *http)
{
    (void)pthread_mutex_lock(&http->response_memory.lock);
    const unsigned count = http->response_memory.waiter_count;

    (void)pthread_mutex_unlock(&http->response_memory.lock);
    return count;
}

void response_memory_wake_all(struct http *http)
{
    (void)pthread_mutex_lock(&http->response_memory.lock);
    advance_line(http);
    (void)pthread_mutex_unlock(&http->response_memory.lock);
}
