/* SPDX-License-Identifier: MIT
 *
 * join.h - how a server with an empty data directory becomes a member of a
 * cluster.
 *
 * One of the initial servers (--peers) creates the cluster; bootstrap.c decides
 * which. That server first waits until all the others are reachable. It then
 * creates the cluster, and invites them by sending them the cluster id.
 *
 * No cluster is created if any of the initial servers already belongs to one.
 * This keeps a server with a wiped data directory from starting a second
 * cluster.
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
    /* The handshake of the last peer that connected to us, but expected a
     * server with a different id. Such a peer suggests that we lost our data,
     * including our old id, and really belong to its cluster. */
    struct net_hello expected_by;
    /* The last time that a peer connected to us while expecting a different
     * server id; 0 if that has never happened. */
    uint64_t expected_ns;
    /* A server that has just created a cluster delays client requests until
     * this time. It may really be a member of an older cluster that has lost
     * its data. If so, the other members will connect during the delay and
     * reveal the mistake. */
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
    /* True while this server is asking an existing cluster to add it as a
     * member. The application that embeds the server sends that request, and
     * sets this flag. */
    bool is_requesting;
    /* Why this server's last request to join a cluster failed, for example
     * because the cluster was unreachable. It is "" if no request has failed,
     * or if the last one succeeded. */
    char rejection_reason[JOIN_REASON_BYTES];
};

/* Opens connections for a server that has no configuration to take addresses
 * from. It connects to the servers listed in --peers. It also connects back to
 * the members that have connected to it, so that it can reply to them. */
void join_dial(struct server *server);

/* Handles the handshake message (HELLO) of a newly connected peer. There are
 * three cases:
 * - The peer is a new member that does not know our cluster's id yet. We invite
 *   it to join.
 * - We are the new member, and have no configuration yet. We save the peer's
 *   address, so that we can connect back.
 * - The peer's cluster may have been restored from the same data as ours. We
 *   ask for details through hooks.probe_clone. */
void join_on_hello(struct server *server, const struct net_hello *hello);
/* Records that the peer `by` has invited this server into its cluster. The next
 * join_poll() joins that cluster. The invitation is ignored if this server
 * already has a cluster. It is also ignored if --peers was given and does not
 * list the peer. */
void join_on_invite(struct server *server, const struct net_hello *by);

/* Takes the next step toward creating or joining a cluster. Called once per
 * event loop iteration. Returns 0, or an exit code on failure.
 *
 * This function does not start Raft. Once the server has a cluster, the caller
 * must call server_start_node() whenever server->node is NULL. */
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

/* Checks that the servers about to form a cluster have the same --peers list
 * and the same state machine. With different but overlapping lists, they could
 * create two clusters. Also sends them a checksum of our list.
 *
 * Call this after bootstrap_wait_reason(), with the same `reason` buffer. Each
 * function writes there why the cluster cannot be created yet. Create it only
 * if `reason` is empty after both calls. */
void bootstrap_check_peers(struct server *server, char *reason, size_t bytes);

/* Returns true if the sender of `hello` is listed in --peers. The sender is
 * matched by its address, or by the id of the server that we reached at a
 * listed address. */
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

/* Records that a member of another cluster connected to us, but expected a
 * server with a different id. The likely explanation is that we used to be that
 * server, and have lost our data. */
void self_bootstrap_on_expected(struct server *server,
                                const struct net_hello *by);

/* Returns true for about the first second of a new, empty single-server
 * cluster. Client requests must wait during that time.
 *
 * The new cluster may be a mistake: this server may belong to an older cluster,
 * but have lost its data. The wait gives the older cluster time to contact
 * us. */
bool self_bootstrap_in_grace_period(struct server *server);

/* Returns true if this server must reject requests, and then writes advice for
 * the operator to `reason`.
 *
 * This happens when our cluster holds no data, and another cluster keeps
 * contacting us as if we were its member. We probably are that member, and
 * created a second cluster after losing our data. */
bool self_bootstrap_must_yield(const struct server *server, char *reason,
                               size_t bytes);

/* Returns true if this server must reject requests, and then writes an
 * explanation to `reason`.
 *
 * This happens when an operator has created a second cluster by accident.
 * Either the same data was restored twice, or a server lost its data and
 * bootstrapped again. */
bool join_must_yield(const struct server *server, char *reason, size_t bytes);

/* ---- not_ready.c --------------------------------------------------------- */

/* Logs what this server is waiting for before it can join a cluster, unless
 * `reason` is unchanged since the last call. */
void not_ready_log_uninitialized(struct server *server, const char *reason);
/* Writes to `reason` what this server needs in order to join a cluster. Used
 * for a new server that was started without --peers, and so waits to be
 * added. */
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
/* Reports our connection to each member. up[i] is true if member i is
 * connected, and encrypted[i] then tells whether the connection uses TLS. For a
 * disconnected member, down_reasons[i] says why. This server, `self`, always
 * counts as connected. */
void not_ready_member_links(const struct server *server, raft_server_id self,
                            bool up[], bool encrypted[],
                            char (*down_reasons)[DOWN_REASON_BYTES]);

#endif
