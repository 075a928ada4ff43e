/* SPDX-License-Identifier: MIT
 *
 * response_memory.h - bounds the total memory of large responses.
 *
 * One write can wake hundreds of clients that all want the same megabytes. So a
 * request reserves memory before it builds a response of more than
 * HTTP_SMALL_RESPONSE_BYTES, and waits in line if the budget is used up. Its
 * reservation ends with the request.
 *
 * The wait has no deadline, because the line always moves: every response that
 * holds memory must be sent by its own deadline, and the watchdog disconnects
 * clients that stop reading while others wait.
 *
 * Functions that take a request run on its worker thread.
 */
#ifndef HTTP_RESPONSE_RESPONSE_MEMORY_H
#define HTTP_RESPONSE_RESPONSE_MEMORY_H

#include "http/internal.h"

/* Gives up the request's reservation, and waits for one of `bytes`. One that
 * exceeds the whole budget is granted when there is no other. Returns false if
 * the wait failed, normally because the server is stopping.
 *
 * The caller must hold no lock, and should read its data only afterwards, so
 * that it keeps no old version of the map alive. */
bool response_memory_reserve(struct http_request *request, size_t bytes);

/* Reduces the request's reservation to at most `bytes`. */
void response_memory_shrink(struct http_request *request, size_t bytes);

/* Like kv_get(), but if the value is large, first reserves enough memory to
 * send it as a JSON string. */
enum kv_found response_memory_get_value(struct http_request *request,
                                        const uint8_t *key, size_t key_bytes,
                                        struct kv_value *value);

/* Like mg_write(). If the request has a reservation, the watchdog may end a
 * write that takes longer than http->stalled_after_ms. */
int response_memory_write(struct http_request *request, const void *bytes,
                          size_t byte_count);

/* Returns how many requests are waiting. Any thread may call this. */
unsigned response_memory_waiter_count(struct http *http);

/* Ends all waits, after http->serving has become false. */
void response_memory_wake_all(struct http *http);

#endif
