/* SPDX-License-Identifier: MIT
 *
 * test_kv_watch.c - tests how often watches are notified, and which deletions
 * kv_changed_since() reports.
 */
#include <string.h>

#include "kv/internal.h"
#include "tests/t.h"
#include "tests/unit/kv/kv_fixture.h"

static struct kv_range prefix(const char *text)
{
    return (struct kv_range){(const uint8_t *)text, strlen(text), true};
}

/* Applies an entry with one operation, and returns its index. */
static raft_index apply(struct kv_fixture *fixture, enum kv_operation_type type,
                        const char *key)
{
    const struct kv_operation operation = key_operation(type, key);

    kv_fixture_apply(fixture->kv, ++fixture->index, &operation, 1);
    return fixture->index;
}

static void put_and_delete(struct kv_fixture *fixture, const char *key)
{
    apply(fixture, KV_SET, key);
    apply(fixture, KV_DELETE, key);
}

static bool has_changed(const struct kv_fixture *fixture, const char *text,
                        raft_index after)
{
    const struct kv_range range = prefix(text);

    return kv_changed_since(fixture->kv, &range, after);
}

/* ---- Notifications ------------------------------------------------------- */

struct watcher {
    struct kv_watch watch;
    unsigned notifications;
};

static void count(void *self)
{
    ((struct watcher *)self)->notifications++;
}

static void begin(struct kv *kv, struct watcher *watcher, const char *text)
{
    *watcher = (struct watcher){
        .watch = {.range = prefix(text), .changed = count, .self = watcher}};
    kv_watch_begin(kv, &watcher->watch);
}

KV_TEST(command_that_writes_several_keys_notifies_each_watcher_only_once,
        fixture)
{
    const struct kv_operation puts[] = {key_operation(KV_PUT, "app/1"),
                                        key_operation(KV_PUT, "app/2"),
                                        key_operation(KV_PUT, "app/3")};
    struct watcher watchers[4];

    for (size_t i = 0; i < T_COUNT(watchers); i++) {
        begin(fixture->kv, &watchers[i], "app/");
    }
    kv_fixture_apply(fixture->kv, ++fixture->index, puts, T_COUNT(puts));
    for (size_t i = 0; i < T_COUNT(watchers); i++) {
        kv_watch_end(fixture->kv, &watchers[i].watch);
    }
    for (size_t i = 0; i < T_COUNT(watchers); i++) {
        assert_int_equal(watchers[i].notifications, 1);
    }
}

static size_t watches_in_buckets(const struct kv_watch_table *table)
{
    size_t total = 0;

    for (size_t i = 0; i < KV_WATCH_BUCKETS; i++) {
        for (const struct kv_watch *watch = table->buckets[i]; watch != NULL;
             watch = watch->next) {
            total++;
        }
    }
    return total;
}

/* Watches of the same prefix share one entry in the store's hash table. Bit i
 * of `ended` says whether watch i is cancelled before the write. At least one
 * watch always remains. */
KV_TEST(cancelling_some_watchers_of_a_prefix_does_not_affect_the_others,
        fixture)
{
    struct watcher watchers[5];

    for (unsigned ended = 0; ended < 31; ended++) {
        for (size_t i = 0; i < T_COUNT(watchers); i++) {
            begin(fixture->kv, &watchers[i], "app/");
        }
        for (size_t i = 0; i < T_COUNT(watchers); i++) {
            if (ended >> i & 1) {
                kv_watch_end(fixture->kv, &watchers[i].watch);
            }
        }
        t_u64_eq(watches_in_buckets(&fixture->kv->prefix_watches), 1);
        apply(fixture, KV_PUT, "app/1");
        for (size_t i = 0; i < T_COUNT(watchers); i++) {
            assert_int_equal(watchers[i].notifications, !(ended >> i & 1));
            kv_watch_end(fixture->kv, &watchers[i].watch);
        }
    }
}

/* ---- Recent deletions ---------------------------------------------------- */

KV_TEST(deleting_keys_marks_only_the_overlapping_prefixes_as_changed, fixture)
{
    apply(fixture, KV_SET, "config/a");
    apply(fixture, KV_SET, "jobs/old/1");
    const raft_index seen = apply(fixture, KV_SET, "queue/1");

    apply(fixture, KV_DELETE, "queue/1");
    apply(fixture, KV_DELETE_TREE, "jobs/");
    assert_false(has_changed(fixture, "config/", seen));
    assert_false(has_changed(fixture, "queue/12", seen));
    assert_true(has_changed(fixture, "queue/", seen));
    assert_true(has_changed(fixture, "jobs/old/", seen));
    assert_true(has_changed(fixture, "", seen));
    assert_false(has_changed(fixture, "queue/", seen + 1));
}

KV_TEST(store_assumes_that_a_key_changed_once_its_deletion_history_overflows,
        fixture)
{
    const raft_index seen = apply(fixture, KV_SET, "config/a");

    for (int i = 0; i < KV_MAX_DELETIONS; i++) {
        put_and_delete(fixture, "jobs/1");
    }
    assert_false(has_changed(fixture, "config/", seen));
    put_and_delete(fixture, "jobs/1");
    assert_true(has_changed(fixture, "config/", seen));
    assert_false(has_changed(fixture, "config/", seen + 2));
}

KV_TEST(deleting_a_very_long_key_is_reported_as_a_change, fixture)
{
    char key[KV_DELETION_KEY_BYTES + 2] = "";

    memset(key, 'k', sizeof(key) - 1);
    const raft_index seen = apply(fixture, KV_SET, key);

    apply(fixture, KV_DELETE, key);
    assert_true(has_changed(fixture, key, seen));
    assert_false(has_changed(fixture, "config/", seen));
}

KV_TEST(deletion_in_a_failed_transaction_is_not_reported_as_a_change, fixture)
{
    const struct kv_operation operations[] = {
        key_operation(KV_DELETE, "config/a"), key_operation(KV_GET, "missing")};
    const struct kv_command command = {
        .operations = operations, .count = T_COUNT(operations), .ticket = 1};
    const raft_index seen = apply(fixture, KV_SET, "config/a");
    uint8_t bytes[256];

    kv_command_encode(&command, bytes);
    const struct raft_entry entry = {.type = kv_command_entry_type(bytes),
                                     .byte_count =
                                         (uint32_t)kv_command_size(&command),
                                     .bytes = bytes};

    assert_int_equal(kv_apply(fixture->kv, ++fixture->index, &entry,
                              &(struct raft_effects){0})
                         .result,
                     KV_CONDITION_FAILED);
    put_and_delete(fixture, "jobs/1");
    assert_false(has_changed(fixture, "config/", seen));
}
