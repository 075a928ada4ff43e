/* SPDX-License-Identifier: MIT
 *
 * consul.h - helpers shared by the routes under /v1. These routes implement the
 * key-value and session parts of Consul's HTTP API, so that Consul clients work
 * unchanged.
 *
 * Errors are plain text, as in Consul. A follower forwards writes to the
 * leader, and never redirects the client. If there is no leader, it waits
 * briefly for one. All functions run on the request's worker thread. */
#ifndef HTTP_ROUTES_CONSUL_CONSUL_H
#define HTTP_ROUTES_CONSUL_CONSUL_H

#include "http/response/response.h"
#include "http/routes/key_params.h"
#include "http/routes/submit.h"

/* The percent-decoded value of a query parameter. If the value has an invalid %
 * escape or is too long, `text` instead holds as much of the undecoded value as
 * fits. No error is reported at that point; the caller must validate `text`. */
struct consul_param {
    char text[128];
    size_t bytes;
};

/* Returns true if the query has the parameter, with or without a value. Stores
 * the value in *value unless `value` is NULL. */
bool consul_find_param(const struct http_request *request, const char *name,
                       struct consul_param *value);

/* Parses a query parameter as a decimal number from 0 to 2^64 - 1, leaving
 * *number unchanged if the parameter is missing. Returns 0 on success;
 * otherwise sends a 400 response and returns its status. */
int consul_number_param(struct http_request *request, const char *name,
                        uint64_t *number);

/* Parses a duration in Go's syntax, such as "1m30s", "9.998s" or "0". Returns
 * false if the text is not a valid duration. */
bool consul_parse_duration(const char *text, uint64_t *ns);

/* Waits until a Consul read may be served from this server's key-value map, and
 * then returns 0. On failure or forwarding, returns the status of the response
 * that it sent.
 *
 * With ?index=N, it first waits until a key in `range` changes after log index
 * N. ?wait limits that wait, and a NULL `range` skips it. Next, it waits until
 * the map is recent enough for the read's consistency level. */
int consul_blocking_read(struct http_request *request,
                         const struct kv_range *range);

/* Decodes the key from a path of the form /v1/kv/KEY. Returns 0 on success;
 * otherwise sends an error response and returns its status. */
int consul_key_from_path(struct http_request *request, struct key *key,
                         bool may_be_empty);

/* Writes a key and its value as a JSON object in Consul's format. */
void consul_write_pair(FILE *out, const uint8_t *key, size_t key_bytes,
                       const struct kv_value *value);

/* Sends a 200 response whose body is `true` or `false`, and returns 200.
 * `index` is the write's log index, or 0 if nothing was written to the log. */
int consul_respond_bool(struct http_request *request, bool yes, uint64_t index);

#endif
