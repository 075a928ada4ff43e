/* SPDX-License-Identifier: MIT
 *
 * reads.h - handles clients' read requests on the leader.
 *
 * Before answering a read, the leader must confirm that it still leads (section
 * 8). It normally does so with a round of heartbeats, which many reads can
 * share. A read that arrives during a round must wait for the next one.
 *
 * A lease read skips the heartbeats while the leader's lease is valid.
 *
 * All functions run on the event loop thread. */
#ifndef NET_SERVER_READS_H
#define NET_SERVER_READS_H

#include "net/server/batcher.h"
#include "net/server/request_queue.h"
#include "raft/raft.h"

/* Reads that were submitted to the Raft core together, so that one leadership
 * check serves them all. */
struct read_group {
    /* The id that identifies this group of reads to the Raft core; 0 if the
     * struct is unused. */
    uint64_t id;
    struct request *requests;
    /* The time at which the leader began the round of heartbeats that confirms
     * this group of reads; 0 if the group needs no heartbeats. */
    uint64_t began_ns;
};

struct reads {
    /* The id of the last read submitted to the Raft core. Ids are never
     * reused. */
    uint64_t last_id;
    /* Reads that rely on the leader's lease, and have not been submitted to the
     * Raft core yet. */
    struct request *lease;
    /* Linearizable ("consistent") reads that have not been submitted to the
     * Raft core yet. */
    struct request *consistent;
    struct read_group groups[RAFT_MAX_READS];
    /* The number of heartbeat rounds in flight. Each round confirms our
     * leadership for one group of reads. */
    size_t rounds;
    struct batcher batcher;
    /* The last commit index that we sent to the followers in an extra round of
     * heartbeats. Remembering it avoids a second round for the same index. */
    raft_index broadcast_index;
    /* The time at which the leader became idle, with its whole log committed.
     * After a short delay, it sends the followers its commit index. 0 if the
     * leader is busy or has already sent it. */
    uint64_t idle_since_ns;
};

struct server;

/* Queues a read request for the next reads_start(). */
void reads_add(struct reads *reads, struct request *request);

/* Submits the waiting reads to the Raft core; if the core is busy, they keep
 * waiting. New reads are taken from the request queue only if
 * `accepts_requests` is true. */
void reads_start(struct server *server, bool accepts_requests);

/* Announces a new commit index with one extra round of heartbeats. Otherwise
 * the followers could not apply the last write until the next regular
 * heartbeat.
 *
 * The leader first waits for one idle millisecond, unless it is handling a
 * forwarded request. Another write would carry the index anyway. */
void reads_broadcast_commit(struct server *server);
/* Makes the leader send heartbeats now, without waiting for its timer. */
void reads_send_heartbeats(struct server *server);

/* Completes a group of reads once the Raft core reports whether this server was
 * still the leader. May be called from within reads_start(). */
void reads_on_result(struct server *server,
                     const struct raft_read_answer *answer);

/* Passes every waiting and in-flight read to route_failed_request(). */
void reads_complete_all(struct server *server, enum request_outcome outcome);

#endif
