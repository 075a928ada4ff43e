/* SPDX-License-Identifier: MIT
 *
 * test_kv_map.c - tests the key-value store against a simple array-based model,
 * using random operations.
 */
#include <string.h>

#include "tests/t.h"
#include "tests/unit/kv/kv_fixture.h"

enum { COMMANDS = 40000 }; /* each has three operations on average */

struct order {
    uint8_t last[3];
    size_t last_bytes;
    size_t count;
    size_t stop_after; /* 0 to visit all keys */
};

static int compare(const uint8_t *a, size_t a_bytes, const uint8_t *b,
                   size_t b_bytes)
{
    for (size_t i = 0; i < a_bytes && i < b_bytes; i++) {
        if (a[i] != b[i]) {
            return a[i] < b[i] ? -1 : 1;
        }
    }
    return (a_bytes > b_bytes) - (a_bytes < b_bytes);
}

static bool check_order(void *context, const uint8_t *key, size_t key_bytes,
                        const struct kv_value *value)
{
    struct order *order = context;

    assert_int_equal(value->bytes[value->byte_count], 0);
    assert_true(compare(order->last, order->last_bytes, key, key_bytes) < 0);
    memcpy(order->last, key, key_bytes);
    order->last_bytes = key_bytes;
    order->count++;
    return order->count != order->stop_after;
}

/* Returns how many keys of the model have the given prefix, and stores the
 * index of their latest change in *last. */
static size_t model_count_with_prefix(const struct kv_fixture *fixture,
                                      const uint8_t *prefix,
                                      size_t prefix_bytes, raft_index *last)
{
    size_t count = 0;

    *last = 0;
    for (size_t i = 0; i < KV_FIXTURE_KEYS; i++) {
        const struct kv_fixture_value *value = &fixture->model[i];
        uint8_t key[3];

        if (value->present && kv_fixture_key(i, key) >= prefix_bytes &&
            memcmp(key, prefix, prefix_bytes) == 0) {
            *last = value->changed_index > *last ? value->changed_index : *last;
            count++;
        }
    }
    return count;
}

static void check_whole_map(const struct kv_fixture *fixture)
{
    struct order order = {.last_bytes = 0};

    kv_fixture_check(fixture);
    (void)kv_read(fixture->kv, &(struct kv_range){.is_prefix = true},
                  check_order, &order);
    t_u64_eq(order.count, model_count_with_prefix(fixture, (const uint8_t *)"",
                                                  0, &(raft_index){0}));
    t_u64_eq(kv_fixture_stats(fixture->kv).bad_commands, 0);
}

KV_TEST(store_matches_a_reference_implementation_after_random_commands, fixture)
{
    for (size_t step = 1; step <= COMMANDS; step++) {
        kv_fixture_change(fixture, 1);
        kv_fixture_check_key(
            fixture, (size_t)(kv_fixture_random(fixture) % KV_FIXTURE_KEYS));
        if (step % (COMMANDS / 40) == 0) {
            check_whole_map(fixture);
        }
    }
}

KV_TEST(reading_a_prefix_returns_the_matching_keys_in_sorted_order, fixture)
{
    kv_fixture_change(fixture, 100);
    /* Use every key as a prefix, whether or not it exists. */
    for (size_t i = 0; i < KV_FIXTURE_KEYS; i++) {
        struct order order = {0};
        uint8_t prefix[3];
        raft_index last;
        const struct kv_range range = {prefix, kv_fixture_key(i, prefix), true};
        const raft_index index =
            kv_read(fixture->kv, &range, check_order, &order);

        t_u64_eq(order.count, model_count_with_prefix(fixture, prefix,
                                                      range.key_bytes, &last));
        assert_true(index >= last && index <= fixture->index && index > 0);
    }
    struct order seven = {.stop_after = 7};
    const struct kv_range all = {.is_prefix = true};

    t_u64_eq(kv_read(fixture->kv, &all, check_order, &seven), fixture->index);
    t_u64_eq(seven.count, 7);
}

/* Sorted insertions would turn an unbalanced tree into a linked list. */
KV_TEST(many_keys_can_be_inserted_and_deleted_in_sorted_order, fixture)
{
    struct kv_stats stats;
    uint8_t key[4] = {1, 1, 1, 1};

    for (int round = 0; round < 2; round++) {
        for (unsigned i = 0; i < 50000; i++) {
            const struct kv_operation op = {.type =
                                                round == 0 ? KV_PUT : KV_DELETE,
                                            .key = key,
                                            .key_bytes = 4};

            key[0] = (uint8_t)(1 + i / 40000);
            key[1] = (uint8_t)(1 + i / 200 % 200);
            key[2] = (uint8_t)(1 + i % 200);
            kv_fixture_apply(fixture->kv, ++fixture->index, &op, 1);
        }
        kv_stats(fixture->kv, &stats);
        t_u64_eq(stats.key_count, round == 0 ? 50000 : 0);
    }
    t_u64_eq(stats.state_hash, 0);
    t_u64_eq(stats.key_and_value_bytes, 0);
}
