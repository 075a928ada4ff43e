/* SPDX-License-Identifier: MIT
 *
 * checker_duties.c - notices when a server keeps leaving something undone. The
 * cluster would stall in the end, but a stall does not name the missing step.
 */
#include "tests/unit/paper/checker_internal.h"

/* How many chances in a row a leader gets to do something. */
enum { CHANCES = 5 };

/* Counts a missed chance if a duty is due. Returns false after the last one. */
static bool is_in_time(int *missed, bool is_due)
{
    *missed = is_due ? *missed + 1 : 0;
    return *missed < CHANCES;
}

/* ---- Elections ----------------------------------------------------------- */

void check_campaign(const struct server *s, int asked,
                    const struct server *disk)
{
    struct server_record *was = &server_records[s->id];
    const struct config c = config_of(s, was->last_index);
    const int voters = c.phase == JOINT ? c.c_old | c.c_new : c.c_old;
    const int missing = voters & ~asked & ~SERVER(s->id);

    if (was->role == LEADER) {
        expect_number("currentTerm", s->current_term, was->term,
                      "a leader starts no election (FLW_2, CND_4)");
        /* It may step down here, for lack of replies (CheckQuorum). */
        was->role = s->role;
        return;
    }
    if (s->current_term == was->term) {
        expect(!(voters & SERVER(s->id)),
               "a server that has a vote in its latest configuration starts an "
               "election in a new term (CND_1, MB_1)",
               "S%d stays in term %d, although the voters are {%s}", s->id,
               was->term, names_of(voters));
        return;
    }
    expect(
        (asked & ~(c.c_old | c.c_new)) == 0,
        "a candidate asks only the servers of its latest configuration (MB_1)",
        "S%d also asks {%s}", s->id, names_of(asked & ~(c.c_old | c.c_new)));
    expect(
        missing == 0 || s->role == LEADER,
        "a candidate asks all voters of its latest configuration (CND_1, MB_1)",
        "S%d needs %s, but does not ask {%s}", s->id, describe_quorum(c),
        names_of(missing));
    expect(asked == 0 || (disk->current_term == s->current_term &&
                          disk->voted_for == s->id),
           "a candidate saves its term and its vote for itself (CND_1, PS_1)",
           "the disk has term %d and votedFor %d", disk->current_term,
           disk->voted_for);
}

/* ---- Replication --------------------------------------------------------- */

void record_leader_request(const struct message *m)
{
    struct exchange *x = &server_records[m->from].this_term.with[m->to];

    x->is_snapshot = m->type == INSTALL_SNAPSHOT;
    x->end = last_covered_by(m);
    x->prev = x->is_snapshot ? x->end : m->prev_log_index;
    x->is_answered = false;
    x->silent_heartbeats = 0;
}

/* Returns the rule that a leader breaks if it keeps repeating a request to
 * which it gets this successful reply. */
static const char *rule_for_success(const struct server *s,
                                    const struct message *m)
{
    const int next = s->next_index[m->from];

    if (next < 1) {
        return "nextIndex is at least 1: a new leader sets it for every ID up "
               "to MAX_SERVERS, and no rejection lowers it to 0 (LDR_3, "
               "LDR_3B)";
    }
    if (next > last_covered_by(m) &&
        s->match_index[m->from] >= last_covered_by(m)) {
        return "a leader sends the entries from nextIndex on, and a snapshot "
               "only if it has discarded the first of them (LDR_3, SN_2)";
    }
    return "after a successful reply, matchIndex is its last index, and "
           "nextIndex is beyond that (LDR_3A)";
}

/* A leader may ignore late and duplicated replies, so only the first reply that
 * fits its latest request counts. */
void check_reply_is_used(const struct server *s, const struct message *m,
                         bool has_moved)
{
    struct exchange *x = &server_records[s->id].this_term.with[m->from];
    const int match = s->match_index[m->from];

    if (has_moved || match == s->last_index) {
        x->ignored_replies = 0;
        return;
    }
    if (x->is_answered || m->prev_log_index != x->prev) {
        return;
    }
    if (m->success && last_covered_by(m) == x->end &&
        (x->is_snapshot || x->end > x->prev)) {
        x->is_answered = true;
        expect(is_in_time(&x->ignored_replies, true), rule_for_success(s, m),
               "S%d keeps acknowledging %s up to %d, but matchIndex stays %d, "
               "and nextIndex %d",
               m->from, x->is_snapshot ? "a snapshot" : "entries", x->end,
               match, s->next_index[m->from]);
    } else if (!m->success && !x->is_snapshot && x->prev > match) {
        x->is_answered = true;
        expect(is_in_time(&x->ignored_replies, true),
               "a rejection lowers nextIndex, if necessary into the leader's "
               "snapshot (LDR_3B)",
               "S%d keeps rejecting prevLogIndex %d, but nextIndex stays %d",
               m->from, x->prev, s->next_index[m->from]);
    }
}

static void check_recipients(const struct server *s, struct term_record *record)
{
    const int followers = members_of(s) & ~SERVER(s->id);

    for (int id = 1; id <= SERVERS; id++) {
        expect(is_in_time(&record->with[id].silent_heartbeats,
                          followers & SERVER(id)),
               "a leader keeps sending requests to all servers in both sets of "
               "its latest configuration (LDR_1, MB_1, MB_3)",
               "S%d gets none for %d heartbeats; its nextIndex is %d", id,
               CHANCES - 1, s->next_index[id]);
    }
}

/* ---- Commitment, changes and reads --------------------------------------- */

/* Returns the set of servers that a leader knows to have its whole log. */
static int caught_up(const struct server *s)
{
    int set = SERVER(s->id);

    for (int id = 1; id <= SERVERS; id++) {
        set |= (s->match_index[id] >= s->last_index) << id;
    }
    return set;
}

static void check_commits(const struct server *s, struct term_record *record)
{
    const struct config c = config_of(s, s->last_index);
    const bool is_due = s->commit_index < s->last_index &&
                        log_has(s, s->last_index, s->current_term) &&
                        decides(c, caught_up(s));

    expect(is_in_time(&record->commit_delay, is_due),
           "a leader commits an entry of its term once a quorum has it, which "
           "can be the leader alone (LDR_4, MB_5)",
           "entry %d needs %s, and {%s} have it, but commitIndex stays %d",
           s->last_index, describe_quorum(c), names_of(caught_up(s)),
           s->commit_index);
}

/* Returns the rule for the step of a change that is due, or NULL. */
static const char *due_step(const struct server *s)
{
    const struct config c = config_of(s, s->last_index);

    if (s->last_index - s->snapshot.last_included_index == MAX_LOG ||
        !log_has(s, s->commit_index, s->current_term)) {
        return NULL;
    }
    for (int i = s->commit_index + 1; i <= s->last_index; i++) {
        if (entry_of(s, i)->type == CONFIGURATION) {
            return NULL;
        }
    }
    if (c.phase == CATCHING_UP && (c.c_new & ~c.c_old & ~caught_up(s)) == 0) {
        return "a leader appends C_old,new once the servers that are only in "
               "C_new have caught up, and may be one of them itself (MB_3)";
    }
    if (c.phase == JOINT) {
        return "a leader appends C_new once C_old,new is committed, even if "
               "that is from an earlier term or in its snapshot (MB_6)";
    }
    if (c.phase == STABLE && !(c.c_new & SERVER(s->id))) {
        return "a leader outside C_new steps down once C_new is committed "
               "(MB_7)";
    }
    return NULL;
}

static void check_change(const struct server *s, struct term_record *record)
{
    const char *rule = due_step(s);
    const bool has_appended = s->last_index > server_records[s->id].last_index;

    expect(is_in_time(&record->change_delay, rule != NULL && !has_appended),
           rule,
           "S%d has not after %d heartbeats, although its configuration is "
           "committed, and {%s} have its whole log",
           s->id, CHANCES, names_of(caught_up(s)));
}

static void check_reads(const struct server *s, struct term_record *record)
{
    int waiting = 0, acked = SERVER(s->id), unrecorded = 0;

    for (int client = 1; client <= MAX_CLIENTS; client++) {
        const struct pending_read read = s->reads[client];

        if (read.serial > 0 && read.round > 0 && read.round <= s->round) {
            waiting = client;
        }
    }
    for (int id = 1; id <= SERVERS; id++) {
        if (record->with[id].acked_round >= s->round) {
            acked |= SERVER(id);
            unrecorded |= (s->acked_round[id] < s->round) << id;
        }
    }
    const bool is_due = waiting != 0 && s->last_applied == s->last_index &&
                        log_has(s, s->last_applied, s->current_term) &&
                        decides(config_of(s, s->last_index), acked);
    const bool is_late = !is_in_time(&record->read_delay, is_due);

    expect(!is_late || unrecorded == 0,
           "a leader records the round of every successful reply, even one "
           "that acknowledges no new entry (CL_4)",
           "a read still waits: {%s} acknowledged round %d, but acked_round is "
           "lower",
           names_of(unrecorded), s->round);
    expect(!is_late,
           "a leader answers a read once it has applied an entry of its term "
           "(CL_5), and a quorum has acknowledged the read's round or a later "
           "one (CL_4)",
           "client %d still waits for round %d, although {%s} have "
           "acknowledged round %d, and entry %d of this term is %s",
           waiting, s->reads[waiting].round, names_of(acked), s->round,
           s->last_applied,
           s->last_applied == s->snapshot.last_included_index
               ? "the last of the snapshot"
               : "applied");
}

void check_heartbeat(const struct server *s)
{
    struct server_record *was = &server_records[s->id];
    struct term_record *record = &was->this_term;

    check_indexes(s);
    expect(s->commit_index >= was->told_to_commit,
           "AppendEntries raises commitIndex to leaderCommit or to its last "
           "entry, whichever is lower (AE_5)",
           "an earlier request should have committed entry %d, but commitIndex "
           "is still %d",
           was->told_to_commit, s->commit_index);
    expect(s->last_applied >= was->commit_index,
           "a server applies all entries that it commits, at the latest by its "
           "next heartbeat timeout (ALL_1)",
           "an earlier event committed entry %d, but lastApplied is still %d",
           was->commit_index, s->last_applied);
    if (s->role != LEADER) {
        return;
    }
    check_recipients(s, record);
    /* A leader may do the rest on either a heartbeat or a reply. */
    if (record->has_heard || members_of(s) == SERVER(s->id)) {
        check_commits(s, record);
        check_change(s, record);
    }
    /* A read that is waiting when the last follower is removed may be left for
     * the client to retry. */
    if (record->has_heard) {
        check_reads(s, record);
    }
    record->has_heard = false;
}
