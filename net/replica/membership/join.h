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
    /* When another cluster last looked for one of its members at our address; 0
     * if never. We may have been that member before losing our disk. */
    uint64_t expected_ns;
    /* After we create a cluster, client requests wait until this time. If we
     * belonged to another cluster before losing our disk, its members should
     * contact us by then. */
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
    /* True if we have learned the address of another member, and have yet to
     * connect to it. */
    bool needs_redial;
    /* Identifies the peer that is asking this server to leave its single-server
     * cluster and join the peer's cluster. All zero if no peer is asking. */
    struct net_hello switch_requested_by;
    /* The id of the cluster that this server last refused to join. Used to
     * avoid logging the same refusal repeatedly. */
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

/* Connects to the servers in --peers, and to those in join.inbound_members. A
 * server uses this to reach its peers until it has a configuration that lists
 * them. */
void join_dial(struct server *server);

/* Handles the handshake of a newly connected peer. If we list the peer as a
 * member but it does not know that yet, invites it to join.
 *
 * If we have no configuration yet, saves the peer's address, so that we can
 * open our own connection for sending to it. */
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
 * Call this after bootstrap_wait_reason(), with the same `reason` buffer.
 * Create the cluster only if `reason` is empty after both calls. */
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

/* Records that another cluster looked for one of its members at our address. We
 * may have been that member before losing our disk. The `by` argument
 * identifies the server that connected. */
void self_bootstrap_on_expected(struct server *server,
                                const struct net_hello *by);

/* Returns true for about a second after this server creates a cluster; client
 * requests must wait meanwhile. If the server belonged to another cluster
 * before losing its disk, that cluster will contact it within this time. */
bool self_bootstrap_in_grace_period(struct server *server);

/* Returns true if this server seems to have created its cluster by mistake,
 * after losing its disk. The evidence is that its cluster is empty, and another
 * cluster expects a member at its address.
 *
 * The server must then reject requests. Advice for the operator is written to
 * `reason`. */
bool self_bootstrap_must_yield(const struct server *server, char *reason,
                               size_t bytes);

/* Returns true if this server must reject requests, because its cluster is an
 * accidental duplicate of another. Writes an explanation to `reason`. See
 * self_bootstrap.c and clones.h for how duplicates arise. */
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
