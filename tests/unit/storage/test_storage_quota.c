/* SPDX-License-Identifier: MIT
 *
 * test_storage_quota.c - tests disk quotas, which the reported free space does
 * not reflect. After a quota error, the disk counts as full until a snapshot
 * succeeds. The storage keeps a 4 MiB filler file, "reserve", which it deletes
 * to free space in an emergency.
 */
#include <errno.h>
#include <sched.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "tests/t.h"
#include "tests/unit/storage/storage_mock_listener.h"
#include "tests/unit/storage/storage_sample_snapshots.h"

#define MIB ((size_t)1 << 20)

/* This program replaces time(), so that a test can set the clock back by this
 * many seconds. */
static atomic_int behind_s;

time_t time(time_t *seconds)
{
    struct timespec now;

    assert_int_equal(clock_gettime(CLOCK_REALTIME, &now), 0);
    now.tv_sec -= atomic_load(&behind_s);
    if (seconds != NULL) {
        *seconds = now.tv_sec;
    }
    return now.tv_sec;
}

static void append_and_wait(struct storage_fixture *fixture)
{
    assert_true(storage_fixture_append(fixture, 1, 16000));
    mock_listener_flush(fixture);
    t_u64_eq(mock_listener.error.problem, 0);
}

/* Writes just over 1 MiB, which makes the writer thread check the free space,
 * and returns the statistics. */
static struct storage_stats
stats_after_space_check(struct storage_fixture *fixture)
{
    struct storage_stats stats;

    for (size_t bytes = 0; bytes < MIB + 32000; bytes += 16000) {
        append_and_wait(fixture);
    }
    storage_stats(fixture->storage, &stats);
    return stats;
}

static void wait_for_free_space(struct storage_fixture *fixture)
{
    const time_t until = time(NULL) + 120;
    struct storage_stats stats;

    do {
        storage_request_space_check(fixture->storage);
        (void)sched_yield();
        storage_stats(fixture->storage, &stats);
    } while (stats.free_space == 0 && time(NULL) < until);
    assert_true(stats.free_space > 0);
    assert_false(stats.is_over_quota);
    assert_true(fault_files_size(fixture->disk, "reserve") > 0);
}

/* When the log hits the quota, the storage deletes the reserve file. The log
 * can then grow a little more, so that clients can still delete keys. */
DISK_TEST(disk_counts_as_full_after_a_log_write_exceeds_the_quota, fixture)
{
    struct storage_stats stats;

    storage_fixture_create(fixture, 1, 0);
    mock_listener_start(fixture);
    stats = stats_after_space_check(fixture);
    assert_true(stats.free_space > 0);
    fault_files_set_quota(fixture->disk, 6 * MIB);
    do {
        append_and_wait(fixture);
        storage_stats(fixture->storage, &stats);
    } while (!stats.is_over_quota);
    t_u64_eq((uint64_t)stats.free_space, 0);
    assert_true(fault_files_size(fixture->disk, "reserve") < 0);

    stats = stats_after_space_check(fixture);
    t_u64_eq((uint64_t)stats.free_space, 0);
    assert_true(stats.is_over_quota);
    fault_files_set_quota(fixture->disk, 64 * MIB);
    stats = stats_after_space_check(fixture);
    /* The server cannot tell that the quota was raised. */
    t_u64_eq((uint64_t)stats.free_space, 0);

    assert_true(take_sample_snapshot(fixture, 6, 1));
    wait_for_free_space(fixture);
}

/* After the quota error, the storage deletes the reserve file. If clients then
 * delete keys, the next snapshot is small enough to fit into the freed
 * space. */
DISK_TEST(snapshot_over_quota_marks_the_disk_as_full_until_a_retry_succeeds,
          fixture)
{
    struct storage_stats stats;
    const time_t until = time(NULL) + 120;

    storage_fixture_create(fixture, 1, 0);
    mock_listener_start(fixture);
    append_and_wait(fixture);
    /* No file can grow now, but the log still has preallocated space. */
    fault_files_set_quota(fixture->disk, 1);
    assert_false(take_sample_snapshot(fixture, 1, 1));
    assert_int_equal(fixture->error.errno_value, EDQUOT);
    do {
        storage_request_space_check(fixture->storage);
        (void)sched_yield();
        storage_stats(fixture->storage, &stats);
    } while (!stats.is_over_quota && time(NULL) < until);
    t_u64_eq((uint64_t)stats.free_space, 0);
    assert_true(fault_files_size(fixture->disk, "reserve") < 0);
    assert_true(stats.is_over_quota);
    /* This quota has room for the snapshot, but not for a new reserve file. */
    fault_files_set_quota(fixture->disk, 4 * MIB);
    assert_true(take_sample_snapshot(fixture, 1, 1));
    fault_files_set_quota(fixture->disk, 64 * MIB);
    wait_for_free_space(fixture);
}

/* A server that restarts with an exhausted quota must know that before its
 * first write, and must leave the remaining space to the log. */
DISK_TEST(nearly_exhausted_quota_is_detected_at_startup, fixture)
{
    struct storage_stats stats;

    storage_fixture_create(fixture, 1, 0);
    fault_files_set_quota(fixture->disk, 4 * MIB);
    mock_listener_start(fixture);
    storage_stats(fixture->storage, &stats);
    t_u64_eq((uint64_t)stats.free_space, 0);
    assert_true(stats.is_over_quota);
    assert_int_equal(fault_files_size(fixture->disk, "reserve"), -1);
    append_and_wait(fixture);
}

/* The storage notices a raised quota when it succeeds in creating the reserve
 * file, and it pauses between attempts. If the clock jumps back an hour, that
 * pause must not grow by an hour. */
TEST(storage_notices_a_raised_quota_even_if_the_clock_is_set_back)
{
    struct storage_fixture fixture;

    storage_fixture_create(&fixture, 1, 0);
    fault_files_set_quota(fixture.disk, 4 * MIB);
    mock_listener_start(&fixture);
    fault_files_set_quota(fixture.disk, 64 * MIB);
    atomic_store(&behind_s, 3600);
    wait_for_free_space(&fixture);
    storage_fixture_destroy(&fixture);
    atomic_store(&behind_s, 0);
}

/* Older releases filled the reserve with zeros, which occupy no space on a file
 * system that compresses. */
DISK_TEST(file_that_reserves_disk_space_is_rewritten_if_it_holds_only_zeros,
          fixture)
{
    uint8_t *zeros = calloc(4, MIB);
    size_t repeats = 0;

    assert_non_null(zeros);
    storage_fixture_create(fixture, 1, 0);
    fault_files_put(fixture->disk, "reserve", zeros, 4 * MIB);
    free(zeros);
    mock_listener_start(fixture);
    const int64_t size = fault_files_size(fixture->disk, "reserve");

    assert_true(size >= (int64_t)(4 * MIB));
    uint8_t *bytes = malloc((size_t)size);

    assert_non_null(bytes);
    fault_files_get(fixture->disk, "reserve", bytes, (size_t)size);
    /* Repeated bytes and repeated 8 KiB blocks would both compress. */
    for (size_t at = 8192; at < (size_t)size; at++) {
        repeats += bytes[at] == bytes[at - 1] || bytes[at] == bytes[at - 8192];
    }
    free(bytes);
    /* In random data, each of the two comparisons matches one byte in 256.
     * Allow twice that total. */
    assert_true(repeats < (size_t)size / 64);
}

/* The free space is a block count times a block size. On some 32-bit systems,
 * both are 32-bit numbers, whose product could overflow. */
TEST(free_space_above_4_gib_does_not_overflow)
{
    t_u64_eq((uint64_t)blocks_to_bytes(3u << 20, 4096), (uint64_t)12 << 30);
    t_u64_eq((uint64_t)blocks_to_bytes(UINT32_MAX, 4096),
             (uint64_t)UINT32_MAX * 4096);
    t_u64_eq((uint64_t)blocks_to_bytes(UINT64_MAX, 4096), INT64_MAX);
}
