/* SPDX-License-Identifier: MIT
 *
 * body.h - reads a request body, enforcing its size limits and its deadline.
 *
 * Call these functions on the request's worker thread.
 */
#ifndef HTTP_BODY_H
#define HTTP_BODY_H

#include "http/internal.h"

/* How a request body is read and parsed. */
enum body_format {
    BODY_UNREAD = 0,
    BODY_BYTES,
    BODY_JSON,
    /* Like BODY_JSON, but an empty body is valid, and leaves request->json
     * NULL. */
    BODY_OPTIONAL_JSON,
    /* Parse the body as a JSON object, but leave its non-string values as raw
     * text; see json_parse_shallow(). */
    BODY_SHALLOW_JSON
};

/* Reads the whole body into request->body. Unless the format is BODY_BYTES,
 * also parses it into request->json. Returns 0 on success; otherwise sends an
 * error response and returns its status. routes.c frees the body and the JSON
 * after the handler returns. */
int body_read(struct http_request *request, enum body_format format);

/* Frees request->body and request->json. Calling it twice is harmless. */
void body_free(struct http_request *request);

/* Reads and discards the rest of the request body, for at most one second. Call
 * it after sending the response: closing a socket with unread data resets the
 * connection, and the client could lose the response. */
void body_discard(struct http_request *request);

#endif
