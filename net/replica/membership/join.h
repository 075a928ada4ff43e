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

/* State for noticing that this server created a second cluster by mistake,
 * because it lost its disk and forgot its real cluster. self_bootstrap.c
 * explains how. */
struct self_bootstrap {
    /* The last server from a different cluster that took us for one of its
     * members. Error messages give its address. */
    struct net_hello expected_by;
    /* The last time that a server from a different cluster took us for one of
     * its members; 0 if never. */
    uint64_t expected_ns;
    /* A server that has just created a cluster delays client requests until
     * this time. It may have lost its disk and forgotten its real cluster,
     * which needs time to get in touch. */
    uint64_t grace_until_ns;
    bool warned; /* true once the mix-up has been logged */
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
    /* The leader of a different cluster that wants to add us as a member, so
     * that we would have to leave our own cluster. All zero if there is no such
     * request. */
    struct net_hello switch_requested_by;
    /* The id of the cluster that this server last refused to join. Used to
     * avoid logging the same refusal repeatedly. */
    uint64_t declined_cluster;
    /* The last time that we refused to join a cluster. Used to rate-limit the
     * log messages about refusals. */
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

/* Connects to every peer whose address we know: those listed in --peers, and
 * cluster members that have contacted us. Used until this server has a Raft
 * configuration to take addresses from. */
void join_dial(struct server *server);

/* Handles a peer's handshake. Invites the peer into our cluster if it is in our
 * configuration but has no cluster yet.
 *
 * If our own configuration is still empty, remembers the peer's address, which
 * we need for replying. */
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

/* Answers any pending request to move this server into another cluster. Moving
 * erases our log, so we accept only if no data would be lost. Returns 0, or an
 * exit code on failure. */
int switch_cluster_poll(struct server *server);

/* ---- bootstrap.c --------------------------------------------------------- */

/* Writes to `reason` why the initial servers (--peers) cannot form a cluster
 * yet. Writes "" if this server should create the cluster now. */
void bootstrap_wait_reason(const struct server *server, char *reason,
                           size_t bytes);

/* Checks that all initial servers run the same application with the same
 * --peers list, since different lists could produce two clusters. If the
 * cluster must not be created yet, writes why to `reason`. */
void bootstrap_check_peers(struct server *server,
                           /* Must already hold the result of
                            * bootstrap_wait_reason(). Left unchanged if this
                            * check passes. */
                           char *reason, size_t bytes);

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

/* Returns true if this server is alone in a cluster that it created itself, and
 * holds no client data. A cluster restored from a backup counts as holding
 * data. */
bool self_bootstrap_is_empty(const struct server *server);

/* Records that `by`, a server from a different cluster, took us for one of its
 * members. Perhaps we were one, and then lost our disk, so this can make us
 * reject clients (see self_bootstrap.c). */
void self_bootstrap_on_expected(struct server *server,
                                const struct net_hello *by);

/* Returns true while client requests must wait, for about a second after this
 * server creates a cluster. Creating it may turn out to be a mistake, which a
 * client's write would make permanent (see self_bootstrap.c). */
bool self_bootstrap_in_grace_period(struct server *server);

/* Returns true if this server must reject clients, because it seems to have
 * lost its disk and created a second cluster by mistake. If so, writes advice
 * for the operator to `reason`. */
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
