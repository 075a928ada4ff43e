/* SPDX-License-Identifier: MIT
 *
 * checker_messages.c - checks the messages that servers send. A server must
 * save its term, vote or entries to disk before it reports them in a message.
 * It may vote at most once per term. */
#include "cmd/raftsim/cluster/checker_internal.h"
#include "cmd/raftsim/cluster/sim_memory.h"

typedef unsigned long long ull;

static void see_vote(struct checker *checker, raft_server_id voter,
                     raft_term term, raft_server_id candidate_id)
{
    struct seen_votes *seen = &checker->votes[voter];

    checker->check_counts[ES]++;
    for (size_t i = seen->count; i-- > 0;) {
        if (seen->votes[i].term != term) {
            continue;
        }
        if (seen->votes[i].candidate_id != candidate_id &&
            !checker->allow_votes) {
            checker_fail(checker, "Fig3:ES",
                         "S%llu voted for S%llu and for S%llu in term %llu",
                         (ull)voter, (ull)seen->votes[i].candidate_id,
                         (ull)candidate_id, (ull)term);
        }
        return;
    }
    seen->votes = sim_grow(seen->votes, seen->count, &seen->capacity,
                           sizeof(*seen->votes));
    seen->votes[seen->count++] = (struct seen_vote){term, candidate_id};
}

/* Returns the server that the sender votes for with this message, or
 * RAFT_NO_SERVER if the message is not a vote. A RequestVote implies that the
 * candidate votes for itself. PreVote requests and replies are not votes. */
static raft_server_id vote_in(const struct raft_message *m)
{
    if (m->type == RAFT_REQUEST_VOTE && !m->request_vote.pre_vote) {
        return m->from;
    }
    if (m->type == RAFT_REQUEST_VOTE_RESULT &&
        m->request_vote_result.vote_granted &&
        !m->request_vote_result.pre_vote) {
        return m->to;
    }
    return RAFT_NO_SERVER;
}

static bool is_reply(const struct raft_message *m)
{
    return m->type == RAFT_REQUEST_VOTE_RESULT ||
           m->type == RAFT_APPEND_ENTRIES_RESULT ||
           m->type == RAFT_INSTALL_SNAPSHOT_RESULT;
}

/* Returns true if the entries that an AppendEntries reply acknowledges are on
 * the follower's disk. */
static bool acknowledged_is_on_disk(const struct sim_disk *disk,
                                    const struct raft *core,
                                    const struct raft_message *m)
{
    const raft_index match = m->append_entries_result.match_index;
    const raft_index last = sim_disk_last_index(disk);
    struct raft_status status;

    if (match <= disk->snapshot.meta.last_index || match > last ||
        core == NULL) {
        return match <= last || match <= disk->snapshot.meta.last_index;
    }
    raft_status(core, &status);
    if (status.current_term != m->term) {
        /* The follower has entered a newer term since it created this reply. A
         * newer leader may have overwritten the entries that the reply
         * acknowledges. Their absence from disk would prove nothing, so let the
         * reply pass. */
        return true;
    }
    const struct raft_entry *entry = raft_entry_at(core, match);

    return entry != NULL && sim_disk_has(disk, match, entry->term);
}

const char *checker_missing_on_disk(const struct sim_disk *disk,
                                    const struct raft *core,
                                    const struct raft_message *m)
{
    const raft_server_id vote = vote_in(m);

    if (m->needs_write > disk->done) {
        return "the message depends on a term, vote or log change that was not "
               "yet on the sender's disk";
    }
    if (disk->current_term > m->term) {
        /* The sender has moved to a newer term since it created this message.
         * In that term, it may have voted again, or a new leader may have
         * replaced its entries. So its disk can no longer be compared with the
         * message. */
        return NULL;
    }
    if ((is_reply(m) || vote != RAFT_NO_SERVER) &&
        disk->current_term < m->term) {
        return "the message carries a term that is not on the sender's disk";
    }
    if (vote != RAFT_NO_SERVER && disk->voted_for != vote) {
        return "the sender has not saved its vote to disk";
    }
    if (m->type == RAFT_APPEND_ENTRIES_RESULT &&
        m->append_entries_result.success &&
        !acknowledged_is_on_disk(disk, core, m)) {
        return "the sender acknowledged entries that it has not saved to disk";
    }
    if (m->type == RAFT_INSTALL_SNAPSHOT_RESULT &&
        m->install_snapshot_result.installed &&
        m->install_snapshot_result.last_included_index >
            disk->snapshot.meta.last_index &&
        m->install_snapshot_result.last_included_index >
            sim_disk_last_index(disk)) {
        return "the sender acknowledged a snapshot that it has not saved to "
               "disk";
    }
    return NULL;
}

/* Returns the message's receiver if it is running and is the leader of the
 * message's term; otherwise NULL. */
static const struct checked_server *leader_of(const struct checker *checker,
                                              const struct raft_message *m)
{
    for (size_t i = 0; i < CHECKER_MAX_SERVERS; i++) {
        const struct checked_server *server = &checker->servers[i];

        if (server->id == m->to && server->core != NULL &&
            server->role == RAFT_LEADER && server->current_term == m->term) {
            return server;
        }
    }
    return NULL;
}

/* Checks a follower's claim that its log equals the leader's up to match_index.
 * Comparing the terms at that index is enough, because Log Matching covers the
 * earlier entries. */
static void check_match(struct checker *checker,
                        const struct checked_server *follower,
                        const struct raft_message *m)
{
    const struct raft_append_entries_result *result = &m->append_entries_result;
    const struct checked_server *leader = leader_of(checker, m);

    if (!result->success || result->match_index == 0 || leader == NULL ||
        follower->current_term != m->term) {
        return;
    }
    const raft_term follower_term =
        checker_term_at(checker, follower->core, result->match_index);
    const raft_term leader_term =
        checker_term_at(checker, leader->core, result->match_index);

    if (follower_term == 0 || leader_term == 0 ||
        follower_term != leader_term) {
        checker_fail(checker, "Fig2:LDR.3a",
                     "S%llu says that its log matches S%llu's up to entry "
                     "%llu, but the logs differ",
                     (ull)m->from, (ull)m->to, (ull)result->match_index);
    }
}

/* Checks that a follower's disk holds the entry at index `match`, as the leader
 * believes. The check is skipped if the follower's term is above the leader's,
 * because a newer leader may have replaced the entry. */
void checker_see_match(struct checker *checker,
                       const struct checked_server *leader, raft_term term,
                       size_t slot, raft_index match)
{
    const raft_server_id id = raft_config_of(leader->core)->members[slot].id;
    const struct sim_disk *disk = checker_disk_of(checker, id);
    const raft_term match_term = checker_term_at(checker, leader->core, match);

    if (disk == NULL || disk->current_term > term) {
        return;
    }
    if (match_term == 0 || !sim_disk_protects(disk, match, match_term)) {
        checker_fail(checker, "Fig2:LDR.3a",
                     "S%llu counts S%llu as having stored entry %llu, but the "
                     "entry is not on that server's disk",
                     (ull)leader->id, (ull)id, (ull)match);
    }
}

void checker_send(struct checker *checker, size_t server_index,
                  const struct raft_message *message)
{
    const struct checked_server *server = &checker->servers[server_index];
    const raft_server_id vote = vote_in(message);

    if (server->disk != NULL) {
        const char *missing =
            checker_missing_on_disk(server->disk, server->core, message);

        if (missing != NULL) {
            checker_fail(checker, "Fig2:PS.1",
                         "S%llu sent a message to S%llu, but %s",
                         (ull)message->from, (ull)message->to, missing);
        }
    }
    if (vote != RAFT_NO_SERVER) {
        see_vote(checker, message->from, message->term, vote);
    }
    if (message->type == RAFT_APPEND_ENTRIES_RESULT) {
        check_match(checker, server, message);
    }
}
