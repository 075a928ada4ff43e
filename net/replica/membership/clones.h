/* SPDX-License-Identifier: MIT
 *
 * clones.h - handles one backup being restored on several machines.
 *
 * Each machine then forms its own cluster, called a clone. If several clones
 * accepted writes, their logs would diverge. The clones therefore find each
 * other, and pick one to serve clients.
 *
 * Functions with a `server` parameter run on the event loop thread. */
#ifndef NET_REPLICA_MEMBERSHIP_CLONES_H
#define NET_REPLICA_MEMBERSHIP_CLONES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "net/replica/endpoint.h"
#include "raft/config.h"

struct net_hello;
struct server;

/* Restoring one backup on two machines creates two clusters, called clones.
 * Only the clone with the higher rank may serve clients. Ranks are listed from
 * lowest to highest; on a tie, the smaller cluster id wins.
 *
 * A loser that has accepted no writes joins the winner. Any other loser rejects
 * all requests, because diverged logs cannot be merged. */
enum clone_rank {
    /* No client has written to this cluster since it was restored from a
     * backup. Discarding the cluster would lose nothing. */
    CLONE_UNWRITTEN,
    /* Clients have written to this cluster since it was restored from a backup.
     * Discarding the cluster would lose those writes. */
    CLONE_WRITTEN,
    /* This cluster has several members, or has no other servers to ask. It
     * never checks whether its backup was also restored elsewhere, so it always
     * keeps serving clients. */
    CLONE_ESTABLISHED
};

/* Describes one cluster that was restored from a backup. */
struct cluster_clone {
    /* 0 if no cluster was found. */
    uint64_t cluster_id;
    enum clone_rank rank;
    char http[ADDRESS_BYTES];
    /* The address at which one member of this cluster accepts Raft
     * connections. */
    char raft[RAFT_MAX_ADDRESS_BYTES];
};

struct clones {
    /* When this server began to search for clones; 0 if it is not searching. A
     * clone is another cluster that was restored from the same data as ours. */
    uint64_t began_ns;
    /* How many times we have asked all known servers whether they restored the
     * same backup as we did. */
    unsigned probe_count;
    /* Another cluster that was restored from the same backup as ours. If we
     * found several, this is the one that ranks first (enum clone_rank). */
    struct cluster_clone first;
    /* When we find another cluster restored from our backup, we connect to it
     * so that it notices us too. This is that cluster's id, kept so that we
     * connect only once. */
    uint64_t notified_cluster;
    /* True if this server must reject client requests. One backup was restored
     * as two clusters, and the other cluster was chosen to serve. */
    bool must_yield;
    bool warned;
};

/* Returns true if this server's cluster was created by --restore or
 * --force-new-cluster. */
bool clones_is_restored(const struct server *server);

/* Decides whether this server must stop serving because its backup was also
 * restored elsewhere. The caller searches for such clusters, and reports here
 * in each event loop iteration. Returns true if the caller should keep
 * searching.
 *
 * - `may_probe`: false if the caller's search thread has ended or failed to
 *   start.
 * - `first`: the highest-ranked cluster found (enum clone_rank).
 * - `probe_count`: how many times the caller has asked all known servers. */
bool clones_poll(struct server *server, bool may_probe,
                 const struct cluster_clone *first, unsigned probe_count);

/* Returns "written" if our cluster has accepted a write since it was restored
 * from a backup, or else "unwritten". If the backup was restored twice, a
 * "written" cluster is preferred, so that its writes survive.
 *
 * Returns NULL unless we are checking for such a second restore. */
const char *clones_rank_text(const struct server *server);

/* Returns true if this server is halfway through moving to another cluster, for
 * example after a restart. It has erased its old log, but has not received the
 * new cluster's configuration. */
bool clones_switch_interrupted(const struct server *server);

/* Sets clones->must_yield if our cluster (`self`) must stop serving clients.
 * `first` is the highest-ranked other cluster restored from the same backup. If
 * both kept serving, their data would diverge. */
void clones_decide(struct clones *clones, const struct cluster_clone *self,
                   const struct cluster_clone *first);

/* Returns true if we should contact a newly connected peer over HTTP. There are
 * two reasons to do so:
 * - Its cluster id suggests that it restored the same backup as we did
 *   (clone_id.h). Only one of us may then serve clients.
 * - We were interrupted while joining its cluster, and may have to ask
 *   again. */
bool clones_should_probe(const struct server *server,
                         const struct net_hello *hello);

/* Returns true while a freshly restored server must delay client requests. The
 * same data may have been restored on another machine too. If both served
 * clients, their data would diverge, so this server first looks for the
 * other. */
bool clones_in_grace_period(const struct server *server);

/* Returns true if this server must reject client requests, and then writes
 * advice for the operator to `reason`. This happens when one backup was
 * restored as two clusters, and the other cluster was chosen to serve. */
bool clones_must_yield(const struct server *server, char *reason, size_t bytes);

/* Two clusters restored from the same data would diverge if both served
 * clients. Returns true if `one` should be the one to serve, rather than
 * `other`. */
bool clone_outranks(const struct cluster_clone *one,
                    const struct cluster_clone *other);

#endif
