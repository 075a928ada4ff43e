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

/* If one backup was restored as several clusters, only one may serve clients.
 * The cluster with the highest value of this enum is chosen. On a tie, the
 * smaller cluster id wins. */
enum clone_rank {
    /* The cluster has accepted no write since it was restored from a backup. It
     * can give way to another restore of that backup without losing data. */
    CLONE_UNWRITTEN,
    /* Clients have written to this cluster since it was restored from a backup.
     * Discarding the cluster would lose those writes. */
    CLONE_WRITTEN,
    /* The highest rank, for a restored cluster that will never give way,
     * because it is not looking for duplicates of itself. Only single-server
     * clusters started with --join or --peers look for duplicates. */
    CLONE_ESTABLISHED
};

/* Describes one cluster that was restored from a backup. */
struct cluster_clone {
    /* The id of the restored cluster; 0 if this struct describes no cluster. */
    uint64_t cluster_id;
    enum clone_rank rank;
    char http[ADDRESS_BYTES];
    /* The Raft address of the first server in the restored cluster's member
     * list. */
    char raft[RAFT_MAX_ADDRESS_BYTES];
};

struct clones {
    /* When this server began to search for clones; 0 if it is not searching. A
     * clone is another cluster that was restored from the same data as ours. */
    uint64_t began_ns;
    /* How many times we have asked all known servers whether they restored the
     * same backup as we did. */
    unsigned probe_count;
    /* Another cluster restored from the same backup as ours. If there are
     * several, this is the one with the best claim to keep serving clients (see
     * clone_outranks()). */
    struct cluster_clone first;
    /* If another cluster was restored from the same backup as ours, we connect
     * to it so that it notices us. Its id is saved here, so that we connect
     * only once. */
    uint64_t notified_cluster;
    /* True if this server must reject client requests. One backup was restored
     * as two clusters, and the other cluster was chosen to serve. */
    bool must_yield;
    bool warned;
};

/* Returns true if this server's cluster was created by --restore or
 * --force-new-cluster. */
bool clones_is_restored(const struct server *server);

/* Reports on the caller's search for clones: other clusters restored from the
 * same backup as ours. Sets server->clones.must_yield if a clone should serve
 * clients instead of us.
 *
 * Call this in each event loop iteration. Returns true if the search should
 * continue. */
bool clones_poll(struct server *server,
                 /* False if the caller can no longer search for clones. */
                 bool may_probe,
                 /* The clone that clone_outranks() prefers among those found;
                  * its cluster_id is 0 if none was found. */
                 const struct cluster_clone *first,
                 /* How many times the caller has asked all known servers. */
                 unsigned probe_count);

/* Returns "written" or "unwritten", to tell other servers whether our cluster
 * has accepted a write since it was restored from a backup. Returns NULL if we
 * are not looking for other restores of that backup. */
const char *clones_rank_text(const struct server *server);

/* Returns true if this server has erased its own cluster in order to join
 * another, but has no configuration yet. A crash in the middle of that move
 * leaves a server in this state (switch_cluster.c). */
bool clones_switch_interrupted(const struct server *server);

/* Compares two clusters restored from the same backup: ours (`self`) and
 * another (`first`). If clone_outranks() prefers the other, sets
 * clones->must_yield, so that we stop serving clients. */
void clones_decide(struct clones *clones, const struct cluster_clone *self,
                   const struct cluster_clone *first);

/* Returns true if we need a newly connected peer's HTTP address, for one of two
 * purposes:
 * - To check whether it restored the same backup as we did.
 * - To repeat our request to join its cluster, if a restart interrupted the
 *   join. */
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
