/* SPDX-License-Identifier: MIT
 *
 * storage_bootstrap_fixture.c - a test fixture with the data directory of a
 * server that bootstrapped a one-server cluster and wrote some data.
 */
#include <string.h>

#include "tests/t.h"
#include "tests/unit/storage/storage_bootstrap_fixture.h"
#include "tests/unit/storage/storage_sample_snapshots.h"

enum { SEGMENT = 512, SNAPSHOT_AT = 9 };

void bootstrap_fixture_bootstrap(struct storage_fixture *fixture,
                                 bool is_provisional)
{
    const struct storage_fixture_step entry = {.kind = STORAGE_FIXTURE_ENTRY,
                                               .term = 1,
                                               .type = RAFT_ENTRY_CONFIG,
                                               .byte_count = 30,
                                               .filling = 5};
    uint8_t bytes[30];
    const struct raft_entry first = {.term = entry.term,
                                     .type = entry.type,
                                     .byte_count = sizeof(bytes),
                                     .bytes = bytes};

    storage_fixture_fill(&entry, bytes);
    storage_fixture_open_only(fixture);
    assert_int_equal(storage_bootstrap_cluster(fixture->storage,
                                               BOOTSTRAPPED_CLUSTER, &first,
                                               is_provisional, &fixture->error),
                     0);
    fixture->step_count = 0;
    *storage_fixture_record_step(fixture, STORAGE_FIXTURE_ENTRY) = entry;
    storage_fixture_record_step(fixture, STORAGE_FIXTURE_HARD_STATE)->term = 1;
    fixture->acked_count = 2;
}

void bootstrap_fixture_create(struct storage_fixture *fixture, uint64_t seed,
                              bool is_provisional)
{
    storage_fixture_create(fixture, seed, SEGMENT);
    bootstrap_fixture_bootstrap(fixture, is_provisional);
    storage_fixture_reopen(fixture);
    assert_true(storage_fixture_hard_state(fixture, 3, 1));
    for (int i = 0; i < 7; i++) {
        storage_fixture_batch(fixture, 2, 120);
    }
    assert_true(take_sample_snapshot(fixture, SNAPSHOT_AT, 1));
    assert_true(storage_fixture_compact(fixture, SNAPSHOT_AT - 2));
    assert_true(storage_fixture_sync(fixture));
    storage_fixture_close(fixture);
    fault_files_put(fixture->disk, "snapshot-0000000000000003", "an old one",
                    10);
    fault_files_put(fixture->disk, "snapshot.damaged", "anything", 8);
    fault_files_put(fixture->disk, "notes.txt", "not ours", 8);
}

struct storage_identity
bootstrap_fixture_identity(struct storage_fixture *fixture)
{
    storage_fixture_open_only(fixture);
    const struct storage_identity identity =
        *storage_identity(fixture->storage);

    storage_fixture_cut_power(fixture);
    return identity;
}

struct file_counts {
    size_t expected;
    size_t total;
};

static int count_file(void *context, const char *name)
{
    static const char *const expected[] = {"lock", "identity", "term",
                                           "log-00000001", "notes.txt"};
    struct file_counts *counts = context;

    if (strcmp(name, "reserve") == 0) {
        return 0; /* this optional file only reserves disk space */
    }
    for (size_t i = 0; i < T_COUNT(expected); i++) {
        counts->expected += strcmp(name, expected[i]) == 0 ? 1u : 0u;
    }
    counts->total++;
    return 0;
}

void bootstrap_fixture_assert_empty(struct storage_fixture *fixture)
{
    const struct file_ops *ops = fault_files_ops(fixture->disk);
    const int directory = ops->open_directory(ops->self, "d");
    struct file_counts counts = {0};

    assert_int_equal(ops->list(ops->self, directory, count_file, &counts), 0);
    t_u64_eq(counts.expected, 5);
    t_u64_eq(counts.total, 5);
    (void)ops->close(ops->self, directory);
    fixture->step_count = 0; /* expect an empty log, term 0 and no vote */
    fixture->acked_count = 0;
    fixture->compacted = 0;
    storage_fixture_must_open(fixture);
    t_u64_eq(fixture->first_index, 1);
    t_u64_eq(fixture->snapshot.last_index, 0);
    assert_null(storage_corrupt_snapshot(fixture->storage));
    /* The emptied storage must accept new writes. */
    assert_true(storage_fixture_hard_state(fixture, 9, 4));
    storage_fixture_batch(fixture, 3, 200);
    storage_fixture_reopen(fixture);
    t_u64_eq(fixture->last_index, 3);
    storage_fixture_close(fixture);
}

void bootstrap_fixture_assert_data(struct storage_fixture *fixture)
{
    fixture->acked_count = fixture->step_count;
    storage_fixture_must_open(fixture);
    t_u64_eq(fixture->last_index, 15);
    t_u64_eq(fixture->snapshot.last_index, SNAPSHOT_AT);
    storage_fixture_close(fixture);
}

void bootstrap_fixture_assert_identity(struct storage_fixture *fixture,
                                       uint64_t cluster_id, bool is_provisional)
{
    const struct storage_identity identity =
        bootstrap_fixture_identity(fixture);

    t_u64_eq(identity.cluster_id, cluster_id);
    assert_int_equal(identity.is_provisional, is_provisional);
}

bool bootstrap_fixture_finalize(struct storage_fixture *fixture)
{
    return storage_finalize_cluster_id(fixture->storage, &fixture->error) == 0;
}
