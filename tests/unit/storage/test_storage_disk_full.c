/* SPDX-License-Identifier: MIT
 *
 * test_storage_disk_full.c - tests that a full disk does not stop the writer
 * thread: writes wait for free space.
 */
#include <errno.h>
#include <sched.h>
#include <time.h>

#include "tests/t.h"
#include "tests/unit/storage/storage_mock_listener.h"
#include "tests/unit/storage/storage_sample_snapshots.h"

/* The writer thread extends the log file with zeros, this many bytes at a
 * time. */
static const uint64_t step_bytes = 256 << 10;

static void append_and_wait(struct storage_fixture *fixture,
                            uint32_t byte_count)
{
    assert_true(storage_fixture_append(fixture, 1, byte_count));
    mock_listener_flush(fixture);
}

/* Starts the writer, which preallocates log space. Then makes the disk full,
 * and uses about half of that space. */
static void start_on_full_disk(struct storage_fixture *fixture)
{
    storage_fixture_create(fixture, 1, 0);
    mock_listener_start(fixture);
    t_u64_eq(fault_files_size(fixture->disk, "log-00000001"), step_bytes);
    fault_files_set_full(fixture->disk, true);
    for (int i = 0; i < 14; i++) {
        append_and_wait(fixture, 10000);
    }
}

DISK_TEST(appends_to_preallocated_log_space_succeed_on_a_full_disk, fixture)
{
    start_on_full_disk(fixture);
    const uint64_t operations = fault_files_operations(fixture->disk);

    for (int i = 0; i < 100; i++) {
        append_and_wait(fixture, 100);
        t_u64_eq(mock_listener.error.problem, 0);
    }
    for (int i = 0; i < 100; i++) {
        (void)sched_yield(); /* let the writer thread run, if it is spinning */
    }
    /* Each of the 100 appends costs a write and an fsync. Many more operations
     * would mean that the writer keeps retrying to extend the file. */
    assert_true(fault_files_operations(fixture->disk) - operations <= 2 * 101);
    fixture->acked_count = fixture->step_count;
    storage_fixture_cut_power(fixture);
    t_u64_eq(fault_files_size(fixture->disk, "log-00000001"), step_bytes);
    storage_fixture_must_open(fixture);
}

/* Appends entries until the writer thread has to wait for disk space. */
static void write_until_full(struct storage_fixture *fixture)
{
    const time_t until = time(NULL) + 120;
    struct storage_stats stats;

    do {
        assert_true(storage_fixture_append(fixture, 1, 10000));
        storage_flush(fixture->storage);
        (void)sched_yield();
        storage_stats(fixture->storage, &stats);
    } while (stats.free_space != 0 && time(NULL) < until);
    t_u64_eq((uint64_t)stats.free_space, 0);
}

DISK_TEST(write_to_a_full_disk_waits_until_space_returns, fixture)
{
    struct storage_stats stats;

    start_on_full_disk(fixture);
    write_until_full(fixture);
    assert_true(mock_listener.done < fixture->seq);
    fault_files_set_full(fixture->disk, false);
    mock_listener_wait(fixture->seq);
    t_u64_eq(mock_listener.error.problem, 0);
    const time_t until = time(NULL) + 120;

    do {
        storage_request_space_check(fixture->storage);
        (void)sched_yield();
        storage_stats(fixture->storage, &stats);
    } while (stats.free_space == 0 && time(NULL) < until);
    assert_true(stats.free_space > 0);
    fixture->acked_count = fixture->step_count;
    storage_fixture_restart(fixture);
}

/* At shutdown, the write that is waiting for space must fail with ENOSPC. The
 * acknowledged entries must survive. */
DISK_TEST(shutdown_does_not_wait_for_disk_space, fixture)
{
    start_on_full_disk(fixture);
    fixture->acked_count = fixture->step_count;
    write_until_full(fixture);
    storage_close_wal(fixture->storage);
    assert_int_equal(mock_listener.error.errno_value, ENOSPC);
    fault_files_kill(fixture->disk);
    fault_files_set_full(fixture->disk, false);
    storage_fixture_reopen(fixture);
}

/* Compaction may be the only way to free the space that the write needs. */
DISK_TEST(compaction_proceeds_while_a_write_waits_for_disk_space, fixture)
{
    const time_t until = time(NULL) + 120;
    struct storage_stats before, now;

    storage_fixture_create(fixture, 1, 512);
    mock_listener_start(fixture);
    for (int i = 0; i < 20; i++) {
        append_and_wait(fixture, 140);
    }
    assert_true(take_sample_snapshot(fixture, 18, 1));
    fault_files_set_full(fixture->disk, true);
    write_until_full(fixture);
    storage_stats(fixture->storage, &before);
    assert_true(storage_fixture_compact(fixture, 18));
    do {
        assert_true(time(NULL) < until);
        (void)sched_yield();
        storage_stats(fixture->storage, &now);
    } while (now.log_bytes >= before.log_bytes);
    fault_files_set_full(fixture->disk, false);
    mock_listener_wait(fixture->seq);
    t_u64_eq(mock_listener.error.problem, 0);
}

/* Unlike a failed write, a failed fsync cannot be retried. */
DISK_TEST(enospc_from_fsync_is_reported_as_a_fatal_error, fixture)
{
    storage_fixture_create(fixture, 1, 0);
    mock_listener_start(fixture);
    append_and_wait(fixture, 10000);
    fixture->acked_count = fixture->step_count;
    /* The second operation of a batch is its fsync. */
    fault_files_fail(fixture->disk, 2, ENOSPC, 0);
    append_and_wait(fixture, 10000);
    assert_int_equal(mock_listener.error.errno_value, ENOSPC);
    storage_fixture_restart(fixture);
}
