/* SPDX-License-Identifier: MIT
 *
 * gate.h - decides which requests a server with a relay (relay.h) accepts, and
 * tells their handlers who the client is.
 *
 * A request is rejected before it is routed if
 *
 * - its connection did not begin with the relay's greeting;
 * - it came over plain HTTP, and the server requires HTTPS; or
 * - the server requires a client certificate, and the client has none. Health
 *   checks are exempt, because load balancers and Kubernetes cannot present
 *   one. */
#ifndef HTTP_HTTPS_GATE_H
#define HTTP_HTTPS_GATE_H

#include "http/internal.h"

/* Returns the civetweb callbacks for a server with a relay. They apply the
 * checks above, and otherwise act like http_callbacks. */
struct mg_callbacks gate_callbacks(void);

/* Returns the server's certificates if the request came over HTTPS, and NULL
 * otherwise. Pass the result on when contacting another server on the request's
 * behalf, so that the request keeps its scheme. */
struct https *request_https(const struct http_request *request);

/* Returns the IP address of the request's client, with or without a relay. */
const char *request_client_host(const struct http_request *request);

#endif
