/* SPDX-License-Identifier: MIT
 *
 * chaos_faults.c - injects random faults: crashes, pauses, network partitions,
 * and failing or slow disks. */
#include "cmd/raftsim/random/chaos_internal.h"

static uint32_t some_ticks(struct chaos *chaos)
{
    return 1 + (uint32_t)sim_random_below(
                   &chaos->random, 4 * chaos->settings.election_ticks_max);
}

/* ---- Servers ------------------------------------------------------------- */

/* Returns true if at least one pending disk write survives a crash, in whole or
 * in part. `torn` says how many writes and entries the crash spares. */
static bool keeps_some(const struct sim_disk *disk,
                       const struct sim_torn_write *torn)
{
    bool keeps = torn->writes > 0 || (torn->entries > 0 &&
                                      disk->writes[0].type == SIM_WRITE_APPEND);

    for (size_t i = 0; i < disk->write_count; i++) {
        keeps = keeps || (torn->hard_states > 0 &&
                          disk->writes[i].type == SIM_WRITE_HARD_STATE);
    }
    return keeps;
}

void chaos_crash(struct chaos *chaos, size_t server_index)
{
    const struct sim_disk *disk =
        &chaos->driver.cluster->servers[server_index].disk;
    struct sim_torn_write torn = {0};

    if (chaos_should_damage(chaos, server_index)) {
        torn.is_damaged = true;
        chaos_count(chaos, CHAOS_DISKS_DAMAGED);
        chaos->servers[server_index].down_ticks = some_ticks(chaos);
        driver_crash(&chaos->driver, server_index, &torn);
        return;
    }
    const bool is_torn =
        disk->write_count > 0 && !sim_random_chance(&chaos->random, 500);

    if (is_torn) {
        torn.writes =
            (size_t)sim_random_below(&chaos->random, disk->write_count + 1);
        torn.entries = (size_t)sim_random_below(&chaos->random, 4);
        torn.hard_states = (size_t)sim_random_below(&chaos->random, 3);
    }
    if (disk->write_count == 0) {
        chaos_count(chaos, CHAOS_CRASHES_CLEAN);
    } else {
        chaos_count(chaos, keeps_some(disk, &torn) ? CHAOS_CRASHES_TORN
                                                   : CHAOS_CRASHES_LOST);
    }
    chaos->servers[server_index].down_ticks = some_ticks(chaos);
    driver_crash(&chaos->driver, server_index, is_torn ? &torn : NULL);
}

/* Makes the server's next disk write fail. The simulated server stops at that
 * failure, just as a real server does. */
static void break_disk(struct chaos *chaos, size_t server_index)
{
    chaos->servers[server_index].down_ticks = some_ticks(chaos);
    driver_disk_fails(&chaos->driver, server_index);
}

static void slow_disk(struct chaos *chaos, size_t server_index)
{
    const uint32_t ticks =
        1 + (uint32_t)sim_random_below(&chaos->random,
                                       2 * chaos->settings.election_ticks_max);

    chaos->servers[server_index].slow_ticks = some_ticks(chaos);
    chaos_count(chaos, CHAOS_DISKS_SLOW);
    driver_disk_slow(&chaos->driver, server_index, ticks);
}

static void pause_server(struct chaos *chaos, size_t server_index)
{
    chaos->servers[server_index].paused_ticks = some_ticks(chaos);
}

/* ---- Partitions ---------------------------------------------------------- */

static driver_server_set all_servers(const struct chaos *chaos)
{
    return (1u << chaos->settings.server_count) - 1;
}

static void cut_one_way(struct chaos *chaos)
{
    const size_t from = chaos_pick_server(chaos);
    const size_t to = chaos_pick_server(chaos);

    if (from != to) {
        chaos->cut_ticks_left = some_ticks(chaos);
        chaos_count(chaos, CHAOS_CUTS_ONE_WAY);
        driver_cut(&chaos->driver, 1u << from, 1u << to);
    }
}

void chaos_isolate(struct chaos *chaos, driver_server_set side, uint32_t ticks)
{
    const driver_server_set others = all_servers(chaos) & ~side;

    if (side == 0 || others == 0) {
        return;
    }
    chaos->cut_ticks_left = ticks;
    chaos_count(chaos, CHAOS_PARTITIONS);
    driver_cut(&chaos->driver, side, others);
    driver_cut(&chaos->driver, others, side);
}

/* Splits the network into two random sides, or isolates the leader. */
static void partition(struct chaos *chaos)
{
    const driver_server_set all = all_servers(chaos);
    const driver_server_set side =
        all &
        (sim_random_chance(&chaos->random, 500)
             ? (driver_server_set)sim_random_below(&chaos->random, all + 1)
             : 1u << chaos_pick_leader(chaos));

    chaos_isolate(chaos, side, some_ticks(chaos));
}

static void cut_inbound(struct chaos *chaos, size_t server_index)
{
    const driver_server_set others = all_servers(chaos) & ~(1u << server_index);

    if (others != 0) {
        chaos->cut_ticks_left = some_ticks(chaos);
        chaos_count(chaos, CHAOS_CUTS_ONE_WAY);
        driver_cut(&chaos->driver, others, 1u << server_index);
    }
}

void chaos_cut_outbound(struct chaos *chaos, size_t server_index,
                        uint32_t ticks)
{
    chaos->cut_ticks_left = ticks;
    chaos_count(chaos, CHAOS_CUTS_ONE_WAY);
    driver_cut(&chaos->driver, 1u << server_index,
               all_servers(chaos) & ~(1u << server_index));
}

bool chaos_transfer_at(struct chaos *chaos, size_t server_index,
                       raft_server_id to)
{
    const bool begun =
        driver_transfer(&chaos->driver, server_index, to) == RAFT_OK;

    if (begun) {
        chaos_count(chaos, CHAOS_TRANSFERS);
    }
    return begun;
}

static void transfer(struct chaos *chaos)
{
    const size_t server_index = chaos_pick_leader(chaos);
    const raft_server_id to = sim_random_chance(&chaos->random, 300)
                                  ? RAFT_NO_SERVER
                                  : chaos_pick_server(chaos) + 1;

    if (chaos_is_up(chaos, server_index) &&
        chaos_transfer_at(chaos, server_index, to) && chaos->profile.cuts &&
        sim_random_chance(&chaos->random, 400)) {
        cut_inbound(chaos, server_index);
    }
}

/* ---- Choosing a fault ---------------------------------------------------- */

static bool is_receiving_snapshot(const struct cluster_server *server)
{
    return server->disk.received.stored > 0 &&
           !sim_disk_has_received(&server->disk);
}

static bool writes_config(const struct cluster_server *server)
{
    for (size_t i = 0; i < server->disk.write_count; i++) {
        const struct sim_write *write = &server->disk.writes[i];

        for (size_t j = 0; j < write->count; j++) {
            if (write->entries[j].type == RAFT_ENTRY_CONFIG) {
                return true;
            }
        }
    }
    return false;
}

/* Crashes one server. Prefers a server that is receiving a snapshot or writing
 * a configuration entry, because random crashes would rarely hit those moments.
 * If there is none, crashes the server at server_index. */
static void crash_some_server(struct chaos *chaos, size_t server_index)
{
    const struct cluster_server *servers = chaos->driver.cluster->servers;

    for (size_t i = 0; i < chaos->settings.server_count; i++) {
        if (servers[i].node != NULL && (is_receiving_snapshot(&servers[i]) ||
                                        writes_config(&servers[i]))) {
            chaos_crash(chaos, i);
            /* Usually restart the server at once, while messages to it are
             * still in flight. That tests, for example, how it handles the rest
             * of a snapshot whose first chunks it has lost. */
            if (sim_random_chance(&chaos->random, 800)) {
                chaos_restart(chaos, i);
            }
            return;
        }
    }
    if (cluster_is_running(chaos->driver.cluster, server_index)) {
        chaos_crash(chaos, server_index);
    }
}

static void fault_at(struct chaos *chaos, size_t server_index)
{
    const bool is_up = chaos_is_up(chaos, server_index);

    switch (sim_random_below(&chaos->random, 5)) {
    case 0:
        if (is_up) {
            break_disk(chaos, server_index);
        }
        break;
    case 1:
        if (is_up) {
            pause_server(chaos, server_index);
        }
        break;
    case 2:
        if (is_up) {
            slow_disk(chaos, server_index);
        }
        break;
    default:
        crash_some_server(chaos, server_index);
        break;
    }
}

void chaos_fault(struct chaos *chaos)
{
    const uint64_t kinds = chaos->profile.cuts ? 0 : 7;

    if (chaos->fault_script.kind != FAULT_SCRIPT_NONE &&
        sim_random_chance(&chaos->random, 800)) {
        /* A scripted sequence of faults is in progress. Skip most random
         * faults, so that the sequence has a chance to complete. */
        return;
    }
    const uint64_t kind = kinds + sim_random_below(&chaos->random, 15 - kinds);

    /* Kinds 3 to 10 need membership changes, leadership transfers or snapshots,
     * which this run may have turned off. In that case, inject a crash, a pause
     * or a disk fault instead, normally at the leader. */
    if ((kind >= 3 && kind <= 4 && chaos->plan->up_to > UP_TO_MEMBERS) ||
        (kind >= 5 && kind <= 8 && chaos->plan->up_to > UP_TO_ALL) ||
        (kind >= 9 && kind <= 10 && chaos->plan->up_to > UP_TO_SNAPSHOTS)) {
        fault_at(chaos, chaos_pick_leader(chaos));
        return;
    }
    switch (kind) {
    case 0:
        cut_one_way(chaos);
        break;
    case 1:
    case 2:
        partition(chaos);
        break;
    case 3:
    case 4:
        chaos_start_fault_script(chaos, FAULT_SCRIPT_ISOLATED_CHANGE);
        break;
    case 5:
    case 6:
        chaos_start_fault_script(chaos, FAULT_SCRIPT_LATE_TRANSFER);
        break;
    case 7:
    case 8:
        transfer(chaos);
        break;
    case 9:
    case 10:
        chaos_start_fault_script(chaos, FAULT_SCRIPT_SNAPSHOT_RACE);
        break;
    default:
        fault_at(chaos, sim_random_chance(&chaos->random, 500)
                            ? chaos_pick_leader(chaos)
                            : chaos_pick_server(chaos));
        break;
    }
}
