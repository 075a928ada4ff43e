/* SPDX-License-Identifier: MIT
 *
 * sweep_cases.c - defines the small states and messages. Followers and short
 * logs come first, so the first case to fail is a simple one.
 */
#include "tests/unit/core/sweep_internal.h"

struct log any_log(int max_term)
{
    struct log log = {.last = any(0, MAX_LENGTH)};

    for (int i = 1; i <= log.last; i++) {
        log.term[i] = any(i == 1 ? 1 : log.term[i - 1], max_term);
    }
    return log;
}

int same_through(const struct log *a, const struct log *b)
{
    int i = 0;

    while (i < a->last && i < b->last && a->term[i + 1] == b->term[i + 1]) {
        i++;
    }
    return i;
}

/* ---- States -------------------------------------------------------------- */

enum raft_role any_role(void)
{
    return (enum raft_role)any(RAFT_FOLLOWER, RAFT_LEADER);
}

static void finish_writes(void)
{
    if (s1.raft->persisted_seq < s1.raft->last_write_seq) {
        feed_input((struct input){.type = RAFT_IN_PERSISTED});
    }
}

/* A heartbeat from S2 commits any prefix of the log, which S1 may compact. */
static void commit_any_prefix(void)
{
    struct log prefix = now.log;
    const int last = any(0, prefix.last);

    prefix.last = last;
    receive((struct message){RAFT_APPEND_ENTRIES, .from = 2,
                             .term = now.current_term, .log = prefix,
                             .prev_log_index = last, .leader_commit = last});
    if (last > 0 && any(false, true)) {
        /* A batch may be as small as one entry. */
        for (int i = 0; i < last && (int)s1.raft->last_applied < last; i++) {
            feed_input((struct input){.type = RAFT_IN_APPLIED});
        }
        feed_input((struct input){RAFT_IN_SNAPSHOT_TAKEN, .index = last,
                                  .term = prefix.term[last]});
    }
    only_if(same_through(&now.log, &prefix) == last);
}

static void enter_next_term_as(enum raft_role role, int server_count)
{
    if (role == RAFT_FOLLOWER) {
        const bool votes = any(false, true);

        receive((struct message){
            votes ? RAFT_REQUEST_VOTE : RAFT_REQUEST_VOTE_RESULT, .from = 2,
            .term = now.current_term + 1, .log = now.log});
        return;
    }
    pass_ticks(TEST_ELECTION_TICKS_MAX);
    if (role == RAFT_LEADER) {
        finish_writes();
        for (int id = 2; id <= server_count / 2 + 1; id++) {
            receive((struct message){RAFT_REQUEST_VOTE_RESULT, .from = id,
                                     .term = now.current_term,
                                     .vote_granted = true});
        }
        for (int i = any(0, MAX_LENGTH - now.log.last); i > 0; i--) {
            feed_input((struct input){.type = RAFT_IN_PROPOSE});
        }
    }
}

/* S1 starts from any disk, may hear from a leader, and may enter the next term.
 * These are real inputs, and a test judges S1 by the state that it has in fact
 * reached. So a bug on the way is not blamed on that test's rule. */
static void reach_any_state(enum raft_role role, int server_count)
{
    const int new_terms = role == RAFT_FOLLOWER ? any(0, 1) : 1;
    const struct log log = any_log(MAX_TERM - new_terms);
    const int term = any(log.term[log.last], MAX_TERM - new_terms);
    const bool may_have_voted = term > 0 && new_terms == 0;

    given_disk(server_count, term, may_have_voted ? any(0, server_count) : 0,
               log);
    /* Of three servers, S2 cannot lead a term in which S3 has two votes. */
    if (term > 0 && now.voted_for != 3 && any(false, true)) {
        commit_any_prefix();
    }
    if (new_terms > 0) {
        enter_next_term_as(role, server_count);
    }
    finish_writes();
    if (role != RAFT_LEADER && now.timer >= TEST_ELECTION_TICKS_MIN) {
        pass_ticks(now.timer - TEST_ELECTION_TICKS_MIN + 1);
    }
    only_if(now.role == role && now.current_term == term + new_terms);
}

/* Hundreds of cases in a row share a state, so only the first one builds it. */
void given_any(enum raft_role role, int server_count)
{
    if (skip_marked_choices()) {
        return_to_old_state();
    } else {
        reach_any_state(role, server_count);
        save_old_state();
        mark_choices();
    }
}

/* ---- Messages ------------------------------------------------------------ */

enum raft_message_type any_type(void)
{
    const int type = any(RAFT_REQUEST_VOTE, RAFT_INSTALL_SNAPSHOT_RESULT);

    only_if(type != RAFT_TIMEOUT_NOW); /* it is not in the paper */
    return (enum raft_message_type)type;
}

static int any_term(enum terms terms)
{
    switch (terms) {
    case OLDER_TERM:
        return any(1, old.current_term - 1);
    case SAME_TERM:
        return old.current_term;
    case SAME_OR_NEXT_TERM:
        return old.current_term + any(0, 1);
    case HIGHEST_TERM:
        return MAX_TERM + 1;
    case ANY_TERM:
        break;
    }
    return any(1, MAX_TERM + 1);
}

/* Returns any log that another server could have. One leader writes all entries
 * of a term, so two logs share no term after the point where they differ. */
static struct log any_other_log(int max_term)
{
    const struct log log = any_log(max_term);
    const int same = same_through(&log, &old.log);

    for (int i = same + 1; i <= log.last; i++) {
        only_if(old.role != RAFT_LEADER || log.term[i] != old.current_term);
        for (int j = same + 1; j <= old.log.last; j++) {
            only_if(log.term[i] != old.log.term[j]);
        }
    }
    return log;
}

/* Returns any prefix of a log that the leader of `term` could have. */
static struct log any_leaders_log(int term)
{
    /* Election Safety */
    only_if(old.role != RAFT_LEADER || term != old.current_term);
    const struct log log = any_other_log(term);
    const int same = same_through(&log, &old.log);
    const bool has_conflict = same < log.last && same < old.log.last;

    if (has_conflict && term >= old.current_term) {
        only_if(same >= old.commit_index);          /* Leader Completeness */
        only_if(old.log.term[old.log.last] < term); /* Leader Append-Only */
    }
    return log;
}

struct message any_message(enum raft_message_type type, enum terms terms)
{
    struct message m = {type, .from = 2, .term = any_term(terms)};
    /* A reply from a later term always rejects S1's request. */
    const bool may_agree = m.term <= old.current_term;

    only_if(m.term > 0);
    if (type == RAFT_REQUEST_VOTE) {
        m.log = any_other_log(m.term - 1);
    } else if (type == RAFT_REQUEST_VOTE_RESULT) {
        m.vote_granted = may_agree && any(false, true);
    } else if (type == RAFT_APPEND_ENTRIES) {
        m.log = any_leaders_log(m.term);
        m.prev_log_index = any(0, m.log.last);
        m.leader_commit = MAX_LENGTH; /* for speed, only some tests vary it */
    } else if (type == RAFT_APPEND_ENTRIES_RESULT) {
        m.success = may_agree && any(false, true);
        m.index = any(0, old.log.last);
    } else if (type == RAFT_INSTALL_SNAPSHOT) {
        m.log = any_leaders_log(m.term);
        only_if(m.log.last > 0);
        m.done = any(false, true);
    }
    return m;
}
