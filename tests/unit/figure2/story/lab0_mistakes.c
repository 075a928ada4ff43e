/* SPDX-License-Identifier: MIT
 *
 * lab0_mistakes.c - finds the step of a harmful run that has likely caused the
 * harm, by replaying the run with stricter checks.
 *
 * Unlike the comparison with the core, each check forbids only what leads to
 * that kind of harm, so they pass habits such as a no-op or an extra timer
 * reset. They only explain harm, and never decide that there is any.
 */
#include <string.h>

#include "cmd/raftlab/story/describe.h"
#include "tests/unit/figure2/lockstep.h"
#include "tests/unit/figure2/lockstep_harm.h"

static struct server before; /* the current server, before its step */

/* What each server has told the others, by term. */
static struct promises {
    int vote_in[MAX_CHECKED_TERM + 1];
    int accepted_in[MAX_CHECKED_TERM + 1]; /* the highest index */
    int forgot_vote_at, unsaved_since;     /* events, or 0 */
} promises[MAX_SERVERS + 1];

static bool is_mistake_known(void)
{
    return recording->wanted.chars[0] != '\0';
}

/* Ends the run, unless `event` is 0 or another mistake is wanted. */
static void blame(int event, const char *rule, const char *what)
{
    const char *wanted = recording->wanted.chars;

    if (event != 0 && (!is_mistake_known() || (strstr(wanted, what) != NULL &&
                                               strstr(wanted, rule) != NULL))) {
        recording->result.blamed = event;
        lockstep_fail(rule, "S%d %s", before.id, what);
    }
}

static void forbid(bool has_happened, const char *rule, const char *what)
{
    blame(has_happened ? recording->result.events : 0, rule, what);
}

static bool has_entry(const struct server *s, int index, int term)
{
    return index >= 0 && index <= view_log_end(s) && s->log[index].term == term;
}

/* ---- What a server sends ------------------------------------------------- */

static bool is_ahead_of_candidate(const struct server *s,
                                  const struct message *m)
{
    const struct entry *last = view_log_entry(s, view_log_end(s));
    const int term = last != NULL ? last->term : 0;

    return term != m->last_log_term ? term > m->last_log_term
                                    : s->last_index > m->last_log_index;
}

static void check_vote(const struct server *s, const struct message *m)
{
    int *vote = &promises[s->id].vote_in[s->current_term];

    forbid(m->term < s->current_term, "RV_1", "votes in a term that is over");
    if (*vote != NOBODY && *vote != m->from) {
        blame(promises[s->id].forgot_vote_at, "RV_2",
              "forgets its vote, and later votes again in the same term");
        forbid(true, "RV_2", "votes for a second candidate in one term");
    }
    forbid(is_ahead_of_candidate(s, m), "UP_1",
           "votes for a candidate whose log is less up to date than its own");
    *vote = m->from;
}

static bool has_entries_of(const struct server *s, const struct message *m)
{
    for (int i = 0; i < m->entry_count; i++) {
        const struct entry *entry =
            view_log_entry(s, m->prev_log_index + 1 + i);

        if (entry == NULL ||
            memcmp(entry, &m->entries[i], sizeof(*entry)) != 0) {
            return false;
        }
    }
    return true;
}

static void check_success(const struct server *s, const struct message *m,
                          const struct message *reply)
{
    int *accepted = &promises[s->id].accepted_in[s->current_term];
    const int end = m->prev_log_index + m->entry_count;
    const int claimed = reply->prev_log_index + reply->entry_count;

    forbid(m->term < s->current_term, "AE_1", "obeys an outdated leader");
    forbid(!has_entry(&before, m->prev_log_index, m->prev_log_term), "AE_2",
           "accepts a request whose previous entry it does not have");
    forbid(claimed >= end && !has_entries_of(s, m), "AE_3 or AE_4",
           "acknowledges entries that it has not stored");
    forbid(claimed > end && claimed > s->commit_index &&
               !view_logs_agree(s, subject_server(m->from), claimed),
           "FLW_1", "acknowledges more than the request has shown to match");
    *accepted = claimed > *accepted ? claimed : *accepted;
}

static void check_sent(const struct server *s, const struct event *event,
                       const struct message *sent)
{
    if (sent->type == REQUEST_VOTE) {
        forbid(before.role == FOLLOWER &&
                   s->current_term == before.current_term,
               "CND_1", "starts an election without a new term");
        forbid(!has_entry(s, sent->last_log_index, sent->last_log_term),
               "CND_1",
               "asks for votes with a last entry that it does not have");
    } else if (sent->type == APPEND_ENTRIES) {
        forbid(s->role != LEADER, "LDR_1 or LDR_3",
               "sends AppendEntries, but is not the leader");
        forbid(!has_entry(s, sent->prev_log_index, sent->prev_log_term) ||
                   !has_entries_of(s, sent),
               "LDR_3", "sends a request that does not match its own log");
        forbid(sent->leader_commit > s->commit_index, "LDR_3",
               "sends a leader_commit beyond its commit_index");
    } else if (event->type != EVENT_MESSAGE) {
        return; /* The request of a postponed reply is not known. */
    } else if (sent->type == REQUEST_VOTE_REPLY && sent->vote_granted) {
        check_vote(s, &event->message);
    } else if (sent->type == APPEND_ENTRIES_REPLY && sent->success) {
        check_success(s, &event->message, sent);
    }
}

/* ---- How its state changes ----------------------------------------------- */

/* Returns true if the server's entry at `index` may be a stale one. The request
 * alone must decide once its sender has left the term. */
static bool may_conflict(int index, const struct message *m)
{
    const struct server *leader = subject_server(m->from);
    const int k = index - m->prev_log_index - 1;

    if (leader->current_term == m->term) {
        return !view_logs_agree(leader, &before, index);
    }
    return !has_entry(&before, m->prev_log_index, m->prev_log_term) ||
           (k >= 0 && k < m->entry_count &&
            !has_entry(&before, index, m->entries[k].term));
}

/* `m` is an AppendEntries of the server's term, or NULL. */
static void check_log(const struct server *s, const struct message *m)
{
    int kept = 0;

    while (view_logs_agree(s, &before, kept + 1)) {
        kept++;
    }
    forbid(kept < view_log_end(&before) &&
               (m == NULL || !may_conflict(kept + 1, m)),
           "AE_3", "deletes an entry that conflicts with nothing");
    forbid(m != NULL && kept < view_log_end(&before) &&
               kept < view_log_end(s) &&
               view_log_end(s) > m->prev_log_index + m->entry_count,
           "AE_3", "replaces a conflicting entry, but keeps those after it");
    forbid(m == NULL && s->role != LEADER && kept < view_log_end(s),
           "LDR_2 or AE_1",
           "is not the leader, but appends what no current leader has sent");
    if (s->role != LEADER && s->commit_index > before.commit_index) {
        forbid(m == NULL || s->commit_index > m->leader_commit, "AE_5 or LDR_4",
               "is not the leader, but commits what no leader has told it to");
        forbid(
            m != NULL &&
                !view_logs_agree(s, subject_server(m->from), s->commit_index) &&
                (s->commit_index > m->prev_log_index + m->entry_count ||
                 !has_entry(s, m->prev_log_index, m->prev_log_term)),
            "AE_5",
            "commits an entry that this request has not shown to match the "
            "leader's log");
    }
}

static void check_leader(const struct server *s)
{
    const int term = s->current_term;
    int voters = 1 << s->id, holders = 1 << s->id;

    for (int id = 1; id <= s->server_count; id++) {
        voters |= (promises[id].vote_in[term] == s->id) << id;
        holders |= (s->match_index[id] >= s->commit_index) << id;
    }
    forbid(!subject_is_quorum(s, voters),
           before.role == LEADER ? "ALL_2" : "CND_2",
           "leads, but no majority has voted for it in this term");
    for (int id = 1; id <= s->server_count; id++) {
        const int match = s->match_index[id];

        /* A match_index that happens to be true has not caused the harm, but
         * will do as an example of a known mistake. */
        forbid(id != s->id && match > promises[id].accepted_in[term] &&
                   (is_mistake_known() ||
                    !view_logs_agree(s, subject_server(id), match)),
               before.role == LEADER ? "LDR_3A" : "the State box (leaders)",
               "has a match_index beyond what that follower has accepted in "
               "this term");
    }
    if (s->commit_index > before.commit_index) {
        forbid(!subject_is_quorum(s, holders), "LDR_4",
               "commits an entry that no majority has acknowledged");
        forbid(!has_entry(s, s->commit_index, term), "CM_1",
               "commits an entry of an older term by counting its copies");
    }
}

static void check_safe_step(const struct server *s, const struct event *event,
                            const struct outcome *outcome, bool is_saved)
{
    const struct message *m = &event->message;
    struct promises *own = &promises[s->id];
    const int now = recording->result.events;

    if (event->type == EVENT_RESTART) {
        blame(own->unsaved_since, "PS_1",
              "acts on state that it has not saved, and loses it in a restart");
        return;
    }
    if (is_saved) {
        own->unsaved_since = 0;
    } else if (own->unsaved_since == 0 &&
               (outcome->sent_count > 0 ||
                s->commit_index > before.commit_index)) {
        own->unsaved_since = now;
    }
    forbid(s->current_term < before.current_term, "ALL_2", "lowers its term");
    if (s->current_term > before.current_term) {
        own->forgot_vote_at = 0;
        own->vote_in[s->current_term] = s->role == CANDIDATE ? s->id : NOBODY;
    } else if (before.voted_for != NOBODY && s->voted_for == NOBODY) {
        own->forgot_vote_at = now;
    }
    for (int i = 0; i < outcome->sent_count; i++) {
        check_sent(s, event, &outcome->sent[i]);
    }
    check_log(
        s, m->type == APPEND_ENTRIES && m->term >= s->current_term ? m : NULL);
    if (s->role == LEADER) {
        check_leader(s);
    }
}

static void check_next_index(const struct server *s)
{
    for (int id = 1; s->role == LEADER && id <= s->server_count; id++) {
        forbid(id != s->id && s->next_index[id] < 1,
               before.role == LEADER ? "LDR_3B" : "the State box (leaders)",
               "leaves a next_index below 1");
    }
}

/* ---- Why elections never end --------------------------------------------- */

/* These mistakes explain a stall only if elections still start in its second
 * half. stall.c explains a stall under a lasting leader. */
static int middle_of_stall; /* an event */
static bool has_late_election;

static void check_elections(const struct server *s, const struct event *event,
                            const struct outcome *outcome)
{
    const struct message *m = &event->message;
    const bool has_new_term = s->current_term > before.current_term;

    if (has_new_term && recording->result.events > middle_of_stall) {
        has_late_election = true;
    }
    if (!has_late_election && !is_mistake_known()) {
        return;
    }
    forbid(before.role == LEADER && s->role == CANDIDATE, "FLW_2",
           "starts an election, although it is the leader");
    forbid(s->role == CANDIDATE &&
               subject_is_quorum(s, view_votes(s) | 1 << s->id),
           "CND_2",
           "has the votes of a majority, counting its own, but does not lead");
    if (event->type != EVENT_MESSAGE || m->term != s->current_term) {
        return;
    }
    forbid(m->type == APPEND_ENTRIES && !outcome->timer_reset, "FLW_2",
           "hears from its leader, but does not reset its election timer");
    if (m->type == REQUEST_VOTE && has_new_term && s->voted_for != m->from) {
        forbid(s->voted_for != NOBODY, "ALL_2", "keeps its vote in a new term");
        forbid(outcome->sent_count > 0 && !is_ahead_of_candidate(s, m),
               "RV_2 or UP_1",
               "denies its unused vote to a candidate whose log is up to date");
    }
}

/* ---- Checking a run ------------------------------------------------------ */

static bool is_enabled(enum checks checks)
{
    return recording->setup.mode == (int)checks || is_mistake_known();
}

void story_before_step(int id)
{
    if (recording->result.events == 1) {
        memset(promises, 0, sizeof(promises));
    }
    before = *lockstep_server(id);
}

void story_check_step(const struct event *event, const struct outcome *outcome,
                      bool is_saved)
{
    const struct server *s = subject_server(event->id);

    if (is_enabled(CHECK_SAFE_STEPS) && s->current_term >= 0 &&
        s->current_term <= MAX_CHECKED_TERM) {
        check_safe_step(s, event, outcome, is_saved);
    }
    if (is_enabled(CHECK_NEXT_INDEX)) {
        check_next_index(s);
    }
    if (is_enabled(CHECK_ELECTIONS)) {
        check_elections(s, event, outcome);
    }
}

/* Returns true if other checks stop the run at a mistake. */
static bool fails_sooner(const struct trace *run, enum checks checks)
{
    static struct trace strict;

    run_copy(&strict, run);
    strict.setup.mode = (int)checks;
    run_in_child(&strict);
    return recording->result.blamed != 0;
}

bool subject_find_cause(const struct trace *run)
{
    if (run->setup.mode != CHECK_HARM || run->is_whole_test) {
        return false;
    }
    if (run->result.is_stall) {
        middle_of_stall = (run->result.stage_start + run->result.events) / 2;
        return fails_sooner(run, CHECK_ELECTIONS);
    }
    if (run->result.is_crash) {
        return fails_sooner(run, CHECK_NEXT_INDEX) ||
               fails_sooner(run, CHECK_SAFE_STEPS);
    }
    return fails_sooner(run, CHECK_SAFE_STEPS);
}
