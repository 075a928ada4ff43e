/* SPDX-License-Identifier: MIT
 *
 * test_random_fault_scripts.c - tests the fault scripts of `raftsim --random`.
 *
 * A fault script is a fixed sequence of faults, which sets up a situation that
 * random faults rarely produce (see cmd/raftsim/random/chaos_fault_scripts.c).
 * The tests run each script with no other faults, and check that its situation
 * arises for a good share of the seeds. IS_6, TR_2 and the like name the Raft
 * rules in raft/rules.h.
 */
#include "tests/t.h"

#include "tests/unit/raftsim/chaos_fixture.h"

enum { SERVERS = 4, EVENTS = 4000 };

/* Creates a cluster in which S1 is the leader and every server has S1's first
 * entries. */
static struct chaos *create_run_with(bool check_quorum)
{
    struct cluster_settings settings = {.server_count = SERVERS,
                                        .options = raft_options_default,
                                        .election_ticks_min = 10,
                                        .election_ticks_max = 20,
                                        .heartbeat_ticks = 2};

    settings.options.keep_entries = 0; /* lagging followers need a snapshot */
    settings.options.check_quorum = check_quorum;
    struct chaos *chaos = chaos_fixture_create(settings);

    chaos->profile = (struct chaos_profile){.max_in_flight = 40,
                                            .cuts = true,
                                            .change = 1,
                                            .client_timeout_ticks = 10};
    while (chaos_leader(chaos, (1u << SERVERS) - 1) != 0) {
        driver_tick(&chaos->driver, 0, 1);
        for (size_t i = chaos->driver.cluster->network.count; i > 0; i--) {
            driver_deliver(&chaos->driver, 0);
        }
    }
    chaos_write(chaos);
    for (int i = 0; i < 100; i++) {
        chaos_deliver(chaos);
    }
    return chaos;
}

static struct chaos *create_run(void)
{
    return create_run_with(true);
}

/* Runs random events until the fault script completes or times out, and then
 * for a few more events. */
static void run_script_to_end(struct chaos *chaos)
{
    int left = EVENTS;

    while (left-- > 0) {
        if (chaos->fault_script.kind == FAULT_SCRIPT_NONE &&
            left > EVENTS / 10) {
            left = EVENTS / 10;
        }
        if (chaos_step_fault_script(chaos)) {
            continue;
        }
        switch (sim_random_below(&chaos->random, 10)) {
        case 0:
            chaos_tick(chaos);
            break;
        case 1:
            chaos_write(chaos);
            break;
        case 2:
            chaos_read(chaos);
            break;
        default:
            chaos_deliver(chaos);
            break;
        }
    }
    assert_int_equal(chaos->fault_script.kind, FAULT_SCRIPT_NONE);
    assert_null(checker_violation(chaos->driver.cluster->checker));
}

static uint64_t rule_count(const struct chaos *chaos, enum raft_rule rule)
{
    struct cluster_totals totals;

    cluster_count_rules(chaos->driver.cluster, &totals);
    return totals.rules[rule].taken;
}

/* ---- Tests --------------------------------------------------------------- */

TEST(fault_script_sends_a_snapshot_to_a_follower_that_has_its_entries)
{
    uint64_t kept = 0;

    for (uint64_t seed = 1; seed <= 20; seed++) {
        struct chaos *chaos = create_run();

        chaos->random.state = seed;
        chaos_start_fault_script(chaos, FAULT_SCRIPT_SNAPSHOT_RACE);
        assert_int_equal(chaos->fault_script.kind, FAULT_SCRIPT_SNAPSHOT_RACE);
        assert_true(chaos->driver.cluster->servers[chaos->fault_script.other]
                        .manual_snapshots);
        run_script_to_end(chaos);
        for (size_t i = 0; i < SERVERS; i++) {
            assert_false(chaos->driver.cluster->servers[i].manual_snapshots);
        }
        kept += rule_count(chaos, IS_6);
        chaos_fixture_destroy(chaos);
    }
    assert_true(kept >= 10);
}

TEST(fault_script_lets_only_heartbeats_reach_one_follower)
{
    struct chaos *chaos = create_run();
    raft_index index = 0;

    chaos_start_fault_script(chaos, FAULT_SCRIPT_SNAPSHOT_RACE);
    const raft_server_id id = chaos->fault_script.other + 1;
    struct raft_message message = {.type = RAFT_APPEND_ENTRIES, .to = id};

    assert_false(chaos_is_held(chaos, &message)); /* a heartbeat */
    message.append_entries.entry_count = 1;
    assert_true(chaos_is_held(chaos, &message));
    message.to = id % SERVERS + 1;
    assert_false(chaos_is_held(chaos, &message));
    t_u64_eq(chaos_count_held(chaos), 0);
    assert_true(chaos_write_at(chaos, 0, &index));
    t_u64_eq(chaos_count_held(chaos), 1);
    chaos->clock = chaos->fault_script.until;
    assert_false(chaos_step_fault_script(chaos)); /* the script times out */
    t_u64_eq(chaos_count_held(chaos), 0);
    chaos_fixture_destroy(chaos);
}

TEST(fault_script_makes_a_server_discard_its_log_for_a_snapshot)
{
    uint64_t discarded = 0;

    for (uint64_t seed = 1; seed <= 20; seed++) {
        struct chaos *chaos = create_run();

        chaos->random.state = seed;
        chaos_start_fault_script(chaos, FAULT_SCRIPT_ISOLATED_CHANGE);
        /* The script starts only if the leader accepts a membership change and
         * does not commit it at once. */
        if (chaos->fault_script.kind == FAULT_SCRIPT_ISOLATED_CHANGE) {
            t_u64_eq(chaos->totals.counts[CHAOS_ISOLATED_CHANGES], 1);
            run_script_to_end(chaos);
        }
        discarded += rule_count(chaos, IS_7);
        chaos_fixture_destroy(chaos);
    }
    assert_true(discarded >= 10);
}

TEST(fault_script_delays_a_leadership_transfer_until_it_is_abandoned)
{
    uint64_t late = 0;
    uint64_t reads_at_old_leader = 0;

    for (uint64_t seed = 1; seed <= 20; seed++) {
        struct chaos *chaos = create_run_with(false);

        chaos->random.state = seed;
        chaos_start_fault_script(chaos, FAULT_SCRIPT_LATE_TRANSFER);
        assert_int_equal(chaos->fault_script.kind, FAULT_SCRIPT_LATE_TRANSFER);
        run_script_to_end(chaos);
        t_u64_eq(rule_count(chaos, TR_3), 1);
        late += rule_count(chaos, TR_2);
        reads_at_old_leader += chaos->totals.counts[CHAOS_LEASES];
        t_u64_eq(chaos->totals.counts[CHAOS_LATE_TRANSFERS],
                 rule_count(chaos, TR_2));
        chaos_fixture_destroy(chaos);
    }
    assert_true(late >= 10);
    assert_true(reads_at_old_leader >= 10);
}

TEST(fault_script_causes_a_read_from_a_deposed_leader)
{
    uint64_t replaced = 0;

    for (uint64_t seed = 1; seed <= 20; seed++) {
        struct chaos *chaos = create_run_with(false);

        chaos->random.state = seed;
        chaos_start_fault_script(chaos, FAULT_SCRIPT_LEASE);
        assert_int_equal(chaos->fault_script.kind, FAULT_SCRIPT_LEASE);
        run_script_to_end(chaos);
        replaced += chaos->totals.counts[CHAOS_LEASES];
        chaos_fixture_destroy(chaos);
    }
    assert_true(replaced >= 15);
}

TEST(fault_script_starts_only_if_its_preconditions_hold)
{
    struct chaos *chaos = create_run();

    /* These two scripts need the option that lets a leader serve reads under a
     * lease. */
    chaos->settings.options.lease = false;
    chaos_start_fault_script(chaos, FAULT_SCRIPT_LATE_TRANSFER);
    chaos_start_fault_script(chaos, FAULT_SCRIPT_LEASE);
    assert_int_equal(chaos->fault_script.kind, FAULT_SCRIPT_NONE);
    /* This script needs membership changes. */
    chaos->profile.change = 0;
    chaos_start_fault_script(chaos, FAULT_SCRIPT_ISOLATED_CHANGE);
    assert_int_equal(chaos->fault_script.kind, FAULT_SCRIPT_NONE);
    /* Every script needs a leader. */
    driver_crash(&chaos->driver, 0, NULL);
    chaos_start_fault_script(chaos, FAULT_SCRIPT_SNAPSHOT_RACE);
    assert_int_equal(chaos->fault_script.kind, FAULT_SCRIPT_NONE);
    chaos_fixture_destroy(chaos);
}
