/* SPDX-License-Identifier: MIT
 *
 * test_fig3_local.c - tests the parts of the Figure 3 safety properties that a
 * single server can check. A violation makes the core panic; these tests catch
 * the panic.
 */
#include <string.h>

#include "raft/node/core_hooks.h"
#include "tests/unit/core/core_harness.h"

static jmp_buf panicked;

static void on_panic(const char *what, const char *file, int line)
{
    (void)what;
    (void)file;
    (void)line;
    longjmp(panicked, 1);
}

#define assert_panics(statement)                  \
    do {                                          \
        volatile bool panics = true;              \
        core_on_panic(on_panic);                  \
        if (setjmp(panicked) == 0) {              \
            statement;                            \
            panics = false;                       \
        }                                         \
        core_on_panic(NULL);                      \
        if (!panics) {                            \
            fail_msg("no panic: %s", #statement); \
        }                                         \
    } while (0)

SERVER_TEST(fig3_es_two_leaders_in_one_term_cause_a_panic, s)
{
    given(s, &(struct given){.current_term = 5});
    when_append_entries(s, 2, 5, 0, 0, "", 0);
    assert_panics(when_append_entries(s, 3, 5, 0, 0, "", 0));

    given(s, &(struct given){.role = RAFT_LEADER, .current_term = 5});
    assert_panics(when_append_entries(s, 3, 5, 0, 0, "", 0));
}

SERVER_TEST(fig3_es_changing_the_vote_within_a_term_causes_a_panic, s)
{
    given(s, &(struct given){.current_term = 5, .voted_for = 2});
    const struct raft_state_before before = raft_capture_state(s->raft);
    s->raft->voted_for = 3;
    assert_panics(raft_check_invariants(&before, s->raft));
    /* Clearing the vote is a violation too. */
    s->raft->voted_for = RAFT_NO_SERVER;
    assert_panics(raft_check_invariants(&before, s->raft));

    s->raft->current_term = 6;
    raft_check_invariants(&before, s->raft);
}

SERVER_TEST(fig3_lao_leader_overwriting_its_log_causes_a_panic, s)
{
    given(s, &(struct given){
                 .role = RAFT_LEADER, .current_term = 5, .log_terms = "1 4"});
    const struct raft_state_before before = raft_capture_state(s->raft);
    s->raft->log.entries[1].term = 3;
    assert_panics(raft_check_invariants(&before, s->raft));
    s->raft->log.entries[1].term = 4;
    raft_check_invariants(&before, s->raft);
}

/* The follower's log diverges from the leader's at each index in turn.
 * AppendEntries must succeed only where the two logs are identical up to
 * prevLogIndex. */
SERVER_TEST(fig3_lm_append_succeeds_only_if_the_log_prefixes_match, s)
{
    for (size_t common_length = 0; common_length < 8; common_length++) {
        char leader[32] = "";
        char follower[32] = "";

        for (size_t i = 0; i < 8; i++) {
            const size_t length = 2 * i;

            memcpy(leader + length, i < 4 ? "1 " : "3 ", 3);
            memcpy(follower + length,
                   i < common_length ? leader + length
                   : i < 6           ? "4 "
                                     : "6 ",
                   3);
        }
        given(s, &(struct given){.current_term = 7, .log_terms = follower});
        for (raft_index prev = 8; prev > 0; prev--) {
            const raft_term term = prev <= 4 ? 1 : 3;

            when_append_entries(s, 2, 7, prev, term, leader + 2 * prev, 0);
            assert_int_equal(append_reply(s)->success, prev <= common_length);
            if (append_reply(s)->success) {
                break;
            }
            then_log_is(s, follower);
        }
        when_append_entries(s, 2, 7, 0, 0, leader, 0);
        t_u64_eq(append_reply(s)->match_index, 8);
        then_log_is(s, leader);
    }
}

SERVER_TEST(fig3_lc_deleting_a_committed_entry_causes_a_panic, s)
{
    /* Depends on our choice: the terms of committed entries are compared. */
    given(s, &(struct given){
                 .current_term = 5, .log_terms = "1 4", .commit_index = 2});
    assert_panics(when_append_entries(s, 3, 6, 1, 1, "6", 0));
}

SERVER_TEST(fig3_sms_changing_a_committed_entry_causes_a_panic, s)
{
    given(s, &(struct given){
                 .current_term = 5, .log_terms = "1 4", .commit_index = 2});
    const struct raft_state_before before = raft_capture_state(s->raft);
    s->raft->log.entries[1].term = 3;
    assert_panics(raft_check_invariants(&before, s->raft));
}

/* The invariants are those that raft_check_invariants() checks after each
 * step. */
SERVER_TEST(each_broken_invariant_causes_a_panic, s)
{
    given(s, &(struct given){
                 .role = RAFT_LEADER, .current_term = 5, .log_terms = "1 1 4"});
    when_proposed(s, 1, 8);
    when_all_persisted(s);
    when_append_succeeds(s, 2, 4);
    when_applied(s);
    struct raft *r = s->raft;
    const struct raft_state_before before = raft_capture_state(r);
    const struct raft good = *r;

    raft_check_invariants(&before, r);
#define BROKEN(change)                                \
    change;                                           \
    assert_panics(raft_check_invariants(&before, r)); \
    *r = good
    BROKEN(r->last_applied = r->applying_index + 1);
    BROKEN(r->last_applied--);
    BROKEN(r->applying_index = r->commit_index + 1);
    BROKEN(r->commit_index = 5);
    BROKEN(r->commit_index--);
    BROKEN(r->durable_index = 5);
    BROKEN(r->current_term = 4);
    BROKEN(r->persisted_seq = r->last_write_seq + 1);
    BROKEN(r->log.reserved_count = 1);
    BROKEN(r->pre_voting = true);
    BROKEN(r->leader_id = 2);
    BROKEN(r->match_index[1] = 5);
    BROKEN(r->next_index[2] = 6);
    BROKEN(r->settings.options.lease = true;
           r->next_index[1] = r->match_index[1]);
#undef BROKEN
    raft_check_invariants(&before, r);
}

SERVER_TEST(role_change_that_is_not_in_figure_4_causes_a_panic, s)
{
    given(s, &(struct given){.current_term = 5});
    assert_panics(raft_set_role(s->raft, RAFT_LEADER));
    assert_panics(raft_set_role(s->raft, RAFT_FOLLOWER));
    given(s, &(struct given){.role = RAFT_LEADER, .current_term = 5});
    assert_panics(raft_set_role(s->raft, RAFT_CANDIDATE));
    assert_panics(raft_set_role(s->raft, RAFT_LEADER));
}
