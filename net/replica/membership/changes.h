/* SPDX-License-Identifier: MIT
 *
 * changes.h - membership changes (section 6) and leadership transfers requested
 * by operators.
 *
 * At most one of each is in progress at a time, and further membership changes
 * are queued. All functions run on the event loop thread.
 */
#ifndef NET_REPLICA_MEMBERSHIP_CHANGES_H
#define NET_REPLICA_MEMBERSHIP_CHANGES_H

#include "net/replica/request_queue.h"
#include "raft/node/node.h"

struct server;

enum { CHANGES_MAX_QUEUED = 16 };

struct queued_change {
    struct request *request;
    uint64_t since_ns;
};

/* State for detecting members whose address differs from the one in the
 * configuration. */
struct address_update {
    /* The time of the leader's next check for members whose address has
     * changed. */
    uint64_t next_check_ns;
    /* The number of consecutive checks that found a member at a different
     * address than the configuration lists. */
    unsigned mismatch_count;
};

/* A leadership transfer that an operator requested. */
struct leader_transfer {
    /* The operator's request; NULL if no leadership transfer is in progress. */
    struct request *request;
    raft_server_id to;
    uint64_t until_ns;
};

struct changes {
    /* Queued membership requests, oldest first. */
    struct queued_change waiting[CHANGES_MAX_QUEUED];
    size_t waiting_count;
    /* The membership request in progress; NULL if none. */
    struct request *request;
    /* The member list that the change in progress should produce. A new server
     * has id 0 here until it responds and reports its id. */
    struct raft_change wanted;
    /* The server id that the operator specified for each member of the new
     * configuration; 0 if any id will do. The change fails if the server
     * reports a different id. */
    raft_server_id expected_ids[RAFT_MAX_VOTERS];
    /* True while the leader has yet to check whether the server at member i's
     * address still has that member's id. A server gets a new id if its disk is
     * wiped. */
    bool maybe_replaced[RAFT_MAX_VOTERS];
    /* A new server may already be running as a single-server cluster. True once
     * the leader has asked all such servers to join our cluster instead. */
    bool switch_requested;
    /* The log index of the configuration that was current when this membership
     * change began. */
    raft_index config_index;
    /* The deadline for the new servers to accept the leader's connection and
     * report their ids. */
    uint64_t new_members_deadline_ns;
    /* The membership change fails if a majority of the new configuration is
     * still unreachable at this time. */
    uint64_t quorum_deadline_ns;
    /* The deadline for the Raft core to accept the membership change. The core
     * refuses, for example, while an earlier change is in progress. */
    uint64_t until_ns;
    /* True once the Raft core has accepted the membership change. */
    bool submitted;
    uint64_t last_change_id;
    struct address_update address_update;
};

/* Starts, queues or rejects a request to change the membership. Takes ownership
 * of the request, and completes it when the outcome is known. */
void changes_submit(struct server *server, struct request *request);
/* Advances the current membership change, or starts the next one. Called once
 * per event loop iteration. */
void changes_poll(struct server *server);
/* Completes the current and all queued membership requests at shutdown. */
void changes_stop(struct server *server);
/* The callback that Raft runs when a membership change ends. It completes the
 * operator's request. `self` is the struct server. */
void changes_on_finished(void *self, uint64_t change_id,
                         enum raft_change_outcome outcome);

/* ---- address_update.c ---------------------------------------------------- */

/* On the leader, writes the new addresses of moved members into the
 * configuration. Called once per event loop iteration while no membership
 * change is in progress. */
void address_update_poll(struct server *server);
/* Fills in *wanted with the current members and their latest known addresses.
 * Returns true if any of these addresses differs from the one in the
 * configuration. */
bool address_update_build(const struct server *server,
                          struct raft_change *wanted);

/* ---- target_config.c ----------------------------------------------------- */

/* Computes the member list that a membership request asks for, and stores it in
 * server->changes.wanted. If the request is impossible, returns false and
 * explains why in `reason`. A request that changes nothing is valid. */
bool target_config_build(struct server *server,
                         const struct request_params *params, char *reason,
                         size_t bytes);

/* Returns true if the server that now answers at `member`'s address has an id
 * that is not in the configuration. This happens when a member's data directory
 * is wiped, because the server then gets a new id. */
bool target_config_is_replaced(const struct server *server,
                               const struct raft_member *member);
/* Returns true if this leader can reach a majority of the new configuration. If
 * not, `reason` receives an error message that names the unreachable members.
 * Servers being added are assumed to be reachable. */
bool target_config_has_quorum(const struct server *server, char *reason,
                              size_t bytes);
/* Makes the pending membership change replace member `i` with a new server at
 * the same address. Used when that member has lost its data, and so has
 * restarted with a new id. */
void target_config_replace(struct server *server, size_t i);

/* ---- new_members.c --------------------------------------------------------
 */

enum new_members_state {
    /* Every server being added has reported its id, and belongs either to no
     * cluster or to ours. */
    NEW_MEMBERS_READY,
    NEW_MEMBERS_WAITING, /* some new servers have not responded yet */
    /* One of the new servers cannot become a member. */
    NEW_MEMBERS_FAILED
};

/* Returns true if `id` is in the member list at any position other than
 * `except`. Pass SIZE_MAX to search the whole list. */
bool new_members_is_listed(const struct raft_change *change, raft_server_id id,
                           size_t except);
#define LISTED_TWICE \
    "%s is a server that the list names already: list each server only once"

/* Starts connecting to the servers that a membership change adds, in order to
 * learn their ids. `since_ns` is the time at which the client's request
 * arrived. */
void new_members_discover(struct server *server, uint64_t since_ns);

/* Checks whether the servers being added are ready to join. Each must report
 * its id. A server can belong to only one cluster, so any that has formed its
 * own is asked to switch to ours.
 *
 * Never blocks; call it in each event loop iteration until the change is
 * submitted to Raft. On failure, explains why in `reason`. */
enum new_members_state new_members_poll(struct server *server, char *reason,
                                        size_t bytes);

/* After a failed change, writes to `reason` what went wrong with the new
 * servers. Returns true if one of them declined to join. */
bool new_members_declined(const struct server *server, char *reason,
                          size_t bytes);

/* Invites each server being added to join this cluster, by sending it the
 * cluster id. Servers that already belong to a cluster are skipped. */
void new_members_invite(struct server *server);

/* Cleans up after an abandoned membership change: clears the requested member
 * list, and stops connecting to servers that are not members. */
void new_members_reset(struct server *server);

/* ---- member_names.c ------------------------------------------------------ */

/* Fills in the missing names in `members`, using the name that each server sent
 * when it connected. `now` is the current configuration.
 *
 * Older releases cannot decode names, so this does nothing if any member might
 * be running one. */
void member_names_fill(const struct server *server,
                       const struct raft_config *now,
                       struct raft_member *members, size_t count);

/* Returns the display name that server `id` was started with. Returns "" if the
 * server has no name, or has not told us its name. The caller must not free the
 * string. */
const char *member_names_announced(const struct server *server,
                                   raft_server_id id);

/* Returns true if every member of `now`, the current configuration, is known to
 * support member names. Older releases cannot decode a configuration that
 * contains names. */
bool member_names_supported(const struct server *server,
                            const struct raft_config *now);

/* ---- leader_transfer.c --------------------------------------------------- */

/* Starts or rejects a request to transfer leadership. Takes ownership of the
 * request, and completes it when the outcome is known. */
void leader_transfer_submit(struct server *server, struct request *request);
/* Completes the pending leadership transfer request once the chosen server
 * leads or the deadline passes. Called once per event loop iteration. */
void leader_transfer_poll(struct server *server);
/* At shutdown, completes a pending leadership transfer request with
 * REQUEST_UNKNOWN. */
void leader_transfer_stop(struct server *server);

#endif
