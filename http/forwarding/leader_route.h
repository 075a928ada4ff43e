/* SPDX-License-Identifier: MIT
 *
 * leader_route.h - decides how a follower serves a request that needs the
 * leader, and who retries the request if the leader changes.
 *
 * Functions run on the request's worker thread.
 */
#ifndef HTTP_FORWARDING_LEADER_ROUTE_H
#define HTTP_FORWARDING_LEADER_ROUTE_H

#include "http/internal.h"

/* What a follower needs from the leader. */
enum leader_need {
    /* A read index, or the commitment of a write. The follower can then build
     * the response itself. */
    NEED_LOG_INDEX,
    /* The whole response. Either it depends on state that only the leader is
     * sure to have, or the Raft connection has already failed. */
    NEED_RESPONSE
};

enum leader_route {
    /* Redirect the client to the leader. */
    ROUTE_REDIRECT,
    /* Send only the write, or a ReadIndex query, over the Raft connection
     * (net/server/forwarding.h). */
    ROUTE_RAFT_CONNECTION,
    /* Send the whole request over HTTP, and relay the response (forward.h). All
     * of the leader's error responses reach the client this way. */
    ROUTE_HTTP,
    /* Fail. Another follower has forwarded the request here, and forwarding it
     * again could send it in circles. */
    ROUTE_NONE
};

/* Returns the route that a request takes if this server is not the leader.
 * `command_bytes` is the size of the encoded write, or 0. */
enum leader_route choose_leader_route(const struct http_request *request,
                                      enum leader_need need,
                                      size_t command_bytes);

/* Returns true if a peer forwarded this request here, believing this server to
 * be the leader. */
bool request_was_forwarded(const struct http_request *request);

/* The values of the Raft-Forwarded header, which marks a forwarded request. The
 * request is meant either for the leader, or for a server that the client
 * named, as with /lab?at=ID. */
#define FORWARDED_TO_LEADER "1"
#define FORWARDED_TO_NAMED  "named"

/* Returns true if this server waits for a new leader and retries the request,
 * instead of leaving that to the client. */
bool request_is_retried_here(const struct http_request *request);

/* Returns when a wait for a new leader that began at `start_ns` ends. It lasts
 * for http->leader_wait_ms, or until a failover should have finished if that is
 * later. The failover is counted from this server's last contact with a leader,
 * so a server that stays cut off soon lets its clients try another. */
uint64_t request_leader_wait_end(const struct http_request *request,
                                 uint64_t start_ns);

/* Starts or restarts the period in which such a request is retried, by setting
 * request->leader_wait_until_ns. */
void request_start_leader_wait(struct http_request *request);

/* Returns true if this server retries a write even after an attempt that may
 * have succeeded. That needs an Idempotency-Key header, which lets the state
 * machine skip duplicates, unless the request is idempotent by nature. */
bool request_is_repeatable(const struct http_request *request);

#endif
