/* SPDX-License-Identifier: MIT
 *
 * http_message.c - formats HTTP/1.1 requests, and parses HTTP and Redis
 * responses.
 *
 * Every response is validated, because a load generator that misreads responses
 * produces meaningless results. */
#include "cmd/raftbench/http_message.h"

#include <stdio.h>
#include <string.h>

static const char *added = "";

void client_request_add_header(const char *line)
{
    added = line;
}

size_t client_request_format_headers(const struct client_request *request,
                                     const char *host,
                                     char headers[CLIENT_HEADER_BYTES])
{
    int written = 0;

    if (request->body_bytes > 0) {
        written = snprintf(headers, CLIENT_HEADER_BYTES,
                           "%s %s HTTP/1.1\r\nHost: %s\r\n%s"
                           "Content-Type: application/json\r\n"
                           "Content-Length: %zu\r\n\r\n",
                           request->method, request->path, host, added,
                           request->body_bytes);
    } else {
        written = snprintf(headers, CLIENT_HEADER_BYTES,
                           "%s %s HTTP/1.1\r\nHost: %s\r\n%s\r\n",
                           request->method, request->path, host, added);
    }
    return (size_t)written;
}

/* Parses a length. Returns false if it is invalid or exceeds
 * RESPONSE_MAX_BYTES. */
static bool parse_length(const char *text, size_t bytes, size_t base,
                         size_t *length)
{
    uint64_t number = 0;

    if (!response_headers_parse_number(text, bytes, base, &number) ||
        number > RESPONSE_MAX_BYTES) {
        return false;
    }
    *length = (size_t)number;
    return true;
}

/* Parses a chunked HTTP body. If `move` is true, also joins the chunks into one
 * contiguous body, in place. That destroys the chunk headers, so pass true only
 * once the whole body has arrived. */
static enum response_state parse_chunks(char *body, size_t bytes, bool move,
                                        struct response *out)
{
    size_t at = 0;
    size_t moved = 0;

    for (;;) {
        const char *line_end = memchr(body + at, '\n', bytes - at);
        size_t size = 0;

        if (line_end == NULL) {
            return bytes - at > 64 ? RESPONSE_INVALID : RESPONSE_INCOMPLETE;
        }
        const size_t line_bytes = (size_t)(line_end - (body + at));
        if (line_bytes < 2 || line_end[-1] != '\r' ||
            !parse_length(body + at, line_bytes - 1, 16, &size)) {
            return RESPONSE_INVALID;
        }
        at += line_bytes + 1;
        if (bytes - at < size + 2) {
            return RESPONSE_INCOMPLETE;
        }
        if (memcmp(body + at + size, "\r\n", 2) != 0) {
            return RESPONSE_INVALID;
        }
        if (move) {
            memmove(body + moved, body + at, size);
        }
        moved += size;
        at += size + 2;
        if (size == 0) {
            out->body_bytes = moved;
            out->total_bytes += at;
            return RESPONSE_COMPLETE;
        }
    }
}

static enum response_state parse_body(char *body, size_t here, bool ended,
                                      struct response *out)
{
    struct response_headers *headers = &out->headers;

    out->body = body;
    if (headers->status == 204 || headers->status == 304) {
        return RESPONSE_COMPLETE;
    }
    if (headers->is_chunked) {
        struct response trial = *out;
        const enum response_state state =
            parse_chunks(body, here, false, &trial);

        if (state == RESPONSE_COMPLETE) {
            return parse_chunks(body, here, true, out);
        }
        return ended ? RESPONSE_INVALID : state;
    }
    if (!headers->has_length && !ended) {
        /* Without a Content-Length, the body extends until the connection
         * closes. */
        return RESPONSE_INCOMPLETE;
    }
    out->body_bytes = headers->has_length ? (size_t)headers->length : here;
    out->total_bytes += out->body_bytes;
    headers->keep_alive = headers->keep_alive && headers->has_length;
    if (here >= out->body_bytes) {
        return RESPONSE_COMPLETE;
    }
    return ended ? RESPONSE_INVALID : RESPONSE_INCOMPLETE;
}

enum response_state response_parse(char *text, size_t bytes, bool ended,
                                   struct response *out)
{
    *out = (struct response){0};
    const enum headers_state state =
        response_headers_parse(text, bytes, &out->headers);

    if (state == HEADERS_INCOMPLETE && !ended) {
        return RESPONSE_INCOMPLETE;
    }
    if (state != HEADERS_COMPLETE || out->headers.length > RESPONSE_MAX_BYTES) {
        return RESPONSE_INVALID;
    }
    out->total_bytes = out->headers.bytes;
    return parse_body(text + out->headers.bytes, bytes - out->headers.bytes,
                      ended, out);
}

/* Parses a Redis bulk string such as "$5\r\nhello\r\n", or "$-1\r\n" for a
 * missing value. On entry, out->total_bytes is the length of the first line. */
static enum response_state parse_value(const char *text, size_t bytes,
                                       struct response *out)
{
    const size_t line_bytes = out->total_bytes;

    if (line_bytes == 5 && memcmp(text, "$-1\r", 4) == 0) {
        out->headers.status = 404;
        return RESPONSE_COMPLETE;
    }
    if (line_bytes < 4 ||
        !parse_length(text + 1, line_bytes - 3, 10, &out->body_bytes)) {
        return RESPONSE_INVALID;
    }
    out->body = text + line_bytes;
    out->total_bytes += out->body_bytes + 2;
    return bytes >= out->total_bytes ? RESPONSE_COMPLETE : RESPONSE_INCOMPLETE;
}

enum response_state redis_parse(const char *text, size_t bytes, bool ended,
                                struct response *out)
{
    const char *end = bytes > 0 ? memchr(text, '\n', bytes) : NULL;
    enum response_state state = RESPONSE_INCOMPLETE;

    *out = (struct response){.headers = {.status = 200, .keep_alive = true}};
    if (end != NULL) {
        out->total_bytes = (size_t)(end - text) + 1;
        out->headers.status = text[0] == '-' ? 500 : 200;
        state = text[0] == '$' ? parse_value(text, bytes, out)
                : text[0] == '+' || text[0] == '-' ? RESPONSE_COMPLETE
                                                   : RESPONSE_INVALID;
    }
    return state == RESPONSE_INCOMPLETE && ended ? RESPONSE_INVALID : state;
}

bool location_split(const char *location, char *host, size_t host_bytes,
                    char *path, size_t path_bytes)
{
    static const char scheme[] = "http://";
    const size_t scheme_bytes = sizeof(scheme) - 1;

    if (strncmp(location, scheme, scheme_bytes) != 0) {
        return false;
    }
    const char *start = location + scheme_bytes;
    const size_t n = strcspn(start, "/");
    if (n == 0 || n >= host_bytes || strlen(start + n) >= path_bytes) {
        return false;
    }
    snprintf(host, host_bytes, "%.*s", (int)n, start);
    snprintf(path, path_bytes, "%s", start[n] == '/' ? start + n : "/");
    return true;
}
