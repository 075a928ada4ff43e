/* SPDX-License-Identifier: MIT
 *
 * test_kv_deduplication.c - tests that the state for deduplicating client
 * writes (section 8) is the same on every server, and is included in snapshots.
 */
#include "kv/session.h"

#include <string.h>

#include "tests/t.h"
#include "tests/unit/kv/kv_expect.h"
#include "tests/unit/kv/kv_fixture.h"

static struct kv_outcome apply(struct kv *kv, raft_index index,
                               const struct kv_command *command)
{
    uint8_t bytes[128];
    const struct raft_entry entry =
        kv_fixture_entry(RAFT_ENTRY_COMMAND_2, command, bytes, sizeof(bytes));
    struct raft_effects out = {0};

    return kv_apply(kv, index, &entry, &out);
}

/* Returns a store in which client session 7 has made one write. That write has
 * sequence number 1, and log index 2. */
static struct kv *store_with_one_write(void)
{
    static const uint8_t description[KV_SESSION_BYTES];
    const struct kv_operation create = {.type = KV_SESSION_CREATE,
                                        .session = 7,
                                        .value = description,
                                        .value_bytes = sizeof(description)};
    const struct kv_operation put = key_operation(KV_PUT, "x");
    struct kv *kv = kv_create();

    assert_non_null(kv);
    (void)apply(kv, 1, &(struct kv_command){.operations = &create, .count = 1});
    (void)apply(kv, 2,
                &(struct kv_command){&put, 1, .session = 7, .number = 1});
    return kv;
}

TEST(sec8_cl2_retried_write_is_deduplicated_after_restoring_a_snapshot)
{
    const struct kv_operation delete = key_operation(KV_DELETE, "x");
    struct kv *kv = store_with_one_write();
    struct kv_fixture_bytes bytes = kv_fixture_snapshot(kv);
    struct kv *other = kv_fixture_restored(&bytes);
    const struct kv_outcome retry = apply(
        other, 3, &(struct kv_command){&delete, 1, .session = 7, .number = 1});

    report_given("a state machine restored from a snapshot, in which entry 2 "
                 "had serial number 1 in session 7");
    report_event("Entry 3 has the same serial number and session");
    expect_kv_result(retry.result, KV_DONE);
    expect_u64("the index in the response to the retry", retry.index, 2);
    kv_fixture_free(&bytes);
    kv_destroy(other);
    kv_destroy(kv);
}

TEST(sec8_cl2_retried_transaction_is_not_executed_again)
{
    const struct kv_operation put = key_operation(KV_SET, "y");
    const struct kv_command txn = {&put, 1, .session = 7, .number = 2,
                                   .ticket = 9};
    struct kv *kv = store_with_one_write();

    report_given("a transaction in entry 3, and its retry in entry 4");
    (void)apply(kv, 3, &txn);
    expect_u64("the index in the response to the retry",
               apply(kv, 4, &txn).index, 3);
    kv_destroy(kv);
}

/* Two servers apply the same entries at different times, and must reach the
 * same state. */
TEST(sec8_cl2_session_state_does_not_depend_on_the_local_clock)
{
    struct kv *earlier = store_with_one_write();
    struct kv *later = store_with_one_write();
    struct kv_stats a;
    struct kv_stats b;

    kv_stats(earlier, &a);
    kv_stats(later, &b);
    report_given(
        "two state machines that apply the same entries at different times");
    expect_that(a.state_hash == b.state_hash, "both reach the same state",
                "their states differ");
    kv_destroy(earlier);
    kv_destroy(later);
}

/* ---- Snapshots at random points of a log --------------------------------- */

/* Applies a pseudo-random entry that is determined by its index i. Entries
 * before the index version_2_from are puts and deletes, in version 1 of the
 * command format. The others use all the operations of version 2, with three
 * client sessions. */
static void apply_entry(struct kv *kv, raft_index i, raft_index version_2_from)
{
    static const char *const keys[] = {"a", "ab", "b", "ba"};
    const uint64_t bits = (i ^ i << 17) * UINT64_C(0x9e3779b97f4a7c15) >> 20;
    const char *key = keys[bits % 4];
    const uint64_t session = 1 + (bits >> 2) % 3;
    const unsigned types = i < version_2_from ? 2 : 10;
    const uint8_t value[KV_SESSION_BYTES] = {[16] = bits >> 4 & 1};
    struct kv_operation op = {.type = 1 + (bits >> 5) % types,
                              .key = (const uint8_t *)key,
                              .key_bytes = strlen(key),
                              .value = value,
                              .value_bytes = sizeof(value)};
    struct kv_command command = {&op, 1, 0, 0, 0};

    if (op.type == KV_CAS || op.type == KV_DELETE_CAS) {
        op.index = (bits >> 10 & 1) * (i - 1 - (bits >> 11) % 4);
    }
    if (op.type == KV_LOCK || op.type == KV_UNLOCK ||
        op.type >= KV_SESSION_CREATE) {
        op.session = session;
    }
    if (op.type >= KV_SESSION_CREATE) {
        op.key_bytes = 0;
    }
    if (types > 2 && (bits >> 13) % 4 == 0) {
        command.session = session;
        command.number = 1 + i / 8; /* repeats, like a client's retries */
    }
    (void)apply(kv, i, &command);
}

/* One store applies all entries. It takes a snapshot partway, but serializes it
 * only after applying the rest. A second store installs that snapshot and
 * applies the later entries. In some runs, the commands change to format
 * version 2 after the snapshot is taken. */
TEST(sec7_snapshot_and_later_entries_give_the_same_state_as_the_whole_log)
{
    for (raft_index from = 1; from < 1000; from++) {
        const raft_index version_2_from = from % 2 == 0 ? 1 : from + from % 5;
        const raft_index last = from + from % 9;
        struct kv *kv = kv_create();
        struct kv_snapshot snapshot;
        raft_index i = 0;

        while (i < from) {
            apply_entry(kv, ++i, version_2_from);
        }
        kv_snapshot_take(kv, &snapshot);
        while (i < last) {
            apply_entry(kv, ++i, version_2_from);
        }
        struct kv_fixture_bytes bytes = kv_fixture_write(&snapshot);
        struct kv *other = kv_fixture_restored(&bytes);

        kv_snapshot_release(&snapshot);
        kv_fixture_free(&bytes);
        for (i = from + 1; i <= last; i++) {
            apply_entry(other, i, version_2_from);
        }
        kv_fixture_assert_same_state(kv, other);
        kv_destroy(kv);
        kv_destroy(other);
    }
}
