/* SPDX-License-Identifier: MIT
 *
 * test_storage_snapshot_full.c - tests snapshots that cannot be written. The
 * error must be reported, the partial file removed and the log left intact, so
 * that a retry can succeed.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/t.h"
#include "tests/unit/storage/storage_fixture.h"
#include "tests/unit/storage/storage_sample_snapshots.h"

static bool take(struct storage_fixture *fixture)
{
    struct raft_snapshot done;

    return sample_snapshot_take(fixture->storage, 6, 1, &done, &fixture->error);
}

static uint8_t *sent_bytes;
static struct raft_snapshot sent_of;

static bool receive(struct storage_fixture *fixture)
{
    struct raft_snapshot done;

    if (sent_bytes == NULL) { /* made once */
        sent_bytes = sample_snapshot_file(6, 1, &sent_of);
    }
    return sample_snapshot_receive_bytes(fixture->storage, &sent_of, sent_bytes,
                                         (size_t)sent_of.byte_count, &done,
                                         &fixture->error);
}

static void start(struct storage_fixture *fixture)
{
    struct raft_snapshot done;

    storage_fixture_create(fixture, 1, 512);
    storage_fixture_must_open(fixture);
    for (int i = 0; i < 4; i++) {
        storage_fixture_batch(fixture, 2, 100);
    }
    assert_true(
        sample_snapshot_take(fixture->storage, 2, 1, &done, &fixture->error));
}

static void nothing_is_left_of_it(struct storage_fixture *fixture)
{
    assert_int_equal(fault_files_size(fixture->disk, "snapshot.new"), -1);
    assert_int_equal(fault_files_size(fixture->disk, "snapshot.received"), -1);
    sample_snapshot_assert_newest(fixture->storage, 2, 1);
    storage_fixture_batch(fixture, 2, 100);
}

static void succeeds_now(struct storage_fixture *fixture,
                         bool (*work)(struct storage_fixture *))
{
    if (!work(fixture)) {
        print_error("%s\n", fixture->error.text);
        fail();
    }
    sample_snapshot_assert_newest(fixture->storage, 6, 1);
    assert_true(storage_fixture_compact(fixture, 6));
    storage_fixture_batch(fixture, 2, 100);
    storage_fixture_restart(fixture);
    sample_snapshot_assert_newest(fixture->storage, 6, 1);
}

/* One failure at the nth operation of it. Returns whether it was noticed. */
static bool fail_at(bool (*work)(struct storage_fixture *), uint64_t nth,
                    int errno_value, size_t short_bytes)
{
    struct storage_fixture fixture;
    bool failed;

    start(&fixture);
    fault_files_fail(fixture.disk, nth, errno_value, short_bytes);
    failed = !work(&fixture);
    fault_files_fail(fixture.disk, 0, 0, 0);
    if (failed) {
        assert_int_equal(fixture.error.problem, STORAGE_EIO);
        assert_int_equal(fixture.error.errno_value, errno_value);
        nothing_is_left_of_it(&fixture);
        succeeds_now(&fixture, work);
    }
    storage_fixture_destroy(&fixture);
    return failed;
}

static void fail_everywhere(bool (*work)(struct storage_fixture *))
{
    static const int reasons[] = {EIO, ENOSPC, EDQUOT};
    uint64_t failed = 0;

    for (uint64_t nth = 1; nth < 40; nth++) {
        for (size_t i = 0; i < 3; i++) {
            failed += fail_at(work, nth, reasons[i], 0) ? 1 : 0;
            failed += fail_at(work, nth, reasons[i], 7) ? 1 : 0;
        }
    }
    assert_true(failed > 20);
}

TEST(p8_failure_at_every_step_of_taking_one)
{
    fail_everywhere(take);
}

TEST(p8_failure_at_every_step_of_receiving_one)
{
    fail_everywhere(receive);
}

/* After a failed sync the same file is never trusted again. */
TEST(p9_writer_that_failed_stays_so)
{
    const struct raft_snapshot of = sample_snapshot_of(6, 1);
    struct storage_fixture fixture;
    struct raft_snapshot done;

    start(&fixture);
    fault_files_set_full(fixture.disk, true);
    struct snapshot_file_writer *w =
        snapshot_file_create(fixture.storage, &of, &fixture.error);

    assert_non_null(w);
    assert_int_equal(snapshot_file_write(w, "state", 5, &fixture.error), -1);
    assert_int_equal(fixture.error.errno_value, ENOSPC);
    /* The room is the log's again, before anybody gives it up. */
    assert_int_equal(fault_files_size(fixture.disk, "snapshot.new"), -1);
    fault_files_set_full(fixture.disk, false);
    assert_int_equal(snapshot_file_write(w, "state", 5, &fixture.error), -1);
    assert_int_equal(fixture.error.errno_value, ENOSPC);
    assert_int_equal(snapshot_file_finish(w, &done, &fixture.error), -1);
    assert_int_equal(fixture.error.errno_value, ENOSPC);
    nothing_is_left_of_it(&fixture);
    succeeds_now(&fixture, take);
    storage_fixture_destroy(&fixture);
}

/* All of it and 1 MiB: a full disk stops a server. One byte less, and nothing
 * is written. */
TEST(received_one_leaves_room_for_the_log)
{
    struct storage_fixture fixture;
    char needed[64];

    start(&fixture);
    assert_true(receive(&fixture)); /* to know how long it is */
    storage_fixture_destroy(&fixture);
    start(&fixture);
    const int64_t free_space = (int64_t)sent_of.byte_count + (1 << 20);

    fault_files_set_free_space(fixture.disk, free_space - 1);
    assert_false(receive(&fixture));
    assert_int_equal(fixture.error.errno_value, ENOSPC);
    (void)snprintf(needed, sizeof(needed), "%lld bytes must be free",
                   (long long)free_space);
    assert_non_null(strstr(fixture.error.text, needed));
    (void)snprintf(needed, sizeof(needed), "but only %lld are",
                   (long long)free_space - 1);
    assert_non_null(strstr(fixture.error.text, needed));
    nothing_is_left_of_it(&fixture);
    fault_files_set_free_space(fixture.disk, free_space);
    succeeds_now(&fixture, receive);
    storage_fixture_destroy(&fixture);
}

TEST(disk_that_does_not_say_its_room_is_tried)
{
    struct storage_fixture fixture;

    start(&fixture);
    fault_files_set_free_space(fixture.disk, -1);
    succeeds_now(&fixture, receive);
    storage_fixture_destroy(&fixture);
}

/* A leader may say anything. */
TEST(no_room_is_enough_for_a_boundless_one)
{
    const struct raft_snapshot of = {
        .last_index = 6, .last_term = 1, .byte_count = UINT64_MAX};
    struct storage_fixture fixture;

    start(&fixture);
    assert_null(snapshot_file_receive(fixture.storage, &of, &fixture.error));
    assert_int_equal(fixture.error.errno_value, ENOSPC);
    nothing_is_left_of_it(&fixture);
    storage_fixture_destroy(&fixture);
}

TEST(snapshot_waits_for_a_descriptor)
{
    struct storage_fixture fixture;

    start(&fixture);
    fault_files_refuse_handles(fixture.disk, 2);
    assert_true(take(&fixture));
    sample_snapshot_assert_newest(fixture.storage, 6, 1);
    fault_files_refuse_handles(fixture.disk, 1);
    assert_null(snapshot_file_open(fixture.storage, &fixture.error));
    assert_int_equal(fixture.error.errno_value, EMFILE);
    storage_fixture_destroy(&fixture);
}
