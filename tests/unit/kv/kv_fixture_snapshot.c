/* SPDX-License-Identifier: MIT
 *
 * kv_fixture_snapshot.c - snapshot helpers for the key-value fixture, with an
 * independent encoder for the format in docs/storage.md.
 */
#include <stdlib.h>
#include <string.h>

#include "raft/base/bytes.h"
#include "raft/storage/crc32c.h"
#include "tests/t.h"
#include "tests/unit/kv/kv_fixture.h"

static void append_bytes(struct kv_fixture_bytes *to, const void *bytes,
                         size_t count)
{
    if (count > 0) {
        memcpy(to->bytes + to->count, bytes, count);
        to->count += count;
    }
}

static void append_number(struct kv_fixture_bytes *to, uint64_t number,
                          size_t count)
{
    uint8_t bytes[8];

    put_u64(bytes, number);
    append_bytes(to, bytes, count);
}

struct kv_fixture_bytes kv_fixture_expected(struct kv_fixture *fixture)
{
    /* The snapshot's header and checksum take 45 bytes. Each key-value pair
     * takes 15 bytes in addition to its key and value. */
    const size_t max_bytes =
        45 + (size_t)KV_FIXTURE_KEYS * (15 + 3 + KV_FIXTURE_VALUE_BYTES);
    struct kv_fixture_bytes to = {.bytes = malloc(max_bytes),
                                  .applied_index = fixture->index};
    struct kv_stats stats;

    assert_non_null(to.bytes);
    kv_stats(fixture->kv, &stats);
    t_u64_eq(stats.applied_index, fixture->index);
    append_number(&to, 1, 1);
    append_number(&to, fixture->index, 8);
    append_number(&to, stats.key_count, 8);
    append_number(&to, stats.key_and_value_bytes, 8);
    append_number(&to, stats.bad_commands, 8);
    append_number(&to, stats.state_hash, 8);
    for (size_t i = 0; i < KV_FIXTURE_KEYS; i++) {
        const struct kv_fixture_value *value = &fixture->model[i];
        uint8_t key[3];
        const size_t key_bytes = kv_fixture_key(i, key);

        if (value->present) {
            append_number(&to, key_bytes, 2);
            append_number(&to, value->tag, 1);
            append_number(&to, value->byte_count, 4);
            append_number(&to, value->changed_index, 8);
            append_bytes(&to, key, key_bytes);
            append_bytes(&to, value->bytes, value->byte_count);
        }
    }
    to.count += 4;
    kv_fixture_fix_checksum(&to);
    return to;
}

void kv_fixture_fix_checksum(struct kv_fixture_bytes *bytes)
{
    assert_true(bytes->count >= 4);
    put_u32(bytes->bytes + bytes->count - 4,
            crc32c(0, bytes->bytes, bytes->count - 4));
}

void kv_fixture_free(struct kv_fixture_bytes *bytes)
{
    free(bytes->bytes);
    *bytes = (struct kv_fixture_bytes){0};
}

/* The output callback of kv_snapshot_write(). */
static bool collect_bytes(void *self, const void *bytes, size_t byte_count)
{
    append_bytes(self, bytes, byte_count);
    return true;
}

struct kv_fixture_bytes kv_fixture_write(const struct kv_snapshot *snapshot)
{
    const uint64_t byte_count = kv_snapshot_bytes(&snapshot->of);
    struct kv_fixture_bytes to = {.bytes = malloc((size_t)byte_count),
                                  .applied_index = snapshot->of.applied_index};

    assert_non_null(to.bytes);
    assert_true(kv_snapshot_write(snapshot, collect_bytes, &to));
    t_u64_eq(to.count, byte_count);
    return to;
}

struct kv_fixture_bytes kv_fixture_snapshot(struct kv *kv)
{
    struct kv_snapshot snapshot;

    kv_snapshot_take(kv, &snapshot);
    const struct kv_fixture_bytes bytes = kv_fixture_write(&snapshot);

    kv_snapshot_release(&snapshot);
    return bytes;
}

enum kv_restore_result kv_fixture_restore(struct kv_restore *restore,
                                          const struct kv_fixture_bytes *bytes,
                                          size_t chunk_bytes)
{
    enum kv_restore_result result = KV_RESTORE_MORE;

    for (size_t at = 0; at < bytes->count; at += chunk_bytes) {
        const size_t left = bytes->count - at;
        const size_t part = left < chunk_bytes ? left : chunk_bytes;
        /* Use a block of the exact size, so that a sanitizer catches a read
         * past its end. */
        uint8_t *copy = malloc(part);

        assert_non_null(copy);
        memcpy(copy, bytes->bytes + at, part);
        result = kv_restore_feed(restore, copy, part);
        free(copy);
    }
    return result;
}

struct kv *kv_fixture_restored(const struct kv_fixture_bytes *bytes)
{
    struct kv *kv = kv_create();
    struct kv_restore *restore =
        kv_restore_create(bytes->applied_index, bytes->count);

    assert_non_null(kv);
    assert_non_null(restore);
    assert_int_equal(kv_fixture_restore(restore, bytes, 1000), KV_RESTORE_DONE);
    assert_string_equal(kv_restore_error(restore), "");
    kv_install(kv, restore);

    kv_restore_destroy(restore);
    return kv;
}

void kv_fixture_assert_equal(const struct kv_fixture_bytes *a,
                             const struct kv_fixture_bytes *b)
{
    t_u64_eq(a->applied_index, b->applied_index);
    t_u64_eq(a->count, b->count);
    assert_memory_equal(a->bytes, b->bytes, a->count);
}

void kv_fixture_assert_snapshot(struct kv *kv,
                                const struct kv_fixture_bytes *expected)
{
    struct kv_fixture_bytes bytes = kv_fixture_snapshot(kv);

    kv_fixture_assert_equal(&bytes, expected);
    kv_fixture_free(&bytes);
}

void kv_fixture_assert_same_state(struct kv *kv, struct kv *other)
{
    struct kv_fixture_bytes expected = kv_fixture_snapshot(other);

    kv_fixture_assert_snapshot(kv, &expected);
    kv_fixture_free(&expected);
}
