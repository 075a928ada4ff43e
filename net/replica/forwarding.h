/* SPDX-License-Identifier: MIT
 *
 * forwarding.h - forwards writes and reads from a follower to the leader, over
 * the existing Raft connection. All functions run on the event loop thread.
 *
 * The leader replies with its last applied index. The follower waits until it
 * has applied that index too, so that the caller sees up-to-date state. */
#ifndef NET_REPLICA_FORWARDING_H
#define NET_REPLICA_FORWARDING_H

#include "net/replica/request_queue.h"
#include "raft/types.h"

enum { FORWARDED_MAX = 1024 };

struct forwarded_request {
    /* The id that the leader repeats in its reply to this request; 0 if this
     * table entry is unused. */
    uint64_t id;
    struct request *request;
    /* The server that the request was sent to; RAFT_NO_SERVER while it waits to
     * be sent. */
    raft_server_id to;
    /* When to stop waiting for the leader. At this time the request is sent
     * again or, if its caller does its own retries, is ended. */
    uint64_t retry_ns;
    /* The log index that this follower must apply before it completes the
     * forwarded read or write. The leader supplies its own last applied index
     * for this. It is 0 until the leader has replied. */
    raft_index read_index;
    /* The result of applying the write on the leader. Used only if
     * request_params.policy is nonzero. */
    struct apply_result applied;
    struct forwarded_request *older, *newer;
};

struct forwarded {
    /* The id of the most recently forwarded request. Ids start at a random
     * value after each restart, so that a late reply from before the restart
     * does not match a new request. */
    uint64_t last_id;
    size_t count;
    /* The two ends of a linked list of the requests being forwarded, in order
     * of arrival. */
    struct forwarded_request *oldest, *newest;
    struct forwarded_request requests[FORWARDED_MAX];
    /* The number of requests that other servers have forwarded to this one, and
     * that it has not replied to yet. */
    size_t serving_count;
};

struct server;

/* Takes ownership of a request, in order to forward it to the leader. Returns
 * false if the request cannot be forwarded; the caller must then complete it.
 *
 * Requests are sent in order. After a leader change they are sent again, except
 * for writes that may already have taken effect.
 *
 * If request_params.policy is nonzero, the request is sent at once or fails,
 * and any retry is up to the caller. */
bool forward_submit(struct server *server, struct request *request);
/* Sends, retries, completes or times out the forwarded requests. Called once
 * per event loop iteration. */
void forward_poll(struct server *server);
/* Completes all forwarded requests at shutdown. The outcome of a write is:
 *
 * - REQUEST_DONE if the leader has confirmed it.
 * - REQUEST_UNKNOWN if it was sent but not confirmed.
 * - REQUEST_STOPPING if it was never sent.
 *
 * A read always fails. Its outcome is REQUEST_UNKNOWN or REQUEST_STOPPING, and
 * the difference does not matter, because reads change nothing. */
void forward_stop(struct server *server);
/* Handles a forwarded request, or a reply to one, from another member. `bytes`
 * is borrowed for the duration of the call. */
void forward_on_message(struct server *server, raft_server_id from,
                        const uint8_t *bytes, size_t byte_count);

#endif
