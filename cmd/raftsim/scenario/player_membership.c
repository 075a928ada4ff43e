/* SPDX-License-Identifier: MIT
 *
 * player_membership.c - the scenario commands for membership changes and
 * snapshots (sections 6 and 7 of the Raft paper). docs/scenarios.md describes
 * the commands. */
#include "cmd/raftsim/scenario/player_internal.h"

/* ---- change -------------------------------------------------------------- */

static const char *rejection_reason(enum raft_error error)
{
    if (error == RAFT_EBUSY) {
        return "a membership change must wait until the leader has committed "
               "an entry in its term and has no other change or transfer in "
               "progress";
    }
    return raft_error_text(error);
}

static void report_result(struct player *player, size_t server_index,
                          const char *asked, enum player_outcome outcome,
                          const char *reason)
{
    player_notify_result(player, server_index,
                         &(struct player_client_result){.verb = SCENARIO_CHANGE,
                                                        .asked = asked,
                                                        .outcome = outcome,
                                                        .reason = reason});
}

enum player_result player_do_change(struct player *player)
{
    const struct scenario_event *event = player->event;
    raft_server_id ids[CLUSTER_MAX_SERVERS];
    server_set servers;
    size_t count = 0;
    size_t server_index;

    if (player_parse_running_server(player, event->words[0], &server_index) !=
            PLAYER_OK ||
        player_parse_servers(player, event->words[1], &servers) != PLAYER_OK) {
        return PLAYER_INVALID;
    }
    for (size_t i = 0; i < player->settings.server_count; i++) {
        if (server_set_has(servers, i)) {
            ids[count++] = player->cluster->servers[i].id;
        }
    }
    const char *previous_request = player->requested_members[server_index];

    /* Save the requested members before starting the membership change. It may
     * finish during the call below, and we need this list to report its
     * result. */
    player->requested_members[server_index] = event->words[1];

    const enum raft_error error = cluster_change_membership(
        player->cluster, server_index, ++player->last_change_id, ids, count);

    if (error != RAFT_OK) {
        player->requested_members[server_index] = previous_request;
        report_result(player, server_index, event->words[1], PLAYER_REJECTED,
                      rejection_reason(error));
    }
    return PLAYER_OK;
}

/* change_id is not needed: a server runs only one membership change at a time,
 * so server_index is enough to tell which change has ended. */
void player_on_change_ended(void *self, size_t server_index, uint64_t change_id,
                            enum raft_change_outcome outcome)
{
    struct player *player = self;

    (void)change_id;
    switch (outcome) {
    case RAFT_CHANGE_NONE:
        break;
    case RAFT_CHANGE_DONE:
        report_result(player, server_index,
                      player->requested_members[server_index], PLAYER_DONE,
                      NULL);
        break;
    case RAFT_CHANGE_FAILED:
        report_result(player, server_index,
                      player->requested_members[server_index], PLAYER_REJECTED,
                      "a new server failed to catch up");
        break;
    case RAFT_CHANGE_UNKNOWN:
        report_result(player, server_index,
                      player->requested_members[server_index], PLAYER_UNKNOWN,
                      "no longer leader");
        break;
    }
}

/* ---- snapshot, publish --------------------------------------------------- */

enum player_result player_do_snapshot(struct player *player)
{
    const char *word = player->event->words[0];
    size_t server_index;

    if (player_parse_running_server(player, word, &server_index) != PLAYER_OK) {
        return PLAYER_INVALID;
    }
    if (cluster_snapshot(player->cluster, server_index) == RAFT_EINVALID) {
        return player_invalid_now(player, word,
                                  "no snapshot can be taken, because this "
                                  "server has applied no new entries");
    }
    return PLAYER_OK;
}

enum player_result player_do_publish(struct player *player)
{
    const char *word = player->event->words[0];
    size_t server_index;

    if (player_parse_running_server(player, word, &server_index) != PLAYER_OK) {
        return PLAYER_INVALID;
    }
    if (cluster_publish_snapshot(player->cluster, server_index) ==
        RAFT_EINVALID) {
        return player_invalid_now(
            player, word,
            "this server has no snapshot waiting to be written to disk");
    }
    return PLAYER_OK;
}
