/* SPDX-License-Identifier: MIT
 *
 * test_net_frame_invalid.c - tests that the decoder rejects corrupt frames, and
 * frames with invalid contents.
 */
#include <stdlib.h>
#include <string.h>

#include "raft/base/bytes.h"
#include "raft/storage/crc32c.h"
#include "tests/t.h"
#include "tests/unit/net/frame_layout.h"
#include "tests/unit/net/net_sample_frames.h"

TEST(frame_with_any_changed_byte_is_rejected)
{
    for (int kind = 0; kind < SAMPLE_KINDS; kind++) {
        uint8_t bytes[SAMPLE_MAX_BYTES];
        const size_t count = sample_frame(bytes, kind, 5);

        for (size_t at = 0; at < count; at++) {
            for (unsigned flip = 1; flip < 256; flip++) {
                bytes[at] ^= (uint8_t)flip;
                const enum frame_error error =
                    sample_decode_error(bytes, count);
                assert_true(error == FRAME_BAD_MAGIC ||
                            error == FRAME_BAD_VERSION ||
                            error == FRAME_BAD_CHECKSUM);
                bytes[at] ^= (uint8_t)flip;
            }
        }
    }
}

TEST(body_length_is_validated_before_the_body_arrives)
{
    static const struct {
        uint32_t length;
        enum frame_error expected;
    } cases[] = {
        {0, FRAME_MALFORMED},
        {1, FRAME_INCOMPLETE},
        {SAMPLE_MAX_BODY, FRAME_INCOMPLETE},
        {SAMPLE_MAX_BODY + 1, FRAME_TOO_LONG},
        {1u << 31, FRAME_TOO_LONG},
        {UINT32_MAX, FRAME_TOO_LONG},
    };
    uint8_t bytes[SAMPLE_MAX_BYTES];

    sample_frame(bytes, RAFT_TIMEOUT_NOW, 5);
    for (size_t i = 0; i < T_COUNT(cases); i++) {
        put_u32(bytes + AT_BODY_LENGTH, cases[i].length);
        put_u32(bytes + AT_BODY_CRC, crc32c(0, bytes + FRAME_HEADER_BYTES, 0));
        put_u32(bytes + AT_HEADER_CRC, crc32c(0, bytes, AT_HEADER_CRC));
        t_u64_eq(sample_decode_error(bytes, FRAME_HEADER_BYTES),
                 cases[i].expected);
    }
}

/* A change to one field of a sample frame. The test recomputes the checksums
 * afterwards. */
struct field_edit {
    int kind;
    size_t at;
    size_t width;
    uint64_t value;
    enum frame_error expected;
};

enum {
    HELLO = 0, /* the `kind` for which sample_frame() writes a HELLO */
    /* The sample AppendEntries has term 5, and entries of 0, 5 and 1 bytes in
     * the terms 1, 1 and 5. */
    AT_THIRD_ENTRY = AT_ENTRIES + 2 * ENTRY_HEADER_BYTES + 5,
    /* In the sample HELLO, the Raft address follows a name of 7 bytes and the
     * address's own length byte. */
    AT_HELLO_ADDRESS = AT_HELLO_NAME + 7 + 1
};

static const struct field_edit field_edits[] = {
    /* An unknown type, an unknown flag, and the sender 0. */
    {RAFT_TIMEOUT_NOW, AT_TYPE, 1, 0, FRAME_BAD_TYPE},
    {RAFT_TIMEOUT_NOW, AT_TYPE, 1, 31, FRAME_BAD_TYPE},
    {RAFT_TIMEOUT_NOW, AT_TYPE, 1, 255, FRAME_BAD_TYPE},
    {RAFT_TIMEOUT_NOW, AT_HEADER_FLAGS, 1, 1, FRAME_MALFORMED},
    {RAFT_TIMEOUT_NOW, AT_FROM, 8, 0, FRAME_MALFORMED},
    /* A type that does not match the body. */
    {RAFT_TIMEOUT_NOW, AT_TYPE, 1, RAFT_APPEND_ENTRIES, FRAME_MALFORMED},
    {RAFT_TIMEOUT_NOW, AT_TYPE, 1, FRAME_PING, FRAME_MALFORMED},
    /* Unknown flags in a message. */
    {RAFT_REQUEST_VOTE, AT_VOTE_FLAGS, 1, 4, FRAME_MALFORMED},
    {RAFT_REQUEST_VOTE_RESULT, AT_VOTE_RESULT_FLAGS, 1, 4, FRAME_MALFORMED},
    {RAFT_APPEND_ENTRIES_RESULT, AT_APPEND_RESULT_FLAGS, 1, 2, FRAME_MALFORMED},
    /* A candidate or leader other than the sender, server 7. */
    {RAFT_REQUEST_VOTE, AT_CANDIDATE_ID, 8, 8, FRAME_MALFORMED},
    {RAFT_APPEND_ENTRIES, AT_LEADER_ID, 8, 8, FRAME_MALFORMED},
    /* The index of the third entry overflows, or just fits. */
    {RAFT_APPEND_ENTRIES, AT_PREV_INDEX, 8, UINT64_MAX - 2, FRAME_MALFORMED},
    {RAFT_APPEND_ENTRIES, AT_PREV_INDEX, 8, UINT64_MAX - 3, FRAME_OK},
    /* An entry count that is too low, too high, or overflows a size. */
    {RAFT_APPEND_ENTRIES, AT_ENTRY_COUNT, 4, 2, FRAME_MALFORMED},
    {RAFT_APPEND_ENTRIES, AT_ENTRY_COUNT, 4, 4, FRAME_MALFORMED},
    {RAFT_APPEND_ENTRIES, AT_ENTRY_COUNT, 4, 1u << 31, FRAME_MALFORMED},
    {RAFT_APPEND_ENTRIES, AT_ENTRY_COUNT, 4, UINT32_MAX, FRAME_MALFORMED},
    /* The first entry's term is 0, above the next entry's, or above the
     * leader's. */
    {RAFT_APPEND_ENTRIES, AT_ENTRIES + ENTRY_TERM, 8, 0, FRAME_MALFORMED},
    {RAFT_APPEND_ENTRIES, AT_ENTRIES + ENTRY_TERM, 8, 2, FRAME_MALFORMED},
    {RAFT_APPEND_ENTRIES, AT_ENTRIES + ENTRY_TERM, 8, 6, FRAME_MALFORMED},
    /* An unknown entry type. */
    {RAFT_APPEND_ENTRIES, AT_ENTRIES + ENTRY_TYPE, 1, 0, FRAME_MALFORMED},
    {RAFT_APPEND_ENTRIES, AT_ENTRIES + ENTRY_TYPE, 1, RAFT_LAST_ENTRY_TYPE + 1,
     FRAME_MALFORMED},
    /* prev_log_term is above the first entry's term. */
    {RAFT_APPEND_ENTRIES, AT_PREV_TERM, 8, 2, FRAME_MALFORMED},
    /* A wrong length in the first or the last entry. */
    {RAFT_APPEND_ENTRIES, AT_ENTRIES + ENTRY_LENGTH, 4, 1, FRAME_MALFORMED},
    {RAFT_APPEND_ENTRIES, AT_ENTRIES + ENTRY_LENGTH, 4, UINT32_MAX,
     FRAME_MALFORMED},
    {RAFT_APPEND_ENTRIES, AT_THIRD_ENTRY + ENTRY_LENGTH, 4, 0, FRAME_MALFORMED},
    {RAFT_APPEND_ENTRIES, AT_THIRD_ENTRY + ENTRY_LENGTH, 4, 2, FRAME_MALFORMED},
    /* A name that is longer than the frame, or than its limit. */
    {HELLO, AT_HELLO_NAME_LENGTH, 1, 255, FRAME_MALFORMED},
    {HELLO, AT_HELLO_NAME_LENGTH, 1, NET_MAX_NAME, FRAME_MALFORMED},
    /* Forbidden characters in the name and in an address. */
    {HELLO, AT_HELLO_NAME, 1, '\n', FRAME_MALFORMED},
    {HELLO, AT_HELLO_NAME, 1, 0, FRAME_MALFORMED},
    {HELLO, AT_HELLO_ADDRESS + 1, 1, '"', FRAME_MALFORMED},
};

TEST(frame_with_an_invalid_field_is_rejected_despite_valid_checksums)
{
    for (size_t i = 0; i < T_COUNT(field_edits); i++) {
        const struct field_edit *edit = &field_edits[i];
        uint8_t bytes[SAMPLE_MAX_BYTES];
        uint8_t number[8];
        const size_t count = sample_frame(bytes, edit->kind, 5);

        put_u64(number, edit->value);
        memcpy(bytes + edit->at, number, edit->width);
        sample_fix_checksums(bytes, count - FRAME_HEADER_BYTES);
        const enum frame_error error = sample_decode_error(bytes, count);
        if (error != edit->expected) {
            fail_msg("field_edits[%zu]: %s", i, frame_error_text(error));
        }
    }
}

TEST(extra_byte_at_the_end_of_a_body_is_rejected)
{
    for (int kind = 0; kind < SAMPLE_KINDS; kind++) {
        uint8_t bytes[SAMPLE_MAX_BYTES] = {0};
        const size_t count = sample_frame(bytes, kind, 5);

        bytes[count] = 0;
        sample_fix_checksums(bytes, count + 1 - FRAME_HEADER_BYTES);
        t_u64_eq(sample_decode_error(bytes, count + 1), FRAME_MALFORMED);
    }
}

TEST(truncated_body_with_valid_checksums_is_rejected)
{
    for (int kind = 0; kind < SAMPLE_KINDS; kind++) {
        uint8_t bytes[SAMPLE_MAX_BYTES];
        const size_t count = sample_frame(bytes, kind, 5);

        for (size_t cut = FRAME_HEADER_BYTES; cut < count; cut++) {
            sample_fix_checksums(bytes, cut - FRAME_HEADER_BYTES);
            t_u64_eq(sample_decode_error(bytes, cut), FRAME_MALFORMED);
        }
    }
}

/* A frame must carry the protocol version that introduced its type. */
TEST(frame_must_carry_the_protocol_version_that_introduced_its_type)
{
    for (int kind = 0; kind < SAMPLE_KINDS; kind++) {
        uint8_t bytes[SAMPLE_MAX_BYTES];
        const size_t count = sample_frame(bytes, kind, 5);
        const uint8_t own_version = bytes[AT_VERSION];

        for (unsigned version = 1; version <= FRAME_VERSION; version++) {
            bytes[AT_VERSION] = (uint8_t)version;
            sample_fix_checksums(bytes, count - FRAME_HEADER_BYTES);
            t_u64_eq(sample_decode_error(bytes, count),
                     version == own_version ? FRAME_OK : FRAME_BAD_TYPE);
        }
    }
}

TEST(unknown_version_and_bad_magic_give_different_errors)
{
    uint8_t bytes[SAMPLE_MAX_BYTES];

    sample_frame(bytes, 0, 1);
    for (unsigned version = 0; version <= UINT16_MAX; version++) {
        put_u16(bytes + AT_VERSION, (uint16_t)version);
        t_u64_eq(sample_decode_error(bytes, AT_VERSION + 2),
                 version >= 1 && version <= FRAME_VERSION ? FRAME_INCOMPLETE
                                                          : FRAME_BAD_VERSION);
    }
    t_u64_eq(sample_decode_error((const uint8_t *)"GET / HTTP/1.1", 2),
             FRAME_BAD_MAGIC);
}

static uint64_t next_random(uint64_t *seed)
{
    *seed = *seed * 6364136223846793005u + 1442695040888963407u;
    return *seed >> 33;
}

/* The test recomputes the checksums after changing a frame. Otherwise the
 * decoder would reject it before validating its fields. */
TEST(randomly_changed_frames_are_decoded_or_rejected_safely)
{
    uint64_t seed = 1;
    size_t accepted = 0;
    size_t rejected = 0;

    for (int round = 0; round < 200000; round++) {
        uint8_t bytes[SAMPLE_MAX_BYTES];
        struct frame frame;
        size_t used = 0;
        size_t count =
            sample_frame(bytes, (int)(next_random(&seed) % SAMPLE_KINDS), 5);
        const uint64_t changes = next_random(&seed) % 4;

        for (uint64_t i = 0; i < changes; i++) {
            bytes[next_random(&seed) % count] = (uint8_t)next_random(&seed);
        }
        if (next_random(&seed) % 2 == 0) {
            count =
                FRAME_HEADER_BYTES +
                (size_t)(next_random(&seed) % (count - FRAME_HEADER_BYTES + 8));
        }
        sample_fix_checksums(bytes, count - FRAME_HEADER_BYTES);
        if (sample_decode(bytes, count, &frame, &used) == FRAME_OK) {
            t_u64_eq(used, count);
            accepted++;
        } else {
            rejected++;
        }
    }
    assert_true(accepted > 1000 && rejected > 1000);
}

/* ---- Snapshot chunks ----------------------------------------------------- */

/* The offsets of the fields of an InstallSnapshot request. */
enum {
    AT_LEADER = FRAME_HEADER_BYTES + 8,
    AT_INDEX = AT_LEADER + 8,
    AT_TERM = AT_INDEX + 8,
    AT_OFFSET = AT_TERM + 8,
    AT_FILE_BYTES = AT_OFFSET + 8,
    AT_CHUNK_BYTES = FRAME_HEADER_BYTES + 68,
    AT_FLAGS = AT_CHUNK_BYTES + 4,
    AT_CHUNK = AT_FLAGS + 1
};

static const struct raft_message chunk = {
    .type = RAFT_INSTALL_SNAPSHOT,
    .from = 1,
    .to = 2,
    .term = 13,
    .install_snapshot = {.leader_id = 1,
                         .last_included_index = 20,
                         .last_included_term = 12,
                         .offset = 5,
                         .bytes = (const uint8_t *)"abc",
                         .byte_count = 3,
                         .done = false,
                         .file_bytes = 10,
                         .checksum = 0xfeedface,
                         .read_round = 15,
                         .sent_tick = 16}};

TEST(snapshot_chunk_is_accepted_exactly_up_to_the_size_limit)
{
    uint8_t *contents = calloc(1, NET_MAX_CHUNK_BYTES + 1);
    uint8_t *bytes = malloc(AT_CHUNK + NET_MAX_CHUNK_BYTES + 1);
    struct raft_message m = chunk;
    struct frame frame;
    size_t used = 0;

    assert_true(contents != NULL && bytes != NULL);
    m.install_snapshot.bytes = contents;
    m.install_snapshot.byte_count = NET_MAX_CHUNK_BYTES;
    m.install_snapshot.file_bytes = UINT64_MAX;
    const size_t count = frame_put_message(bytes, 1, 1, &m);
    t_u64_eq(count, AT_CHUNK + NET_MAX_CHUNK_BYTES);
    t_u64_eq(sample_decode(bytes, count, &frame, &used), FRAME_OK);
    t_u64_eq(frame.message.install_snapshot.byte_count, NET_MAX_CHUNK_BYTES);

    m.install_snapshot.byte_count++;
    t_u64_eq(frame_message_bytes(&m), 0);
    bytes[count] = 0;
    put_u32(bytes + AT_CHUNK_BYTES, NET_MAX_CHUNK_BYTES + 1);
    sample_fix_checksums(bytes, count + 1 - FRAME_HEADER_BYTES);
    t_u64_eq(sample_decode(bytes, count + 1, &frame, &used), FRAME_MALFORMED);
    free(contents);
    free(bytes);
}

/* Changes to one or two fields of the chunk above, which holds bytes 5 to 7 of
 * a 10-byte file. */
static const struct chunk_edit {
    struct {
        size_t at, width;
        uint64_t value;
    } changes[2];
    enum frame_error expected;
} chunk_edits[] = {
    {{{AT_LEADER, 8, 2}}, FRAME_MALFORMED},
    {{{AT_INDEX, 8, 0}}, FRAME_MALFORMED},
    {{{AT_INDEX, 8, UINT64_MAX}}, FRAME_OK},
    /* The snapshot's term must be between 1 and the leader's term. */
    {{{AT_TERM, 8, 0}}, FRAME_MALFORMED},
    {{{AT_TERM, 8, 13}}, FRAME_OK},
    {{{AT_TERM, 8, 14}}, FRAME_MALFORMED},
    /* The chunk must lie within the file, without an overflow. */
    {{{AT_OFFSET, 8, 6}}, FRAME_OK},
    {{{AT_OFFSET, 8, 8}}, FRAME_MALFORMED},
    {{{AT_OFFSET, 8, 11}}, FRAME_MALFORMED},
    {{{AT_OFFSET, 8, UINT64_MAX - 1}}, FRAME_MALFORMED},
    {{{AT_FILE_BYTES, 8, 7}}, FRAME_MALFORMED},
    {{{AT_FILE_BYTES, 8, 0}}, FRAME_MALFORMED},
    {{{AT_OFFSET, 8, UINT64_MAX - 4}, {AT_FILE_BYTES, 8, UINT64_MAX}},
     FRAME_OK},
    /* `done` (flag 1) must be set exactly if the chunk ends the file. */
    {{{AT_FLAGS, 1, 1}}, FRAME_MALFORMED},
    {{{AT_OFFSET, 8, 7}}, FRAME_MALFORMED},
    {{{AT_OFFSET, 8, 7}, {AT_FLAGS, 1, 1}}, FRAME_OK},
    /* A heartbeat (flag 2) must carry no data. Higher flags are unknown. */
    {{{AT_FLAGS, 1, 2}}, FRAME_MALFORMED},
    {{{AT_FLAGS, 1, 3}}, FRAME_MALFORMED},
    {{{AT_FLAGS, 1, 4}}, FRAME_MALFORMED},
    {{{AT_FLAGS, 1, 0x80}}, FRAME_MALFORMED},
    /* The length field must match the data. */
    {{{AT_CHUNK_BYTES, 4, 2}}, FRAME_MALFORMED},
    {{{AT_CHUNK_BYTES, 4, 4}}, FRAME_MALFORMED},
    {{{AT_CHUNK_BYTES, 4, 0}}, FRAME_MALFORMED},
    {{{AT_CHUNK_BYTES, 4, UINT32_MAX}}, FRAME_MALFORMED},
};

/* Encodes `chunk`, applies the edit, cuts the body to body_bytes, and returns
 * the result of decoding the frame. */
static enum frame_error decode_edited_chunk(const struct chunk_edit *chunk_edit,
                                            size_t body_bytes)
{
    uint8_t bytes[SAMPLE_MAX_BYTES];

    frame_put_message(bytes, 99, 5, &chunk);
    for (size_t i = 0; i < 2; i++) {
        uint8_t number[8];

        put_u64(number, chunk_edit->changes[i].value);
        memcpy(bytes + chunk_edit->changes[i].at, number,
               chunk_edit->changes[i].width);
    }
    sample_fix_checksums(bytes, body_bytes);
    return sample_decode_error(bytes, FRAME_HEADER_BYTES + body_bytes);
}

TEST(snapshot_chunk_with_inconsistent_fields_is_rejected)
{
    for (size_t i = 0; i < T_COUNT(chunk_edits); i++) {
        const enum frame_error error = decode_edited_chunk(
            &chunk_edits[i], AT_CHUNK + 3 - FRAME_HEADER_BYTES);

        if (error != chunk_edits[i].expected) {
            fail_msg("chunk_edits[%zu]: %s", i, frame_error_text(error));
        }
    }
}

/* An empty chunk in the middle of the file would not advance the snapshot
 * transfer. */
TEST(empty_snapshot_chunk_is_valid_only_as_a_heartbeat_or_as_the_last_chunk)
{
    static const struct chunk_edit empty_chunks[] = {
        {{{AT_CHUNK_BYTES, 4, 0}}, FRAME_MALFORMED},
        {{{AT_CHUNK_BYTES, 4, 0}, {AT_OFFSET, 8, 10}}, FRAME_MALFORMED},
        {{{AT_CHUNK_BYTES, 4, 0}, {AT_FLAGS, 1, 1}}, FRAME_MALFORMED},
        {{{AT_CHUNK_BYTES, 4, 0}, {AT_FLAGS, 1, 2}}, FRAME_OK},
        {{{AT_CHUNK_BYTES, 4, 0}, {AT_FLAGS, 1, 3}}, FRAME_MALFORMED},
    };
    struct raft_message m = chunk;
    struct frame frame;
    uint8_t bytes[SAMPLE_MAX_BYTES];
    size_t used = 0;

    for (size_t i = 0; i < T_COUNT(empty_chunks); i++) {
        t_u64_eq(decode_edited_chunk(&empty_chunks[i],
                                     AT_CHUNK - FRAME_HEADER_BYTES),
                 empty_chunks[i].expected);
    }
    m.install_snapshot.byte_count = 0;
    m.install_snapshot.offset = 10;
    m.install_snapshot.done = true;
    const size_t count = frame_put_message(bytes, 99, 5, &m);
    t_u64_eq(sample_decode(bytes, count, &frame, &used), FRAME_OK);
    assert_true(frame.message.install_snapshot.done);
}
