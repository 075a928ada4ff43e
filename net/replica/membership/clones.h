/* SPDX-License-Identifier: MIT
 *
 * clones.h - deals with duplicate clusters, called clones.
 *
 * An operator who restores one backup on several machines gets a separate
 * cluster on each. These clones would diverge if they all accepted writes. So
 * one keeps serving, and the others join it or reject all requests. See "If you
 * recovered on more than one machine" in docs/recovery.md.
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

/* How strong a restored cluster's claim is to keep serving, if the same backup
 * was also restored elsewhere. The highest rank wins; on a tie, the smaller
 * cluster id does. */
enum clone_rank {
    /* No client has written to this cluster since it was restored from a
     * backup. Discarding the cluster would lose nothing. */
    CLONE_UNWRITTEN,
    /* Clients have written to this cluster since it was restored from a backup.
     * Discarding the cluster would lose those writes. */
    CLONE_WRITTEN,
    /* This restored cluster does not check whether its backup was also restored
     * elsewhere, for example because it has several members by now. It will
     * keep serving in any case, so it ranks highest. */
    CLONE_ESTABLISHED
};

/* Describes one cluster that was restored from a backup. */
struct cluster_clone {
    /* The id of the restored cluster; 0 if this struct describes no cluster. */
    uint64_t cluster_id;
    enum clone_rank rank;
    char http[ADDRESS_BYTES];
    /* The Raft address at which to contact the cluster that this struct
     * describes. Any member would do, so we use the first one listed. */
    char raft[RAFT_MAX_ADDRESS_BYTES];
};

struct clones {
    /* When this server began to search for clones; 0 if it is not searching. A
     * clone is another cluster that was restored from the same data as ours. */
    uint64_t began_ns;
    /* How many times we have asked all known servers whether they restored the
     * same backup as we did. */
    unsigned probe_count;
    /* The highest-ranked other cluster that was restored from the same backup
     * as ours. Its cluster_id is 0 if we have found none. */
    struct cluster_clone first;
    /* The id of the duplicate cluster that we last contacted, to tell it that
     * our cluster exists. This keeps us from contacting it repeatedly. */
    uint64_t notified_cluster;
    /* True if this server must reject client requests. One backup was restored
     * as two clusters, and the other cluster was chosen to serve. */
    bool must_yield;
    bool warned;
};

/* Returns true if this server's cluster was created by --restore or
 * --force-new-cluster. */
bool clones_is_restored(const struct server *server);

/* Decides whether this server must stop serving because another cluster was
 * restored from the same backup. The caller searches for such clusters, and
 * passes in its findings in each event loop iteration.
 *
 * Stores the decision in server->clones.must_yield. Returns true if the search
 * should continue. */
bool clones_poll(struct server *server,
                 /* False if the program has stopped searching for duplicates of
                  * our cluster. */
                 bool may_probe,
                 /* The highest-ranked other cluster restored from our backup;
                  * its cluster_id is 0 if none was found. */
                 const struct cluster_clone *first,
                 /* How many searches for duplicates of our cluster have
                  * finished. Clients wait for the first ones. */
                 unsigned probe_count);

/* Returns "written" if our restored cluster has accepted a write, or else
 * "unwritten". Duplicates of a cluster compare this to decide which one keeps
 * serving. Returns NULL unless we are searching for duplicates. */
const char *clones_rank_text(const struct server *server);

/* Returns true if this server has erased its log in order to join another
 * cluster, but has received no configuration yet. A crash while joining can
 * leave it in this state (switch_cluster.c). */
bool clones_switch_interrupted(const struct server *server);

/* Sets clones->must_yield if our cluster (`self`) must stop serving because a
 * duplicate ranks higher. Two duplicates that both served would diverge.
 * `first` is the highest-ranked duplicate found. */
void clones_decide(struct clones *clones, const struct cluster_clone *self,
                   const struct cluster_clone *first);

/* Returns true if the program should contact a newly connected peer over HTTP.
 * That is needed if the peer's cluster looks like a duplicate of ours. It is
 * also needed to resume an interrupted attempt to join the peer's cluster. */
bool clones_should_probe(const struct server *server,
                         const struct net_hello *hello);

/* Returns true while a restored server is checking whether its backup was also
 * restored on another machine. Clients must wait meanwhile, because two copies
 * that both accept writes would diverge. */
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
