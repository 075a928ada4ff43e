/* SPDX-License-Identifier: MIT
 *
 * test_core_messages.c - tests that the core drops invalid messages, which no
 * correct server sends, without changing its state or adopting their term.
 */
#include <stdlib.h>
#include <string.h>

#include "tests/unit/core/core_harness.h"

/* Delivers `m`, and checks that it is rejected as invalid, with no change of
 * state and no effects. */
static void then_is_dropped(struct test_server *s, const struct raft_message *m)
{
    size_t before_bytes = 0;
    size_t after_bytes = 0;
    uint8_t *before = image_of(s->raft, &before_bytes);

    when_raw_message(s, m);
    uint8_t *after = image_of(s->raft, &after_bytes);
    assert_int_equal(s->error, RAFT_EINVALID);
    t_u64_eq(s->effects.message_count, 0);
    t_u64_eq(s->effects.save_hard_state_seq, 0);
    t_u64_eq(after_bytes, before_bytes);
    assert_memory_equal(after, before, before_bytes);
    free(before);
    free(after);
}

static void then_is_accepted(struct test_server *s,
                             const struct raft_message *m)
{
    when_raw_message(s, m);
    assert_int_equal(s->error, RAFT_OK);
}

SERVER_TEST(message_with_a_wrong_sender_or_recipient_is_dropped, s)
{
    const struct raft_message good = {
        .type = RAFT_REQUEST_VOTE,
        .from = 2,
        .to = 1,
        .term = 6,
        .request_vote = {.candidate_id = 2, .asked_term = 6}};
    struct raft_message bad[] = {good, good, good, good, good, good};

    given(s, &(struct given){.current_term = 5});
    bad[0].to = 3;                /* addressed to another server */
    bad[1].from = RAFT_NO_SERVER; /* no sender */
    bad[1].request_vote.candidate_id = RAFT_NO_SERVER;
    bad[2].from = 1; /* sent by the receiver itself */
    bad[2].request_vote.candidate_id = 1;
    bad[3].request_vote.candidate_id = 3;
    bad[4].to = RAFT_NO_SERVER;
    bad[5].request_vote.candidate_id = RAFT_NO_SERVER;
    for (size_t i = 0; i < T_COUNT(bad); i++) {
        then_is_dropped(s, &bad[i]);
    }
    then_is_accepted(s, &good);
}

SERVER_TEST(message_of_an_unknown_type_is_dropped, s)
{
    struct raft_message m = {.from = 2, .to = 1, .term = 6};
    const int types[] = {0, RAFT_TIMEOUT_NOW + 1, 255, 1 << 30};

    given(s, &(struct given){.current_term = 5});
    for (size_t i = 0; i < T_COUNT(types); i++) {
        memcpy(&m.type, &types[i], sizeof(types[i]));
        then_is_dropped(s, &m);
    }
}

SERVER_TEST(append_entries_is_dropped_if_an_entry_lacks_its_payload, s)
{
    /* Depends on our choice: entries are validated before anything changes. */
    struct raft_entry entry = {
        .term = 5, .type = RAFT_ENTRY_COMMAND, .byte_count = 4};
    const struct raft_message m = {.type = RAFT_APPEND_ENTRIES,
                                   .from = 2,
                                   .to = 1,
                                   .term = 5,
                                   .append_entries = {.leader_id = 2,
                                                      .entries = &entry,
                                                      .entry_count = 1}};

    given(s, &(struct given){.current_term = 5});
    then_is_dropped(s, &m);
    entry.type = RAFT_ENTRY_CONFIG;
    then_is_dropped(s, &m);
    entry.type = RAFT_ENTRY_NO_OP; /* a no-op must have no payload */
    then_is_dropped(s, &m);
    entry.byte_count = 0;
    then_is_accepted(s, &m);
}

/* A RequestVote must ask for the sender's current term, and a PreVote request
 * for the term after it. */
SERVER_TEST(vote_request_that_asks_for_the_wrong_term_is_dropped, s)
{
    struct raft_message m = {.type = RAFT_REQUEST_VOTE,
                             .from = 2,
                             .to = 1,
                             .term = 6,
                             .request_vote = {.candidate_id = 2}};

    given(s, &(struct given){.current_term = 5});
    m.request_vote.asked_term = 7;
    then_is_dropped(s, &m);
    m.request_vote.asked_term = 5;
    then_is_dropped(s, &m);
    m.request_vote.pre_vote = true;
    m.request_vote.asked_term = 6;
    then_is_dropped(s, &m);
    m.request_vote.asked_term = 7;
    then_is_accepted(s, &m);
}

SERVER_TEST(granted_vote_is_dropped_if_its_term_is_later_than_the_requests, s)
{
    struct raft_message m = {
        .type = RAFT_REQUEST_VOTE_RESULT,
        .from = 2,
        .to = 1,
        .term = 6,
        .request_vote_result = {.vote_granted = true, .asked_term = 5}};

    given(s, &(struct given){.role = RAFT_CANDIDATE, .current_term = 5});
    then_is_dropped(s, &m);
    /* A denial may come from a later term than the one that was asked for. */
    m.request_vote_result.vote_granted = false;
    then_is_accepted(s, &m);
    t_u64_eq(s->raft->current_term, 6);
}

SERVER_TEST(message_with_term_zero_is_dropped, s)
{
    const enum raft_message_type types[] = {
        RAFT_REQUEST_VOTE, RAFT_REQUEST_VOTE_RESULT, RAFT_APPEND_ENTRIES,
        RAFT_APPEND_ENTRIES_RESULT, RAFT_TIMEOUT_NOW};

    given(s, &(struct given){.current_term = 0});
    for (size_t i = 0; i < T_COUNT(types); i++) {
        struct raft_message m = {.type = types[i], .from = 2, .to = 1};

        if (types[i] == RAFT_REQUEST_VOTE) {
            m.request_vote.candidate_id = 2;
        } else if (types[i] == RAFT_APPEND_ENTRIES) {
            m.append_entries.leader_id = 2;
        }
        then_is_dropped(s, &m);
    }
}

/* A single message must not be able to exhaust the range of terms. */
SERVER_TEST(message_with_a_term_too_far_ahead_is_dropped, s)
{
    const raft_term max_jump = (raft_term)1 << 32;
    struct raft_message m = {.type = RAFT_APPEND_ENTRIES,
                             .from = 2,
                             .to = 1,
                             .append_entries = {.leader_id = 2}};

    given(s, &(struct given){.current_term = 5});
    m.term = UINT64_MAX;
    then_is_dropped(s, &m);
    m.term = 5 + max_jump + 1;
    then_is_dropped(s, &m);
    m.term = 5 + max_jump;
    then_is_accepted(s, &m);
    t_u64_eq(s->raft->current_term, 5 + max_jump);
}

/* A reply echoes the read round (the number of the heartbeat round that
 * confirms reads) and the tick of its request. Accepting values that the leader
 * has not reached yet would wrongly confirm reads or extend the lease. */
SERVER_TEST(leader_ignores_a_reply_to_a_heartbeat_that_it_has_not_sent_yet, s)
{
    const struct raft_options options = {
        .stickiness = true, .no_op = true, .lease = true};
    struct raft_message m = {
        .type = RAFT_APPEND_ENTRIES_RESULT,
        .from = 2,
        .to = 1,
        .term = 5,
        .append_entries_result = {.success = true, .match_index = 1}};

    given(s, &(struct given){
                 .role = RAFT_LEADER, .current_term = 5, .options = &options});
    when_all_persisted(s);
    m.append_entries_result.read_round = s->raft->read_round + 1;
    when_raw_message(s, &m);
    t_u64_eq(s->raft->match_index[1], 0);
    m.append_entries_result.read_round = 0;
    m.append_entries_result.sent_tick = s->raft->now + 1;
    when_raw_message(s, &m);
    t_u64_eq(s->raft->match_index[1], 0);
    t_u64_eq(s->raft->peer[1].promise_end, 0);

    m.append_entries_result.sent_tick = s->raft->now;
    when_raw_message(s, &m);
    t_u64_eq(s->raft->match_index[1], 1);
}

static struct raft_message valid_chunk(void)
{
    static const uint8_t bytes[100];

    return (struct raft_message){.type = RAFT_INSTALL_SNAPSHOT,
                                 .from = 2,
                                 .to = 1,
                                 .term = 5,
                                 .install_snapshot = {.leader_id = 2,
                                                      .last_included_index = 6,
                                                      .last_included_term = 4,
                                                      .offset = 0,
                                                      .bytes = bytes,
                                                      .byte_count = 100,
                                                      .file_bytes = 1000,
                                                      .checksum = 1}};
}

SERVER_TEST(when_message_fills_in_the_fields_that_are_zero_and_no_others, s)
{
    struct raft_message messages[] = {
        {.type = RAFT_REQUEST_VOTE, .from = 2, .term = 5},
        {.type = RAFT_REQUEST_VOTE_RESULT,
         .from = 2,
         .term = 5,
         .request_vote_result = {.vote_granted = true}},
        {.type = RAFT_APPEND_ENTRIES, .from = 2, .term = 5},
        valid_chunk()};

    messages[3].install_snapshot.leader_id = RAFT_NO_SERVER;
    given(s, &(struct given){.current_term = 5});
    for (size_t i = 0; i < T_COUNT(messages); i++) {
        then_is_dropped(s, &messages[i]);
        when_message(s, &messages[i]);
        then_step_returned(s, RAFT_OK);
        messages[i].to = 3;
        when_message(s, &messages[i]);
        then_step_returned(s, RAFT_EINVALID);
    }
}

static void then_result_is(struct test_server *s, enum raft_error error,
                           const struct raft_message *m)
{
    given(s, &(struct given){.current_term = 4, .log_terms = "1"});
    when_raw_message(s, m);
    assert_int_equal(s->error, error);
    if (error != RAFT_OK) {
        /* The message's term is not adopted. */
        t_u64_eq(s->raft->current_term, 4);
        t_u64_eq(s->effects.message_count, 0);
        assert_null(s->effects.store);
    }
}

/* Each InstallSnapshot message has one invalid field. Some have offsets that
 * would overflow when the length is added. */
SERVER_TEST(malformed_snapshot_chunks_are_rejected, s)
{
    struct raft_message m[14];
    struct raft_install_snapshot *is[14];

    for (size_t i = 0; i < 14; i++) {
        m[i] = valid_chunk();
        is[i] = &m[i].install_snapshot;
    }
    then_result_is(s, RAFT_OK, &m[0]);
    is[0]->leader_id = 3;
    is[1]->last_included_index = 0;
    /* The index is too high to install. */
    is[2]->last_included_index = RAFT_MAX_INDEX;
    is[3]->last_included_term = 0;
    is[4]->last_included_term = 6; /* later than the message's term */
    is[5]->file_bytes = 0;
    is[6]->bytes = NULL;
    is[7]->byte_count = 0;
    is[8]->offset = 901;
    is[9]->offset = UINT64_MAX; /* offset + length wraps around to 99 */
    is[10]->offset = UINT64_MAX - 99;
    is[11]->offset = 900; /* the last chunk, but without `done` */
    is[12]->done = true;  /* `done` on a chunk that is not the last */
    is[13]->is_heartbeat = true;
    for (size_t i = 0; i < 14; i++) {
        then_result_is(s, RAFT_EINVALID, &m[i]);
    }
}

static const struct raft_options fast_backtracking = {.fast_backtracking =
                                                          true};

/* The leader's log in Figure 7. */
static const char leader_log[] = "1 1 1 4 4 5 5 6 6 6";
/* A rejection carries a term and an index that tell the leader how far to move
 * nextIndex back. A faulty follower may send any values. */
SERVER_TEST(sec53_bt1_next_index_stays_in_the_log_despite_invalid_conflict_data,
            s)
{
    const raft_index indexes[] = {0, 1, 10, 11, UINT64_MAX};
    const raft_term terms[] = {0, 1, 4, 7, UINT64_MAX};

    for (size_t i = 0; i < 5; i++) {
        for (size_t j = 0; j < 5; j++) {
            given(s, &(struct given){.role = RAFT_LEADER,
                                     .current_term = 8,
                                     .log_terms = leader_log,
                                     .options = &fast_backtracking});
            when_append_fails(s, 2, 10, terms[j], indexes[i]);
            const raft_index next = s->raft->next_index[1];

            expect_that(next >= 1 && next <= 10,
                        "nextIndex[S2] is between 1 and 10",
                        "nextIndex[S2] is %" PRIu64, next);
        }
    }
}
