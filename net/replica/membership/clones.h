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

/* Priorities, from lowest to highest, for clusters restored from the same
 * backup. To keep their data from diverging, only the cluster with the highest
 * priority serves clients. On a tie, the smaller cluster id wins. */
enum clone_rank {
    /* No writes since the restore. If this cluster loses, its server joins the
     * winner. */
    CLONE_UNWRITTEN,
    /* The cluster has accepted writes. If it loses, it rejects all requests,
     * because diverged logs cannot be merged. */
    CLONE_WRITTEN,
    /* The cluster does not search for other copies of itself, so it will never
     * give way to one. For example, it already has several members. */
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
    /* How many times this server has queried all known servers, to find out
     * whether they restored the same backup. */
    unsigned probe_count;
    /* The highest-ranking other cluster that was restored from the same backup
     * as ours (see enum clone_rank). */
    struct cluster_clone first;
    /* We connect to the cluster in `first`, so that it learns that ours exists.
     * This is the id of the last cluster contacted, kept to avoid connecting
     * again. */
    uint64_t notified_cluster;
    /* True if this server must reject client requests, because another cluster
     * serves them in our place (see the top of this file). */
    bool must_yield;
    bool warned;
};

/* Returns true if this server's cluster was created by --restore or
 * --force-new-cluster. */
bool clones_is_restored(const struct server *server);

/* Updates server->clones with the caller's search for other clusters restored
 * from the same backup. Returns true if the search should continue. Called once
 * per event loop iteration.
 *
 * - `may_probe`: false if the caller can no longer search.
 * - `first`: the highest-ranking cluster found (enum clone_rank).
 * - `probe_count`: how many times all known servers have been queried. */
bool clones_poll(struct server *server, bool may_probe,
                 const struct cluster_clone *first, unsigned probe_count);

/* Returns our cluster's rank (enum clone_rank) as text: "written" if it has
 * accepted a write since it was restored, or else "unwritten". Returns NULL
 * unless this server is searching for other restored copies. */
const char *clones_rank_text(const struct server *server);

/* Returns true if this server has discarded its log in order to join another
 * cluster, but has no configuration from that cluster yet. A restart between
 * the two steps can leave it in this state. */
bool clones_switch_interrupted(const struct server *server);

/* Compares our cluster, `self`, with `first`, the highest-ranking other cluster
 * restored from the same backup. Sets clones->must_yield if ours loses, and so
 * must stop serving clients. */
void clones_decide(struct clones *clones, const struct cluster_clone *self,
                   const struct cluster_clone *first);

/* Returns true if we should ask a newly connected peer about its cluster. We
 * ask if its cluster id suggests that it restored the same backup as we did. We
 * also ask in order to finish joining its cluster. */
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
