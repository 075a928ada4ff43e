/* SPDX-License-Identifier: MIT
 *
 * proxy.h - handles responses that a proxy or another web server sends in
 * raftd's place. Any thread may call these functions. */
#ifndef RAFTCTL_PROXY_H
#define RAFTCTL_PROXY_H

#include "cmd/raftctl/ctl.h"
#include "http/client/response_headers.h"

bool proxy_is_html(const struct response_headers *headers);

/* Returns true if a response would pass for the request's result, but is not a
 * server's. `body` holds the first `count` bytes of its body.
 *
 * A response with Raft-Index or X-Consul-Index is always a server's. One with
 * neither may be too: Consul confirms writes that way, and raftd omits both for
 * a client that has not authenticated. */
bool proxy_is_web_page(const struct ctl_request *request,
                       const struct response_headers *headers, const char *body,
                       size_t count);

/* Reduces the text of an error to its first line, in place, and returns the new
 * length. Also masks characters that ctl_fail() would blame on the user's
 * input, unless the error is raftd's, which may really quote that input. */
size_t proxy_trim_error(const struct response_headers *headers, char *text);

#endif
