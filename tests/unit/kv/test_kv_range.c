/* SPDX-License-Identifier: MIT
 *
 * test_kv_range.c - tests that a client that watches a key prefix misses no
 * change, and is not woken needlessly.
 */
#include <stdio.h>
#include <string.h>

#include "kv/internal.h"
#include "tests/t.h"
#include "tests/unit/kv/kv_fixture.h"

/* A client that watches one key or prefix. */
struct client {
    struct kv_watch watch;
    raft_index index;  /* the result of its last kv_read() */
    uint64_t contents; /* a hash of the pairs in that read */
    unsigned notifications;
};

static const struct client initial_clients[] = {
    {.watch.range = {(const uint8_t *)"", 0, true}},
    {.watch.range = {(const uint8_t *)"a", 1, true}},
    {.watch.range = {(const uint8_t *)"a", 1, false}},
    {.watch.range = {(const uint8_t *)"ab", 2, true}},
    {.watch.range = {(const uint8_t *)"b", 1, true}},
    {.watch.range = {(const uint8_t *)"ba", 2, false}}};
enum { CLIENTS = sizeof(initial_clients) / sizeof(initial_clients[0]) };

static bool hash_pair(void *context, const uint8_t *key, size_t key_bytes,
                      const struct kv_value *value)
{
    uint64_t *contents = context;

    for (size_t i = 0; i < key_bytes; i++) {
        *contents = *contents * 31 + key[i];
    }
    *contents = *contents * 31 + value->changed_index;
    return true;
}

static void count_notification(void *self)
{
    ((struct client *)self)->notifications++;
}

/* Applies one write or deletion. Every second call picks one of six fixed keys
 * at random. The other calls create and delete keys that begin with "d". Only
 * the client that watches all keys must be notified of those. */
static void apply_random_change(struct kv_fixture *fixture)
{
    char other[8];
    static const char *const keys[] = {"a", "ab", "abc", "b", "ba", "c"};
    static const enum kv_operation_type types[] = {KV_PUT, KV_SET, KV_DELETE,
                                                   KV_DELETE_TREE};
    const bool is_unwatched = fixture->index % 2 == 0;
    const char *key =
        is_unwatched ? other : keys[kv_fixture_random(fixture) % 6];

    (void)snprintf(other, sizeof(other), "d%u", (unsigned)(fixture->index / 4));
    const struct kv_operation op = {
        .type = types[is_unwatched ? fixture->index % 4
                                   : kv_fixture_random(fixture) % 4],
        .key = (const uint8_t *)key,
        .key_bytes = strlen(key)};

    kv_fixture_apply(fixture->kv, ++fixture->index, &op, 1);
}

static void rearm(struct kv_fixture *fixture, struct client *client)
{
    kv_watch_end(fixture->kv, &client->watch);
    client->notifications = 0;
    kv_watch_begin(fixture->kv, &client->watch);
}

/* Reads the client's range again, and checks that the notifications, the
 * range's index and kv_changed_since() agree with what changed. */
static void check_client(struct kv_fixture *fixture, struct client *client)
{
    uint64_t contents = 1;
    const raft_index index =
        kv_read(fixture->kv, &client->watch.range, hash_pair, &contents);
    const bool changed = contents != client->contents;

    assert_true(index >= client->index && index <= fixture->index);
    assert_true(!changed || index > client->index || client->index == 0);
    /* Expect one notification after a change, and otherwise none. */
    assert_int_equal(client->notifications, changed);
    assert_true(
        !changed || client->index == 0 ||
        kv_changed_since(fixture->kv, &client->watch.range, client->index));
    assert_false(kv_changed_since(fixture->kv, &client->watch.range, index));
    client->index = index;
    client->contents = contents;
    rearm(fixture, client);
}

KV_TEST(watcher_is_notified_if_and_only_if_a_watched_key_changes, fixture)
{
    struct client clients[CLIENTS];

    memcpy(clients, initial_clients, sizeof(clients));
    apply_random_change(fixture);
    for (size_t i = 0; i < CLIENTS; i++) {
        clients[i].watch.self = &clients[i];
        clients[i].watch.changed = count_notification;
        clients[i].notifications = 1;
        kv_watch_begin(fixture->kv, &clients[i].watch);
        check_client(fixture, &clients[i]);
    }
    for (int step = 0; step < 5000; step++) {
        apply_random_change(fixture);
        for (size_t i = 0; i < CLIENTS; i++) {
            check_client(fixture, &clients[i]);
        }
    }
    for (size_t i = 0; i < CLIENTS; i++) {
        kv_watch_end(fixture->kv, &clients[i].watch);
    }
    apply_random_change(fixture);
    t_u64_eq(clients[0].notifications, 0);
}

/* A client that watches a key may reconnect to a server that learned of the
 * key's deletion only through a snapshot. The test tries snapshot format
 * versions 1 and 2. */
KV_TEST(deleted_key_is_still_reported_as_changed_after_restoring_a_snapshot,
        fixture)
{
    static const struct kv_range a = {(const uint8_t *)"a", 1, false};
    struct kv_operation op = {
        .type = KV_PUT, .key = a.key, .key_bytes = a.key_bytes};

    /* Even on an empty store, a read returns index 1, never 0. */
    t_u64_eq(kv_read(fixture->kv, &a, NULL, NULL), 1);
    for (int version = 1; version <= 2; version++) {
        kv_fixture_apply(fixture->kv, ++fixture->index, &op, 1);
        const raft_index seen = kv_read(fixture->kv, &a, NULL, NULL);

        t_u64_eq(seen, fixture->index);
        op.type = version == 1 ? KV_DELETE : KV_DELETE_TREE;
        kv_fixture_apply(fixture->kv, ++fixture->index, &op, 1);
        struct kv_fixture_bytes bytes = kv_fixture_snapshot(fixture->kv);

        t_u64_eq(bytes.bytes[0], version);
        kv_destroy(fixture->kv);
        fixture->kv = kv_fixture_restored(&bytes);
        kv_fixture_free(&bytes);
        assert_true(kv_read(fixture->kv, &a, NULL, NULL) > seen);
        assert_true(kv_changed_since(fixture->kv, &a, seen));
        op.type = KV_SET;
    }
}

/* The store keeps watches in a hash table. This test has more watches than
 * buckets, so that they collide. Watch 2n is on the single key "<n>/", and
 * watch 2n + 1 is on all keys with that prefix. */
KV_TEST(writing_a_key_notifies_only_the_watchers_of_that_key_or_its_prefix,
        fixture)
{
    enum { COUNT = 4 * KV_WATCH_BUCKETS };
    static struct client clients[COUNT];
    static char keys[COUNT][8];

    for (unsigned i = 0; i < COUNT; i++) {
        (void)snprintf(keys[i], sizeof(keys[i]), "%u/", i / 2);
        clients[i].watch = (struct kv_watch){
            .range = {(const uint8_t *)keys[i], strlen(keys[i]), i % 2 == 1},
            .changed = count_notification,
            .self = &clients[i]};
        kv_watch_begin(fixture->kv, &clients[i].watch);
    }
    /* Cancel every third watch. This removes watches from all positions of the
     * buckets' lists. */
    for (unsigned i = 0; i < COUNT; i += 3) {
        kv_watch_end(fixture->kv, &clients[i].watch);
    }
    /* Write the key "<n>/", which matches both of its watches. Then write
     * "<n>/x", which matches only the prefix watch. */
    for (unsigned i = 0; i < COUNT; i++) {
        char key[16];

        (void)snprintf(key, sizeof(key), "%u/%s", i / 2, i % 2 ? "x" : "");
        const struct kv_operation put = key_operation(KV_PUT, key);

        kv_fixture_apply(fixture->kv, ++fixture->index, &put, 1);
        for (unsigned own = i - i % 2; own <= i - i % 2 + 1; own++) {
            const bool is_active = own % 3 != 0;
            const bool matches = own % 2 == 1 || i % 2 == 0;

            assert_int_equal(clients[own].notifications > 0,
                             is_active && matches);
            if (is_active) {
                rearm(fixture, &clients[own]);
            }
        }
    }
    for (unsigned i = 0; i < COUNT; i++) {
        t_u64_eq(clients[i].notifications, 0);
        if (i % 3 != 0) {
            kv_watch_end(fixture->kv, &clients[i].watch);
        }
    }
}
