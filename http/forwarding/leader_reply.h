/* SPDX-License-Identifier: MIT
 *
 * leader_reply.h - reads the response to a request that was forwarded over
 * HTTP, and relays it to the client. The response is untrusted input.
 *
 * A small response is read whole, so that the request can be retried if it is
 * cut short. A large one passes through a small buffer, so that hundreds of
 * them do not fill the follower's memory.
 *
 * Functions run on the request's worker thread.
 */
#ifndef HTTP_FORWARDING_LEADER_REPLY_H
#define HTTP_FORWARDING_LEADER_REPLY_H

#include "http/client/http_conn.h"
#include "http/client/response_headers.h"
#include "http/internal.h"
#include "http/response/errors.h"

struct leader_reply {
    struct response_headers headers;
    /* The raw headers and as much of the body as has been read, followed by a
     * NUL. The caller frees it. */
    uint8_t *bytes;
    size_t byte_count;
    bool is_complete; /* nothing of the response is left to read */
};

/* Reads a response, or the start of a large one, into *reply, which must be
 * zeroed. Returns false if it is malformed, is a proxy's 5xx, or does not
 * arrive in time. */
bool leader_reply_read(struct leader_reply *reply,
                       const struct http_conn *from);

/* Returns the outcome that an error response reports. */
enum error_outcome leader_reply_outcome(const struct leader_reply *reply);

/* Sends the response to the client, reading the rest of it from `from`, and
 * returns its status. If the rest does not arrive, closes the client's
 * connection, so that the client sees a body shorter than Content-Length. */
int leader_reply_relay(struct leader_reply *reply, struct http_conn *from,
                       struct http_request *request);

#endif
