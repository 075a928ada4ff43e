/* SPDX-License-Identifier: MIT
 *
 * test_storage_overtaken_log.c - tests that a follower restarts if its snapshot
 * and the deletion of segments have overtaken a queued truncation. It runs the
 * real node on the real storage.
 */
#include "raft/node/node.h"
#include "tests/t.h"
#include "tests/unit/storage/storage_fixture.h"
#include "tests/unit/storage/storage_sample_snapshots.h"

/* A segment has room for two entries. */
enum { SEGMENT_BYTES = 512, ENTRY_BYTES = 140 };
/* The members that sample_snapshot_of() gives a snapshot at index 4. */
enum { FOLLOWER = 40, LEADER = 41 };

static void on_send(void *self, const struct raft_message *message)
{
    (void)self;
    (void)message;
}

static void on_configure(void *self, const struct raft_config *config)
{
    (void)self;
    (void)config;
}

static bool on_apply(void *self, raft_index index,
                     const struct raft_entry *entry, struct raft_effects *out)
{
    (void)self;
    (void)index;
    (void)entry;
    (void)out;
    return true;
}

/* Opens the storage, checks which entries are on disk, and starts a node. */
static struct raft_node *start_node(struct storage_fixture *fixture,
                                    raft_index first_index, size_t count)
{
    const struct raft_settings settings = {.id = FOLLOWER,
                                           .election_ticks_min = 10,
                                           .election_ticks_max = 20,
                                           .heartbeat_ticks = 2};
    struct raft_start start;

    storage_fixture_open_only(fixture);
    assert_int_equal(storage_load(fixture->storage, &start, &fixture->error),
                     0);
    t_u64_eq(start.log.first_index, first_index);
    t_u64_eq(start.log.count, count);

    const struct raft_node_parts parts = {
        .storage = storage_interface(fixture->storage),
        .transport = {.send = on_send, .configure = on_configure},
        .machine = {.apply = on_apply}};
    struct raft_node *node = raft_node_create(&settings, &parts);

    assert_non_null(node);
    assert_int_equal(raft_node_start(node, &start), RAFT_OK);
    storage_loaded_free(fixture->storage);
    return node;
}

/* Delivers one entry of the leader's own term. */
static void append(struct raft_node *node, raft_term term, raft_index index,
                   raft_term prev_log_term, raft_index leader_commit)
{
    static const uint8_t bytes[ENTRY_BYTES];
    const struct raft_entry entry = {.term = term,
                                     .type = RAFT_ENTRY_COMMAND,
                                     .byte_count = ENTRY_BYTES,
                                     .bytes = bytes};
    const struct raft_message message = {
        .type = RAFT_APPEND_ENTRIES,
        .from = LEADER,
        .to = FOLLOWER,
        .term = term,
        .append_entries = {.leader_id = LEADER,
                           .prev_log_index = index - 1,
                           .prev_log_term = prev_log_term,
                           .entries = &entry,
                           .entry_count = 1,
                           .leader_commit = leader_commit}};

    assert_int_equal(raft_node_receive(node, &message), RAFT_OK);
}

static void write_queued(struct storage_fixture *fixture)
{
    raft_write_seq done;

    assert_int_equal(
        storage_write_queued(fixture->storage, &done, &fixture->error), 0);
}

/* Like kill -9, this loses the queued writes, but nothing else. */
static void kill_node(struct storage_fixture *fixture, struct raft_node *node)
{
    raft_node_destroy(node);
    fault_files_crash(fixture->disk, FAULT_KEEP_ALL, FAULT_KEEP_ALL);
    storage_fixture_close(fixture);
}

DISK_TEST(follower_restarts_if_compaction_overtook_a_truncation, fixture)
{
    struct raft_snapshot taken;

    storage_fixture_create(fixture, 1, SEGMENT_BYTES);
    struct raft_node *node = start_node(fixture, 1, 0);

    for (raft_index index = 1; index <= 6; index++) {
        append(node, 2, index, index == 1 ? 0 : 2, 0);
        write_queued(fixture);
    }

    /* The leader of term 3 replaces entries 4 to 6, and commits its entry 4.
     * The truncation stays in the queue while the log is compacted. */
    append(node, 3, 4, 2, 4);
    assert_true(
        sample_snapshot_take(fixture->storage, 4, 3, &taken, &fixture->error));
    assert_int_equal(raft_node_snapshot_taken(node, &taken), RAFT_OK);
    assert_true(storage_delete_obsolete_segment(fixture->storage, NULL));
    assert_true(storage_delete_obsolete_segment(fixture->storage, NULL));
    kill_node(fixture, node);

    /* The disk still has entries 5 and 6 of term 2. */
    node = start_node(fixture, 5, 2);
    assert_null(raft_entry_at(raft_node_core(node), 5));
    assert_null(raft_entry_at(raft_node_core(node), 6));

    /* The leader's next entry takes their place, on disk too. */
    append(node, 3, 5, 3, 4);
    write_queued(fixture);
    kill_node(fixture, node);
    node = start_node(fixture, 5, 1);
    t_u64_eq(raft_entry_at(raft_node_core(node), 5)->term, 3);
    raft_node_destroy(node);
}
