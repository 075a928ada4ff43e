/* SPDX-License-Identifier: MIT
 *
 * test_explore_check.c - tests the model checker's invariants for a single
 * server: a valid state passes, and each invalid one is reported.
 */
#include <string.h>

#include "cmd/raftsim/model_check/executor.h"
#include "tests/t.h"

/* S1 alone: it elects itself, and commits what it writes. */
static const struct explore_model model = {
    .name = "check",
    .terms = 2,
    .entries = 2,
    .members = S1,
    .changes = {S1 | S2},
    .snapshots = 2,
    .options = {.no_op = true, .keep_entries = 1}};

/* The same, but for where the first configuration stands. */
static const struct explore_model outside = {.name = "outside", .members = S1};

static struct executor executor;

static void take(const struct executor_event *event)
{
    assert_true(executor_step(&executor, event));
    assert_string_equal(executor.violation, "");
}

/* A configuration, a no-op, a write: a snapshot of these, and one more. */
static int begin(void **state)
{
    (void)state;
    executor = (struct executor){.model = &model};
    executor_first_start(&executor, 1);
    take(&(struct executor_event){.type = EXECUTOR_TIMEOUT});
    take(&(struct executor_event){.type = EXECUTOR_PUT, .payload = 1});
    take(&(struct executor_event){.type = EXECUTOR_SNAPSHOT});
    take(&(struct executor_event){.type = EXECUTOR_PUT, .payload = 2});
    return 0;
}

static int end(void **state)
{
    (void)state;
    state_codec_free_server(&executor.server);
    return 0;
}

static void assert_found(const char *what)
{
    executor_check(&executor);
    if (strstr(executor.violation, what) == NULL) {
        fail_msg("'%s' is not '%s'", executor.violation, what);
    }
}

static struct raft_snapshot *meta(void)
{
    return &executor.server.disk.snapshot.meta;
}

TEST_AROUND(server_in_order_passes, begin, end)
{
    executor_check(&executor);
    assert_string_equal(executor.violation, "");
    t_u64_eq(meta()->last_index, 3);
    t_u64_eq(meta()->config.index, 1);
    t_u64_eq(executor.server.disk.log_base, 2);
    t_u64_eq(executor.machine.count, 4);
    take(&(struct executor_event){.type = EXECUTOR_CRASH});
    take(&(struct executor_event){.type = EXECUTOR_RESTART});
    t_u64_eq(executor.machine.count, 3); /* no more is known to be committed */
}

TEST_AROUND(disk_lacks_entries, begin, end)
{
    executor.server.disk.log_base = 4;
    assert_found("begins after entry 4, but its snapshot ends at entry 3");
}

TEST_AROUND(snapshot_is_of_another_index, begin, end)
{
    meta()->last_index = 4;
    assert_found("its contents reflect the log up to a different entry");
}

TEST_AROUND(snapshot_is_of_another_term, begin, end)
{
    meta()->last_term = 1;
    assert_found("its contents reflect the log up to a different entry");
}

TEST_AROUND(snapshot_has_other_members, begin, end)
{
    meta()->config.members[0].id = 2;
    assert_found("does not record the cluster configuration");
}

TEST_AROUND(snapshot_has_a_later_configuration, begin, end)
{
    meta()->config.index = 2;
    assert_found("does not record the cluster configuration");
}

TEST_AROUND(disk_has_another_snapshot_than_the_core, begin, end)
{
    const struct raft_snapshot newer = {
        .last_index = 4,
        .last_term = 2,
        .byte_count = 1,
        .config = *raft_node_config(executor.server.node)};

    t_u64_eq(raft_node_snapshot_taken(executor.server.node, &newer), RAFT_OK);
    assert_found(
        "ends at entry 4, but the snapshot on its disk ends at entry 3");
}

/* keep_entries: entry 3 is in both. */
TEST_AROUND(log_and_snapshot_differ, begin, end)
{
    executor.server.disk.snapshot.bytes[STATE_CODEC_CHUNK_BYTES + 3]++;
    assert_found("snapshot and log disagree about entry 3");
}

TEST_AROUND(something_else_was_applied, begin, end)
{
    executor.machine.payloads[3]++;
    assert_found("Fig3:SMS");
}

TEST_AROUND(too_little_was_applied, begin, end)
{
    executor.machine.count--;
    assert_found("Fig3:SMS");
}

/* Without a snapshot, which would be found first. */
TEST_AROUND(other_configuration_is_in_force, begin, end)
{
    end(NULL);
    executor = (struct executor){.model = &outside};
    executor_first_start(&executor, 1);
    assert_string_equal(executor.violation, "");
    executor.model = &model; /* nothing in the log says who is a member */
    assert_found("Sec6:MB.1");
}

/* ---- Mistakes of raft/node/ ---------------------------------------------- */

TEST_AROUND(node_applies_an_entry_twice, begin, end)
{
    struct raft_node *node = executor.server.node;

    node->apply_next = node->apply_last = 4;
    assert_true(executor_step(
        &executor, &(struct executor_event){.type = EXECUTOR_HEARTBEAT}));
    assert_string_equal(executor.violation,
                        "Fig3:SMS: State Machine Safety is violated: S1 "
                        "applied entry 4 out of order, directly after entry 4");
}

/* S1 asks for votes before its own is on the disk. */
TEST_AROUND(node_sends_before_the_disk_is_done, begin, end)
{
    static const struct explore_model slow = {.name = "slow",
                                              .disk_events = true};

    end(NULL);
    executor = (struct executor){.model = &slow};
    executor_first_start(&executor, 1);
    executor.server.node->persisted = 1;
    assert_true(executor_step(
        &executor, &(struct executor_event){.type = EXECUTOR_TIMEOUT}));
    assert_string_equal(
        executor.violation,
        "Fig2:PS.1: a server must save its state before responding, but S1 "
        "sent a message to S2 too early: the message depends on a term, vote "
        "or log change that was not yet on the sender's disk");
}
