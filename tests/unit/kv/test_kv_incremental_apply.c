/* SPDX-License-Identifier: MIT
 *
 * test_kv_incremental_apply.c - tests log entries that unlock or delete many
 * keys. The store applies such an entry in several steps, but it must appear
 * atomic to readers.
 */
#include "kv/session.h"

#include <stdio.h>
#include <string.h>

#include "tests/t.h"
#include "tests/unit/kv/kv_fixture.h"

enum { KEYS = 1000, FIRST_SESSION = 7 };

static void begin_session(struct kv *kv, raft_index index, uint64_t id,
                          bool deletes_keys)
{
    uint8_t value[KV_SESSION_BYTES];

    kv_session_encode(&(struct kv_session){.deletes_keys = deletes_keys},
                      value);
    kv_fixture_apply(kv, index,
                     &(struct kv_operation){.type = KV_SESSION_CREATE,
                                            .session = id,
                                            .value = value,
                                            .value_bytes = sizeof(value)},
                     1);
}

/* Creates `sessions` client sessions, and locks KEYS keys, assigning them to
 * the sessions in turn. Returns the index of the last applied entry. */
static raft_index lock_all(struct kv *kv, int sessions, bool deletes_keys)
{
    raft_index index = 0;

    for (int i = 0; i < KEYS; i++) {
        const uint64_t id = FIRST_SESSION + (uint64_t)(i % sessions);
        char key[16];

        (void)snprintf(key, sizeof(key), "k%04d", i);
        if (i < sessions) {
            begin_session(kv, ++index, id, deletes_keys);
        }
        kv_fixture_apply(kv, ++index,
                         &(struct kv_operation){.type = KV_LOCK,
                                                .session = id,
                                                .key = (const uint8_t *)key,
                                                .key_bytes = 5},
                         1);
    }
    return index;
}

struct waiter {
    struct kv *kv;
    struct kv_watch watch;
    int notifications;
};

static void count_notification(void *self)
{
    ((struct waiter *)self)->notifications++;
}

/* Applies `op` to `kv` in steps and to `other` in one call, and compares the
 * results. Checks that readers see no change between the steps. */
static void apply_to_both(struct kv *kv, struct kv *other, raft_index index,
                          const struct kv_operation *op)
{
    static const struct kv_range all = {.is_prefix = true};
    const struct kv_command command = {.operations = op, .count = 1};
    uint8_t bytes[64];
    const struct raft_entry entry =
        kv_fixture_entry(RAFT_ENTRY_COMMAND_2, &command, bytes, sizeof(bytes));
    struct raft_effects out = {0};
    struct kv_stats before, seen;
    struct kv_outcome outcome;
    struct waiter waiter = {.watch = {.range = all,
                                      .changed = count_notification,
                                      .self = &waiter}};
    int steps = 1;

    kv_stats(kv, &before);
    kv_watch_begin(kv, &waiter.watch);
    while (!kv_apply_step(kv, index, &entry, &out, &outcome)) {
        steps++;
        kv_stats(kv, &seen);
        assert_memory_equal(&seen, &before, sizeof(before));
        assert_true(kv_read(kv, &all, NULL, NULL) < index);
        /* The waiter finds nothing new, and begins its watch again. */
        assert_false(kv_changed_since(kv, &all, index - 1));
        kv_watch_end(kv, &waiter.watch);
        waiter.notifications = 0;
        kv_watch_begin(kv, &waiter.watch);
    }
    assert_in_range(steps, 3, 10);
    assert_int_not_equal(waiter.notifications, 0);
    kv_watch_end(kv, &waiter.watch);
    assert_int_equal(outcome.result, KV_DONE);
    t_u64_eq(outcome.index, index);
    (void)kv_apply(other, index, &entry, &out);
    kv_stats(kv, &seen);
    t_u64_eq(seen.lock_count, 0);
    t_u64_eq(seen.applied_index, index);
    kv_fixture_assert_same_state(kv, other);
}

/* Locks all keys, applies `op` in steps, and checks how many keys are left. */
static void assert_applied_in_steps(int sessions, bool deletes_keys,
                                    const struct kv_operation *op,
                                    uint64_t keys_left)
{
    struct kv *kv = kv_create();
    struct kv *other = kv_create();
    const raft_index last = lock_all(kv, sessions, deletes_keys);

    (void)lock_all(other, sessions, deletes_keys);
    apply_to_both(kv, other, last + 1, op);
    t_u64_eq(kv_fixture_stats(kv).key_count, keys_left);
    kv_destroy(kv);
    kv_destroy(other);
}

TEST(ending_a_session_with_many_locks_appears_atomic_to_readers)
{
    const struct kv_operation end = {.type = KV_SESSION_END,
                                     .session = FIRST_SESSION};

    assert_applied_in_steps(1, false, &end, KEYS);
    assert_applied_in_steps(1, true, &end, 0);
}

TEST(deleting_many_locked_keys_by_prefix_appears_atomic_to_readers)
{
    const struct kv_operation delete_prefix =
        key_operation(KV_DELETE_TREE, "k");
    const struct kv_operation all = {.type = KV_DELETE_TREE};

    assert_applied_in_steps(KEYS, false, &delete_prefix, 0);
    assert_applied_in_steps(KEYS, false, &all, 0);
}

/* Between two steps, the server may shut down, or install a snapshot from the
 * leader that ends with the same entry. */
TEST(store_can_install_a_snapshot_while_an_entry_is_partly_applied)
{
    const struct kv_operation op = {.type = KV_SESSION_END,
                                    .session = FIRST_SESSION};
    const struct kv_command command = {.operations = &op, .count = 1};
    uint8_t bytes[64];
    const struct raft_entry entry =
        kv_fixture_entry(RAFT_ENTRY_COMMAND_2, &command, bytes, sizeof(bytes));
    struct raft_effects out = {0};
    struct kv_outcome outcome;
    struct kv *other = kv_create();
    const raft_index last = lock_all(other, 1, false);

    (void)kv_apply(other, last + 1, &entry, &out);
    struct kv_fixture_bytes expected = kv_fixture_snapshot(other);

    kv_destroy(other);
    for (int installs = 0; installs < 2; installs++) {
        struct kv *kv = kv_create();

        (void)lock_all(kv, 1, false);
        assert_false(kv_apply_step(kv, last + 1, &entry, &out, &outcome));
        if (installs) {
            struct kv_restore *restore =
                kv_restore_create(last + 1, expected.count);

            assert_int_equal(kv_fixture_restore(restore, &expected, 1000),
                             KV_RESTORE_DONE);
            kv_install(kv, restore);
            kv_restore_destroy(restore);
            kv_fixture_assert_snapshot(kv, &expected);
        }
        kv_destroy(kv);
    }
    kv_fixture_free(&expected);
}
