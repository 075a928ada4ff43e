/* SPDX-License-Identifier: MIT
 *
 * safety.c - checks the safety properties of Figure 3 after each event in the
 * model checker, taking earlier leaders and commits into account. */
#include "cmd/raftsim/model_check/safety.h"

#include <stdio.h>

/* ---- Log Matching -------------------------------------------------------- */

static bool same_entry(const struct explore_log *a, const struct explore_log *b,
                       size_t i)
{
    return a->terms[i] == b->terms[i] && a->payloads[i] == b->payloads[i];
}

/* Returns the index of an entry at which the two logs violate Log Matching, or
 * 0 if there is none. */
static size_t mismatch(const struct state_tables *tables, uint16_t a_number,
                       uint16_t b_number)
{
    struct explore_log a;
    struct explore_log b;
    bool same = true;

    if (a_number == b_number) {
        return 0;
    }
    state_tables_log(tables, a_number, &a);
    state_tables_log(tables, b_number, &b);
    for (size_t i = 0; i < a.count && i < b.count; i++) {
        same = same && same_entry(&a, &b, i);
        if (a.terms[i] == b.terms[i] && !same) {
            return i + 1;
        }
    }
    return 0;
}

/* Checks Log Matching between `log`, which has just changed, and every server's
 * log, both in memory and on disk. */
void safety_check_log_matching(const struct state_tables *tables,
                               const struct explore_server_change *change,
                               uint16_t log,
                               char violation[EXPLORE_VIOLATION_BYTES])
{
    for (size_t i = 0; i < EXPLORE_SERVERS; i++) {
        const struct explore_server *other =
            &tables->servers[change->servers[i]];
        size_t index = mismatch(tables, log, other->log);

        if (index == 0) {
            index = mismatch(tables, log, other->disk_log);
        }
        if (index != 0) {
            snprintf(violation, EXPLORE_VIOLATION_BYTES,
                     "Fig3:LM: Log Matching is violated: S%zu and S%zu have "
                     "entries with the same term at index %zu, but their logs "
                     "differ up to that entry",
                     change->server_index + 1, i + 1, index);
        }
    }
}

/* ---- Quorums (section 6) ------------------------------------------------- */

static bool is_on_disk(const struct state_tables *tables, uint32_t server,
                       const struct explore_log *log, size_t i)
{
    struct explore_log disk;

    state_tables_log(tables, tables->servers[server].disk_log, &disk);
    /* A leader may count a copy that damage has destroyed in the meantime. The
     * server's vote floor then protects the entry instead; the check of Leader
     * Completeness verifies that it does. */
    return (i < disk.count && same_entry(&disk, log, i)) ||
           log->terms[i] <= tables->servers[server].vote_floor;
}

/* Returns true if the entry is on the disks of a majority of the voters. It
 * counts the voters of C_new if of_new is true, and those of C_old
 * otherwise. */
static bool is_on_majority(const struct state_tables *tables,
                           const uint32_t servers[EXPLORE_SERVERS],
                           const struct raft_config *config, bool of_new,
                           const struct explore_log *log, size_t i)
{
    size_t voters = 0;
    size_t count = 0;

    for (size_t slot = 0; slot < config->member_count; slot++) {
        const struct raft_member *member = &config->members[slot];

        if (of_new ? member->in_new : member->in_old) {
            voters++;
            count += is_on_disk(tables, servers[member->id - 1], log, i);
        }
    }
    return count > voters / 2;
}

static bool agree(const struct state_tables *tables,
                  const uint32_t servers[EXPLORE_SERVERS],
                  const struct raft_config *config,
                  const struct explore_log *log, size_t i)
{
    return is_on_majority(tables, servers, config, false, log, i) &&
           (!config->is_joint ||
            is_on_majority(tables, servers, config, true, log, i));
}

/* Returns the index of the latest configuration entry in the log, or 0 if there
 * is none. */
static size_t latest(const struct explore_log *log)
{
    size_t count = log->count;

    while (count > 0 && log->payloads[count - 1] < STATE_CODEC_FIRST_CONFIG) {
        count--;
    }
    return count;
}

static struct raft_config in_force(const struct state_tables *tables,
                                   const struct explore_log *log)
{
    const size_t count = latest(log);

    return count == 0 ? explore_initial_config(tables->executor.model)
                      : state_codec_decode_config(log->payloads[count - 1]);
}

/* Returns true if entry `i` of `log` is on enough disks for the leader to
 * commit it. */
bool safety_is_on_quorum(const struct state_tables *tables,
                         const struct explore_server_change *change,
                         const struct explore_log *log, size_t i)
{
    const struct explore_server *is =
        &tables->servers[change->servers[change->server_index]];
    struct explore_log was_log;
    struct explore_log is_log;

    state_tables_log(tables, tables->servers[change->was].log, &was_log);
    state_tables_log(tables, is->log, &is_log);

    const struct raft_config before = in_force(tables, &was_log);
    const struct raft_config now = in_force(tables, &is_log);

    /* One event can make a leader both commit entries and switch configuration,
     * in either order. So accept a quorum of its configuration `before` the
     * event, or of the one that it has `now`. */
    return agree(tables, change->servers, &before, log, i) ||
           /* The leader's new configuration counts only for entries that follow
            * its previous configuration entry. The leader had to commit
            * everything up to that entry, under the old configuration, before
            * it could switch. */
           (i >= latest(&was_log) &&
            agree(tables, change->servers, &now, log, i));
}

/* ---- Checks on newly elected leaders and newly committed entries --------- */

void safety_check_new_leader(const struct state_tables *tables,
                             const struct explore_server_change *change,
                             struct safety_history *history,
                             char violation[EXPLORE_VIOLATION_BYTES])
{
    const size_t server_index = change->server_index;
    const struct explore_server *is =
        &tables->servers[change->servers[server_index]];
    struct explore_log log;
    struct explore_log committed;

    if (history->leaders[is->term] == server_index + 1) {
        snprintf(violation, EXPLORE_VIOLATION_BYTES,
                 "Fig3:ES: Election Safety is violated: S%zu won two elections "
                 "in term %u, so it could create two different entries with "
                 "the same index and term",
                 server_index + 1, is->term);
        return;
    }
    if (history->leaders[is->term] != 0) {
        snprintf(violation, EXPLORE_VIOLATION_BYTES,
                 "Fig3:ES: Election Safety is violated: S%u and S%zu were both "
                 "elected leader in term %u",
                 history->leaders[is->term], server_index + 1, is->term);
        return;
    }
    state_tables_log(tables, is->log, &log);
    state_tables_log(tables, history->committed, &committed);
    for (size_t i = 0; i < committed.count; i++) {
        if (history->commit_terms[i] < is->term &&
            (i >= log.count || !same_entry(&log, &committed, i))) {
            snprintf(violation, EXPLORE_VIOLATION_BYTES,
                     "Fig3:LC: Leader Completeness is violated: S%zu is leader "
                     "of term %u but lacks committed entry %zu",
                     server_index + 1, is->term, i + 1);
            return;
        }
    }
    history->leaders[is->term] = (uint8_t)(server_index + 1);
    history->leader_logs[is->term] = (uint16_t)(is->log + 1);
}

/* Checks an entry at the moment when it is first committed. The entry must be
 * on a quorum of disks, and must satisfy Leader Completeness. */
static void check_first_commit(const struct state_tables *tables,
                               const struct explore_server_change *change,
                               struct safety_history *history,
                               const struct explore_log *log, size_t i,
                               char violation[EXPLORE_VIOLATION_BYTES])
{
    const uint8_t in_term =
        tables->servers[change->servers[change->server_index]].term;

    if (!safety_is_on_quorum(tables, change, log, i)) {
        snprintf(violation, EXPLORE_VIOLATION_BYTES,
                 "Fig2:LDR.4: the commit rule (Figure 2 of the paper) is "
                 "violated: S%zu committed entry %zu, although the entry is "
                 "not on a majority of disks",
                 change->server_index + 1, i + 1);
    }
    /* Delayed replies can let a leader commit an entry after a newer leader has
     * been elected. Check that every such newer leader had the entry at its
     * election (Leader Completeness). */
    for (unsigned term = in_term + 1u; term <= EXPLORE_MAX_TERMS; term++) {
        struct explore_log leader;

        if (history->leader_logs[term] == 0) {
            continue;
        }
        state_tables_log(tables, history->leader_logs[term] - 1u, &leader);
        if (i >= leader.count || !same_entry(&leader, log, i)) {
            snprintf(violation, EXPLORE_VIOLATION_BYTES,
                     "Fig3:LC: Leader Completeness is violated: S%u is leader "
                     "of term %u but lacks committed entry %zu",
                     history->leaders[term], term, i + 1);
        }
    }
    history->commit_terms[i] = in_term;
}

void safety_check_commit(const struct state_tables *tables,
                         const struct explore_server_change *change,
                         struct safety_history *history,
                         char violation[EXPLORE_VIOLATION_BYTES])
{
    const uint16_t number =
        tables->servers[change->servers[change->server_index]].committed;
    struct explore_log ours;
    struct explore_log all;

    state_tables_log(tables, number, &ours);
    state_tables_log(tables, history->committed, &all);
    for (size_t i = 0; i < ours.count; i++) {
        if (i >= all.count) {
            check_first_commit(tables, change, history, &ours, i, violation);
        } else if (!same_entry(&ours, &all, i)) {
            snprintf(
                violation, EXPLORE_VIOLATION_BYTES,
                "Fig3:SMS: State Machine Safety is violated: S%zu committed a "
                "different entry at index %zu than other servers did",
                change->server_index + 1, i + 1);
            return;
        }
    }
    if (ours.count > all.count) {
        history->committed = number;
    }
}

/* ---- Membership changes (section 6) -------------------------------------- */

/* Checks that a server's log has at most one uncommitted change to the set of
 * voters. Entries that only add or remove non-voting members are ignored. */
void safety_check_membership_change(const struct state_tables *tables,
                                    const struct explore_server_change *change,
                                    uint16_t committed,
                                    char violation[EXPLORE_VIOLATION_BYTES])
{
    const struct explore_server *is =
        &tables->servers[change->servers[change->server_index]];
    struct explore_log log;
    struct explore_log all;
    const struct raft_config first =
        explore_initial_config(tables->executor.model);
    uint8_t voters = state_codec_encode_config(&first, NULL);
    size_t count = 0;

    state_tables_log(tables, is->log, &log);
    state_tables_log(tables, committed, &all);
    for (size_t i = 0; i < log.count; i++) {
        if (log.payloads[i] >= STATE_CODEC_FIRST_CONFIG) {
            const uint8_t next = state_codec_without_learners(log.payloads[i]);

            count += i >= all.count && next != voters;
            voters = next;
        }
    }
    if (count > 1) {
        snprintf(violation, EXPLORE_VIOLATION_BYTES,
                 "Sec6:MB.6: a rule for membership changes (section 6 of the "
                 "paper) is violated: S%zu has more than one uncommitted "
                 "membership change in its log",
                 change->server_index + 1);
    }
}
