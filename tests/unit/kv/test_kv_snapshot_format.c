/* SPDX-License-Identifier: MIT
 *
 * test_kv_snapshot_format.c - checks version 1 of the snapshot format byte for
 * byte against docs/storage.md, so that existing files stay readable.
 */
#include <string.h>

#include "tests/t.h"
#include "tests/unit/kv/kv_fixture.h"

/* A snapshot after entry 1 has put "a" = "hi". */
static uint8_t example[] = {
    0x01,                                           /* version */
    0x01, 0,    0,    0,    0,    0,    0,    0,    /* applied index */
    0x01, 0,    0,    0,    0,    0,    0,    0,    /* number of pairs */
    0x03, 0,    0,    0,    0,    0,    0,    0,    /* total data bytes */
    0x00, 0,    0,    0,    0,    0,    0,    0,    /* bad commands */
    0x2b, 0xd7, 0x4f, 0x6d, 0x1d, 0x35, 0x52, 0xe6, /* state hash */
    0x01, 0,                                        /* length of the key */
    0x00,                                           /* value type: text */
    0x02, 0,    0,    0,                            /* length of the value */
    0x01, 0,    0,    0,    0,    0,    0,    0,    /* changed index */
    'a',  'h',  'i',                                /* key and value */
    0xcb, 0xc8, 0x4b, 0xe7};                        /* checksum */

static const struct kv_fixture_bytes version_1 = {
    .bytes = example, .count = sizeof(example), .applied_index = 1};

TEST(version_1_snapshot_is_written_with_the_golden_bytes)
{
    struct kv *kv = kv_create();

    kv_fixture_put_bytes(kv, 1, "a", 1, "hi", 2);
    kv_fixture_assert_snapshot(kv, &version_1);
    kv_destroy(kv);
}

TEST(golden_version_1_snapshot_is_restored)
{
    struct kv *kv = kv_fixture_restored(&version_1);
    struct kv_value value;

    assert_int_equal(kv_get(kv, (const uint8_t *)"a", 1, &value), KV_FOUND);
    assert_string_equal((const char *)value.bytes, "hi");
    assert_int_equal(value.tag, KV_TEXT);
    t_u64_eq(value.changed_index, 1);
    kv_value_free(&value);
    kv_destroy(kv);
}
