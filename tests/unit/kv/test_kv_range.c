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

/* One client for each of some prefixes, "" and a single key among them. */
struct client {
    struct kv_watch watch;
    raft_index index;  /* as kv_read() said last */
    uint64_t contents; /* a hash of what it said */
    unsigned told;
};

static const struct client all[] = {
    {.watch.range = {(const uint8_t *)"", 0, true}},
    {.watch.range = {(const uint8_t *)"a", 1, true}},
    {.watch.range = {(const uint8_t *)"a", 1, false}},
    {.watch.range = {(const uint8_t *)"ab", 2, true}},
    {.watch.range = {(const uint8_t *)"b", 1, true}},
    {.watch.range = {(const uint8_t *)"ba", 2, false}}};
enum { CLIENTS = sizeof(all) / sizeof(all[0]) };

static bool add(void *context, const uint8_t *key, size_t key_bytes,
                const struct kv_value *value)
{
    uint64_t *contents = context;

    for (size_t i = 0; i < key_bytes; i++) {
        *contents = *contents * 31 + key[i];
    }
    *contents = *contents * 31 + value->changed_index;
    return true;
}

static void tell(void *self)
{
    ((struct client *)self)->told++;
}

/* A put or a delete of one of six keys, or of all that begin with one. Every
 * second step makes or deletes a key that no other step has. */
static void change(struct kv_fixture *fixture)
{
    char other[8];
    static const char *const keys[] = {"a", "ab", "abc", "b", "ba", "c"};
    static const enum kv_operation_type types[] = {KV_PUT, KV_SET, KV_DELETE,
                                                   KV_DELETE_TREE};
    const bool is_other = fixture->index % 2 == 0;
    const char *key = is_other ? other : keys[kv_fixture_random(fixture) % 6];

    (void)snprintf(other, sizeof(other), "d%u", (unsigned)(fixture->index / 4));
    const struct kv_operation op = {
        .type = types[is_other ? fixture->index % 4
                               : kv_fixture_random(fixture) % 4],
        .key = (const uint8_t *)key,
        .key_bytes = strlen(key)};

    kv_fixture_apply(fixture->kv, ++fixture->index, &op, 1);
}

static void rearm(struct kv_fixture *fixture, struct client *client)
{
    kv_watch_end(fixture->kv, &client->watch);
    client->told = 0;
    kv_watch_begin(fixture->kv, &client->watch);
}

static void look(struct kv_fixture *fixture, struct client *client)
{
    uint64_t contents = 1;
    const raft_index index =
        kv_read(fixture->kv, &client->watch.range, add, &contents);
    const bool changed = contents != client->contents;

    assert_true(index >= client->index && index <= fixture->index);
    assert_true(!changed || index > client->index || client->index == 0);
    assert_int_equal(client->told, changed); /* and not for nothing */
    assert_true(
        !changed || client->index == 0 ||
        kv_changed_since(fixture->kv, &client->watch.range, client->index));
    assert_false(kv_changed_since(fixture->kv, &client->watch.range, index));
    client->index = index;
    client->contents = contents;
    rearm(fixture, client);
}

KV_TEST(no_change_is_missed_and_nobody_is_told_for_nothing, fixture)
{
    struct client clients[CLIENTS];

    memcpy(clients, all, sizeof(clients));
    change(fixture);
    for (size_t i = 0; i < CLIENTS; i++) {
        clients[i].watch.self = &clients[i];
        clients[i].watch.changed = tell;
        clients[i].told = 1;
        kv_watch_begin(fixture->kv, &clients[i].watch);
        look(fixture, &clients[i]);
    }
    for (int step = 0; step < 5000; step++) {
        change(fixture);
        for (size_t i = 0; i < CLIENTS; i++) {
            look(fixture, &clients[i]);
        }
    }
    for (size_t i = 0; i < CLIENTS; i++) {
        kv_watch_end(fixture->kv, &clients[i].watch);
    }
    change(fixture);
    t_u64_eq(clients[0].told, 0);
}

/* The client goes on at a server that has only the snapshot. */
KV_TEST(a_deletion_before_a_snapshot_is_not_missed, fixture)
{
    static const struct kv_range a = {(const uint8_t *)"a", 1, false};
    struct kv_operation op = {
        .type = KV_PUT, .key = a.key, .key_bytes = a.key_bytes};

    t_u64_eq(kv_read(fixture->kv, &a, NULL, NULL), 1); /* never 0 */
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

/* There are more watches than hash buckets, so buckets are shared. Watches 2n
 * and 2n + 1 are on the key "<n>/" and on that prefix. */
KV_TEST(a_write_notifies_only_its_own_of_many_watches, fixture)
{
    enum { COUNT = 4 * KV_WATCH_BUCKETS };
    static struct client clients[COUNT];
    static char keys[COUNT][8];

    for (unsigned i = 0; i < COUNT; i++) {
        (void)snprintf(keys[i], sizeof(keys[i]), "%u/", i / 2);
        clients[i].watch = (struct kv_watch){
            .range = {(const uint8_t *)keys[i], strlen(keys[i]), i % 2 == 1},
            .changed = tell,
            .self = &clients[i]};
        kv_watch_begin(fixture->kv, &clients[i].watch);
    }
    /* End every third watch, in whatever position of its bucket it is. */
    for (unsigned i = 0; i < COUNT; i += 3) {
        kv_watch_end(fixture->kv, &clients[i].watch);
    }
    /* Write "<n>/", and "<n>/x", which only the prefix contains. */
    for (unsigned i = 0; i < COUNT; i++) {
        char key[16];

        (void)snprintf(key, sizeof(key), "%u/%s", i / 2, i % 2 ? "x" : "");
        const struct kv_operation put = {.type = KV_PUT,
                                         .key = (const uint8_t *)key,
                                         .key_bytes = strlen(key)};

        kv_fixture_apply(fixture->kv, ++fixture->index, &put, 1);
        for (unsigned own = i - i % 2; own <= i - i % 2 + 1; own++) {
            const bool is_active = own % 3 != 0;
            const bool matches = own % 2 == 1 || i % 2 == 0;

            assert_int_equal(clients[own].told > 0, is_active && matches);
            if (is_active) {
                rearm(fixture, &clients[own]);
            }
        }
    }
    for (unsigned i = 0; i < COUNT; i++) {
        t_u64_eq(clients[i].told, 0);
        if (i % 3 != 0) {
            kv_watch_end(fixture->kv, &clients[i].watch);
        }
    }
}
