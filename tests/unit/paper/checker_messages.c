/* SPDX-License-Identifier: MIT
 *
 * checker_messages.c - checks each message that a server sends, and what it
 * does with each that it receives, against Figures 2 and 13.
 */
#include "tests/unit/paper/checker_internal.h"

/* The message that is being handled, and what server_records does not say about
 * its recipient beforehand. */
static struct delivery {
    struct message m;
    bool has_previous, has_last; /* of the entries that a leader names */
    int leader_id;
    int next_index, acked_round; /* for the sender */
    bool is_answered, is_accepted;
} delivery;

static bool is_from_leader(const struct message *m)
{
    return m->type == APPEND_ENTRIES || m->type == INSTALL_SNAPSHOT;
}

int last_covered_by(const struct message *m)
{
    return m->type == INSTALL_SNAPSHOT ? m->snapshot.last_included_index
                                       : m->prev_log_index + m->entry_count;
}

static int last_term_of(const struct message *m)
{
    if (m->type == INSTALL_SNAPSHOT) {
        return m->snapshot.last_included_term;
    }
    return m->entry_count == 0 ? m->prev_log_term
                               : m->entries[m->entry_count - 1].term;
}

static void raise_to(int *highest, int value)
{
    if (value > *highest) {
        *highest = value;
    }
}

void check_delivery(const struct server *s, const struct message *m)
{
    struct term_record *record = &server_records[s->id].this_term;

    delivery = (struct delivery){.m = *m,
                                 .leader_id = s->leader_id,
                                 .next_index = s->next_index[m->from],
                                 .acked_round = s->acked_round[m->from]};
    if (is_from_leader(m)) {
        delivery.has_previous = m->type == INSTALL_SNAPSHOT ||
                                log_has(s, m->prev_log_index, m->prev_log_term);
        delivery.has_last = log_has(s, last_covered_by(m), last_term_of(m));
    }
    if (m->term != s->current_term) {
        return;
    }
    if (m->type == REQUEST_VOTE_REPLY && m->vote_granted) {
        record->votes |= SERVER(m->from);
    } else if (m->type == APPEND_ENTRIES_REPLY && m->success) {
        raise_to(&record->with[m->from].acked_index, last_covered_by(m));
        record->with[m->from].acked_round = m->round;
        record->has_heard |= (members_of(s) & SERVER(m->from)) != 0;
    }
}

/* ---- The term of the message that is being handled ----------------------- */

/* Returns true if MB_8 lets a server ignore the message. */
static bool may_ignore(const struct server *s)
{
    return delivery.m.type == REQUEST_VOTE &&
           (server_records[s->id].role == LEADER ||
            delivery.leader_id != NOBODY);
}

/* A server that knows that its leader is gone may heed a candidate after all:
 * if the candidate's log proves it, or if one of the two was that leader. */
static bool must_ignore(const struct server *s)
{
    const struct server_record *was = &server_records[s->id];

    return may_ignore(s) && delivery.m.last_log_term <= was->term &&
           (was->role == LEADER || (delivery.leader_id != s->id &&
                                    delivery.leader_id != delivery.m.from));
}

/* A solution may drop such a reply unread, as the network might have. */
static bool is_reply_from_non_member(const struct server *s)
{
    return (delivery.m.type == REQUEST_VOTE_REPLY ||
            delivery.m.type == APPEND_ENTRIES_REPLY) &&
           (members_of(s) & SERVER(delivery.m.from)) == 0;
}

static void check_adopted_term(const struct server *s)
{
    const struct server_record *was = &server_records[s->id];
    const struct message *m = &delivery.m;

    if (must_ignore(s)) {
        expect(s->current_term == was->term && s->voted_for == was->voted_for,
               "while a server leads or has a leader_id, it ignores "
               "RequestVote, including its term (MB_8)",
               "S%d was a %s with leader_id %d, but heeds S%d", s->id,
               name_of_role(was->role), delivery.leader_id, m->from);
    }
    if (m->term <= was->term) {
        expect_number("currentTerm", s->current_term, was->term,
                      "only a newer term replaces currentTerm (ALL_2)");
    } else if (s->current_term != was->term ||
               !(may_ignore(s) || is_reply_from_non_member(s))) {
        expect_number(
            "currentTerm", s->current_term, m->term,
            "a server adopts the newer term of any request or reply (ALL_2)");
        expect(s->voted_for == NOBODY || s->voted_for == m->from,
               "a server that adopts a newer term clears votedFor (ALL_2)",
               "votedFor is still %d", s->voted_for);
    }
}

/* ---- Replies that a server sends ----------------------------------------- */

static void check_vote(const struct server *s, bool is_granted)
{
    const struct server_record *was = &server_records[s->id];
    const struct message *m = &delivery.m;
    const bool is_up_to_date = m->last_log_term == was->last_term
                                   ? m->last_log_index >= was->last_index
                                   : m->last_log_term > was->last_term;

    if (m->term < was->term) {
        expect(!is_granted, "a candidate of an older term gets no vote (RV_1)",
               "S%d is in term %d, and grants a request of term %d", s->id,
               was->term, m->term);
    } else if (m->term == was->term && was->voted_for != NOBODY &&
               was->voted_for != m->from) {
        expect(!is_granted, "a server votes for one candidate per term (RV_2)",
               "S%d votes for S%d after S%d", s->id, m->from, was->voted_for);
    } else if (is_granted) {
        expect(is_up_to_date,
               "a candidate's log must be as up to date as the voter's, whose "
               "last entry may be in its snapshot (UP_1, SN_3)",
               "S%d has entry %d of term %d, but votes for a log that ends at "
               "entry %d of term %d",
               s->id, was->last_index, was->last_term, m->last_log_index,
               m->last_log_term);
        expect_number("votedFor", s->voted_for, m->from,
                      "a server remembers its vote (RV_2)");
    } else {
        expect(!is_up_to_date || may_ignore(s),
               "a server votes for any candidate whose log is as up to date as "
               "its own, unless it has voted for another (RV_2, UP_1)",
               "S%d refuses S%d, although votedFor is %d, and its log ends at "
               "entry %d of term %d",
               s->id, m->from, s->voted_for, was->last_index, was->last_term);
    }
}

static void check_success(const struct server *s, bool success)
{
    const struct message *m = &delivery.m;

    if (m->term < s->current_term) {
        expect(!success, "a leader of an older term is rejected (AE_1, IS_1)",
               "S%d is in term %d, and accepts a request of term %d", s->id,
               s->current_term, m->term);
    } else if (m->type == INSTALL_SNAPSHOT) {
        expect(success, "only an older term makes InstallSnapshot fail (IS_1)",
               "S%d rejects a request of its own term", s->id);
    } else {
        expect(success == delivery.has_previous,
               "AppendEntries succeeds if, and only if, the entry before its "
               "new ones is in the follower's log or snapshot (AE_2)",
               "S%d %s entry %d of term %d, but %s the request", s->id,
               success ? "lacks" : "has", m->prev_log_index, m->prev_log_term,
               success ? "accepts" : "rejects");
    }
}

static void check_stored_entries(const struct server *s)
{
    const struct message *m = &delivery.m;
    const bool is_snapshot = m->type == INSTALL_SNAPSHOT;

    if (delivery.has_last) {
        expect_number("the last log index", s->last_index,
                      server_records[s->id].last_index,
                      is_snapshot ? "a follower that has a snapshot's last "
                                    "entry retains the entries after it (IS_6)"
                                  : "a follower that has all of a request's "
                                    "entries leaves its log as it is (AE_3)");
    } else {
        expect_number(
            "the last log index", s->last_index, last_covered_by(m),
            is_snapshot ? "a follower that lacks a snapshot's last entry, or "
                          "has it with another term, discards its log (IS_7)"
                        : "a follower deletes its entries from the first "
                          "conflict on, and appends the new ones (AE_3, AE_4)");
    }
    for (int i = 0; !is_snapshot && i < m->entry_count; i++) {
        const int index = m->prev_log_index + 1 + i;

        expect(SAME(*entry_of(s, index), m->entries[i]),
               "a follower stores each new entry whole, in place of any with "
               "another term (AE_3, AE_4)",
               "log[%d] of S%d is not the request's entry %d",
               index - s->snapshot.last_included_index, s->id, index);
    }
}

static void check_acknowledgement(const struct server *s,
                                  const struct message *reply)
{
    struct server_record *was = &server_records[s->id];
    const struct message *m = &delivery.m;
    const int acked = last_covered_by(reply);

    /* Committed entries match the leader's, so a reply may include them. */
    expect(acked == last_covered_by(m) ||
               (acked > last_covered_by(m) && acked <= s->commit_index),
           "in a successful reply, prev_log_index + entry_count is the last "
           "index that the request covers (FLW_1)",
           "S%d acknowledges entry %d, not %d", s->id, acked,
           last_covered_by(m));
    if (m->type == APPEND_ENTRIES || reply->round != 0) {
        expect_number("the reply's round", reply->round, m->round,
                      "a reply repeats the round of its request (CL_4)");
    }
    if (reply->term > was->acked_term || acked > was->acked) {
        was->acked = acked;
        was->acked_term = reply->term;
    }
}

static void check_saved(const struct server *s, const struct server *disk)
{
    const char *rule = "a server calls persist() before it replies (PS_1)";
    const int last_term = entry_of(s, s->last_index)->term;

    expect_number("currentTerm on disk", disk->current_term, s->current_term,
                  rule);
    expect_number("votedFor on disk", disk->voted_for, s->voted_for, rule);
    expect(log_has(disk, s->last_index, last_term), rule,
           "the disk lacks entry %d of term %d", s->last_index, last_term);
}

static void check_reply(const struct server *s, const struct message *reply)
{
    const struct message *m = &delivery.m;
    const bool is_vote = reply->type == REQUEST_VOTE_REPLY;

    expect(reply->to == m->from &&
               (is_vote ? m->type == REQUEST_VOTE : is_from_leader(m)),
           "a reply matches the type and the sender of its request (FLW_1)",
           "S%d sends S%d %s", s->id, reply->to,
           is_vote ? "a REQUEST_VOTE_REPLY" : "an APPEND_ENTRIES_REPLY");
    delivery.is_answered = true;
    delivery.is_accepted = is_vote ? reply->vote_granted : reply->success;
    check_adopted_term(s);
    if (is_vote) {
        check_vote(s, reply->vote_granted);
        return;
    }
    check_success(s, reply->success);
    if (reply->success) {
        check_stored_entries(s);
        check_acknowledgement(s, reply);
    }
}

/* ---- Requests that a server sends ---------------------------------------- */

static void check_request_vote(const struct server *s, const struct message *m)
{
    const char *rule = "RequestVote describes the candidate's last entry, "
                       "which may be in its snapshot (CND_1, SN_3)";

    expect(
        s->voted_for == s->id,
        "only a candidate sends RequestVote, after voting for itself (CND_1)",
        "S%d sends one as a %s, and votedFor is %d", s->id,
        name_of_role(s->role), s->voted_for);
    expect_number("lastLogIndex", m->last_log_index, s->last_index, rule);
    expect_number("lastLogTerm", m->last_log_term,
                  entry_of(s, s->last_index)->term, rule);
}

static void check_append_entries(const struct server *s,
                                 const struct message *m)
{
    const int prev = m->prev_log_index;
    const int base = s->snapshot.last_included_index;

    expect(prev >= 0 && prev <= s->last_index,
           "nextIndex is between 1 and the last log index + 1: a new leader "
           "sets it for every ID, and replies keep it there (LDR_3)",
           "the request to S%d has prevLogIndex %d, and the log ends at %d",
           m->to, prev, s->last_index);
    expect(prev >= base ||
               (m->entry_count == 0 && log_has(s, prev, m->prev_log_term)),
           "a leader that has discarded a follower's next entry sends "
           "InstallSnapshot (SN_2)",
           "S%d gets AppendEntries after entry %d, but lastIncludedIndex is %d",
           m->to, prev, base);
    expect(log_has(s, prev, m->prev_log_term),
           "a leader sends the term of entry prevLogIndex, which may be the "
           "last of its snapshot (LDR_3, SN_3)",
           "the request to S%d has term %d for entry %d, not term %d", m->to,
           m->prev_log_term, prev, entry_of(s, prev)->term);
    expect(m->entry_count >= 0 && m->entry_count <= MAX_BATCH &&
               prev + m->entry_count <= s->last_index,
           "a leader sends 0 to MAX_BATCH entries of its log (LDR_3)",
           "S%d gets %d after entry %d, and the log ends at %d", m->to,
           m->entry_count, prev, s->last_index);
    for (int i = 0; i < m->entry_count; i++) {
        expect(SAME(m->entries[i], *entry_of(s, prev + 1 + i)),
               "a leader sends whole copies of the entries after prevLogIndex "
               "(LDR_3)",
               "what S%d gets as entry %d is not log[%d]", m->to, prev + 1 + i,
               prev + 1 + i - base);
    }
    /* A lower value will do, if the follower may not be able to use more. */
    expect(m->leader_commit <= s->commit_index &&
               (m->leader_commit >= s->last_applied ||
                m->leader_commit >= s->match_index[m->to] ||
                m->leader_commit >= last_covered_by(m)),
           "a leader sends its commitIndex as leaderCommit (LDR_3)",
           "leaderCommit is %d, not %d", m->leader_commit, s->commit_index);
}

static void check_install_snapshot(const struct server *s,
                                   const struct message *m)
{
    const int index = m->snapshot.last_included_index;

    expect(index >= 0 && index <= s->commit_index,
           "a leader sends a snapshot of committed entries (SN_2)",
           "lastIncludedIndex is %d, but commitIndex is %d", index,
           s->commit_index);
    if (index <= committed_count()) { /* This event's commits come later. */
        check_snapshot(&m->snapshot);
    }
}

void check_sent(const struct server *s, const struct message *m,
                const struct server *disk)
{
    check_log_bounds(s);
    expect((unsigned)m->type <= INSTALL_SNAPSHOT,
           "a message has a type of paper.h", "S%d sends one of type %d", s->id,
           (int)m->type);
    expect(m->term == s->current_term,
           "every request and reply carries its sender's currentTerm (ALL_2)",
           "S%d is in term %d, but sends term %d to S%d", s->id,
           s->current_term, m->term, m->to);
    if (m->type == REQUEST_VOTE) {
        check_request_vote(s, m);
    } else if (is_from_leader(m)) {
        /* A removed leader may announce its last commit as it steps down. */
        expect(s->role == LEADER || server_records[s->id].led_term == m->term,
               "only a term's leader sends AppendEntries or InstallSnapshot "
               "(LDR_1, LDR_3)",
               "S%d sends one as a %s", s->id, name_of_role(s->role));
        if (m->type == APPEND_ENTRIES) {
            check_append_entries(s, m);
        } else {
            check_install_snapshot(s, m);
        }
        record_leader_request(m);
    } else {
        check_reply(s, m);
        check_saved(s, disk);
    }
}

/* ---- The state in which a message leaves its recipient ------------------- */

/* Checks a leader's record of the message's sender. */
static void check_progress(const struct server *s, const struct message *m)
{
    const int old_match = server_records[s->id].match_index[m->from];
    const int match = s->match_index[m->from];
    const int round = s->acked_round[m->from];
    const bool is_reply =
        m->type == APPEND_ENTRIES_REPLY && m->term == s->current_term;

    if (!(members_of(s) & SERVER(m->from))) {
        return;
    }
    expect(
        match >= old_match,
        "matchIndex never falls during a term, even for a late reply (LDR_3A)",
        "matchIndex[S%d] falls from %d to %d", m->from, old_match, match);
    expect(round <= delivery.acked_round ||
               (is_reply && m->success && round <= m->round),
           "acked_round rises only to the round of a successful reply of the "
           "current term (CL_4)",
           "acked_round[S%d] rises to %d in term %d, for a %s with round %d "
           "and term %d",
           m->from, round, s->current_term,
           m->success ? "success" : "rejection", m->round, m->term);
    if (is_reply) {
        check_reply_is_used(s, m,
                            match != old_match ||
                                s->next_index[m->from] != delivery.next_index);
    }
}

static void check_role(const struct server *s, bool follows)
{
    const struct server_record *was = &server_records[s->id];
    const struct message *m = &delivery.m;

    if (s->current_term > was->term) {
        expect_role(
            s, FOLLOWER,
            "a server that sees a newer term becomes a follower (ALL_2)");
    } else if (follows) {
        expect_role(s, FOLLOWER,
                    "a candidate follows the leader of its term (CND_3)");
    } else if (m->term < was->term) {
        expect(s->role == was->role || !(members_of(s) & SERVER(s->id)),
               "a request or reply of an older term changes nothing (AE_1, "
               "RV_1, IS_1, CND_2)",
               "one of term %d makes S%d a %s in term %d", m->term, s->id,
               name_of_role(s->role), was->term);
    } else if (was->role == FOLLOWER) {
        expect_role(s, FOLLOWER, "only a candidate counts votes (CND_2)");
    }
    if (follows) {
        expect_number("leader_id", s->leader_id, m->from,
                      "every request of the current leader sets leader_id, "
                      "even a rejected one (MB_8)");
    } else {
        expect(s->leader_id != m->from || delivery.leader_id == m->from,
               "only a request of the current leader sets leader_id (MB_8)",
               "S%d sets it to %d", s->id, m->from);
    }
}

/* A leader has no use for its timer. A candidate may reset it as its role
 * changes. */
static void check_timer(const struct server *s, bool follows, bool is_reset)
{
    const enum role role = server_records[s->id].role;

    if (follows || delivery.is_accepted) {
        expect(is_reset || role == LEADER,
               follows ? "every request of the current leader resets the "
                         "election timer, even a rejected one (FLW_2)"
                       : "granting a vote resets the election timer (FLW_2)",
               "S%d does not call reset_election_timer()", s->id);
    } else {
        expect(!is_reset || role != FOLLOWER,
               "a follower resets its election timer only for the current "
               "leader, or when it grants a vote (FLW_2)",
               "S%d calls reset_election_timer()", s->id);
    }
}

static void check_follower_commit(const struct server *s,
                                  const struct message *m)
{
    struct server_record *was = &server_records[s->id];
    const int end = last_covered_by(m);

    if (!delivery.is_accepted) {
        expect_number("commitIndex", s->commit_index, was->commit_index,
                      "a rejected request commits nothing (AE_1, AE_2, IS_1)");
    } else if (m->type == INSTALL_SNAPSHOT) {
        expect(end <= was->commit_index ||
                   (s->commit_index == end && s->last_applied == end),
               "a follower loads a snapshot of entries that it has not "
               "applied, even if it retains its log (IS_8)",
               "commitIndex is %d and lastApplied is %d, but the snapshot ends "
               "at %d",
               s->commit_index, s->last_applied, end);
    } else {
        const int limit = m->leader_commit < end ? m->leader_commit : end;

        expect(s->commit_index <= was->commit_index || s->commit_index <= limit,
               "a follower commits only up to leaderCommit, and up to the "
               "request's last entry (AE_5)",
               "those are %d and %d, but S%d commits entry %d",
               m->leader_commit, end, s->id, s->commit_index);
        raise_to(&was->told_to_commit, limit);
    }
}

void check_handled(const struct server *s, bool has_reset_timer)
{
    const struct message *m = &delivery.m;
    const bool follows = is_from_leader(m) && m->term == s->current_term;

    check_log_bounds(s);
    check_adopted_term(s);
    check_role(s, follows);
    check_timer(s, follows, has_reset_timer);
    if (is_from_leader(m)) {
        expect(delivery.is_answered,
               "a leader's request always gets a reply, even if it is outdated "
               "or from a non-member (FLW_1)",
               "S%d sends none to S%d", s->id, m->from);
    }
    if (s->role == LEADER && server_records[s->id].role == LEADER) {
        check_progress(s, m);
    } else if (is_from_leader(m)) {
        check_follower_commit(s, m);
    }
}
