/* SPDX-License-Identifier: MIT
 *
 * test_storage_snapshot_threads.c - tests writing, receiving and reading
 * snapshots, and deleting segments, while the log's writer thread runs. Most
 * useful under ThreadSanitizer.
 */
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "tests/t.h"
#include "tests/unit/storage/storage_mock_listener.h"
#include "tests/unit/storage/storage_sample_snapshots.h"
#include "tests/unit/storage/storage_temp_dir.h"

enum { ROUNDS = 30 };

/* The state that the snapshot thread shares with the main thread. */
struct snapshots {
    struct storage *storage;
    pthread_mutex_t mutex;
    raft_index newest;
    bool failed;
};

static void *write_snapshots(void *self)
{
    struct snapshots *snapshots = self;
    const atomic_bool hurry = false;

    for (raft_index index = 1; index <= ROUNDS; index++) {
        struct storage_error error;
        struct raft_snapshot done;
        const bool is_done =
            index % 3 == 0 ? sample_snapshot_receive(snapshots->storage, index,
                                                     1, &done, &error)
                           : sample_snapshot_take(snapshots->storage, index, 1,
                                                  &done, &error);

        (void)pthread_mutex_lock(&snapshots->mutex);
        snapshots->newest = index;
        snapshots->failed |= !is_done;
        (void)pthread_mutex_unlock(&snapshots->mutex);
        while (storage_delete_obsolete_segment(snapshots->storage, &hurry)) {
        }
    }
    return NULL;
}

static raft_index newest(struct snapshots *snapshots)
{
    (void)pthread_mutex_lock(&snapshots->mutex);
    const raft_index index = snapshots->newest;

    assert_false(snapshots->failed);
    (void)pthread_mutex_unlock(&snapshots->mutex);
    return index;
}

/* Reads and verifies the newest snapshot, as a leader does to send it. */
static void read_newest_snapshot(struct storage_fixture *fixture)
{
    uint8_t bytes[SAMPLE_SNAPSHOT_MAX_BYTES];
    uint8_t expected[SAMPLE_SNAPSHOT_MAX_BYTES];
    struct snapshot_file_reader *reader =
        snapshot_file_open(fixture->storage, &fixture->error);

    assert_non_null(reader);
    const struct raft_snapshot *of = snapshot_file_metadata(reader);
    const uint64_t at = snapshot_file_body_offset(reader);
    const size_t byte_count = sample_snapshot_fill(of->last_index, expected);

    t_u64_eq(of->byte_count - at, byte_count);
    assert_int_equal(
        snapshot_file_read(reader, at, bytes, byte_count, &fixture->error), 0);
    assert_memory_equal(bytes, expected, byte_count);
    snapshot_file_close(reader);
}

/* Imitates the thread that runs Raft. It keeps appending entries. Whenever a
 * new snapshot is durable, it compacts the log and reads that snapshot. */
static void append_and_compact(struct storage_fixture *fixture,
                               struct snapshots *snapshots)
{
    raft_index seen = 0;

    while (seen < ROUNDS) {
        const raft_index index = newest(snapshots);

        assert_true(storage_fixture_append(fixture, 2, 100));
        if (index > seen) {
            assert_true(storage_fixture_compact(fixture, index));
            read_newest_snapshot(fixture);
            /* Race with the snapshot thread to delete a segment, as the log's
             * writer thread does on a full disk. */
            (void)storage_delete_obsolete_segment(fixture->storage, NULL);
        }
        seen = index;
        mock_listener_flush(fixture);
        t_u64_eq(mock_listener.error.problem, 0);
    }
}

static void run_both_threads(struct storage_fixture *fixture)
{
    struct snapshots snapshots = {.storage = fixture->storage};
    pthread_t thread;

    (void)pthread_mutex_init(&snapshots.mutex, NULL);
    /* First append the entries that the snapshots will cover. */
    while (fixture->last_index < ROUNDS) {
        assert_true(storage_fixture_append(fixture, 2, 100));
    }
    assert_int_equal(pthread_create(&thread, NULL, write_snapshots, &snapshots),
                     0);
    append_and_compact(fixture, &snapshots);
    assert_int_equal(pthread_join(thread, NULL), 0);
    fixture->acked_count = fixture->step_count;
}

/* This uses real files, because the in-memory disk takes a lock for each
 * operation, which hides data races. */
TEMP_DIR_TEST(snapshots_and_log_writes_run_concurrently_on_real_files, temp_dir)
{
    struct storage_fixture fixture;
    struct raft_start found;
    const struct storage_listener listener = {.written = mock_listener_written};

    storage_fixture_create(&fixture, 1, 1024);
    mock_listener_reset();
    fixture.storage = storage_open(temp_dir->path, &file_ops_posix,
                                   &fixture.settings, &fixture.error);
    assert_non_null(fixture.storage);
    assert_int_equal(storage_load(fixture.storage, &found, &fixture.error), 0);
    fixture.interface = storage_interface(fixture.storage);
    assert_int_equal(
        storage_start_writer(fixture.storage, &listener, &fixture.error), 0);
    run_both_threads(&fixture);
    storage_fixture_close(&fixture);
    fixture.storage =
        storage_open(temp_dir->path, &file_ops_posix, NULL, &fixture.error);
    assert_non_null(fixture.storage);
    assert_int_equal(storage_load(fixture.storage, &found, &fixture.error), 0);
    t_u64_eq(found.log.first_index + found.log.count - 1, fixture.last_index);
    sample_snapshot_assert_newest(fixture.storage, ROUNDS, 1);
    storage_fixture_destroy(&fixture);
}

DISK_TEST(snapshots_and_log_writes_run_concurrently_on_a_simulated_disk,
          fixture)
{
    storage_fixture_create(fixture, 1, 1024);
    mock_listener_start(fixture);
    run_both_threads(fixture);
    storage_fixture_restart(fixture);
    sample_snapshot_assert_newest(fixture->storage, ROUNDS, 1);
}

DISK_TEST(log_writer_thread_does_not_delete_compacted_segments_itself, fixture)
{
    struct storage_stats stats;

    storage_fixture_create(fixture, 1, 512);
    mock_listener_start(fixture);
    for (int i = 0; i < 40; i++) {
        assert_true(storage_fixture_append(fixture, 2, 140));
    }
    mock_listener_flush(fixture);
    assert_true(take_sample_snapshot(fixture, 80, 1));
    for (raft_index through = 2; through < 80; through += 2) {
        assert_true(storage_fixture_compact(fixture, through));
        assert_true(storage_fixture_hard_state(fixture, through, 0));
        mock_listener_flush(fixture);
        assert_true(storage_has_obsolete_segment(fixture->storage));
        assert_true(storage_delete_obsolete_segment(fixture->storage, NULL));
        assert_false(storage_has_obsolete_segment(fixture->storage));
        storage_stats(fixture->storage, &stats);
        t_u64_eq(stats.log_bytes, 512 * (40 - through / 2));
    }
    t_u64_eq(mock_listener.error.problem, 0);
    fixture->acked_count = fixture->step_count;
    storage_fixture_reopen(fixture);
    t_u64_eq(fixture->first_index, 79);
}

DISK_TEST(writer_thread_executes_appends_and_log_resets_in_request_order,
          fixture)
{
    storage_fixture_create(fixture, 1, 512);
    mock_listener_start(fixture);
    for (raft_index index = 10; index <= 200; index += 10) {
        assert_true(storage_fixture_append(fixture, 3, 100));
        assert_true(receive_sample_snapshot(fixture, index, index));
        assert_true(storage_fixture_append(fixture, 1, 100));
        assert_true(storage_fixture_reset(fixture, index, index));
        assert_true(storage_fixture_append(fixture, 2, 100));
        storage_flush(fixture->storage);
    }
    mock_listener_wait(fixture->seq);
    assert_false(mock_listener.went_back);
    t_u64_eq(mock_listener.error.problem, 0);
    fixture->acked_count = fixture->step_count;
    storage_fixture_restart(fixture);
    t_u64_eq(fixture->first_index, 201);
    t_u64_eq(fixture->last_index, 202);
}
