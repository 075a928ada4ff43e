/* SPDX-License-Identifier: MIT
 *
 * test_storage_delete.c - tests the gradual deletion of a large log segment.
 * Freeing much disk space at once would delay the log's fsyncs. So the storage
 * unlinks the file, keeps it open, and truncates it step by step.
 */
#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/t.h"
#include "tests/unit/storage/storage_mock_listener.h"
#include "tests/unit/storage/storage_sample_snapshots.h"
#include "tests/unit/storage/storage_temp_dir.h"

/* Deleting a segment of this size takes exactly one truncation. ENTRIES entries
 * fill the first segment and begin the second. */
enum { SEGMENT_BYTES = 1100 << 10, ENTRY_BYTES = 16000, ENTRIES = 72 };

/* A gradual deletion makes five disk operations: it opens the file, unlinks it,
 * asks for its size, fsyncs the directory and truncates the file. */
enum { DIRECTORY_FSYNC = 4, OPERATIONS = 5 };

static const atomic_bool no_hurry = false, hurry = true;

/* Appends ENTRIES entries, takes a snapshot and compacts the log. The first
 * segment is then no longer needed. */
static void make_first_segment_obsolete(struct storage_fixture *fixture)
{
    for (int i = 0; i < ENTRIES; i++) {
        assert_true(storage_fixture_append(fixture, 1, ENTRY_BYTES));
    }
    assert_true(storage_fixture_sync(fixture));
    assert_true(take_sample_snapshot(fixture, ENTRIES, 1));
    assert_true(storage_fixture_compact(fixture, ENTRIES));
}

static void create_with_obsolete_segment(struct storage_fixture *fixture,
                                         uint64_t seed)
{
    storage_fixture_create_open(fixture, seed, SEGMENT_BYTES);
    make_first_segment_obsolete(fixture);
}

/* Returns how many file operations the deletion takes. */
static uint64_t count_operations(const atomic_bool *flag)
{
    struct storage_fixture fixture;

    create_with_obsolete_segment(&fixture, 1);
    const uint64_t before = fault_files_operations(fixture.disk);

    assert_true(storage_delete_obsolete_segment(fixture.storage, flag));
    const uint64_t count = fault_files_operations(fixture.disk) - before;

    assert_true(fault_files_size(fixture.disk, "log-00000001") < 0);
    storage_fixture_destroy(&fixture);
    return count;
}

TEST(storage_deletes_a_segment_gradually_unless_the_deletion_is_urgent)
{
    t_u64_eq(count_operations(&no_hurry), OPERATIONS);
    t_u64_eq(count_operations(&hurry), OPERATIONS - 1);
    t_u64_eq(count_operations(NULL), 1);
}

/* The crash keeps changes to file contents, but loses unsynced changes to the
 * directory. This is the worst case, because it could bring back a segment that
 * is already truncated. */
TEST(log_survives_a_power_failure_at_any_step_of_deleting_a_segment)
{
    for (uint64_t step = 1; step <= OPERATIONS; step++) {
        struct storage_fixture fixture;

        create_with_obsolete_segment(&fixture, step);
        fault_files_cut_power(fixture.disk, step);
        (void)storage_delete_obsolete_segment(fixture.storage, &no_hurry);
        fault_files_crash(fixture.disk, FAULT_KEEP_ALL, FAULT_KEEP_NONE);
        storage_fixture_reopen(&fixture);
        t_u64_eq(fixture.last_index, ENTRIES);
        storage_fixture_destroy(&fixture);
    }
}

/* An fsync reports a write error only once. This error could concern a file
 * that the writer thread has just created in the same directory, so the
 * deletion must not ignore it. */
DISK_TEST(failed_directory_fsync_while_deleting_a_segment_is_a_fatal_error,
          fixture)
{
    create_with_obsolete_segment(fixture, 1);
    storage_fixture_close(fixture);
    fault_files_set_free_space(fixture->disk, -1); /* keeps the writer idle */
    mock_listener_start(fixture);
    assert_true(storage_fixture_compact(fixture, ENTRIES));
    fault_files_fail(fixture->disk, DIRECTORY_FSYNC, EIO, 0);
    assert_true(storage_delete_obsolete_segment(fixture->storage, &no_hurry));
    mock_listener_wait(UINT64_MAX);
    assert_int_equal(mock_listener.error.errno_value, EIO);
    storage_fixture_restart(fixture);
}

TEMP_DIR_TEST(hard_link_to_a_deleted_segment_keeps_its_contents, temp_dir)
{
    struct storage_fixture fixture;
    struct raft_start start;
    char segment[PATH_MAX + 64], copy[PATH_MAX + 64];
    struct stat before, after;

    storage_fixture_create(&fixture, 1, SEGMENT_BYTES);
    fixture.storage = storage_open(temp_dir->path, &file_ops_posix,
                                   &fixture.settings, &fixture.error);
    assert_non_null(fixture.storage);
    assert_int_equal(storage_load(fixture.storage, &start, &fixture.error), 0);
    fixture.interface = storage_interface(fixture.storage);
    make_first_segment_obsolete(&fixture);
    temp_dir_path(temp_dir, "log-00000001", segment);
    temp_dir_path(temp_dir, "../copy", copy);
    assert_int_equal(link(segment, copy), 0);
    assert_int_equal(stat(copy, &before), 0);
    assert_true(storage_delete_obsolete_segment(fixture.storage, &no_hurry));
    assert_int_equal(stat(copy, &after), 0);
    assert_int_equal(unlink(copy), 0);
    t_u64_eq(after.st_nlink, 1);
    t_u64_eq(after.st_size, before.st_size);
    storage_fixture_destroy(&fixture);
}
