/* SPDX-License-Identifier: MIT
 *
 * test_storage_snapshot_crash.c - injects a power failure at every step of
 * taking or receiving a snapshot, and of compacting or discarding the log.
 *
 * After each, the storage must open. Every acknowledged write must be in the
 * log or the snapshot, and a snapshot that was reported durable, or a newer
 * one, must exist.
 */
#include "tests/t.h"
#include "tests/unit/storage/storage_fixture.h"
#include "tests/unit/storage/storage_sample_snapshots.h"

struct crash {
    struct storage_fixture fixture;
    raft_index acked; /* the newest snapshot that was reported durable */
    /* For each snapshot, by its last index: its term, and whether it came from
     * a leader. */
    raft_term terms[300];
    bool is_received[300];
};

static bool take(struct crash *c, raft_index index)
{
    struct storage_fixture *fixture = &c->fixture;
    const struct storage_fixture_step *entry =
        storage_fixture_entry(fixture, index);

    assert_non_null(entry);
    c->terms[index] = entry->term;
    c->is_received[index] = false;
    if (!take_sample_snapshot(fixture, index, entry->term)) {
        return false;
    }
    c->acked = index > c->acked ? index : c->acked;
    return true;
}

static bool receive(struct crash *c, raft_index index, raft_term term)
{
    struct storage_fixture *fixture = &c->fixture;

    c->terms[index] = term;
    c->is_received[index] = true;
    if (!receive_sample_snapshot(fixture, index, term)) {
        return false;
    }
    c->acked = index > c->acked ? index : c->acked;
    return true;
}

static bool batch(struct crash *c, size_t count)
{
    return storage_fixture_append(&c->fixture, count, 120) &&
           storage_fixture_sync(&c->fixture);
}

static bool take_and_compact(struct crash *c)
{
    struct storage_fixture *fixture = &c->fixture;

    return batch(c, 3) && storage_fixture_hard_state(fixture, 70, 2) &&
           batch(c, 4) && take(c, 5) && storage_fixture_compact(fixture, 5) &&
           batch(c, 3) && take(c, 10) && storage_fixture_compact(fixture, 7) &&
           storage_fixture_truncate(fixture, 11) && batch(c, 3) &&
           storage_fixture_compact(fixture, 10) &&
           storage_fixture_sync(fixture) && batch(c, 2);
}

/* Receives a snapshot that ends within the log, and then one that ends far
 * beyond it. */
static bool receive_and_reset(struct crash *c)
{
    struct storage_fixture *fixture = &c->fixture;

    return batch(c, 4) && batch(c, 4) && batch(c, 4) && take(c, 3) &&
           storage_fixture_compact(fixture, 3) &&
           storage_fixture_sync(fixture) && receive(c, 9, 50) &&
           storage_fixture_reset(fixture, 9, 50) &&
           storage_fixture_hard_state(fixture, 71, 1) && batch(c, 3) &&
           receive(c, 40, 60) && storage_fixture_reset(fixture, 40, 60) &&
           storage_fixture_sync(fixture) && batch(c, 2) && take(c, 41) &&
           storage_fixture_compact(fixture, 41) && batch(c, 3);
}

/* Does what the Raft core does at startup (Figure 13, steps 6 and 7). The log
 * is kept if it contains the snapshot's last entry, or begins right after it.
 * Otherwise it is discarded, which can happen only with a snapshot from a
 * leader. */
static void reset_log_if_needed(struct crash *c)
{
    struct storage_fixture *fixture = &c->fixture;
    const struct raft_snapshot *snapshot = &fixture->snapshot;
    const struct storage_fixture_step *entry =
        storage_fixture_entry(fixture, snapshot->last_index);

    if (snapshot->last_index == 0 ||
        fixture->first_index == snapshot->last_index + 1 ||
        (entry != NULL && entry->term == snapshot->last_term)) {
        return;
    }
    assert_true(c->is_received[snapshot->last_index]);
    assert_true(storage_fixture_reset(fixture, snapshot->last_index,
                                      snapshot->last_term));
}

static void assert_nothing_lost(struct crash *c)
{
    struct storage_fixture *fixture = &c->fixture;
    const raft_index index = fixture->snapshot.last_index;

    assert_true(index >= c->acked);
    assert_true(fixture->first_index <= index + 1);
    assert_null(storage_corrupt_snapshot(fixture->storage));
    if (index > 0) {
        sample_snapshot_assert_newest(fixture->storage, index, c->terms[index]);
    }
    c->acked = index;
}

/* Checks the state after a crash, and that the storage can still append, take a
 * snapshot and compact. */
static void restart(struct crash *c)
{
    struct storage_fixture *fixture = &c->fixture;

    storage_fixture_must_open(fixture);
    assert_nothing_lost(c);
    reset_log_if_needed(c);
    assert_true(batch(c, 2));
    if (fixture->last_index < 200) {
        assert_true(take(c, fixture->last_index));
        assert_true(storage_fixture_compact(fixture, fixture->last_index));
    }
    assert_true(storage_fixture_sync(fixture));
    storage_fixture_restart(fixture);
    assert_nothing_lost(c);
    storage_fixture_close(fixture);
}

static uint64_t count_operations(bool (*work)(struct crash *))
{
    struct crash c = {0};

    storage_fixture_create_open(&c.fixture, 1, 512);
    assert_true(work(&c));
    storage_fixture_close(&c.fixture);
    const uint64_t operations = fault_files_operations(c.fixture.disk);

    storage_fixture_destroy(&c.fixture);
    return operations;
}

static void crash_at(bool (*work)(struct crash *), uint64_t nth, uint64_t how,
                     uint64_t seed)
{
    struct crash c = {0};

    storage_fixture_create(&c.fixture, seed * 1000 + nth, 512);
    fault_files_cut_power(c.fixture.disk, nth);
    if (storage_fixture_open(&c.fixture)) {
        (void)work(&c);
    }
    storage_fixture_crash(&c.fixture, how);
    restart(&c);
    storage_fixture_destroy(&c.fixture);
}

static void crash_everywhere(bool (*work)(struct crash *))
{
    const uint64_t operations = count_operations(work);

    assert_true(operations > 100);
    for (uint64_t nth = 1; nth <= operations + 1; nth++) {
        for (uint64_t how = 0; how < FAULT_CRASH_VARIANTS; how++) {
            const bool is_random = how % 3 == 1 || how / 3 == 1;

            for (uint64_t seed = 0; seed < (is_random ? 6u : 1u); seed++) {
                crash_at(work, nth, how, seed);
            }
        }
    }
}

TEST(power_failure_during_snapshot_and_compaction_loses_nothing)
{
    crash_everywhere(take_and_compact);
}

TEST(power_failure_during_snapshot_install_loses_nothing)
{
    crash_everywhere(receive_and_reset);
}

/* Receives a snapshot that, at random, matches the log, conflicts with it, or
 * lies beyond its end. Does nothing if the chosen index is above 250. */
static bool receive_random_snapshot(struct crash *c)
{
    struct storage_fixture *fixture = &c->fixture;
    const raft_index index = c->acked + 1 + storage_fixture_random(fixture, 20);
    const struct storage_fixture_step *entry =
        storage_fixture_entry(fixture, index);
    const raft_term term =
        entry != NULL && storage_fixture_random(fixture, 2) == 0
            ? entry->term
            : fixture->last_term + 1;

    if (index > 250) {
        return true;
    }
    if (!receive(c, index, term)) {
        return false;
    }
    fixture->snapshot.last_index = index;
    fixture->snapshot.last_term = term;
    reset_log_if_needed(c);
    return storage_fixture_sync(fixture);
}

/* Returns false once the power has failed. */
static bool do_random_operation(struct crash *c)
{
    struct storage_fixture *fixture = &c->fixture;
    const raft_index snapshot_index = c->acked;

    switch (storage_fixture_random(fixture, 8)) {
    case 0:
        return fixture->last_index <= snapshot_index ||
               fixture->last_index > 250 ||
               take(c, snapshot_index + 1 +
                           storage_fixture_random(fixture, fixture->last_index -
                                                               snapshot_index));
    case 1:
        return snapshot_index == 0 ||
               storage_fixture_compact(
                   fixture,
                   1 + storage_fixture_random(fixture, snapshot_index));
    case 2:
        return fixture->last_index <= snapshot_index ||
               (storage_fixture_truncate(
                    fixture,
                    snapshot_index + 1 +
                        storage_fixture_random(fixture, fixture->last_index -
                                                            snapshot_index)) &&
                storage_fixture_sync(fixture));
    case 3:
        return storage_fixture_hard_state(fixture, 80,
                                          storage_fixture_random(fixture, 9)) &&
               storage_fixture_sync(fixture);
    case 4:
        return storage_fixture_random(fixture, 3) != 0 ||
               receive_random_snapshot(c);
    default:
        return batch(c, 1 + (size_t)storage_fixture_random(fixture, 3));
    }
}

/* Opens the storage, after a random number of startups that are interrupted by
 * power failures. */
static void recover(struct crash *c)
{
    struct storage_fixture *fixture = &c->fixture;

    while (storage_fixture_random(fixture, 2) == 0) {
        fault_files_cut_power(fixture->disk,
                              1 + storage_fixture_random(fixture, 40));
        if (!storage_fixture_open(fixture)) {
            assert_int_equal(fixture->error.problem, STORAGE_EIO);
        }
        fault_files_crash_variant(
            fixture->disk,
            storage_fixture_random(fixture, FAULT_CRASH_VARIANTS));
        storage_fixture_close(fixture);
    }
    storage_fixture_must_open(fixture);
    assert_nothing_lost(c);
    reset_log_if_needed(c);
    assert_true(storage_fixture_sync(fixture));
}

TEST(repeated_power_failures_with_snapshots_lose_nothing)
{
    raft_index snapshots = 0;

    for (uint64_t seed = 1; seed <= 150; seed++) {
        struct crash c = {0};

        storage_fixture_create(&c.fixture, seed, seed % 3 == 0 ? 4096 : 600);
        fault_files_short_io(c.fixture.disk, seed % 4 == 0);
        for (int crash = 0; crash < 12; crash++) {
            recover(&c);
            fault_files_cut_power(c.fixture.disk,
                                  1 + storage_fixture_random(&c.fixture, 150));
            while (do_random_operation(&c)) {
            }
            fault_files_crash_variant(
                c.fixture.disk,
                storage_fixture_random(&c.fixture, FAULT_CRASH_VARIANTS));
            storage_fixture_close(&c.fixture);
        }
        snapshots += c.acked;
        storage_fixture_destroy(&c.fixture);
    }
    /* The runs must have got far enough to be a meaningful test. */
    assert_true(snapshots > 150 * 10);
}
