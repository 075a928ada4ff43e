/* SPDX-License-Identifier: MIT
 *
 * waits.c - lists the unfinished work in the last state of a run. */
#include "cmd/raftsim/draw_run/waits.h"

#include "cmd/narrate/narration.h"
#include "cmd/raftsim/scenario/sim_text.h"

typedef unsigned long long ull;

struct ending {
    FILE *out;
    struct recording *recording;
    const struct cluster *cluster;
    const struct cluster_state *state;
    int exchanges_left; /* more of them would mostly repeat the first ones */
};

/* ---- Evidence ------------------------------------------------------------ */

/* Prints the last message that one server has sent to another. If it carries
 * no entries, the last one that did comes first. */
static void print_last_messages(const struct ending *e, raft_server_id from,
                                raft_server_id to)
{
    const struct raft_message *last = NULL;
    const struct raft_message *with_entries = NULL;

    for (size_t i = 0; i < e->recording->sim_event_count; i++) {
        const struct sim_event *sent = &e->recording->sim_events[i];

        if (sent->what == SIM_SENT && sent->message->from == from &&
            sent->message->to == to) {
            last = sent->message;
            if (last->type == RAFT_APPEND_ENTRIES && !sent->is_idle_heartbeat) {
                with_entries = last;
            }
        }
    }
    if (last == NULL) {
        fprintf(e->out, "  S%llu has sent nothing to S%llu.\n", (ull)from,
                (ull)to);
        return;
    }
    if (with_entries != NULL && with_entries != last) {
        fprintf(e->out, "  last entries: %s\n",
                recording_routed_message_text(e->recording, with_entries));
    }
    fprintf(e->out, "  last message: %s\n",
            recording_routed_message_text(e->recording, last));
}

/* Prints what keeps two servers from talking, or else what they said last. */
static void print_exchange(struct ending *e, raft_server_id a, raft_server_id b)
{
    const struct sim_network *network = &e->cluster->network;

    if (!cluster_is_running(e->cluster, (size_t)b - 1)) {
        fprintf(e->out, "  S%llu is down.\n", (ull)b);
    } else if (network->cut[a][b] || network->cut[b][a] ||
               network->held[a][b] || network->held[b][a]) {
        fprintf(e->out,
                "  The network blocks messages between S%llu and S%llu.\n",
                (ull)a, (ull)b);
    } else if (e->exchanges_left > 0) {
        e->exchanges_left--;
        print_last_messages(e, a, b);
        print_last_messages(e, b, a);
    }
}

static void print_voters(FILE *out, const struct server_state *server)
{
    fputs(server->voters == 0 ? "It knows no voters" : "The voters are ", out);
    narrate_server_set(out, server->voters);
    if (server->new_voters != 0) {
        fputs(" in C_old, and ", out);
        narrate_server_set(out, server->new_voters);
        fputs(" in C_new", out);
    }
    fputs(".\n", out);
}

/* ---- Unfinished work ----------------------------------------------------- */

static void print_election(struct ending *e, const struct server_state *server)
{
    const server_set missing =
        (server->voters | server->new_voters) & ~server->votes;

    if (server->role == SERVER_ROLE_PRE_VOTING) {
        fprintf(e->out, "S%llu waits to win a PreVote round", (ull)server->id);
    } else {
        fprintf(e->out, "S%llu waits to win term %llu, with %s",
                (ull)server->id, (ull)server->current_term,
                server->votes == 0 ? "no votes" : "votes from ");
        narrate_server_set(e->out, server->votes);
    }
    fputs(". ", e->out);
    print_voters(e->out, server);
    for (size_t i = 0; i < e->state->server_count; i++) {
        if (server_set_has(missing, i) && i + 1 != server->id) {
            print_exchange(e, server->id, i + 1);
        }
    }
}

static void print_commit(FILE *out, const struct server_state *leader)
{
    if (leader->commit_index >= leader->entry_count) {
        return;
    }
    fprintf(out,
            "S%llu, the leader of term %llu, waits to commit entry %llu, from "
            "term %llu. ",
            (ull)leader->id, (ull)leader->current_term,
            (ull)leader->entry_count, (ull)leader->last_term);
    print_voters(out, leader);
    fprintf(out, "  commit_index=%llu match_index", (ull)leader->commit_index);
    for (raft_server_id id = 1; id <= CLUSTER_MAX_SERVERS; id++) {
        const struct server_state_peer *peer =
            server_state_find_peer(leader, id);

        if (peer != NULL) {
            fprintf(out, " S%llu:%llu", (ull)id, (ull)peer->match_index);
        }
    }
    fputc('\n', out);
}

static void print_follower(struct ending *e, const struct server_state *leader,
                           const struct server_state *follower)
{
    const struct server_state_peer *peer =
        server_state_find_peer(leader, follower->id);

    if (peer == NULL || follower == leader) {
        return;
    }
    if (peer->match_index < leader->entry_count) {
        fprintf(
            e->out,
            "S%llu waits for S%llu to acknowledge entry %llu (match_index=%llu "
            "next_index=%llu). S%llu's log ends at index %llu.\n",
            (ull)leader->id, (ull)peer->id, (ull)leader->entry_count,
            (ull)peer->match_index, (ull)peer->next_index, (ull)peer->id,
            (ull)follower->entry_count);
        print_exchange(e, leader->id, peer->id);
    } else if (server_state_is_running(follower) &&
               follower->commit_index < leader->commit_index) {
        fprintf(
            e->out,
            "S%llu waits to learn from S%llu that entry %llu is committed.\n",
            (ull)peer->id, (ull)leader->id, (ull)leader->commit_index);
        print_exchange(e, leader->id, peer->id);
    }
}

static void print_change(const struct ending *e,
                         const struct server_state *leader)
{
    const size_t index = (size_t)leader->id - 1;
    const struct raft_config *config =
        raft_node_config(e->cluster->servers[index].node);
    struct raft_status status;

    cluster_status(e->cluster, index, &status);
    if (!status.changing && server_set_has(leader->voters, index)) {
        return;
    }
    fprintf(e->out,
            "The membership change waits for the leader, S%llu. Its "
            "configuration is %s",
            (ull)leader->id, config->is_joint ? "C_old,new = " : "");
    sim_print_members(e->out, config);
    fprintf(e->out, ", from entry %llu, which it has %s.\n", (ull)config->index,
            config->index <= leader->commit_index ? "committed"
                                                  : "not committed");
}

static void print_local_work(const struct ending *e,
                             const struct server_state *server)
{
    const char *reads = e->state->reads[server->id - 1];

    if (server->pending_write_count > 0) {
        fprintf(e->out, "S%llu waits for its disk to write: %s.\n",
                (ull)server->id, server->writes);
    } else if (server->durable_index < server->entry_count) {
        fprintf(e->out,
                "S%llu waits for entry %llu to become durable "
                "(durable_index=%llu), but its disk has no write pending.\n",
                (ull)server->id, (ull)server->entry_count,
                (ull)server->durable_index);
    }
    if (server->last_applied < server->commit_index) {
        fprintf(
            e->out,
            "S%llu's state machine waits for entry %llu, which is committed.\n",
            (ull)server->id, (ull)server->last_applied + 1);
    }
    if (reads != NULL) {
        fprintf(e->out,
                "S%llu has a read in pending_reads (%s, commit_index=%llu "
                "last_applied=%llu).\n  %s\n",
                (ull)server->id, server_state_role_text(server),
                (ull)server->commit_index, (ull)server->last_applied, reads);
    }
}

static void print_server(struct ending *e, const struct server_state *server)
{
    print_local_work(e, server);
    if (server->role == SERVER_ROLE_LEADER) {
        print_change(e, server);
        print_commit(e->out, server);
        for (size_t i = 0; i < e->state->server_count; i++) {
            print_follower(e, server, &e->state->servers[i]);
        }
    } else if (server->role != SERVER_ROLE_FOLLOWER) {
        print_election(e, server);
    }
}

void waits_print(FILE *out, struct recording *recording)
{
    if (recording->event_count == 0 || recording->violated) {
        return;
    }
    const struct recording_event *last =
        &recording->events[recording->event_count - 1];
    struct ending e = {.out = out,
                       .recording = recording,
                       .cluster = player_cluster(recording->player),
                       .state = &last->after,
                       .exchanges_left = 2};
    bool has_leader = false;

    /* The cluster has not stalled if the scenario stopped with messages still
     * to be delivered. */
    if (e.state->message_count > 0 && (last->event->verb == SCENARIO_EXPECT ||
                                       recording->result == PLAYER_INVALID)) {
        return;
    }
    for (size_t i = 0; i < e.state->server_count; i++) {
        const struct server_state *server = &e.state->servers[i];

        if (server_state_is_running(server)) {
            print_server(&e, server);
        }
        has_leader = has_leader || server->role == SERVER_ROLE_LEADER;
    }
    if (!has_leader) {
        fputs("No server is the leader.\n", out);
    }
}
