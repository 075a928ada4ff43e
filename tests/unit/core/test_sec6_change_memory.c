/* SPDX-License-Identifier: MIT
 *
 * test_sec6_change_memory.c - tests membership changes (section 6) when memory
 * runs out. A change that cannot start has no effect, and one that cannot
 * continue resumes later.
 */
#include "tests/unit/core/core_harness.h"
#include "tests/unit/core/mock_allocator.h"

static void given_leader(struct test_server *s, uint32_t rounds)
{
    const struct raft_options options = {.no_op = true,
                                         .catch_up_rounds = rounds};

    given(s, &(struct given){
                 .role = RAFT_LEADER, .current_term = 5, .options = &options});
    when_all_persisted(s);
    when_append_succeeds(s, 2, 1);
}

SERVER_TEST(membership_change_that_runs_out_of_memory_has_no_effect, s)
{
    for (uint32_t rounds = 0; rounds <= 1; rounds++) {
        given_leader(s, rounds);
        out_of_memory = true;
        when_change(s, 7, "1 2 3 4");
        out_of_memory = false;
        assert_int_equal(s->error, RAFT_ENOMEM);
        t_u64_eq(s->effects.change_id, 0);
        t_u64_eq(fired(s, MB_3) + fired(s, MB_5), 0);
        t_u64_eq(s->raft->change.change_id, 0);
        then_config_is(s->raft, "1o,2o,3o");
        when_ticks(s, 1);
        /* The change does not start later. */
        then_config_is(s->raft, "1o,2o,3o");
        when_change(s, 8, "1 2 3 4");
        assert_int_equal(s->error, RAFT_OK);
    }
}

SERVER_TEST(c_new_is_appended_once_memory_is_available_again, s)
{
    given_leader(s, 1);
    when_change(s, 7, "1 2");
    when_all_persisted(s);
    out_of_memory = true;
    when_append_succeeds(s, 2, 2);
    then_config_is(s->raft, "1b,2b,3o");
    when_ticks(s, 1);
    then_config_is(s->raft, "1b,2b,3o");
    out_of_memory = false;
    when_ticks(s, 1);
    then_config_is(s->raft, "1o,2o*");
    when_all_persisted(s);
    when_append_succeeds(s, 2, 3);
    t_u64_eq(s->effects.change_id, 7);
}
