/* SPDX-License-Identifier: MIT
 *
 * join.h - how a server with an empty data directory becomes a member of a
 * cluster.
 *
 * The initial servers (--peers) first wait until they are all reachable. Then
 * one of them creates the cluster and invites the rest (bootstrap.c).
 *
 * They create a cluster only if none of them has one yet. This keeps a server
 * whose disk was wiped from starting a second cluster.
 *
 * All functions run on the event loop thread. */
#ifndef NET_REPLICA_MEMBERSHIP_JOIN_H
#define NET_REPLICA_MEMBERSHIP_JOIN_H

#include "net/net.h"
#include "net/replica/endpoint.h"
#include "raft/storage/storage.h"

struct server;

/* State for detecting an accidental second cluster (self_bootstrap.c). A server
 * that loses its data and restarts with --bootstrap creates a new cluster. It
 * notices the mistake when members of its old cluster connect to it. */
struct self_bootstrap {
    /* The last peer that connected to our address expecting a different server
     * id. Kept so that error messages can name that peer. */
    struct net_hello expected_by;
    /* The last time that a peer connected to our address, but asked for a
     * server id other than ours; 0 if never. */
    uint64_t expected_ns;
    /* After we create a cluster, client requests wait until this time. We may
     * have lost our disk and forgotten an earlier cluster. The wait lets its
     * members connect to us and reveal the mistake. */
    uint64_t grace_until_ns;
    bool warned;
};

/* Buffer size for the reason why a request to join a cluster failed. The reason
 * may contain an address of the maximum length. */
enum { JOIN_REASON_BYTES = 288 };

struct join {
    /* The id of the cluster that has asked this server to join it; 0 if none
     * has. */
    uint64_t invited_into;
    char invited_by[ADDRESS_BYTES];
    /* The members of our cluster that have connected to us. A server that has
     * just joined has no configuration yet, so this is how it learns their
     * addresses. */
    struct net_target inbound_members[RAFT_MAX_SLOTS];
    size_t inbound_member_count;
    /* True if inbound_members has changed since the last join_dial(). */
    bool needs_redial;
    /* Identifies the peer that is asking this server to leave its single-server
     * cluster and join the peer's cluster. All zero if no peer is asking. */
    struct net_hello switch_requested_by;
    /* The id of the cluster that this server last refused to join. If that
     * cluster repeats its request within a minute of the previous one, the
     * refusal is not logged. */
    uint64_t declined_cluster;
    /* The time at which this server last refused to join the cluster
     * `declined_cluster`. Used to rate-limit the log messages about
     * refusals. */
    uint64_t declined_ns;
    /* The last logged reason why this server cannot join or create a cluster
     * yet; "" if none was logged. */
    char waiting_for[256];
    struct self_bootstrap self_bootstrap;
    /* True while the application (such as raftd) is asking an existing cluster
     * to add this server. The application sets this flag, which affects only
     * status messages. */
    bool is_requesting;
    /* Why this server's last request to join a cluster failed, for example
     * because the cluster was unreachable. It is "" if no request has failed,
     * or if the last one succeeded. */
    char rejection_reason[JOIN_REASON_BYTES];
};

/* Connects to the servers listed in --peers, and to any members that have
 * contacted us. Used while this server has no cluster configuration yet. */
void join_dial(struct server *server);

/* Handles the handshake of a newly connected peer:
 * - If the peer is in our configuration but has not joined a cluster yet,
 *   invites it into our cluster.
 * - If we have no configuration yet, saves the peer's address so that we can
 *   connect back. */
void join_on_hello(struct server *server, const struct net_hello *hello);
/* Records that the peer `by` has invited this server into its cluster. The next
 * join_poll() joins that cluster. The invitation is ignored if this server
 * already has a cluster. It is also ignored if --peers was given and does not
 * list the peer. */
void join_on_invite(struct server *server, const struct net_hello *by);

/* Takes the next step toward creating or joining a cluster. Returns 0, or an
 * exit code on failure. Called once per event loop iteration.
 *
 * After a cluster is created or joined, the caller must start Raft with
 * server_start_node(). */
int join_poll(struct server *server);

/* ---- switch_cluster.c ---------------------------------------------------- */

/* Records that a member of another cluster has asked this server to join that
 * cluster. switch_cluster_poll() later accepts or declines. */
void switch_cluster_on_request(struct server *server,
                               const struct net_hello *by);

/* Answers a leader that wants to add this server, although this server already
 * has a cluster of its own. The server either declines, or discards its own
 * cluster and joins the leader's. Returns 0, or an exit code on failure. */
int switch_cluster_poll(struct server *server);

/* ---- bootstrap.c --------------------------------------------------------- */

/* Writes to `reason` why the initial servers (--peers) cannot form a cluster
 * yet. Writes "" if this server should create the cluster now. */
void bootstrap_wait_reason(const struct server *server, char *reason,
                           size_t bytes);

/* Checks that all initial servers run the same application with the same
 * --peers list. Different lists could produce two clusters.
 *
 * If the check has not passed yet, `reason` says why. Otherwise `reason` is
 * left unchanged, so initialize it with bootstrap_wait_reason(). */
void bootstrap_check_peers(struct server *server, char *reason, size_t bytes);

/* Returns true if the sender of `hello` is one of the servers listed in
 * --peers. A match on either its address or its server id is enough. */
bool bootstrap_is_listed_peer(const struct server *server,
                              const struct net_hello *hello);

/* Bootstraps a cluster of all initial peers, which must all be connected.
 * Returns 0 or an exit code. */
int bootstrap_with_peers(struct server *server);
/* Bootstraps a cluster of only this server. Returns 0 or an exit code. */
int bootstrap_alone(struct server *server);

/* ---- self_bootstrap.c ---------------------------------------------------- */

/* Returns true if this server is alone in an empty cluster that it created
 * itself. Empty means that the cluster was not restored from existing data and
 * has accepted no write. */
bool self_bootstrap_is_empty(const struct server *server);

/* Records that the peer `by` connected to our address expecting a different
 * server id. The likely cause is that we lost our data directory, and with it
 * our old id. */
void self_bootstrap_on_expected(struct server *server,
                                const struct net_hello *by);

/* Returns true while client requests must wait, for about a second after this
 * server creates a cluster.
 *
 * The server may have lost its disk, and so forgotten its real cluster. That
 * cluster's members dial it every second, which reveals the mistake. */
bool self_bootstrap_in_grace_period(struct server *server);

/* Returns true if this server must reject requests, and then writes advice for
 * the operator to `reason`.
 *
 * This happens when a server loses its disk and mistakenly creates a new
 * cluster. Serving from that cluster would show clients an empty store. */
bool self_bootstrap_must_yield(const struct server *server, char *reason,
                               size_t bytes);

/* Returns true if this server must reject requests, because another cluster
 * should be serving its clients. Writes an explanation into the `reason`
 * buffer.
 *
 * This can happen after a server loses its disk (self_bootstrap.c), or after
 * one backup is restored on two machines (clones.h). */
bool join_must_yield(const struct server *server, char *reason, size_t bytes);

/* ---- not_ready.c --------------------------------------------------------- */

/* Logs what this server is waiting for before it can join a cluster, unless
 * `reason` is unchanged since the last call. */
void not_ready_log_uninitialized(struct server *server, const char *reason);
/* Explains why this server has not joined a cluster yet, and stores the text in
 * the `reason` buffer. Used for servers started without --peers. */
void not_ready_join_reason(const struct server *server, char *reason,
                           size_t bytes);

/* Writes to `reason` why a server that belongs to no cluster yet is not ready.
 * The /readyz endpoint reports this text. */
void not_ready_uninitialized_reason(const struct server *server, char *reason,
                                    size_t bytes);
/* Writes to `reason` why this server knows no leader, for /readyz. */
void not_ready_leaderless_reason(const struct server *server, char *reason,
                                 size_t bytes);

/* The buffer size for the reason that a member is disconnected. */
enum { DOWN_REASON_BYTES = sizeof((struct net_peer_stats *)0)->reason };
/* Fills three arrays with the state of the network link to each member:
 * - up[i]: whether member i is connected. Always true for our own id, `self`.
 * - encrypted[i]: whether the link uses TLS.
 * - down_reasons[i]: why the link is down, if it is. */
void not_ready_member_links(const struct server *server, raft_server_id self,
                            bool up[], bool encrypted[],
                            char (*down_reasons)[DOWN_REASON_BYTES]);

#endif
