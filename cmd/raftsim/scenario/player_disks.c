/* SPDX-License-Identifier: MIT
 *
 * player_disks.c - the scenario commands `disk` and `persist`, which control
 * when disk writes complete and whether they fail. */
#include <string.h>

#include "cmd/raftsim/scenario/player_internal.h"

struct disk_mode {
    bool by_hand;
    bool manual_snapshots;
    bool fails;
    /* The ticks that each disk write takes, from the argument slow=N; otherwise
     * 0. */
    uint64_t slow_ticks;
};

static enum player_result parse_disk_mode(struct player *player,
                                          struct disk_mode *disk_mode)
{
    const char *word = player->event->words[1];
    const char *slow = word_option_value(word, "slow");

    *disk_mode = (struct disk_mode){.by_hand = strcmp(word, "by-hand") == 0,
                                    .manual_snapshots =
                                        strcmp(word, "snapshots-by-hand") == 0,
                                    .fails = strcmp(word, "fails") == 0};
    if (slow != NULL) {
        return word_to_number(slow, &disk_mode->slow_ticks) &&
                       disk_mode->slow_ticks >= 1 &&
                       disk_mode->slow_ticks <= PLAYER_MAX_TICKS
                   ? PLAYER_OK
                   : player_invalid(player, word, "must be 1 to %d ticks",
                                    PLAYER_MAX_TICKS);
    }
    if (!disk_mode->by_hand && !disk_mode->manual_snapshots &&
        !disk_mode->fails && strcmp(word, "at-once") != 0) {
        return player_invalid(
            player, word,
            "the disk mode must be one of: at-once, by-hand, slow=TICKS, "
            "fails, snapshots-by-hand; docs/scenarios.md describes them");
    }
    return PLAYER_OK;
}

static void set_disk_mode(struct player *player, size_t server_index,
                          const struct disk_mode *disk_mode)
{
    struct cluster_server *server = &player->cluster->servers[server_index];

    if (disk_mode->fails) {
        server->disk.fails = true;
        return;
    }
    server->manual_disk = disk_mode->by_hand;
    server->manual_snapshots = disk_mode->manual_snapshots;
    server->disk_slow_ticks = (uint32_t)disk_mode->slow_ticks;
    if (!disk_mode->by_hand && disk_mode->slow_ticks == 0 &&
        server->node != NULL) {
        (void)cluster_persist(player->cluster, server_index,
                              server->disk.write_count);
    }
}

enum player_result player_do_disk(struct player *player)
{
    struct disk_mode disk_mode;
    server_set servers;

    if (player_parse_servers(player, player->event->words[0], &servers) !=
            PLAYER_OK ||
        parse_disk_mode(player, &disk_mode) != PLAYER_OK) {
        return PLAYER_INVALID;
    }
    for (size_t i = 0; i < player->settings.server_count; i++) {
        if (server_set_has(servers, i)) {
            set_disk_mode(player, i, &disk_mode);
        }
    }
    return PLAYER_OK;
}

enum player_result player_do_persist(struct player *player)
{
    const struct scenario_event *event = player->event;
    uint64_t count;
    size_t server_index;

    if (player_parse_running_server(player, event->words[0], &server_index) !=
        PLAYER_OK) {
        return PLAYER_INVALID;
    }
    const size_t pending =
        player->cluster->servers[server_index].disk.write_count;

    if (pending == 0) {
        return player_invalid_now(player, event->words[0],
                                  "this server has no pending disk writes");
    }
    count = pending;
    if (event->word_count > 1 && (!word_to_number(event->words[1], &count) ||
                                  count < 1 || count > pending)) {
        return player_invalid(
            player, event->words[1],
            "the count must be 1 to %zu, the number of pending disk writes",
            pending);
    }
    (void)cluster_persist(player->cluster, server_index, (size_t)count);
    return PLAYER_OK;
}
