/* SPDX-License-Identifier: MIT
 *
 * chaos_clock.c - the passage of time in a random run: ticks the servers'
 * clocks, and ends faults when they expire. */
#include "cmd/raftsim/random/chaos_internal.h"

/* ---- Choosing a server --------------------------------------------------- */

bool chaos_is_up(const struct chaos *chaos, size_t server_index)
{
    return cluster_is_running(chaos->driver.cluster, server_index) &&
           chaos->servers[server_index].paused_ticks == 0;
}

size_t chaos_pick_server(struct chaos *chaos)
{
    return (size_t)sim_random_below(&chaos->random,
                                    chaos->settings.server_count);
}

size_t chaos_pick_leader(struct chaos *chaos)
{
    const size_t count = chaos->settings.server_count;
    const size_t first = chaos_pick_server(chaos);

    for (size_t i = 0; i < count; i++) {
        const size_t server_index = (first + i) % count;
        struct raft_status status;

        if (!chaos_is_up(chaos, server_index)) {
            continue;
        }
        cluster_status(chaos->driver.cluster, server_index, &status);
        if (status.role == RAFT_LEADER) {
            return server_index;
        }
    }
    return first;
}

/* ---- Time ---------------------------------------------------------------- */

/* Converts a number of ticks of simulated time to ticks of this server's clock,
 * which may run fast or slow. */
static uint32_t own_ticks(struct chaos_server *server, uint32_t ticks)
{
    const uint32_t clock_remainder =
        server->clock_remainder + ticks * server->percent;

    server->clock_remainder = clock_remainder % 100;
    return clock_remainder / 100;
}

/* Lets `ticks` of simulated time pass on the server. Normally `ticks` is 1. A
 * larger value means that the server was paused and is now resuming. Its clock
 * then jumps over the whole pause in one step. */
static void pass_time(struct chaos *chaos, size_t server_index, uint32_t ticks)
{
    uint32_t left = own_ticks(&chaos->servers[server_index], ticks);
    const uint32_t step = ticks > 1 ? left : 1;

    if (ticks > 1) {
        chaos_count(chaos, CHAOS_PAUSES);
    }
    while (left > 0 &&
           cluster_is_running(chaos->driver.cluster, server_index)) {
        driver_tick(&chaos->driver, server_index, step);
        left -= step;
    }
}

/* ---- Ending faults ------------------------------------------------------- */

void chaos_restart(struct chaos *chaos, size_t server_index)
{
    chaos->servers[server_index].down_ticks = 0;
    chaos->servers[server_index].paused_ticks = 0;
    chaos->servers[server_index].missed_ticks = 0;
    chaos_count(chaos, CHAOS_RESTARTS);
    if (chaos->profile.leases) {
        driver_restart_with(&chaos->driver, server_index,
                            chaos_choose_timeouts(chaos));
    } else {
        driver_restart(&chaos->driver, server_index);
    }
}

void chaos_repair_disk(struct chaos *chaos, size_t server_index)
{
    if (chaos->profile.manual_disks) {
        driver_disk_manual(&chaos->driver, server_index);
    } else {
        driver_disk_immediate(&chaos->driver, server_index);
    }
}

void chaos_repair(struct chaos *chaos, size_t server_index)
{
    struct chaos_server *server = &chaos->servers[server_index];

    if (chaos->driver.cluster->servers[server_index].disk.fails) {
        /* Cancel the injected disk failure that is still pending. Otherwise it
         * would stop the server at its next write, after all its faults should
         * have ended. A crash cancels the failure, so crash the server now and
         * restart it below. */
        driver_crash(&chaos->driver, server_index, NULL);
    }
    driver_disk_immediate(&chaos->driver, server_index);
    driver_apply_immediate(&chaos->driver, server_index);
    server->slow_ticks = 0;
    if (!cluster_is_running(chaos->driver.cluster, server_index)) {
        chaos_restart(chaos, server_index);
        return;
    }
    if (server->missed_ticks > 0) {
        pass_time(chaos, server_index, server->missed_ticks);
    }
    server->paused_ticks = 0;
    server->missed_ticks = 0;
}

/* ---- Advancing all servers by one tick ----------------------------------- */

/* Advances one server by a tick of simulated time. When a paused server
 * resumes, it receives all of its missed ticks at once. A real server process
 * would see the same jump. */
static void tick_server(struct chaos *chaos, size_t server_index)
{
    struct chaos_server *server = &chaos->servers[server_index];
    uint32_t ticks = 1;

    if (server->paused_ticks == 0 && server->slow_ticks > 0 &&
        --server->slow_ticks == 0) {
        chaos_repair_disk(chaos, server_index);
    }
    if (!cluster_is_running(chaos->driver.cluster, server_index)) {
        if (server->down_ticks > 0) {
            server->down_ticks--;
            return;
        }
        chaos_restart(chaos, server_index);
        return;
    }
    if (server->paused_ticks > 0) {
        server->paused_ticks--;
        server->missed_ticks++;
        if (server->paused_ticks > 0) {
            return;
        }
        ticks = server->missed_ticks;
        server->missed_ticks = 0;
    }
    pass_time(chaos, server_index, ticks);
}

void chaos_tick(struct chaos *chaos)
{
    const size_t count = chaos->settings.server_count;
    const size_t first = chaos_pick_server(chaos);

    chaos->clock++;
    if (chaos->profile.leases && sim_random_chance(&chaos->lease_random, 50)) {
        chaos_start_fault_script(chaos, FAULT_SCRIPT_LEASE);
    }
    chaos_release_delayed(chaos);
    if (chaos->cut_ticks_left > 0 && --chaos->cut_ticks_left == 0) {
        driver_heal(&chaos->driver);
    }
    for (size_t i = 0; i < count; i++) {
        tick_server(chaos, (first + i) % count);
    }
}
