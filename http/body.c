/* SPDX-License-Identifier: MIT
 *
 * body.c - reads a request body, enforcing its size limits and its deadline.
 *
 * Memory is allocated as bytes arrive, because Content-Length may be a lie. If
 * a body arrives too slowly, the watchdog thread (watchdog.h) shuts down the
 * socket. That interrupts the read. */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "http/body.h"
#include "http/json/json.h"
#include "http/response.h"
#include "http/watchdog.h"

enum { DISCARD_NS = 1000000000 };

const char body_too_large_message[] =
    "the body is over 8 MiB long: split it into smaller requests";

static struct watchdog_slot *slot_of(struct http_request *request)
{
    return mg_get_thread_pointer(request->connection);
}

/* Reserves `bytes` of the memory budget that all request bodies share. Returns
 * false if the budget would be exceeded. */
static bool reserve(struct http *http, struct body *body, size_t bytes)
{
    const size_t before = atomic_fetch_add(&http->parsing_bytes, bytes);

    if (before + bytes > http->settings.max_parsing_bytes) {
        atomic_fetch_sub(&http->parsing_bytes, bytes);
        return false;
    }
    body->reserved += bytes;
    return true;
}

void body_free(struct http_request *request)
{
    struct body *body = &request->body;

    if (body->reserved > 0) {
        atomic_fetch_sub(&request->http->parsing_bytes, body->reserved);
    }
    if (body->bytes != body->small) {
        free(body->bytes);
    }
    body->bytes = NULL;
    body->byte_count = 0;
    body->reserved = 0;
    cJSON_Delete(request->json);
    request->json = NULL;
}

/* An HTTP error that occurred while reading a request body. The caller sends it
 * after freeing the body. A status of 0 means that there was no error. */
struct failure {
    int status;
    const char *reason;
};

static const struct failure success = {0, NULL};

/* Doubles the body buffer, up to `max` bytes plus the terminating NUL. */
static struct failure grow(struct http *http, struct body *body, size_t max)
{
    const size_t twice = body->capacity * 2;
    const size_t capacity = twice > max + 1 ? max + 1 : twice;
    uint8_t *bytes;

    if (!reserve(http, body, capacity - body->reserved)) {
        return (struct failure){
            503, "too many large bodies at one time: the server's memory for "
                 "HTTP request bodies is full, so nothing was done; try again"};
    }
    bytes = realloc(body->bytes == body->small ? NULL : body->bytes, capacity);
    if (bytes == NULL) {
        return (struct failure){503, "out of memory"};
    }
    if (body->bytes == body->small) {
        memcpy(bytes, body->small, body->byte_count);
    }
    body->bytes = bytes;
    body->capacity = capacity;
    return success;
}

/* Reads up to `wanted` bytes of the request body. Normally `wanted` is the
 * Content-Length. For a chunked body, it is the size limit plus one. That extra
 * byte reveals an oversized body. */
static struct failure read_up_to(struct http_request *request, size_t wanted)
{
    struct body *body = &request->body;

    while (body->byte_count < wanted) {
        if (body->byte_count + 1 == body->capacity) {
            const struct failure failure = grow(request->http, body, wanted);

            if (failure.status != 0) {
                return failure;
            }
        }
        const size_t left = wanted - body->byte_count;
        const size_t available = body->capacity - 1 - body->byte_count;
        const int count =
            mg_read(request->connection, body->bytes + body->byte_count,
                    available < left ? available : left);

        if (count == 0 && request->chunked) {
            /* The final chunk has been read. */
            return success;
        }
        if (net_clock_ns() >= request->deadline_ns) {
            return (struct failure){408,
                                    "the body did not come in time: send "
                                    "it faster, or raise --request-timeout"};
        }
        if (count <= 0 && !atomic_load(&request->http->serving)) {
            return (struct failure){503, "shutting down: nothing was done"};
        }
        if (count <= 0) {
            return (struct failure){400,
                                    "the body is shorter than Content-Length, "
                                    "or its chunks are malformed"};
        }
        body->byte_count += (size_t)count;
    }
    return success;
}

static void send_continue(struct http_request *request)
{
    static const char text[] = "HTTP/1.1 100 Continue\r\n\r\n";

    if (request->expects_continue) {
        (void)mg_write(request->connection, text, sizeof(text) - 1);
        request->expects_continue = false;
    }
}

/* Reads the whole body into request->body. Returns 0 on success; otherwise
 * sends an error response and returns its status. */
static int read_bytes(struct http_request *request)
{
    const size_t max = request->http->settings.max_body_bytes;
    struct body *body = &request->body;
    size_t wanted = max + 1;

    body->bytes = body->small;
    body->capacity = sizeof(body->small);
    if (!request->chunked) {
        /* request_checks.c has already checked the Content-Length against the
         * size limit. A request without that header has an empty body (RFC
         * 9112, section 6.3). */
        wanted = request->body_bytes < 0 ? 0 : (size_t)request->body_bytes;
    }
    watchdog_set_read_deadline(slot_of(request), request->deadline_ns);
    send_continue(request);
    struct failure failure = read_up_to(request, wanted);

    if (failure.status == 0 && body->byte_count > max) {
        failure = (struct failure){413, body_too_large_message};
    }
    if (failure.status != 0) {
        /* Free the request body before responding. Otherwise a slow client
         * would tie up that memory while we send the response. */
        body_free(request);
        return respond_error(request, failure.status, failure.reason);
    }
    request->body_read = true;
    body->bytes[body->byte_count] = 0;
    watchdog_set_read_deadline(slot_of(request), 0);
    return 0;
}

/* Sends the error response for a body that is not valid JSON. Routes with the
 * error format ERROR_MESSAGE add the prefix "error binding: " to the message,
 * to match the third-party program raft-example. */
static int reject_json(struct http_request *request, enum body_format format,
                       const struct json_error *error)
{
    const bool is_422 = error->status == 400 ||
                        (format == BODY_SHALLOW_JSON && error->status != 503);
    char reason[JSON_ERROR_BYTES], text[JSON_ERROR_BYTES + 16];
    const char *message = json_format_error(error, request->body.bytes,
                                            request->body.byte_count, reason);

    if (request->error_format != ERROR_MESSAGE) {
        return respond_error(request, error->status, message);
    }
    (void)snprintf(text, sizeof(text), "error binding: %s", message);
    return respond_error(request, is_422 ? 422 : error->status, text);
}

/* Removes the UTF-8 byte order mark that Windows programs put at the start of a
 * file. The mark is not valid JSON, and should not be forwarded to the leader
 * either. */
static void drop_byte_order_mark(struct body *body)
{
    static const char mark[] = "\xef\xbb\xbf";
    const size_t bytes = sizeof(mark) - 1;

    if (strncmp((const char *)body->bytes, mark, bytes) == 0) {
        body->byte_count -= bytes;
        memmove(body->bytes, body->bytes + bytes, body->byte_count + 1);
    }
}

int body_read(struct http_request *request, enum body_format format)
{
    struct body *body = &request->body;
    struct json_error error = {400, "", NULL};

    if (request->body_read) {
        /* An earlier call has already read the body. */
        return 0;
    }
    const int status = read_bytes(request);

    if (status != 0 || format == BODY_BYTES) {
        return status;
    }
    drop_byte_order_mark(body);
    request->json =
        format == BODY_SHALLOW_JSON
            ? json_parse_shallow(body->bytes, body->byte_count, &error)
            : json_parse(body->bytes, body->byte_count, &error);
    return request->json != NULL ? 0 : reject_json(request, format, &error);
}

void body_discard(struct http_request *request)
{
    char ignored[4096];
    const uint64_t until = net_clock_ns() + DISCARD_NS;

    if (request->body_read || request->expects_continue ||
        (request->body_bytes <= 0 && !request->chunked)) {
        /* There is nothing to discard. Either the body is empty or already
         * read, or the client has not sent it and is waiting for "100
         * Continue". */
        return;
    }
    watchdog_set_read_deadline(slot_of(request), until);
    while (mg_read(request->connection, ignored, sizeof(ignored)) > 0 &&
           net_clock_ns() < until) {
    }
    request->body_read = true;
}
