/* SPDX-License-Identifier: MIT
 *
 * test_net_frame.c - tests encoding and decoding frames, both complete and
 * partial.
 */
#include "tests/t.h"

#include <stdlib.h>
#include <string.h>

#include "tests/unit/net/frame_layout.h"
#include "tests/unit/net/net_sample_frames.h"

static const uint64_t extremes[] = {0, 1, UINT32_MAX, UINT64_MAX};

TEST(every_frame_type_survives_decoding_and_encoding_unchanged)
{
    for (int kind = 0; kind < SAMPLE_KINDS; kind++) {
        for (size_t i = 0; i < T_COUNT(extremes); i++) {
            uint8_t bytes[SAMPLE_MAX_BYTES];
            uint8_t again[SAMPLE_MAX_BYTES];
            struct frame_scratch scratch = {0};
            struct frame frame;
            size_t used = 0;
            const size_t count = sample_frame(bytes, kind, extremes[i]);

            t_u64_eq(frame_decode(bytes, count, SAMPLE_MAX_BODY, &scratch,
                                  &frame, &used),
                     FRAME_OK);
            t_u64_eq(used, count);
            t_u64_eq(frame.route.cluster_id, extremes[i]);
            t_u64_eq(frame.route.from, 7);
            t_u64_eq(frame.route.to, extremes[i]);
            t_u64_eq(frame.route.sequence, extremes[i]);
            if (frame.type < FRAME_HELLO) {
                t_u64_eq(frame_put_message(again, extremes[i], extremes[i],
                                           &frame.message),
                         count);
            } else if (frame.type == FRAME_HELLO) {
                t_u64_eq(frame_put_hello(again, &frame.hello, extremes[i],
                                         extremes[i]),
                         count);
            } else if (frame.type == FRAME_APPLIED) {
                t_u64_eq(frame.applied, extremes[i]);
                t_u64_eq(frame_put_applied(again, &frame.route, frame.applied),
                         count);
            } else {
                t_u64_eq(frame_put_empty(again, (enum frame_type)frame.type,
                                         &frame.route),
                         count);
            }
            assert_memory_equal(bytes, again, count);
            frame_scratch_free(&scratch);
        }
    }
}

TEST(partial_frame_is_reported_as_incomplete)
{
    for (int kind = 0; kind < SAMPLE_KINDS; kind++) {
        uint8_t bytes[SAMPLE_MAX_BYTES];
        const size_t count = sample_frame(bytes, kind, 5);

        for (size_t length = 0; length < count; length++) {
            t_u64_eq(sample_decode_error(bytes, length), FRAME_INCOMPLETE);
        }
        t_u64_eq(sample_decode_error(bytes, count), FRAME_OK);
    }
}

TEST(frame_body_is_accepted_exactly_up_to_the_size_limit)
{
    const size_t max_entry_bytes =
        SAMPLE_MAX_BODY - APPEND_FIXED_BYTES - ENTRY_HEADER_BYTES;
    uint8_t *contents = malloc(max_entry_bytes + 1);
    uint8_t *bytes = malloc(2 * SAMPLE_MAX_BODY);

    assert_true(contents != NULL && bytes != NULL);
    memset(contents, 0xa5, max_entry_bytes + 1);
    for (size_t size = max_entry_bytes - 1; size <= max_entry_bytes + 1;
         size++) {
        const struct raft_entry entry = {.term = 3,
                                         .type = RAFT_ENTRY_COMMAND,
                                         .byte_count = (uint32_t)size,
                                         .bytes = contents};
        const struct raft_message m = {.type = RAFT_APPEND_ENTRIES,
                                       .from = 1,
                                       .to = 2,
                                       .term = 3,
                                       .append_entries = {.leader_id = 1,
                                                          .entries = &entry,
                                                          .entry_count = 1}};
        const size_t count = frame_put_message(bytes, 1, 1, &m);

        t_u64_eq(count, FRAME_HEADER_BYTES + APPEND_FIXED_BYTES +
                            ENTRY_HEADER_BYTES + size);
        t_u64_eq(sample_decode_error(bytes, count),
                 size <= max_entry_bytes ? FRAME_OK : FRAME_TOO_LONG);
    }
    free(contents);
    free(bytes);
}

TEST(message_too_large_for_a_frame_has_an_encoded_size_of_0)
{
    const struct raft_entry entries[] = {
        {.term = 1, .type = RAFT_ENTRY_COMMAND, .byte_count = UINT32_MAX},
        {.term = 1, .type = RAFT_ENTRY_COMMAND, .byte_count = UINT32_MAX}};
    const struct raft_message m = {
        .type = RAFT_APPEND_ENTRIES,
        .append_entries = {.entries = entries, .entry_count = 2}};

    t_u64_eq(frame_message_bytes(&m), 0);
}

TEST(encoded_size_of_an_entry_near_4_gib_does_not_wrap)
{
    struct raft_entry entry = {.term = 1, .type = RAFT_ENTRY_COMMAND};
    const struct raft_message m = {
        .type = RAFT_APPEND_ENTRIES,
        .append_entries = {.entries = &entry, .entry_count = 1}};

    for (uint32_t less = 0; less < 200; less++) {
        entry.byte_count = UINT32_MAX - less;
        const size_t bytes = frame_message_bytes(&m);

        assert_true(bytes == 0 || bytes > entry.byte_count);
    }
}

TEST(consecutive_frames_are_decoded_one_at_a_time)
{
    uint8_t bytes[SAMPLE_MAX_BYTES];
    struct frame frame;
    size_t used = 0;

    const size_t first = sample_frame(bytes, RAFT_APPEND_ENTRIES, 5);
    const size_t second = sample_frame(bytes + first, 0, 6);
    t_u64_eq(sample_decode(bytes, first + second, &frame, &used), FRAME_OK);
    t_u64_eq(used, first);
    t_u64_eq(sample_decode(bytes + used, second, &frame, &used), FRAME_OK);
    t_u64_eq(frame.type, FRAME_HELLO);
    assert_string_equal(frame.hello.http_address, "[::1]:8001");
}

TEST(hello_with_a_bad_name_address_or_server_id_is_invalid)
{
    struct net_hello hello = {.server_id = 1,
                              .name = "n 1\"",
                              .raft_address = "h:1",
                              .http_address = ""};

    assert_true(frame_hello_is_valid(&hello));
    hello.name[0] = '\n';
    assert_false(frame_hello_is_valid(&hello));
    hello.name[0] = 'n';
    hello.raft_address[0] = ' ';
    assert_false(frame_hello_is_valid(&hello));
    hello.raft_address[0] = 'h';
    hello.server_id = 0;
    assert_false(frame_hello_is_valid(&hello));
}
