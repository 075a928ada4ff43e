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
 * lowest to highest; on a tie, the smaller cluster id wins. */
enum clone_rank {
    /* The cluster holds only the backup's data. Its server can therefore join a
     * higher-ranked cluster without losing anything. */
    CLONE_UNWRITTEN,
    /* The cluster has accepted new writes, so it cannot merge with another. If
     * it finds a higher-ranked cluster, it rejects all requests. */
    CLONE_WRITTEN,
    /* The cluster keeps serving clients even if it has a duplicate. For
     * example, any cluster with several members has this rank. */
    CLONE_ESTABLISHED
};

struct cluster_clone {
    /* The id of the cluster that this struct describes; 0 if the struct is
     * unused. */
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
    /* How many times we have asked all known servers about their clusters, in
     * order to find duplicates of ours. */
    unsigned probe_count;
    /* The duplicate of our cluster that we have found. If there are several,
     * this is the one that clone_outranks() prefers. */
    struct cluster_clone first;
    /* The id of the duplicate cluster that we last announced ourselves to. Kept
     * so that we do not connect to it again. */
    uint64_t notified_cluster;
    /* True if this server must reject client requests. One backup was restored
     * as two clusters, and the other cluster was chosen to serve. */
    bool must_yield;
    bool warned;
};

/* Returns true if this server's cluster was created by --restore or
 * --force-new-cluster. */
bool clones_is_restored(const struct server *server);

/* Records the progress of the caller's search for duplicates of our cluster.
 * Returns true if the search should continue. Called once per event loop
 * iteration.
 *
 * - `may_probe`: true while the caller is able to search.
 * - `first`: the duplicate found; if several, the one that clone_outranks()
 *   prefers.
 * - `probe_count`: how many times all known servers have been queried. */
bool clones_poll(struct server *server, bool may_probe,
                 const struct cluster_clone *first, unsigned probe_count);

/* Returns "written" if our cluster has accepted a write since it was restored
 * from a backup, and "unwritten" if not. Returns NULL if this server is not
 * looking for duplicates of its cluster. */
const char *clones_rank_text(const struct server *server);

/* Returns true if this server is halfway through moving to another cluster, for
 * example after a restart. It has erased its old log, but has not received the
 * new cluster's configuration. */
bool clones_switch_interrupted(const struct server *server);

/* Decides which of two clusters restored from the same backup may serve
 * clients: ours (`self`) or the other (`first`). Sets clones->must_yield if the
 * other is chosen. */
void clones_decide(struct clones *clones, const struct cluster_clone *self,
                   const struct cluster_clone *first);

/* Returns true if we should ask a newly connected peer to describe its cluster.
 * There are two cases:
 * - The peer's cluster may be a duplicate of ours, judging by the cluster id.
 * - We began to join the peer's cluster, but were interrupted. */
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

/* Given two clusters restored from the same data, returns true if `one` should
 * keep serving rather than `other`. */
bool clone_outranks(const struct cluster_clone *one,
                    const struct cluster_clone *other);

#endif
