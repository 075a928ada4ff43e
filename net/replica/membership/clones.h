/* SPDX-License-Identifier: MIT
 *
 * clones.h - handles a backup that was restored on several machines by mistake.
 *
 * Each machine then forms its own cluster, called a clone. The clones' data
 * would diverge, so only one keeps serving. The others join it or reject
 * requests. See "If you recovered on more than one machine" in
 * docs/recovery.md.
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

/* If one backup was restored as several clusters, only one of them may serve
 * clients. The cluster with the highest of these ranks is chosen. On a tie, the
 * smaller cluster id wins. */
enum clone_rank {
    /* No client has written to the cluster since it was restored from a
     * backup. */
    CLONE_UNWRITTEN,
    /* Clients have written to the cluster since it was restored from a backup.
     * A cluster made by --force-new-cluster always counts as written. */
    CLONE_WRITTEN,
    /* The cluster will keep serving even if its backup was also restored
     * elsewhere. Either other servers have already joined it, or it has no
     * peers to ask (no --join or --peers). */
    CLONE_ESTABLISHED
};

/* Describes one cluster that was restored from a backup. */
struct cluster_clone {
    /* The id of the restored cluster; 0 if this struct describes no cluster. */
    uint64_t cluster_id;
    enum clone_rank rank;
    char http[ADDRESS_BYTES];
    /* The Raft address of one member of the restored cluster. */
    char raft[RAFT_MAX_ADDRESS_BYTES];
};

struct clones {
    /* When we began asking our peers whether they restored the same backup as
     * we did; 0 if we are not asking. */
    uint64_t began_ns;
    /* How many times we have asked all known servers whether they restored the
     * same backup as we did. */
    unsigned probe_count;
    /* Another cluster that was restored from the same backup as ours; its
     * cluster_id is 0 if we know none. If there are several, this is the one
     * with the best claim to serve clients. */
    struct cluster_clone first;
    /* On finding a cluster that was restored from the same backup as ours, we
     * connect to it once, so that it notices us too. This is the id of the last
     * such cluster. */
    uint64_t notified_cluster;
    /* True if this server must reject client requests. One backup was restored
     * as two clusters, and the other cluster was chosen to serve. */
    bool must_yield;
    bool warned;
};

/* Returns true if this server's cluster was created by --restore or
 * --force-new-cluster. */
bool clones_is_restored(const struct server *server);

/* Sets server->clones.must_yield if another cluster, restored from the same
 * backup, should serve instead of ours. Call this in each event loop iteration.
 * Returns true if the caller should keep looking for such clusters. */
bool clones_poll(struct server *server,
                 /* True if the caller is able to ask other servers whether they
                  * restored the same backup as we did. */
                 bool may_probe,
                 /* Another cluster restored from the same backup as ours; its
                  * cluster_id is 0 if none was found. If there are several,
                  * pass the one that clone_outranks() prefers. */
                 const struct cluster_clone *first,
                 /* How many times the caller has asked all known servers
                  * whether they restored the same backup as we did. */
                 unsigned probe_count);

/* Returns "written" if clients have written to our cluster since it was
 * restored from a backup, or else "unwritten". Returns NULL if the cluster was
 * never restored, or has the rank CLONE_ESTABLISHED. */
const char *clones_rank_text(const struct server *server);

/* Returns true if this server is halfway through moving to another cluster, for
 * example after a crash. It has erased its old log, but has no new
 * configuration yet (switch_cluster.c). */
bool clones_switch_interrupted(const struct server *server);

/* If one backup was restored as two clusters, only one may serve, or their data
 * would diverge. Chooses between ours (`self`) and the other (`first`), and
 * sets clones->must_yield if ours loses. */
void clones_decide(struct clones *clones, const struct cluster_clone *self,
                   const struct cluster_clone *first);

/* Returns true if we should contact a newly connected peer over HTTP. We do so
 * to ask whether it restored the same backup as we did, or to finish joining
 * its cluster after a crash. */
bool clones_should_probe(const struct server *server,
                         const struct net_hello *hello);

/* Returns true while clients must wait, because we are checking whether the
 * backup that we restored was also restored elsewhere. If two such clusters
 * both accepted writes, their data would diverge. */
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
