/* SPDX-License-Identifier: MIT
 *
 * player_links.c - the scenario commands that change network links. `hold`
 * delays a link's messages until `release`, and `cut` loses them until
 * `heal`. */
#include <string.h>

#include "cmd/raftsim/scenario/player_internal.h"

typedef void link_function(struct player *player, raft_server_id from,
                           raft_server_id to);

static void for_each_link(struct player *player, server_set from, server_set to,
                          link_function *action)
{
    const size_t count = player->settings.server_count;

    for (size_t a = 0; a < count; a++) {
        for (size_t b = 0; b < count; b++) {
            if (a != b && server_set_has(from, a) && server_set_has(to, b)) {
                action(player, player->cluster->servers[a].id,
                       player->cluster->servers[b].id);
            }
        }
    }
}

static void hold_link(struct player *player, raft_server_id from,
                      raft_server_id to)
{
    player->cluster->network.held[from][to] = true;
}

static void release_link(struct player *player, raft_server_id from,
                         raft_server_id to)
{
    player->cluster->network.held[from][to] = false;
}

/* Cuts one direction of a link, and reports its messages in flight as lost. */
static void cut_link(struct player *player, raft_server_id from,
                     raft_server_id to)
{
    struct sim_network *network = &player->cluster->network;

    for (size_t i = 0; i < network->count; i++) {
        const struct sim_message *message = network->in_flight[i];

        if (message->message.from == from && message->message.to == to) {
            player_notify_received(player, message, SIM_LOST);
        }
    }
    sim_network_cut(network, from, to);
}

static void heal_link(struct player *player, raft_server_id from,
                      raft_server_id to)
{
    sim_network_heal(&player->cluster->network, from, to);
}

/* ---- The verbs ----------------------------------------------------------- */

static enum player_result change_link(struct player *player,
                                      link_function *action)
{
    const char *word = player->event->words[0];
    server_set from;
    server_set to;
    const enum player_result result =
        player_parse_link(player, word, &from, &to);

    if (result == PLAYER_OK) {
        for_each_link(player, from, to, action);
    }
    return result;
}

enum player_result player_do_hold(struct player *player)
{
    return change_link(player, hold_link);
}

enum player_result player_do_release(struct player *player)
{
    return change_link(player, release_link);
}

/* Applies `action` to the network links in a `cut` or `heal` line. The line has
 * one of three forms. "S1>S2" means one direction of a link. "S1 S2,S3" means
 * both directions between the two sets. "S1" means both directions between S1
 * and all other servers, and "*" alone means every link. */
static enum player_result change_links(struct player *player,
                                       link_function *action)
{
    const struct scenario_event *event = player->event;
    const server_set all = (1u << player->settings.server_count) - 1;
    server_set from;
    server_set to;
    enum player_result result;

    if (strchr(event->words[0], '>') != NULL && event->word_count == 1) {
        return change_link(player, action);
    }
    result = player_parse_servers(player, event->words[0], &from);
    to = strcmp(event->words[0], "*") == 0 ? all : all & ~from;
    if (result == PLAYER_OK && event->word_count > 1) {
        result = player_parse_servers(player, event->words[1], &to);
    }
    if (result == PLAYER_OK) {
        for_each_link(player, from, to, action);
        for_each_link(player, to, from, action);
    }
    return result;
}

enum player_result player_do_cut(struct player *player)
{
    return change_links(player, cut_link);
}

enum player_result player_do_heal(struct player *player)
{
    if (player->event->word_count == 0) {
        sim_network_heal_all(&player->cluster->network);
        return PLAYER_OK;
    }
    return change_links(player, heal_link);
}
