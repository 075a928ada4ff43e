/* SPDX-License-Identifier: MIT
 *
 * test_storage_records.c - tests loading handcrafted logs whose checksums are
 * valid, but whose records may not be.
 */
#include <string.h>

#include "raft/base/bytes.h"
#include "raft/storage/crc32c.h"
#include "raft/storage/internal.h"
#include "tests/t.h"
#include "tests/unit/storage/storage_fixture.h"

enum { FIRST_AT = BLOCK_BYTES + 2 * RECORD_HEADER_BYTES };

static const struct record good[] = {
    {.type = RECORD_ENTRY,
     .entry_type = RAFT_ENTRY_NO_OP,
     .term = 3,
     .index = 1},
    {.type = RECORD_ENTRY,
     .entry_type = RAFT_ENTRY_NO_OP,
     .term = 3,
     .index = 2},
};

static size_t put(uint8_t *file, size_t at, const struct record *record,
                  uint32_t durable)
{
    record_encode(file + at, record, NULL);
    record_finish(file + at, 99, 1, durable);
    return at + RECORD_HEADER_BYTES;
}

static size_t put_header(uint8_t *file, uint32_t number, raft_index first_index)
{
    put_u32(file + 16, number);
    put_u32(file + 20, 99);
    put_u64(file + 32, first_index);
    block_finish(file, segment_magic);
    return BLOCK_BYTES;
}

/* Two good entries and one more record, as the only segment. */
static void create_with(struct storage_fixture *fixture,
                        const struct record *third, uint32_t durable)
{
    uint8_t file[4096] = {0};
    size_t at = put_header(file, 1, 1);

    storage_fixture_create(fixture, 1, 4096);
    storage_fixture_must_open(fixture);
    storage_fixture_close(fixture);
    for (size_t i = 0; i < 2; i++) {
        at = put(file, at, &good[i], BLOCK_BYTES);
    }
    (void)put(file, at, third, durable);
    fault_files_put(fixture->disk, "log-00000001", file, sizeof(file));
}

static void refused(const struct record *third, uint32_t durable,
                    const char *why)
{
    struct storage_fixture fixture;

    create_with(&fixture, third, durable);
    storage_fixture_assert_corrupt(&fixture, "log-00000001", FIRST_AT);
    assert_non_null(strstr(fixture.error.text, why));
    storage_fixture_destroy(&fixture);
}

static size_t entries_with(const struct record *third)
{
    struct storage_fixture fixture;
    struct raft_start start;

    create_with(&fixture, third, BLOCK_BYTES);
    storage_fixture_open_only(&fixture);
    assert_int_equal(storage_load(fixture.storage, &start, &fixture.error), 0);
    const size_t count = start.log.count;

    storage_fixture_destroy(&fixture);
    return count;
}

TEST(storage_loads_each_type_of_record)
{
    struct record third = good[1];

    third.index = 3;
    t_u64_eq(entries_with(&third), 3);
    third = (struct record){.type = RECORD_MARK};
    t_u64_eq(entries_with(&third), 2);
    third = (struct record){.type = RECORD_TRUNCATE, .index = 3};
    t_u64_eq(entries_with(&third), 2);
    third.index = 1;
    t_u64_eq(entries_with(&third), 0);
}

TEST(lg_entries_are_contiguous_and_terms_do_not_fall)
{
    struct record third = good[1];

    refused(&third, BLOCK_BYTES, "out of sequence"); /* index 2 again */
    third.index = 4;
    refused(&third, BLOCK_BYTES, "out of sequence");
    third.index = 0;
    refused(&third, BLOCK_BYTES, "out of sequence");
    third.index = 3;
    third.term = 2;
    refused(&third, BLOCK_BYTES, "term is 0 or lower");
    third.term = 0;
    refused(&third, BLOCK_BYTES, "term is 0 or lower");
}

TEST(storage_unknown_records_are_refused)
{
    struct record third = good[1];

    third.index = 3;
    third.entry_type = (enum raft_entry_type)0;
    refused(&third, BLOCK_BYTES, "unknown log entry type");
    third.entry_type = (enum raft_entry_type)(RAFT_ENTRY_COMMAND_3 + 1);
    refused(&third, BLOCK_BYTES, "unknown log entry type");
    third = (struct record){.type = RECORD_HARD_STATE};
    refused(&third, BLOCK_BYTES, "unknown log record type");
    third.type = (enum record_type)0;
    refused(&third, BLOCK_BYTES, "unknown log record type");
    third.type = (enum record_type)255;
    refused(&third, BLOCK_BYTES, "unknown log record type");
}

TEST(storage_impossible_truncations_are_refused)
{
    struct record third = {.type = RECORD_TRUNCATE, .index = 0};

    refused(&third, BLOCK_BYTES, "index that is outside the log");
    third.index = 4;
    refused(&third, BLOCK_BYTES, "index that is outside the log");
    third.index = UINT64_MAX;
    refused(&third, BLOCK_BYTES, "index that is outside the log");
}

TEST(storage_impossible_durable_offsets_are_refused)
{
    const struct record mark = {.type = RECORD_MARK};

    refused(&mark, 0, "an impossible offset for the last fsync");
    refused(&mark, FIRST_AT + 8, "an impossible offset for the last fsync");
    refused(&mark, UINT32_MAX, "an impossible offset for the last fsync");
}

static void header_refused(uint32_t number, raft_index first_index)
{
    uint8_t file[4096] = {0};
    struct storage_fixture fixture;

    (void)put_header(file, number, first_index);
    storage_fixture_create(&fixture, 1, 4096);
    storage_fixture_must_open(&fixture);
    storage_fixture_close(&fixture);
    fault_files_put(fixture.disk, "log-00000001", file, sizeof(file));
    storage_fixture_assert_corrupt(&fixture, "log-00000001", BLOCK_FIELDS);
    storage_fixture_destroy(&fixture);
}

TEST(storage_headers_of_another_place_are_refused)
{
    header_refused(2, 1);
    header_refused(0, 1);
    header_refused(1, 2);
    header_refused(1, 0);
}

/* A length that passes the end of the file is never believed. */
TEST(storage_lengths_past_the_end_are_not_followed)
{
    static const uint32_t lengths[] = {4096, 1u << 31, UINT32_MAX - 7,
                                       UINT32_MAX};

    for (size_t i = 0; i < T_COUNT(lengths); i++) {
        uint8_t file[4096] = {0};
        struct storage_fixture fixture;
        uint8_t *at = file + put_header(file, 1, 1);

        storage_fixture_create(&fixture, 1, 4096);
        storage_fixture_must_open(&fixture);
        storage_fixture_close(&fixture);
        (void)put(file, BLOCK_BYTES, &good[0], BLOCK_BYTES);
        put_u32(at + 8, lengths[i]);
        put_u32(at, crc32c(99, at + 4, RECORD_HEADER_BYTES - 4));
        fault_files_put(fixture.disk, "log-00000001", file, sizeof(file));
        storage_fixture_must_open(&fixture);
        t_u64_eq(fixture.last_index, 0);
        storage_fixture_destroy(&fixture);
    }
}
