/* SPDX-License-Identifier: MIT
 *
 * chaos_disk_failover.c - two liveness checks in which the old leader keeps
 * running, and so can get in its successor's way: one with slow disks, and one
 * with a hung disk. docs/differences.md explains the behavior that they test.
 */
#include "cmd/raftsim/random/chaos_internal.h"

/* The time limit for an election on slow disks, in election timeouts. It allows
 * for dozens of split votes, each of which takes several disk writes. */
enum { SLOW_ELECTION_TIMEOUTS = 600 };

/* Restarts the leader while all disks are equally slow. The vote may split any
 * number of times. But every server then waits long enough for the others'
 * votes, so no rival may depose the first winner. */
static void try_rival_candidates(struct chaos *chaos, size_t leader,
                                 driver_server_set all)
{
    const struct checker *checker = chaos->driver.cluster->checker;
    const uint64_t elections = checker_election_count(checker);
    const uint32_t timeout = chaos->settings.election_ticks_max;
    const uint32_t write_ticks =
        2 * timeout + (uint32_t)sim_random_below(&chaos->random, timeout);

    driver_mark(&chaos->driver, "the leader restarts while all disks are slow");
    driver_crash(&chaos->driver, leader, NULL);
    chaos_restart(chaos, leader);
    for (size_t i = 0; i < chaos->settings.server_count; i++) {
        driver_disk_slow(&chaos->driver, i, write_ticks);
    }
    if (!chaos_recovers_within(chaos, all, SLOW_ELECTION_TIMEOUTS)) {
        return;
    }
    if (checker_election_count(checker) > elections + 1) {
        chaos_fail(chaos, CHAOS_LIVENESS_VIOLATION,
                   "Liveness: on slow disks, a rival candidate deposed the "
                   "winner of an election");
        return;
    }
    chaos_count(chaos, CHAOS_SLOW_RESTARTS);
}

/* Hangs the leader's disk, and cuts a random subset of its links. The other
 * servers are a healthy majority, so one of them must take over. */
static void try_hung_leader(struct chaos *chaos, size_t leader,
                            driver_server_set all)
{
    const driver_server_set others = all & ~(1u << leader);
    const driver_server_set cut_off =
        others & (driver_server_set)sim_random_below(&chaos->random, all + 1);
    raft_index index = 0;

    if (!chaos->settings.options.check_quorum ||
        !chaos_is_quorum(chaos, others)) {
        return;
    }
    driver_mark(&chaos->driver, "the disk of the leader hangs");
    driver_disk_manual(&chaos->driver, leader);
    if (cut_off != 0) {
        driver_cut(&chaos->driver, 1u << leader, cut_off);
        driver_cut(&chaos->driver, cut_off, 1u << leader);
    }
    /* The leader notices the hang only if it has something to write. */
    if (chaos_write_at(chaos, leader, &index) &&
        chaos_recovers(chaos, others)) {
        chaos_count(chaos, CHAOS_HUNG_LEADERS);
    }
}

static bool recovers_after_repair(struct chaos *chaos, driver_server_set all)
{
    chaos_repair_all(chaos);
    return chaos_recovers(chaos, all);
}

void chaos_try_disk_failover(struct chaos *chaos)
{
    const driver_server_set all = (1u << chaos->settings.server_count) - 1;

    /* The runs that test leases keep isolating their leaders. */
    if (!chaos->settings.options.pre_vote || chaos->profile.leases) {
        return;
    }
    if (recovers_after_repair(chaos, all)) {
        const size_t leader = (size_t)chaos_leader(chaos, all);

        if (sim_random_chance(&chaos->random, 500)) {
            try_rival_candidates(chaos, leader, all);
        } else {
            try_hung_leader(chaos, leader, all);
        }
    }
    if (chaos->verdict.problem == CHAOS_NO_FAILURE) {
        (void)recovers_after_repair(chaos, all);
    }
    chaos_verify(chaos);
}
