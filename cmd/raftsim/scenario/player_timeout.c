/* SPDX-License-Identifier: MIT
 *
 * player_timeout.c - the scenario command `timeout`, which advances one
 * server's clock until that server starts an election. */
#include "cmd/raftsim/scenario/player_internal.h"

bool player_is_leader(const struct player *player, size_t server_index)
{
    struct raft_status status;

    if (!cluster_is_running(player->cluster, server_index)) {
        return false;
    }
    cluster_status(player->cluster, server_index, &status);
    return status.role == RAFT_LEADER;
}

raft_term player_term(const struct player *player, size_t server_index)
{
    struct raft_status status;

    if (!cluster_is_running(player->cluster, server_index)) {
        return 0;
    }
    cluster_status(player->cluster, server_index, &status);
    return status.current_term;
}

/* Returns a number that grows whenever the server starts an election or a
 * PreVote round. The caller only needs to know whether it has changed. */
static uint64_t campaign_count(const struct player *player, size_t server_index)
{
    const struct raft_node *node = player->cluster->servers[server_index].node;

    /* An election raises the term, but a PreVote round does not. So add the
     * number of PreVote rounds that the server has started. The node counts
     * those as uses of PV_1, the rule "start a PreVote round" in
     * raft/rules.h. */
    return player_term(player, server_index) +
           raft_node_rule_count(node, PV_1)->taken;
}

enum player_result player_parse_candidate(struct player *player,
                                          const char *word,
                                          size_t *server_index)
{
    const enum player_result result =
        player_parse_running_server(player, word, server_index);

    if (result == PLAYER_OK && player_is_leader(player, *server_index)) {
        return player_invalid_now(
            player, word,
            "this server is the leader, and a leader has no election timeout");
    }
    return result;
}

enum player_result player_force_timeout(struct player *player, const char *word,
                                        size_t server_index)
{
    const struct cluster_settings *settings = &player->cluster->settings;
    const uint64_t before = campaign_count(player, server_index);
    const uint64_t max_ticks =
        (uint64_t)cluster_timeouts_of(settings, server_index).max +
        settings->options.max_promise_ticks;

    for (uint64_t i = 0; i <= max_ticks; i++) {
        player_tick(player, server_index, 1);
        if (!cluster_is_running(player->cluster, server_index) ||
            campaign_count(player, server_index) != before) {
            return PLAYER_OK;
        }
    }
    return player_failed(player, FAILURE_LIVENESS, word,
                         "this server did not start an election when its "
                         "election timeout elapsed");
}

enum player_result player_do_timeout(struct player *player)
{
    const char *word = player->event->words[0];
    size_t server_index;
    const enum player_result result =
        player_parse_candidate(player, word, &server_index);

    return result != PLAYER_OK
               ? result
               : player_force_timeout(player, word, server_index);
}
