/* SPDX-License-Identifier: MIT
 *
 * health.c - decides whether a server is ready, and if not, why.
 *
 * This is the only definition of readiness. /readyz, /cluster/why, the metric
 * raftd_ready and `raftctl status` all report its result. They add only the one
 * problem that the event loop cannot report itself: that it has stopped
 * running. */
#include <stdio.h>

#include "net/server/server.h"

/* Makes the server not ready until it has reached the next commit index that it
 * hears. That target does not move, and lag alone never restarts the wait, so a
 * busy follower stays ready. */
static void start_catching_up(struct server *server)
{
    server->last_reported.is_behind = true;
    server->last_reported.ready_index = 0;
}

/* Our own commitIndex will not do as the target, because it covers only entries
 * that we have already received (AE_5). */
void health_on_append_entries(struct server *server,
                              const struct raft_message *message)
{
    struct raft_status status;

    raft_node_status(server->node, &status);
    /* A synthetic heartbeat (frame_peek_heartbeat()) has no commit index. */
    if (message->term != status.current_term ||
        message->from != status.leader_id ||
        message->append_entries.leader_commit == 0) {
        return;
    }
    server->status.leader_commit = message->append_entries.leader_commit;
    if (server->last_reported.ready_index == 0) {
        server->last_reported.ready_index = server->status.leader_commit;
    }
}

void health_on_install_snapshot(struct server *server,
                                const struct raft_message *message)
{
    struct raft_status status;

    raft_node_status(server->node, &status);
    if (message->term == status.current_term &&
        message->install_snapshot.last_included_index > status.commit_index) {
        start_catching_up(server);
    }
}

static raft_term term_at(const struct raft *core, raft_index index)
{
    const struct raft_entry *entry = raft_entry_at(core, index);

    return entry != NULL ? entry->term : raft_snapshot_of(core)->last_term;
}

/* Returns true if this server has caught up. A follower must have applied
 * the entries up to ready_index. A leader must have applied an entry from its
 * own term (section 8). */
static bool is_caught_up(struct server *server)
{
    const struct raft_status *raft = &server->status.raft;
    const raft_index ready_index = server->last_reported.ready_index;

    if (raft->leader_id == RAFT_NO_SERVER || raft->commit_index == 0) {
        return false;
    }
    if (raft->role == RAFT_LEADER) {
        return term_at(raft_node_core(server->node), raft->commit_index) ==
                   raft->current_term &&
               raft->last_applied == raft->commit_index;
    }
    return ready_index != 0 && raft->last_applied >= ready_index;
}

static void track_catching_up(struct server *server)
{
    struct last_reported *last = &server->last_reported;
    const struct raft_status *raft = &server->status.raft;

    if (raft->leader_id == RAFT_NO_SERVER) {
        /* The others may be committing entries without us. */
        start_catching_up(server);
    } else if (last->ready_once && raft->role == RAFT_LEADER) {
        /* A leader has every committed entry (section 5.4). Only a server that
         * has never been ready must also apply them first. */
        last->is_behind = false;
    } else if (is_caught_up(server)) {
        last->is_behind = false;
        last->ready_once = true;
    }
}

void health_set_application_problem(struct server *server, const char *problem)
{
    snprintf(server->status.application_problem,
             sizeof server->status.application_problem, "%s", problem);
}

/* Writes the most fundamental of the server's problems to `reason`, or leaves
 * it empty if there is none. */
static void find_problem(const struct server *server, char *reason,
                         size_t bytes)
{
    const struct server_status *status = &server->status;

    if (server->node == NULL) {
        not_ready_uninitialized_reason(server, reason, bytes);
        return;
    }
    if (join_must_yield(server, reason, bytes)) {
        return;
    }
    if (status->directory_is_gone ||
        (status->raft.awaits_refill && status->damage_reason[0] != '\0')) {
        snprintf(reason, bytes, "%s", status->damage_reason);
    } else if (status->raft.leader_id == RAFT_NO_SERVER) {
        not_ready_leaderless_reason(server, reason, bytes);
    } else if (raft_node_disk_hangs(server->node)) {
        snprintf(reason, bytes, "%s (%.200s)", disk_space_stall_reason(server),
                 server->options->directory);
    } else if (!server->last_reported.ready_once ||
               server->last_reported.is_behind) {
        snprintf(reason, bytes, "catching up with the leader%s",
                 server->snapshots.receiving.last_index >
                         status->raft.commit_index
                     ? ": downloading a snapshot"
                     : "");
    } else {
        snprintf(reason, bytes, "%s", status->application_problem);
    }
}

static bool may_be_missing_data(const struct server *server)
{
    const struct server_status *status = &server->status;
    char reason[1];

    return status->cluster_id != 0 &&
           (!server->last_reported.ready_once ||
            (status->raft.leader_id != RAFT_NO_SERVER &&
             join_must_yield(server, reason, sizeof reason)));
}

void health_update(struct server *server)
{
    struct server_status *status = &server->status;

    if (server->node != NULL) {
        track_catching_up(server);
    }
    status->not_ready_reason[0] = '\0';
    find_problem(server, status->not_ready_reason,
                 sizeof status->not_ready_reason);
    status->ready = status->not_ready_reason[0] == '\0';
    status->may_be_missing_data = may_be_missing_data(server);
}
