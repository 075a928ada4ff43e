/* SPDX-License-Identifier: MIT
 *
 * narrate_commit.c - explains in English why a server commits entries, or why a
 * leader cannot yet. */
#include "cmd/narrate/step.h"

typedef unsigned long long ull;

/* Returns the last index that the leader knows to be on a server's disk. */
static raft_index known_match(const struct step *step, raft_server_id id)
{
    const struct server_state_peer *peer =
        server_state_find_peer(step->after, id);

    if (id == step->after->id) {
        return step->after->durable_index;
    }
    if (peer != NULL) {
        return peer->match_index;
    }
    /* This very step has removed the server, perhaps upon its reply. */
    if (handled_message(step, RAFT_APPEND_ENTRIES_RESULT) &&
        step->message->from == id) {
        return step->message->append_entries_result.match_index;
    }
    peer = server_state_find_peer(step->before, id);
    return peer == NULL ? 0 : peer->match_index;
}

/* Returns how many of `voters` the leader knows to have its last committed
 * entry on disk, including the leader itself. */
static size_t count_replicas(const struct step *step, server_set voters)
{
    size_t count = 0;

    for (size_t i = 0; i < SERVER_SET_CAPACITY; i++) {
        count += server_set_has(voters, i) &&
                 known_match(step, i + 1) >= step->after->commit_index;
    }
    return count;
}

/* Writes where the leader knows its last committed entry to be stored, as in
 * "at least 2 of 3 servers". Others may have stored it without its knowledge.
 *
 * The counts use the configuration from before this step. The configuration
 * after it may differ, because a leader that commits C_old,new appends C_new at
 * once. */
static void format_replicas(const struct step *step, char *text, size_t bytes)
{
    const server_set voters = step->before->voters;
    const server_set new_voters = step->before->new_voters;
    const size_t old_count = count_replicas(step, voters);
    const size_t new_count = count_replicas(step, new_voters);
    const bool all_vote = step->before->learners == 0 &&
                          server_set_has(voters, step->sim_event->server_index);

    if (new_voters == 0) {
        snprintf(text, bytes, "%s%zu of %zu %s",
                 old_count < server_set_count(voters) ? "at least " : "",
                 old_count, server_set_count(voters),
                 all_vote ? "servers" : "voters");
    } else if (is_majority(old_count, voters) &&
               is_majority(new_count, new_voters)) {
        snprintf(text, bytes, "majorities of both C_old and C_new");
    } else {
        snprintf(
            text, bytes,
            "at least %zu of %zu servers in C_old, and %zu of %zu in C_new",
            old_count, server_set_count(voters), new_count,
            server_set_count(new_voters));
    }
}

void narrate_commit(const struct step *step)
{
    const struct server_state *after = step->after;
    const raft_index first = step->before->commit_index + 1;
    const raft_index last = after->commit_index;
    char entries[NARRATE_ENTRY_RANGE_BYTES];
    char replicas[SENTENCE_BYTES];

    if (last < first) {
        return;
    }
    if (after->role != SERVER_ROLE_LEADER && !has_rule(step, MB_7, true)) {
        NARRATE(step, SENTENCE_ROUTINE,
                "@ learn(s) that entry %llu is committed.", (ull)last);
        return;
    }
    format_replicas(step, replicas, sizeof(replicas));
    if (last <= after->entry_count &&
        server_state_entry(after, first)->term < after->current_term &&
        server_state_entry(after, last)->term == after->current_term) {
        NARRATE(step, SENTENCE_MAJOR,
                "@ commits entry %llu: it is from the current term and stored "
                "on %s. That also commits %s.",
                (ull)last, replicas,
                narrate_entry_range(first, last - 1, entries));
    } else {
        NARRATE(step, SENTENCE_MAJOR, "@ commits %s: %s stored on %s.",
                narrate_entry_range(first, last, entries),
                first == last ? "it is" : "they are", replicas);
    }
}

void narrate_append_reply(const struct step *step)
{
    const struct server_state *after = step->after;
    const raft_index match = step->message->append_entries_result.match_index;
    const struct server_state_peer *peer =
        server_state_find_peer(step->before, step->message->from);

    if (has_rule(step, LDR_3A, true) && peer != NULL &&
        match > peer->match_index) {
        narration_add(step->narration, SENTENCE_MINOR,
                      (size_t)step->message->from - 1,
                      "S%llu learns that entry %llu is stored on @.",
                      (ull)after->id, (ull)match);
    }
    /* A leader must not commit an entry from an earlier term just because a
     * majority has it. The text below says "does not count as committed" rather
     * than "is not committed", because a previous leader may have committed the
     * entry without this leader knowing. */
    if (has_rule(step, CM_1, false) &&
        after->majority_index > step->before->majority_index) {
        NARRATE(step, SENTENCE_MAJOR,
                "@ does not count entry %llu as committed yet: a majority has "
                "it, but it is from term %llu, not the current term %llu.",
                (ull)after->majority_index,
                (ull)server_state_entry(after, after->majority_index)->term,
                (ull)after->current_term);
    }
}
