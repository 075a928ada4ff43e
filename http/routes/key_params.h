/* SPDX-License-Identifier: MIT
 *
 * key_params.h - decodes and validates the key and value of a request.
 *
 * These functions run on the request's worker thread.
 */
#ifndef HTTP_ROUTES_KEY_PARAMS_H
#define HTTP_ROUTES_KEY_PARAMS_H

#include "http/internal.h"

struct key {
    uint8_t bytes[KV_MAX_KEY_BYTES + 1]; /* NUL-terminated */
    size_t byte_count;
};

/* Percent-decodes a key into *key. Returns 0 on success; otherwise sends an
 * error response and returns its status. */
int key_decode(struct http_request *request, const char *from, size_t bytes,
               bool in_query, struct key *key);

/* Like key_decode(), for the key in request->path_suffix. One trailing slash is
 * dropped, so a key that ends in a slash must encode it as %2F. */
int key_from_path_suffix(struct http_request *request, struct key *key);

/* Returns 0 if the operation's key and value are within the size limits;
 * otherwise sends a 413 response and returns its status. */
int key_check_limits(struct http_request *request,
                     const struct kv_operation *put);

#endif
