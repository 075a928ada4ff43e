/* SPDX-License-Identifier: MIT
 *
 * test_storage_switch_cluster.c - tests leaving a provisional one-server
 * cluster for another cluster, with a power failure at every step. The
 * directory must belong to one of the two, and keep either all of its old data
 * or none.
 */
#include <errno.h>
#include <string.h>

#include "tests/t.h"
#include "tests/unit/storage/storage_bootstrap_fixture.h"
#include "tests/unit/storage/storage_mock_listener.h"
#include "tests/unit/storage/storage_sample_snapshots.h"

enum { OTHER_CLUSTER = 88 };

/* Where chance decides what is kept, more than once. */
static uint64_t seeds_of(uint64_t how)
{
    return how % 3 == 1 || how / 3 == 1 ? 6 : 1;
}

static void crash(struct storage_fixture *fixture, uint64_t how)
{
    fault_files_crash_variant(fixture->disk, how);
    storage_fixture_close(fixture);
}

static bool settle(struct storage_fixture *fixture)
{
    return storage_finalize_cluster_id(fixture->storage, &fixture->error) == 0;
}

static bool leave(struct storage_fixture *fixture)
{
    return storage_switch_cluster(fixture->storage, OTHER_CLUSTER,
                                  &fixture->error) == 0;
}

TEST(leaving_keeps_nothing_but_the_server)
{
    struct storage_fixture fixture;

    for (int is_loaded = 0; is_loaded < 2; is_loaded++) {
        bootstrap_fixture_create(&fixture, 1, true);
        const raft_server_id id =
            bootstrap_fixture_identity(&fixture).server_id;

        if (is_loaded) {
            storage_fixture_must_open(&fixture);
        } else {
            storage_fixture_open_only(&fixture);
        }
        assert_true(leave(&fixture));
        t_u64_eq(storage_identity(fixture.storage)->cluster_id, OTHER_CLUSTER);
        assert_false(storage_identity(fixture.storage)->is_provisional);
        storage_fixture_close(&fixture);
        bootstrap_fixture_assert_identity(&fixture, OTHER_CLUSTER, false);
        bootstrap_fixture_assert_empty(&fixture);
        t_u64_eq(bootstrap_fixture_identity(&fixture).server_id, id);
        storage_fixture_destroy(&fixture);
    }
}

/* Both clusters are seen, or the test proves nothing. */
static bool leave_and_crash(uint64_t nth, uint64_t how, uint64_t seed,
                            bool *was_told)
{
    struct storage_fixture fixture;

    bootstrap_fixture_create(&fixture, seed * 1000 + nth, true);
    storage_fixture_must_open(&fixture);
    fault_files_cut_power(fixture.disk, nth);
    *was_told = leave(&fixture);
    crash(&fixture, how);
    const struct storage_identity found = bootstrap_fixture_identity(&fixture);
    const bool left = found.cluster_id == OTHER_CLUSTER;

    if (left) {
        assert_false(found.is_provisional);
        bootstrap_fixture_assert_empty(&fixture);
    } else {
        assert_false(*was_told);
        t_u64_eq(found.cluster_id, BOOTSTRAPPED_CLUSTER);
        assert_true(found.is_provisional);
        bootstrap_fixture_assert_data(&fixture);
    }
    storage_fixture_destroy(&fixture);
    return left;
}

TEST(leaving_is_all_or_nothing)
{
    uint64_t left = 0;
    uint64_t stayed = 0;

    for (uint64_t how = 0; how < FAULT_CRASH_VARIANTS; how++) {
        bool was_told = false;

        for (uint64_t nth = 1; !was_told; nth++) {
            for (uint64_t seed = 0; seed < seeds_of(how); seed++) {
                const bool is = leave_and_crash(nth, how, seed, &was_told);

                left += is ? 1 : 0;
                stayed += is ? 0 : 1;
            }
        }
    }
    assert_true(left > FAULT_CRASH_VARIANTS);
    assert_true(stayed > FAULT_CRASH_VARIANTS);
}

/* True: the start was done before the power went. */
static bool start_and_crash(const struct storage_fixture *left, uint64_t nth,
                            uint64_t how, uint64_t seed)
{
    struct storage_fixture fixture;

    storage_fixture_create(&fixture, 1, 512);
    fault_files_destroy(fixture.disk);
    fixture.disk = fault_files_copy(left->disk, seed * 1000 + nth,
                                    FAULT_KEEP_ALL, FAULT_KEEP_ALL);
    fault_files_cut_power(fixture.disk, nth);
    fixture.storage = storage_open("d", fault_files_ops(fixture.disk),
                                   &fixture.settings, &fixture.error);
    const bool is_done = fixture.storage != NULL;

    crash(&fixture, how);
    bootstrap_fixture_assert_identity(&fixture, OTHER_CLUSTER, false);
    bootstrap_fixture_assert_empty(&fixture);
    storage_fixture_destroy(&fixture);
    return is_done;
}

/* And so is every start after it, as often as it takes. */
TEST(leaving_is_finished_by_any_start)
{
    struct storage_fixture left;

    bootstrap_fixture_create(&left, 1, true);
    storage_fixture_open_only(&left);
    assert_true(leave(&left));
    storage_fixture_close(&left);
    for (uint64_t how = 0; how < FAULT_CRASH_VARIANTS; how++) {
        bool is_done = false;

        for (uint64_t nth = 1; !is_done; nth++) {
            for (uint64_t seed = 0; seed < seeds_of(how); seed++) {
                is_done = start_and_crash(&left, nth, how, seed);
            }
            assert_true(!is_done || nth > 30);
        }
    }
    storage_fixture_destroy(&left);
}

TEST(only_a_provisional_cluster_is_left)
{
    struct storage_fixture fixture;

    bootstrap_fixture_create(&fixture, 1, true);
    storage_fixture_must_open(&fixture);
    assert_int_equal(storage_switch_cluster(fixture.storage, 0, &fixture.error),
                     -1);
    assert_int_equal(fixture.error.errno_value, EINVAL);
    assert_int_equal(storage_switch_cluster(
                         fixture.storage, BOOTSTRAPPED_CLUSTER, &fixture.error),
                     -1);
    assert_int_equal(fixture.error.errno_value, EINVAL);
    assert_true(settle(&fixture));
    assert_false(leave(&fixture));
    assert_int_equal(fixture.error.errno_value, EEXIST);
    storage_fixture_batch(&fixture, 1, 10); /* none of that did harm */
    storage_fixture_destroy(&fixture);
    storage_fixture_create(&fixture, 1, 512);
    storage_fixture_must_open(&fixture); /* blank */
    assert_false(leave(&fixture));
    assert_int_equal(fixture.error.errno_value, EEXIST);
    storage_fixture_batch(&fixture, 1, 10);
    storage_fixture_destroy(&fixture);
}

/* Nothing is written any more, not even where the void log ends. */
TEST(nothing_is_done_after_leaving)
{
    struct raft_start start;
    struct storage_fixture fixture;
    raft_write_seq done;

    bootstrap_fixture_create(&fixture, 1, true);
    storage_fixture_must_open(&fixture);
    storage_fixture_batch(&fixture, 1, 10);
    assert_true(storage_fixture_append(&fixture, 1, 10)); /* waits */
    assert_true(leave(&fixture));
    const uint64_t operations = fault_files_operations(fixture.disk);

    assert_false(storage_fixture_append(&fixture, 1, 10));
    assert_int_equal(
        storage_write_queued(fixture.storage, &done, &fixture.error), -1);
    assert_int_equal(storage_load(fixture.storage, &start, &fixture.error), -1);
    assert_false(settle(&fixture));
    assert_false(leave(&fixture));
    assert_int_equal(
        storage_force_new_cluster(fixture.storage, 99, &fixture.error), -1);
    assert_non_null(
        strstr(fixture.error.text,
               "this storage handle still refers to the cluster that the "
               "server has left: call storage_close(), then storage_open()"));
    storage_fixture_close(&fixture);
    t_u64_eq(fault_files_operations(fixture.disk), operations);
    bootstrap_fixture_assert_identity(&fixture, OTHER_CLUSTER, false);
    bootstrap_fixture_assert_empty(&fixture);
    storage_fixture_destroy(&fixture);
}

/* It writes what waits, although that is void, and is gone. */
TEST(leaving_stops_the_writer)
{
    for (uint64_t seed = 1; seed <= 20; seed++) {
        struct storage_fixture fixture;
        struct mock_listener mock_listener;

        bootstrap_fixture_create(&fixture, seed, true);
        mock_listener_start(&fixture, &mock_listener);
        for (uint64_t i = 0; i < seed; i++) {
            assert_true(storage_fixture_append(&fixture, 1, 300));
        }
        assert_true(leave(&fixture));
        t_u64_eq(mock_listener.done, fixture.seq);
        t_u64_eq(mock_listener.error.problem, 0);
        const uint64_t operations = fault_files_operations(fixture.disk);

        storage_fixture_close(&fixture);
        t_u64_eq(fault_files_operations(fixture.disk), operations);
        t_u64_eq(mock_listener.error.problem, 0);
        bootstrap_fixture_assert_identity(&fixture, OTHER_CLUSTER, false);
        bootstrap_fixture_assert_empty(&fixture);
        storage_fixture_destroy(&fixture);
    }
}

/* A snapshot that was under way may even be finished: it goes, too. */
TEST(snapshots_under_way_are_left_behind)
{
    const struct raft_snapshot of = sample_snapshot_of(14, 1);

    for (int is_finished = 0; is_finished < 2; is_finished++) {
        struct storage_fixture fixture;
        struct raft_snapshot done;

        bootstrap_fixture_create(&fixture, 1, true);
        storage_fixture_must_open(&fixture);
        struct snapshot_file_writer *w =
            snapshot_file_create(fixture.storage, &of, &fixture.error);

        assert_non_null(w);
        assert_int_equal(snapshot_file_write(w, "abc", 3, &fixture.error), 0);
        assert_true(leave(&fixture));
        if (is_finished) {
            assert_int_equal(snapshot_file_finish(w, &done, &fixture.error), 0);
        } else {
            fault_files_kill(fixture.disk);
            snapshot_file_abandon(w);
        }
        storage_fixture_close(&fixture);
        bootstrap_fixture_assert_identity(&fixture, OTHER_CLUSTER, false);
        bootstrap_fixture_assert_empty(&fixture);
        storage_fixture_destroy(&fixture);
    }
}
