/* SPDX-License-Identifier: MIT
 *
 * stall.c - decides whether a cluster has stalled, and shortens such a run. */
#include "cmd/raftsim/random/stall.h"

#include "cmd/raftsim/random/chaos_internal.h"
#include "cmd/raftsim/random/shrink.h"
#include "raft/image/image_reads.h"

/* A cluster has stalled after AWAITED_TIMEOUTS election timeouts. The shortened
 * scenario has only the first SHOWN_TIMEOUTS of them. */
enum { AWAITED_TIMEOUTS = 30, SHOWN_TIMEOUTS = 4, MAX_EVENTS_PLAYED = 1000000 };

/* ---- Which servers must make progress ------------------------------------ */

static bool is_healthy(const struct cluster *cluster, size_t server_index)
{
    const struct cluster_server *server = &cluster->servers[server_index];
    struct raft_status status;

    cluster_status(cluster, server_index, &status);
    return !server->manual_disk && !server->manual_snapshots &&
           !server->manual_apply && server->disk_slow_ticks == 0 &&
           !server->disk.fails && !status.awaits_refill;
}

/* Returns true if the server's links to and from `group` work, and those to and
 * from all other running servers are cut. */
static bool talks_only_to(const struct cluster *cluster, size_t server_index,
                          server_set group)
{
    for (size_t i = 0; i < cluster->settings.server_count; i++) {
        const bool is_outside = !server_set_has(group, i);

        if (i != server_index && cluster_is_running(cluster, i) &&
            (cluster->network.cut[server_index + 1][i + 1] != is_outside ||
             cluster->network.cut[i + 1][server_index + 1] != is_outside)) {
            return false;
        }
    }
    return true;
}

/* Returns true if `group` has a removed server that the options allow to depose
 * one leader after another (section 6). */
static bool may_be_disrupted(const struct cluster *cluster,
                             const struct raft_config *config, server_set group)
{
    const struct raft_options *options = &cluster->settings.options;
    struct server_state_entry members;

    server_state_entry_set_members(&members, config);
    return (group & ~(members.voters | members.new_voters)) != 0 &&
           !options->pre_vote &&
           !(options->stickiness && options->check_quorum);
}

static bool must_make_progress(const struct cluster *cluster, server_set group)
{
    bool knows_members = false;

    for (size_t i = 0; i < cluster->settings.server_count; i++) {
        if (!server_set_has(group, i)) {
            continue;
        }
        const struct raft_config *config =
            raft_node_config(cluster->servers[i].node);

        if (!is_healthy(cluster, i) || !talks_only_to(cluster, i, group)) {
            return false;
        }
        if (config->member_count == 0) {
            continue;
        }
        if (!chaos_is_quorum_of(config, group) ||
            may_be_disrupted(cluster, config, group)) {
            return false;
        }
        knows_members = true;
    }
    return knows_members;
}

/* Returns running servers that must make progress, or the empty set. */
static server_set healthy_majority(const struct cluster *cluster)
{
    for (size_t from = 0; from < cluster->settings.server_count; from++) {
        server_set group = 0;

        for (size_t to = 0; to < cluster->settings.server_count; to++) {
            if (cluster_is_running(cluster, to) &&
                (to == from || !cluster->network.cut[from + 1][to + 1])) {
                group |= 1u << to;
            }
        }
        if (must_make_progress(cluster, group)) {
            return group;
        }
    }
    return 0;
}

/* ---- What they have left undone ------------------------------------------ */

/* Returns the status of the group's leader with the highest term. It is all
 * zero if there is no leader. */
static struct raft_status leader_of(const struct cluster *cluster,
                                    server_set group)
{
    struct raft_status leader = {0};

    for (size_t i = 0; i < cluster->settings.server_count; i++) {
        struct raft_status status;

        if (!server_set_has(group, i)) {
            continue;
        }
        cluster_status(cluster, i, &status);
        if (status.role == RAFT_LEADER &&
            status.current_term > leader.current_term) {
            leader = status;
        }
    }
    return leader;
}

static const char *unfinished_work(const struct cluster *cluster,
                                   server_set group,
                                   const struct raft_status *leader)
{
    struct raft_read_image reads[RAFT_MAX_READS];

    if (leader->id == RAFT_NO_SERVER) {
        return "there is no leader";
    }
    if (leader->commit_index < leader->last_index) {
        return "the leader does not commit its last entry";
    }
    const struct raft *core =
        raft_node_core(cluster->servers[leader->id - 1].node);

    for (size_t i = 0; i < cluster->settings.server_count; i++) {
        struct raft_status status;

        if (server_set_has(group, i) &&
            raft_config_slot(raft_config_of(core), i + 1) >= 0) {
            cluster_status(cluster, i, &status);
            if (status.last_applied < leader->commit_index) {
                return "a server does not apply a committed entry";
            }
        }
    }
    if (leader->changing) {
        return "a membership change does not end";
    }
    return raft_image_pending_reads(core, reads) > 0
               ? "the leader does not answer a read"
               : NULL;
}

/* ---- Leaving the cluster to itself --------------------------------------- */

/* Plays an event, and also writes it to `out` unless that is NULL. */
static bool play(struct player *player, const struct scenario_event *event,
                 FILE *out)
{
    struct scenario_error error;

    if (out != NULL) {
        scenario_print_event(out, event);
        fputc('\n', out);
    }
    return player_play_event(player, event, &error) == PLAYER_OK;
}

static bool run_for_a_timeout(struct player *player, FILE *out)
{
    char ticks[16];
    const struct scenario_event run = {
        .verb = SCENARIO_RUN, .word_count = 1, .words = {ticks}};

    snprintf(ticks, sizeof(ticks), "%u",
             player_cluster(player)->settings.election_ticks_max);
    return play(player, &run, out);
}

static bool write_at(struct player *player, raft_server_id leader, FILE *out)
{
    static char pair[] = "x=0";
    char server[SIM_SERVER_BYTES];
    const struct scenario_event put = {
        .verb = SCENARIO_PUT, .word_count = 2, .words = {server, pair}};

    (void)sim_server_text(leader, server);
    return play(player, &put, out);
}

static const char *await_progress(struct player *player, int timeouts,
                                  FILE *out)
{
    const struct cluster *cluster = player_cluster(player);

    while (cluster != NULL && run_for_a_timeout(player, out)) {
        const server_set group = healthy_majority(cluster);
        const struct raft_status leader = leader_of(cluster, group);
        const char *work =
            group == 0 ? NULL : unfinished_work(cluster, group, &leader);

        if (work == NULL || --timeouts == 0) {
            return work;
        }
        /* Without a no-op, a leader needs a write before it can commit. */
        if (leader.last_term != leader.current_term &&
            !write_at(player, leader.id, out)) {
            break;
        }
    }
    return NULL;
}

const char *stall_find(struct player *player)
{
    return await_progress(player, AWAITED_TIMEOUTS, NULL);
}

bool stall_shorten(const struct scenario *scenario, FILE *out)
{
    struct shrink *shrink =
        shrink_create_with_check(scenario, MAX_EVENTS_PLAYED, stall_find);
    struct scenario_error error;

    if (shrink == NULL) {
        return false;
    }
    shrink_run(shrink);
    fprintf(out, "# Liveness: %s, although a majority runs without faults\n",
            shrink_failure(shrink));
    fputs("title A random run that stalls\n", out);
    shrink_write(shrink, out);

    const struct scenario shortest = shrink_result(shrink);
    struct player *player = player_create(&shortest);

    while (!player_is_done(player)) {
        (void)player_step(player, &error);
    }
    (void)await_progress(player, SHOWN_TIMEOUTS, out);
    player_destroy(player);
    shrink_destroy(shrink);
    return true;
}
