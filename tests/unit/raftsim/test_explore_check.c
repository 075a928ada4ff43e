/* SPDX-License-Identifier: MIT
 *
 * test_explore_check.c - tests the model checker's invariants for a single
 * server: a valid state passes, and each invalid one is reported.
 *
 * The executor is the part of the model checker that runs one server and checks
 * it. Most tests corrupt one field of that server, and expect a violation.
 */
#include <string.h>

#include "cmd/raftsim/model_check/executor.h"
#include "tests/t.h"
#include "tests/unit/raftsim/text_pattern.h"

/* S1 is the only member, so it elects itself and commits its own writes. */
static const struct explore_model model = {
    .name = "check",
    .terms = 2,
    .entries = 2,
    .members = S1,
    .changes = {S1 | S2},
    .snapshots = 2,
    .options = {.no_op = true, .keep_entries = 1}};

/* In this model too, S1 is the only member, but its log has no entry for the
 * initial configuration. */
static const struct explore_model config_outside_log = {.name = "outside",
                                                        .members = S1};

static struct executor executor;

static void step(const struct executor_event *event)
{
    assert_true(executor_step(&executor, event));
    assert_string_equal(executor.violation, "");
}

/* Gives S1 a log with a configuration, a no-op and two writes, and a snapshot
 * of the first three of these entries. */
static int set_up(void **state)
{
    (void)state;
    executor = (struct executor){.model = &model};
    executor_first_start(&executor, 1);
    step(&(struct executor_event){.type = EXECUTOR_TIMEOUT});
    step(&(struct executor_event){.type = EXECUTOR_PUT, .payload = 1});
    step(&(struct executor_event){.type = EXECUTOR_SNAPSHOT});
    step(&(struct executor_event){.type = EXECUTOR_PUT, .payload = 2});
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    state_codec_free_server(&executor.server);
    return 0;
}

#define CHECK_TEST(name) TEST_AROUND(name, set_up, tear_down)

static void assert_violation(const char *expected)
{
    executor_check(&executor);
    assert_text_matches(executor.violation, expected);
}

static struct raft_snapshot *snapshot_meta(void)
{
    return &executor.server.disk.snapshot.meta;
}

CHECK_TEST(model_checker_accepts_a_valid_server_state)
{
    executor_check(&executor);
    assert_string_equal(executor.violation, "");
    t_u64_eq(snapshot_meta()->last_index, 3);
    t_u64_eq(snapshot_meta()->config.index, 1);
    t_u64_eq(executor.server.disk.log_base, 2);
    t_u64_eq(executor.machine.count, 4);
    step(&(struct executor_event){.type = EXECUTOR_CRASH});
    step(&(struct executor_event){.type = EXECUTOR_RESTART});
    /* a restart restores only the snapshot */
    t_u64_eq(executor.machine.count, 3);
}

CHECK_TEST(gap_between_snapshot_and_log_is_reported)
{
    executor.server.disk.log_base = 4;
    assert_violation("...begins after entry 4...entry 3...");
}

CHECK_TEST(snapshot_with_wrong_last_index_is_reported)
{
    snapshot_meta()->last_index = 4;
    assert_violation("...up to a different entry...");
}

CHECK_TEST(snapshot_with_wrong_last_term_is_reported)
{
    snapshot_meta()->last_term = 1;
    assert_violation("...up to a different entry...");
}

CHECK_TEST(snapshot_with_wrong_members_is_reported)
{
    snapshot_meta()->config.members[0].id = 2;
    assert_violation("...does not record...configuration...");
}

CHECK_TEST(snapshot_with_wrong_configuration_index_is_reported)
{
    snapshot_meta()->config.index = 2;
    assert_violation("...does not record...configuration...");
}

CHECK_TEST(snapshot_that_differs_between_memory_and_disk_is_reported)
{
    const struct raft_snapshot newer = {
        .last_index = 4,
        .last_term = 2,
        .byte_count = 1,
        .config = *raft_node_config(executor.server.node)};

    t_u64_eq(raft_node_snapshot_taken(executor.server.node, &newer), RAFT_OK);
    assert_violation("...ends at entry 4...disk...entry 3...");
}

/* The model sets keep_entries to 1, so compaction left entry 3 in the log
 * although the snapshot also holds it. Corrupt the snapshot's copy. */
CHECK_TEST(entry_that_differs_between_log_and_snapshot_is_reported)
{
    executor.server.disk.snapshot.bytes[STATE_CODEC_CHUNK_BYTES + 3]++;
    assert_violation("...disagree about entry 3...");
}

CHECK_TEST(applying_the_wrong_command_is_reported)
{
    executor.machine.payloads[3]++;
    assert_violation("Fig3:SMS: ...");
}

CHECK_TEST(state_machine_that_lacks_an_applied_entry_is_reported)
{
    executor.machine.count--;
    assert_violation("Fig3:SMS: ...");
}

/* This test replaces the server from set_up() with one that has no snapshot.
 * Otherwise the wrong configuration in the snapshot would be reported first. */
CHECK_TEST(server_whose_configuration_is_not_in_its_log_is_reported)
{
    tear_down(NULL);
    executor = (struct executor){.model = &config_outside_log};
    executor_first_start(&executor, 1);
    assert_string_equal(executor.violation, "");
    executor.model = &model; /* this model expects a configuration entry */
    assert_violation("Sec6:MB.1: ...");
}

/* ---- Bugs in raft/node/ -------------------------------------------------- */

CHECK_TEST(applying_an_entry_twice_is_reported)
{
    struct raft_node *node = executor.server.node;

    node->apply_next = node->apply_last = 4;
    assert_true(executor_step(
        &executor, &(struct executor_event){.type = EXECUTOR_HEARTBEAT}));
    assert_text_matches(executor.violation,
                        "Fig3:SMS: ...entry 4...after entry 4");
}

/* Setting `persisted` makes S1 believe that its first disk write has already
 * completed. It therefore sends RequestVote before its new term and vote are on
 * disk. */
CHECK_TEST(requesting_votes_before_the_term_is_on_disk_is_reported)
{
    static const struct explore_model slow = {.name = "slow",
                                              .disk_events = true};

    tear_down(NULL);
    executor = (struct executor){.model = &slow};
    executor_first_start(&executor, 1);
    executor.server.node->persisted = 1;
    assert_true(executor_step(
        &executor, &(struct executor_event){.type = EXECUTOR_TIMEOUT}));
    assert_text_matches(executor.violation,
                        "Fig2:PS.1: ...S1...S2...depends on...");
}
