/* SPDX-License-Identifier: MIT
 *
 * test_core_memory.c - tests the core when memory runs out. Each allocation is
 * made to fail in turn, and the core must return an error without losing state
 * or leaking memory.
 */
#include <stdlib.h>
#include <string.h>

#include "tests/unit/core/core_harness.h"
#include "tests/unit/core/mock_allocator.h"

/* Call this after setting failing_allocation. Returns true if that allocation
 * has failed, and turns the injection off. */
static bool has_failed(void)
{
    const bool failed = failing_allocation == 0;

    failing_allocation = 0;
    return failed;
}

static void then_image_is(const struct raft *r, const uint8_t *image,
                          size_t byte_count)
{
    size_t now_bytes = 0;
    uint8_t *now = image_of(r, &now_bytes);

    t_u64_eq(now_bytes, byte_count);
    assert_memory_equal(now, image, byte_count);
    free(now);
}

/* Destroys the server, and fails the test if the core has leaked memory. */
static int teardown_without_leaks(void **state)
{
    (void)teardown_server(state);
    return block_count == 0 ? 0 : -1;
}

/* Starts a server with each allocation failing in turn. A failed start must
 * change nothing, and a retry must succeed. */
static void check_start_without_memory(struct test_server *s,
                                       const struct raft_start *start)
{
    const struct raft_input in = {.type = RAFT_IN_START, .start = *start};
    size_t k = 1;

    for (;; k++) {
        raft_destroy(s->raft);
        s->raft = raft_create(&s->settings);
        failing_allocation = k;
        when(s, &in);
        if (!has_failed()) {
            break;
        }
        assert_int_equal(s->error, RAFT_ENOMEM);
        t_u64_eq(s->effects.save_hard_state_seq, 0);
        t_u64_eq(raft_log_last_index(&s->raft->log), 0);
        when(s, &in);
        assert_int_equal(s->error, RAFT_OK);
    }
    assert_int_equal(s->error, RAFT_OK);
    /* Failing allocation k had no effect, so a start makes k - 1 allocations:
     * the log's two arrays, and one payload for each entry. */
    t_u64_eq(k, 1 + 2 + start->log.count);
}

TEST_WITH(startup_that_runs_out_of_memory_can_be_retried, struct test_server *s,
          setup_server, teardown_without_leaks)
{
    const struct raft_snapshot snapshot = snapshot_of(2, 1);
    struct raft_entry entries[TEST_MAX_ENTRIES];
    struct raft_start start = {
        .current_term = 5,
        .log = {.first_index = 1,
                .count = entries_of("1 1 4 5", 1, entries),
                .entries = entries}};

    given(s, &(struct given){.current_term = 5}); /* initializes s->settings */
    start.initial_config = &s->config;
    check_start_without_memory(s, &start);
    then_log_is(s, "1 1 4 5");
    start.snapshot = &snapshot;
    start.log.first_index = 3;
    check_start_without_memory(s, &start);
    then_log_begins_after(s, 2, 1, "1 1 4 5");
}

/* Sets up a leader whose log is at its initial capacity of 16 entries, so that
 * the next append must allocate. */
static void given_full_leader(struct test_server *s)
{
    given(s, &(struct given){.role = RAFT_LEADER,
                             .current_term = 5,
                             .log_terms = "1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1"});
}

TEST_WITH(proposal_that_runs_out_of_memory_leaves_the_state_unchanged,
          struct test_server *s, setup_server, teardown_without_leaks)
{
    size_t k = 1;

    for (;; k++) {
        size_t byte_count = 0;

        given_full_leader(s);
        uint8_t *before = image_of(s->raft, &byte_count);
        failing_allocation = k;
        when_proposed(s, 3, 8);
        if (!has_failed()) {
            free(before);
            break;
        }
        assert_int_equal(s->error, RAFT_ENOMEM);
        t_u64_eq(s->effects.message_count, 0);
        t_u64_eq(s->effects.append_seq, 0);
        then_image_is(s->raft, before, byte_count); /* the state is unchanged */
        free(before);
        when_proposed(s, 3, 8);
        assert_int_equal(s->error, RAFT_OK);
        t_u64_eq(raft_log_last_index(&s->raft->log), 19);
    }
    t_u64_eq(k, 1 + 2 + 3); /* two arrays and three payloads */
}

/* If an allocation fails, the conflicting entries must still be in the log: the
 * core reserves memory before it truncates. */
TEST_WITH(follower_that_runs_out_of_memory_does_not_truncate_its_log,
          struct test_server *s, setup_server, teardown_without_leaks)
{
    const char *new_terms = "5 5 5 5 5 5 5 5 5 5 5 5 5 5 5 5 5";
    size_t k = 1;

    for (;; k++) {
        given(s, &(struct given){.current_term = 5, .log_terms = "1 1 2 2"});
        failing_allocation = k;
        when_append_entries(s, 2, 5, 2, 1, new_terms, 4);
        if (!has_failed()) {
            break;
        }
        assert_int_equal(s->error, RAFT_ENOMEM);
        /* The follower does not reply, so the leader will retry. */
        t_u64_eq(s->effects.message_count, 0);
        t_u64_eq(s->effects.truncate_seq, 0);
        t_u64_eq(s->effects.append_seq, 0);
        t_u64_eq(s->raft->commit_index, 0);
        t_u64_eq(s->raft->durable_index, 4);
        then_log_is(s, "1 1 2 2");

        when_append_entries(s, 2, 5, 2, 1, new_terms, 4);
        assert_true(append_reply(s)->success);
        t_u64_eq(raft_log_last_index(&s->raft->log), 19);
        t_u64_eq(s->raft->commit_index, 4);
    }
    t_u64_eq(k, 1 + 2 + 17); /* two arrays and 17 payloads */
}

/* A candidate that wins without memory for its no-op still becomes the leader,
 * and appends the no-op later. */
TEST_WITH(new_leader_that_runs_out_of_memory_appends_its_no_op_later,
          struct test_server *s, setup_server, teardown_without_leaks)
{
    const struct raft_options options = {.no_op = true};

    given(s, &(struct given){.role = RAFT_CANDIDATE,
                             .current_term = 5,
                             .options = &options});
    when_all_persisted(s);
    failing_allocation = 1;
    when_vote(s, 2, 5, true);
    assert_true(has_failed());
    then_role_is(s, RAFT_LEADER);
    t_u64_eq(sent_count(s, RAFT_APPEND_ENTRIES, RAFT_NO_SERVER), 2);

    t_u64_eq(fired(s, CL_3), 0);
    then_log_is(s, "");

    when_heartbeat_is_due(s);
    t_u64_eq(fired(s, CL_3), 1);
    then_log_is(s, "5");
    when_heartbeat_is_due(s);
    then_log_is(s, "5");
}

TEST_WITH(decoding_a_serialized_state_leaks_nothing_when_memory_runs_out,
          struct test_server *s, setup_server, teardown_without_leaks)
{
    size_t byte_count = 0;
    size_t k = 1;

    given_full_leader(s);
    uint8_t *image = image_of(s->raft, &byte_count);
    const size_t blocks = block_count;

    for (;; k++) {
        failing_allocation = k;
        struct raft *clone = raft_image_decode(image, byte_count);

        if (!has_failed()) {
            then_image_is(clone, image, byte_count);
            raft_destroy(clone);
            break;
        }
        assert_null(clone);
        t_u64_eq(block_count, blocks);
    }
    assert_true(k > 16);
    free(image);
}

/* If one of the log's arrays cannot be shrunk, it keeps its size. */
TEST_WITH(log_compaction_succeeds_even_when_memory_runs_out,
          struct test_server *s, setup_server, teardown_without_leaks)
{
    for (size_t k = 1; k <= 3; k++) {
        given(s, &(struct given){.role = RAFT_LEADER, .current_term = 5});
        when_proposed(s, 200, 10);
        when_all_persisted(s);
        when_append_succeeds(s, 2, 200);
        when_applied(s);
        failing_allocation = k;
        when_snapshot_taken(s);
        /* Compaction reallocates the log's two arrays. */
        assert_int_equal(has_failed(), k <= 2);
        then_log_begins_after(s, 200, 5, "");
        when_proposed(s, 200, 10);
        assert_int_equal(s->error, RAFT_OK);
        t_u64_eq(raft_log_bytes_between(&s->raft->log, 200, 400), 2000);
    }
}
