/* SPDX-License-Identifier: MIT
 *
 * test_sec6_config.c - tests configurations (section 6): their encoding, their
 * validation, and the names of their members.
 */
#include <stdio.h>
#include <string.h>

#include "tests/unit/core/core_harness.h"

/* Tries every truncation of the encoding, and every change to one byte. */
TEST(decoding_corrupt_bytes_never_yields_an_invalid_configuration)
{
    struct raft_config config = voters(3);
    uint8_t bytes[RAFT_MAX_CONFIG_BYTES];
    const size_t count = raft_config_encode(&config, bytes);

    assert_true(raft_config_decode(bytes, count, &config));
    for (size_t cut = 0; cut < count; cut++) {
        assert_false(raft_config_decode(bytes, cut, &config));
    }
    for (size_t at = 0; at < count; at++) {
        for (unsigned change = 1; change < 256; change++) {
            bytes[at] ^= (uint8_t)change;
            if (raft_config_decode(bytes, count, &config)) {
                assert_true(config.member_count >= 1);
                assert_true(config.member_count <= RAFT_MAX_SLOTS);
                assert_int_not_equal(config.members[0].id, RAFT_NO_SERVER);
            }
            bytes[at] ^= (uint8_t)change;
        }
    }
    t_u64_eq(config.member_count, 3);
}

TEST(config_of_every_size_survives_encoding_and_decoding)
{
    for (size_t n = 1; n <= RAFT_MAX_VOTERS; n++) {
        const struct raft_config config = voters(n);
        struct raft_config decoded;
        uint8_t bytes[RAFT_MAX_CONFIG_BYTES];
        const size_t count = raft_config_encode(&config, bytes);

        assert_true(raft_config_decode(bytes, count, &decoded));
        t_u64_eq(decoded.member_count, n);
        for (size_t i = 0; i < n; i++) {
            t_u64_eq(decoded.members[i].id, i + 1);
            assert_true(decoded.members[i].in_old);
            assert_false(decoded.members[i].in_new);
            assert_string_equal(decoded.members[i].address,
                                config.members[i].address);
        }
    }
    const struct raft_config too_many = voters(RAFT_MAX_VOTERS + 1);
    struct raft_config decoded;
    uint8_t bytes[RAFT_MAX_CONFIG_BYTES];

    assert_false(raft_config_decode(bytes, raft_config_encode(&too_many, bytes),
                                    &decoded));
}

static void set_name(struct raft_member *member, const char *name)
{
    snprintf(member->name, sizeof(member->name), "%s", name);
}

/* The largest configuration has 18 members, each with the longest possible name
 * and address. */
TEST(largest_config_fits_in_the_encoding_buffer)
{
    struct raft_config config = {.is_joint = true};
    uint8_t bytes[RAFT_MAX_CONFIG_BYTES];
    struct raft_config decoded;

    for (size_t i = 0; i < RAFT_MAX_SLOTS; i++) {
        struct raft_member *member = &config.members[config.member_count++];

        member->id = i + 1;
        member->in_old = i < RAFT_MAX_VOTERS;
        member->in_new = i >= RAFT_MAX_VOTERS;
        memset(member->address, 'a', sizeof(member->address) - 1);
        memset(member->name, 'n', sizeof(member->name) - 1);
    }
    const size_t count = raft_config_encode(&config, bytes);

    assert_true(count <= sizeof(bytes));
    assert_true(raft_config_decode(bytes, count, &decoded));
    t_u64_eq(decoded.member_count, RAFT_MAX_SLOTS);
    assert_memory_equal(&decoded.members, &config.members,
                        sizeof(config.members));
}

TEST(address_of_any_length_is_decoded_only_if_it_fits_with_its_nul)
{
    /* One voter, with the ID 7. Its address follows a length byte. */
    enum { LENGTH_AT = 12 };
    uint8_t bytes[LENGTH_AT + 1 + UINT8_MAX] = {1, 0, 1, 7, [11] = 1};
    uint8_t encoded[RAFT_MAX_CONFIG_BYTES];
    struct raft_config config;

    memset(bytes + LENGTH_AT + 1, 'a', UINT8_MAX);
    for (size_t length = 0; length <= UINT8_MAX; length++) {
        const size_t count = LENGTH_AT + 1 + length;
        const bool fits = length < RAFT_MAX_ADDRESS_BYTES;

        bytes[LENGTH_AT] = (uint8_t)length;
        t_u64_eq(raft_config_decode(bytes, count, &config), fits);
        if (fits) {
            t_u64_eq(raft_config_encode(&config, encoded), count);
            assert_memory_equal(encoded, bytes, count);
        }
    }
}

TEST(configuration_with_too_many_members_is_rejected)
{
    /* Each member is an ID, flags and an empty address. Only the first votes.
     */
    enum { HEADER = 3, MEMBER = 10, COUNT = RAFT_MAX_SLOTS + 1 };
    uint8_t bytes[HEADER + COUNT * MEMBER] = {1, 0, COUNT, [11] = 1};
    struct raft_config config;

    for (size_t i = 0; i < COUNT; i++) {
        bytes[HEADER + i * MEMBER] = (uint8_t)(i + 1);
    }
    assert_false(raft_config_decode(bytes, sizeof(bytes), &config));
    bytes[2] = COUNT - 1;
    assert_true(raft_config_decode(bytes, sizeof(bytes) - MEMBER, &config));
}

/* The first byte is the format version. Version 2 adds the names, and older
 * servers can read only version 1. */
TEST(configuration_without_member_names_is_encoded_in_the_old_format)
{
    struct raft_config config = {.member_count = 1};
    uint8_t bytes[RAFT_MAX_CONFIG_BYTES];
    static const uint8_t plain[] = {1, 0, 1, 7, 0, 0,   0,   0,
                                    0, 0, 0, 1, 3, 'x', ':', '1'};
    static const uint8_t with_a_name[] = {2, 0, 1, 7, 0,   0,   0,   0, 0,
                                          0, 0, 1, 3, 'x', ':', '1', 1, 'n'};

    config.members[0] = (struct raft_member){.id = 7, .in_old = true};
    snprintf(config.members[0].address, sizeof(config.members[0].address),
             "x:1");
    t_u64_eq(raft_config_encode(&config, bytes), sizeof(plain));
    assert_memory_equal(bytes, plain, sizeof(plain));
    set_name(&config.members[0], "n");
    t_u64_eq(raft_config_encode(&config, bytes), sizeof(with_a_name));
    assert_memory_equal(bytes, with_a_name, sizeof(with_a_name));
    bytes[0] = 3;
    assert_false(raft_config_decode(bytes, sizeof(with_a_name), &config));
    bytes[0] = 2;
    bytes[17] = 0; /* a NUL in the name */
    assert_false(raft_config_decode(bytes, sizeof(with_a_name), &config));
}

/* The phases are catching up as a learner, C_old,new and C_new. */
TEST(member_names_survive_every_phase_of_a_membership_change)
{
    const struct raft_config now = voters(2);
    struct raft_config wanted = voters(3);

    set_name(&wanted.members[0], "renamed");
    set_name(&wanted.members[2], "third");
    const struct raft_config learning =
        raft_config_with_learners(&now, &wanted);
    const struct raft_config joint = raft_config_joint(&learning, &wanted);
    const struct raft_config last = raft_config_new(&joint);

    assert_string_equal(learning.members[2].name, "third");
    assert_string_equal(joint.members[2].name, "third");
    assert_string_equal(last.members[0].name, "renamed");
    assert_string_equal(last.members[2].name, "third");
    wanted = last;
    set_name(&wanted.members[1], "only its name");
    assert_true(raft_config_same_members(&last, &wanted));
}

/* Sets up the leader of servers 1, 2 and 3, with entry 1 from an old term and
 * its own no-op committed as entry 2. */
static void given_settled_leader(struct test_server *s)
{
    const struct raft_options options = {.no_op = true};

    given(s, &(struct given){.role = RAFT_LEADER,
                             .current_term = 5,
                             .log_terms = "1",
                             .options = &options});
    when_all_persisted(s);
    when_append_succeeds(s, 2, 2);
}

static void then_change_is_rejected(struct test_server *s,
                                    const struct raft_change *change)
{
    when(s, &(struct raft_input){.type = RAFT_IN_CHANGE, .change = change});
    assert_int_equal(s->error, RAFT_EINVALID);
    t_u64_eq(s->raft->change.change_id, 0);
    then_config_is(s->raft, "1o,2o,3o");
}

SERVER_TEST(invalid_membership_changes_are_rejected, s)
{
    struct raft_change change = change_to(7, "1 2 3 4 5 6 7 8 9");

    given_settled_leader(s);
    change.member_count = RAFT_MAX_VOTERS + 1;
    then_change_is_rejected(s, &change);
    change.member_count = 0;
    then_change_is_rejected(s, &change);
    change = change_to(0, "1 2");
    then_change_is_rejected(s, &change);
    change = change_to(7, "1 2 1");
    then_change_is_rejected(s, &change);
    change = change_to(7, "0 1");
    then_change_is_rejected(s, &change);
    change = change_to(7, "1 0");
    then_change_is_rejected(s, &change);
    change = change_to(7, "1 2");
    memset(change.members[1].address, 'x', RAFT_MAX_ADDRESS_BYTES);
    then_change_is_rejected(s, &change);
}

/* A new name leaves the set of voters unchanged, so one configuration entry is
 * enough. */
SERVER_TEST(renaming_a_member_needs_no_joint_consensus, s)
{
    struct raft_change change = change_to(7, "3 1 2");

    given_settled_leader(s);
    strcpy(change.members[0].name, "third");
    when(s, &(struct raft_input){.type = RAFT_IN_CHANGE, .change = &change});
    assert_int_equal(s->error, RAFT_OK);
    then_config_is(s->raft, "1o,2o,3o*");
    then_log_is(s, "1 5 5");
    assert_string_equal(raft_config_of(s->raft)->members[2].name, "third");
    assert_string_equal(raft_config_of(s->raft)->members[0].name, "");
    when_all_persisted(s);
    when_append_succeeds(s, 3, 3);
    t_u64_eq(s->effects.change_id, 7);
    assert_int_equal(s->effects.change_outcome, RAFT_CHANGE_DONE);
}
