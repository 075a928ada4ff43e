/* SPDX-License-Identifier: MIT
 *
 * request_checks.h - checks the headers of every request before it reaches a
 * handler.
 */
#ifndef HTTP_ROUTES_REQUEST_CHECKS_H
#define HTTP_ROUTES_REQUEST_CHECKS_H

#include "http/internal.h"

/* The strictness of a route's checks against cross-site requests. Routes on
 * which a malicious web page could do more harm have a higher level. */
enum guard_level {
    /* The route reveals nothing secret, so any Host header is accepted. */
    GUARD_ANY_HOST = 1,
    GUARD_READ,
    GUARD_WRITE,
    /* On this route even a GET changes state, so a mere link or image on
     * another site could trigger the change. */
    GUARD_WRITE_BY_GET
};

/* Validates the request headers, and records the body length and keep-alive
 * preference in *request. Returns 0 if the headers are acceptable. Otherwise
 * sends an error response that closes the connection, and returns its status.
 * Runs on the request's worker thread. */
int guard_check_headers(struct http_request *request, enum guard_level level);

#endif
