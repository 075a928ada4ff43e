/* SPDX-License-Identifier: MIT
 *
 * test_kv_apply.c - tests that the key-value state machine applies commands
 * atomically and deterministically, and allows concurrent readers.
 */
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>

#include "tests/t.h"
#include "tests/unit/kv/kv_fixture.h"

static void apply_bytes(struct kv *kv, raft_index index, const uint8_t *bytes,
                        size_t byte_count)
{
    const struct raft_entry entry = {.term = 1,
                                     .type = RAFT_ENTRY_COMMAND,
                                     .byte_count = (uint32_t)byte_count,
                                     .bytes = bytes};

    (void)kv_apply(kv, index, &entry, &(struct raft_effects){0});
}

static void put(struct kv *kv, raft_index index, const char *key,
                const char *value, enum kv_tag tag)
{
    const struct kv_operation op = {.type = value ? KV_PUT : KV_DELETE,
                                    .tag = tag,
                                    .key = (const uint8_t *)key,
                                    .key_bytes = strlen(key),
                                    .value = (const uint8_t *)value,
                                    .value_bytes = value ? strlen(value) : 0};

    kv_fixture_apply(kv, index, &op, 1);
}

static uint64_t hash(struct kv *kv)
{
    return kv_fixture_stats(kv).state_hash;
}

TEST(state_hash_depends_on_the_contents_and_not_on_their_history)
{
    struct kv *a = kv_create();
    struct kv *b = kv_create();

    put(a, 1, "x", "1", KV_TEXT);
    put(a, 2, "y", "2", KV_TEXT);
    put(b, 1, "z", "9", KV_TEXT);
    put(b, 2, "y", "1", KV_TEXT);
    put(b, 3, "y", "2", KV_TEXT);
    assert_int_not_equal(hash(a), hash(b));
    put(b, 4, "x", "1", KV_TEXT);
    put(b, 5, "z", NULL, KV_TEXT);
    t_u64_eq(hash(a), hash(b));
    kv_destroy(a);
    kv_destroy(b);
}

TEST(state_hash_changes_with_the_key_the_value_and_the_value_type)
{
    static const struct {
        const char *key, *value;
        enum kv_tag tag;
    } pairs[] = {
        {"k", "v", KV_TEXT},
        {"k", "v", KV_JSON},
        {"k", "w", KV_TEXT},
        {"kv", "", KV_TEXT},
        {"l", "v", KV_TEXT},
        {"k", "", KV_TEXT},
        {"v", "k", KV_TEXT},
        {"k", "vv", KV_TEXT},
        {"12345678", "12345678", KV_TEXT},
        {"1234567", "812345678", KV_TEXT},
    };
    enum { COUNT = T_COUNT(pairs) };
    /* The extra last element is the hash of an empty store. */
    uint64_t hashes[COUNT + 1] = {0};

    for (size_t i = 0; i < COUNT; i++) {
        struct kv *kv = kv_create();

        put(kv, 1, pairs[i].key, pairs[i].value, pairs[i].tag);
        hashes[i] = hash(kv);
        kv_destroy(kv);
    }
    for (size_t i = 0; i <= COUNT; i++) {
        for (size_t j = 0; j < i; j++) {
            assert_int_not_equal(hashes[i], hashes[j]);
        }
    }
}

/* The hash pads its input with zeros to a multiple of eight bytes. These pairs
 * differ only in where the key, the value and the padding end. */
TEST(state_hash_depends_on_the_lengths_of_key_and_value)
{
    static const struct {
        const char *key, *value;
        size_t value_bytes;
    } pairs[] = {{"a", "b", 1}, {"ab", "", 1}, {"a", "", 0}, {"a", "", 1}};
    enum { COUNT = T_COUNT(pairs) };
    uint64_t hashes[COUNT];

    for (size_t i = 0; i < COUNT; i++) {
        struct kv *kv = kv_create();

        kv_fixture_put_bytes(kv, 1, pairs[i].key, strlen(pairs[i].key),
                             pairs[i].value, pairs[i].value_bytes);
        hashes[i] = hash(kv);
        assert_int_not_equal(hashes[i], 0);
        for (size_t j = 0; j < i; j++) {
            assert_int_not_equal(hashes[i], hashes[j]);
        }
        kv_destroy(kv);
    }
}

TEST(invalid_command_changes_no_key_and_is_counted_in_the_statistics)
{
    struct kv *kv = kv_create();
    struct kv_stats stats;
    /* A valid put of "k", followed by an operation of the unknown type 9. */
    static const uint8_t partly_valid[] = {1, 2, 0, 0, 0,   1, 1, 0, 'k', 0,
                                           1, 0, 0, 0, 'v', 9, 1, 0, 'l'};

    put(kv, 1, "k", "old", KV_TEXT);
    const uint64_t before = hash(kv);

    apply_bytes(kv, 2, partly_valid, sizeof(partly_valid));
    apply_bytes(kv, 3, (const uint8_t *)"hello", 5);
    apply_bytes(kv, 4, NULL, 0);
    kv_stats(kv, &stats);
    t_u64_eq(stats.state_hash, before);
    t_u64_eq(stats.bad_commands, 3);
    t_u64_eq(stats.applied_index, 4);
    kv_destroy(kv);
}

TEST(no_op_and_configuration_entries_only_advance_the_applied_index)
{
    struct kv *kv = kv_create();
    struct kv_stats stats;
    struct raft_entry entry = {.term = 1, .type = RAFT_ENTRY_NO_OP};

    (void)kv_apply(kv, 1, &entry, &(struct raft_effects){0});
    entry.type = RAFT_ENTRY_CONFIG;
    entry.bytes = (const uint8_t *)"\1\1\0\0\0\1";
    entry.byte_count = 6;
    (void)kv_apply(kv, 2, &entry, &(struct raft_effects){0});
    kv_stats(kv, &stats);
    t_u64_eq(stats.applied_index, 2);
    t_u64_eq(stats.bad_commands, 0);
    t_u64_eq(stats.key_count, 0);
    kv_destroy(kv);
}

TEST(operations_of_a_command_are_applied_in_order)
{
    struct kv *kv = kv_create();
    struct kv_value value;
    const uint8_t *k = (const uint8_t *)"k";
    const struct kv_operation operations[] = {
        {KV_PUT, KV_TEXT, k, 1, (const uint8_t *)"1", 1, 0, 0, 0},
        {KV_DELETE, KV_TEXT, k, 1, NULL, 0, 0, 0, 0},
        {KV_PUT, KV_JSON, k, 1, (const uint8_t *)"2", 1, 0, 0, 0},
        {KV_PUT, KV_TEXT, (const uint8_t *)"m", 1, NULL, 0, 0, 0, 0},
        {KV_PUT, KV_JSON, k, 1, (const uint8_t *)"3", 1, 0, 0, 0}};

    kv_fixture_apply(kv, 7, operations, 5);
    assert_int_equal(kv_get(kv, k, 1, &value), KV_FOUND);
    assert_string_equal((const char *)value.bytes, "3");
    assert_int_equal(value.tag, KV_JSON);
    t_u64_eq(value.changed_index, 7);
    kv_value_free(&value);
    kv_destroy(kv);
}

enum { ROUNDS = 3000, READERS = 4 };

struct readers {
    struct kv *kv;
    atomic_bool stop;
};

/* Copies the values of the keys "a" and "b" into seen[0] and seen[1]. */
static bool record_value(void *context, const uint8_t *key, size_t key_bytes,
                         const struct kv_value *value)
{
    char(*seen)[32] = context;

    assert_true(key_bytes == 1 && value->byte_count < 32);
    memcpy(seen[key[0] - 'a'], value->bytes, value->byte_count + 1);
    return true;
}

static void *read_until_stopped(void *context)
{
    struct readers *readers = context;

    while (!atomic_load(&readers->stop)) {
        char seen[2][32] = {"", ""};
        struct kv_value value;

        (void)kv_read(readers->kv, &(struct kv_range){.is_prefix = true},
                      record_value, seen);
        if (strcmp(seen[0], seen[1]) != 0) {
            return "a and b differ";
        }
        if (kv_get(readers->kv, (const uint8_t *)"a", 1, &value) == KV_FOUND) {
            kv_value_free(&value);
        }
    }
    return NULL;
}

/* Each command writes the same value to "a" and "b", so a reader must never see
 * them differ. */
TEST(concurrent_readers_never_see_a_partly_applied_command)
{
    struct readers readers = {.kv = kv_create()};
    pthread_t threads[READERS];
    char text[32];

    for (size_t i = 0; i < READERS; i++) {
        assert_int_equal(
            pthread_create(&threads[i], NULL, read_until_stopped, &readers), 0);
    }
    for (raft_index index = 1; index <= ROUNDS; index++) {
        const size_t length = 1 + (size_t)(index % 30);

        memset(text, 'a' + (int)(index % 26), length);
        const struct kv_operation operations[] = {
            {KV_PUT, KV_TEXT, (const uint8_t *)"a", 1, (uint8_t *)text, length,
             0, 0, 0},
            {KV_PUT, KV_TEXT, (const uint8_t *)"b", 1, (uint8_t *)text, length,
             0, 0, 0},
        };
        kv_fixture_apply(readers.kv, index, operations, 2);
    }
    atomic_store(&readers.stop, true);
    for (size_t i = 0; i < READERS; i++) {
        void *error = NULL;

        assert_int_equal(pthread_join(threads[i], &error), 0);
        assert_null(error);
    }
    kv_destroy(readers.kv);
}
