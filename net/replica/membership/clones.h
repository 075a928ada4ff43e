/* SPDX-License-Identifier: MIT
 *
 * clones.h - handles "clones": separate clusters that were created from the
 * same data. Only one clone may serve clients, or their data would diverge.
 *
 * For example, restoring one backup on three machines creates three
 * single-server clusters. They find each other by querying the addresses in
 * --join or --peers every second. Then they all pick the same winner (see enum
 * clone_rank).
 *
 * A loser that has accepted no writes joins the winner. A loser with writes
 * rejects all requests, because diverged logs cannot be merged.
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

/* Restoring one backup on several machines creates several clusters, called
 * clones. Only the clone with the highest rank keeps serving. The ranks are
 * listed from lowest to highest. On a tie, the smaller cluster id wins. */
enum clone_rank {
    CLONE_UNWRITTEN,
    CLONE_WRITTEN,
    /* A cluster that never stops serving in favor of another one. Either it has
     * several members, or it was started without --join and --peers. */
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
    /* The number of finished rounds in the search for clones (other clusters
     * restored from our data). Each round queries all known servers. */
    unsigned probe_count;
    /* The clone with the best claim to keep serving, not counting our own
     * cluster. Clones are clusters restored from the same data. */
    struct cluster_clone first;
    /* The id of the clone (a cluster restored from our data) that we last
     * announced ourselves to. It keeps us from repeating the announcement. */
    uint64_t notified_cluster;
    /* True if this server must stop serving clients. Another cluster was
     * restored from the same data, and will serve instead. */
    bool must_yield;
    bool warned;
};

/* Returns true if this server's cluster was created by --restore or
 * --force-new-cluster. */
bool clones_is_restored(const struct server *server);

/* Decides whether our cluster must stop serving in favor of a clone: another
 * cluster restored from the same data. Stores the answer in
 * server->clones.must_yield. Returns true if the search for clones should
 * continue.
 *
 * The caller does the search, and passes its progress once per event loop
 * iteration:
 * - `may_probe` is false if the caller can no longer search.
 * - `first` is the best clone found so far, according to clone_outranks().
 * - `probe_count` is the number of times it has queried all known servers. */
bool clones_poll(struct server *server, bool may_probe,
                 const struct cluster_clone *first, unsigned probe_count);

/* Returns "written" if our cluster has accepted a write since it was restored,
 * and "unwritten" if not. Clusters restored from the same data compare this
 * value to decide which of them keeps serving. Returns NULL if this server is
 * not searching for such clusters. */
const char *clones_rank_text(const struct server *server);

/* Returns true if this server is halfway through moving to another cluster. It
 * has discarded its old log, but has not received the new cluster's
 * configuration. This can happen if the server restarts between those two
 * steps. */
bool clones_switch_interrupted(const struct server *server);

/* Decides which of two clusters restored from the same data keeps serving: ours
 * (`self`) or the other (`first`). Sets clones->must_yield if ours must
 * stop. */
void clones_decide(struct clones *clones, const struct cluster_clone *self,
                   const struct cluster_clone *first);

/* Returns true if this server should ask a newly connected peer for details of
 * the peer's cluster. It needs them in two cases:
 * - Both clusters were restored from the same data, so one must stop serving.
 * - This server is halfway through joining the peer's cluster. */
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
