/* SPDX-License-Identifier: MIT
 *
 * safety_history.c - records the past leaders and commits that the safety
 * checks need, and forgets those that no longer matter. */
#include "cmd/raftsim/model_check/safety_history.h"

#include <stdlib.h>
#include <string.h>

#include "cmd/raftsim/cluster/sim_memory.h"
#include "cmd/raftsim/model_check/safety.h"
#include "raft/base/check.h"

enum { SEED_HISTORY = 3, TERM_COUNT = EXPLORE_MAX_TERMS + 2 };

/* ---- Past leaders and commits -------------------------------------------- */

static void note_hashes(struct safety_histories *histories, uint32_t number,
                        const struct safety_history *history)
{
    for (size_t i = 0; i < EXPLORE_PERMUTATIONS; i++) {
        struct safety_history renamed = *history;

        for (size_t term = 0; term <= EXPLORE_MAX_TERMS; term++) {
            renamed.leaders[term] =
                (uint8_t)explore_permutations[i][history->leaders[term]];
        }
        histories->hashes[number][i] = explore_hash(
            (const uint8_t *)&renamed, sizeof(renamed), SEED_HISTORY);
    }
}

static uint32_t number_of(struct safety_histories *histories,
                          const struct safety_history *history)
{
    const size_t count = histories->bytes.count;
    bool is_new;
    const uint32_t number = intern_add(
        &histories->bytes, (const uint8_t *)history, sizeof(*history), &is_new);

    if (is_new) {
        histories->hashes =
            sim_grow(histories->hashes, count, &histories->hash_capacity,
                     sizeof(*histories->hashes));
        for (size_t i = 0; i < TERM_COUNT; i++) {
            histories->cleared = sim_grow(
                histories->cleared, count * TERM_COUNT + i,
                &histories->cleared_capacity, sizeof(*histories->cleared));
            histories->cleared[count * TERM_COUNT + i] = 0;
        }
        note_hashes(histories, number, history);
    }
    return number;
}

static void read_history(const struct safety_histories *histories,
                         uint32_t number, struct safety_history *history)
{
    size_t byte_count;

    memcpy(history, intern_bytes(&histories->bytes, number, &byte_count),
           sizeof(*history));
}

uint32_t safety_history_initial(struct safety_histories *histories,
                                struct state_tables *tables,
                                const struct safety_history *initial_history)
{
    const struct explore_log empty = {0};
    struct safety_history history = {.leaders = {0}};

    if (initial_history != NULL) {
        history = *initial_history;
    }
    history.committed = state_tables_log_number(tables, &empty);

    return number_of(histories, &history);
}

void safety_history_free(struct safety_histories *histories)
{
    intern_free(&histories->bytes);
    free(histories->hashes);
    free(histories->cleared);
}

size_t safety_history_memory(const struct safety_histories *histories)
{
    return intern_memory(&histories->bytes) +
           histories->hash_capacity * sizeof(*histories->hashes) +
           histories->cleared_capacity * sizeof(*histories->cleared);
}

/* ---- Forgetting old terms ------------------------------------------------ */

/* Returns the lowest current term among all servers. Terms on disk count too,
 * because a crash takes a server back to the term on its disk. */
static uint8_t lowest_term(const struct state_tables *tables,
                           const uint32_t servers[EXPLORE_SERVERS])
{
    uint8_t lowest = UINT8_MAX;

    for (size_t i = 0; i < EXPLORE_SERVERS; i++) {
        const struct explore_server *server = &tables->servers[servers[i]];
        const uint8_t term =
            server->term < server->disk_term ? server->term : server->disk_term;

        lowest = term < lowest ? term : lowest;
    }
    return lowest;
}

static uint32_t clear(struct safety_histories *histories, uint32_t number,
                      uint8_t lowest)
{
    struct safety_history history;

    read_history(histories, number, &history);
    for (size_t term = 0; term <= EXPLORE_MAX_TERMS; term++) {
        if (term < lowest) {
            /* The Election Safety check needs a term's leader only to detect a
             * second one. Every server has left this term, so no second leader
             * can be elected in it. */
            history.leaders[term] = 0;
        }
        if (term <= lowest) {
            /* Suppose that `term` is 3. Delayed replies could let the leader of
             * term 2 commit an entry after term 3's election. We saved the log
             * of term 3's leader to check that it had that entry. Once all
             * servers have reached term 3, no such commit can happen. */
            history.leader_logs[term] = 0;
        }
    }
    for (size_t i = 0; i < EXPLORE_MAX_LOG; i++) {
        if (history.commit_terms[i] < lowest) {
            /* Only leaders of terms after an entry's commit term must have the
             * entry. All servers are now in such terms, so every future leader
             * must have it. A commit term of 0 says the same. */
            history.commit_terms[i] = 0;
        }
    }
    return number_of(histories, &history);
}

/* Takes the history with id `number`, and erases the details that no check
 * needs once every server has reached term `lowest`. Returns the resulting
 * history's id. Results are cached, because this runs after every event. */
static uint32_t cleared(struct safety_histories *histories, uint32_t number,
                        uint8_t lowest)
{
    const size_t cache_index = number * (size_t)TERM_COUNT + lowest;

    raft_assert(lowest < TERM_COUNT);
    /* The cache holds the result of clear() plus 1, so that 0 can mean "not
     * computed yet". */
    if (histories->cleared[cache_index] == 0) {
        const uint32_t after = clear(histories, number, lowest);

        /* Keep the temporary variable `after`. clear() may reallocate the
         * cache, and in `cache[i] = clear()`, C may compute the address of
         * cache[i] first. */
        histories->cleared[cache_index] = after + 1;
    }
    return histories->cleared[cache_index] - 1;
}

static uint16_t committed_by(const struct safety_histories *histories,
                             uint32_t number)
{
    struct safety_history history;

    read_history(histories, number, &history);
    return history.committed;
}

uint32_t safety_history_after(struct safety_histories *histories,
                              struct state_tables *tables, uint32_t number,
                              const struct explore_server_change *change,
                              char violation[EXPLORE_VIOLATION_BYTES])
{
    const struct explore_server *was = &tables->servers[change->was];
    const struct explore_server *is =
        &tables->servers[change->servers[change->server_index]];
    const bool elected = is->role == RAFT_LEADER &&
                         (was->role != RAFT_LEADER || was->term != is->term);
    const bool commits =
        is->role != EXPLORE_DOWN && is->committed != was->committed;

    if (is->log != was->log) {
        safety_check_log_matching(tables, change, is->log, violation);
    }
    if (is->disk_log != was->disk_log) {
        safety_check_log_matching(tables, change, is->disk_log, violation);
    }
    if (elected || commits) {
        struct safety_history history;

        read_history(histories, number, &history);
        if (commits) {
            safety_check_commit(tables, change, &history, violation);
        }
        if (elected) {
            safety_check_new_leader(tables, change, &history, violation);
        }
        number = number_of(histories, &history);
    }
    if (is->log != was->log) {
        safety_check_membership_change(
            tables, change, committed_by(histories, number), violation);
    }
    return cleared(histories, number, lowest_term(tables, change->servers));
}

size_t safety_history_last_write(const struct safety_histories *histories,
                                 const struct state_tables *tables,
                                 uint32_t number)
{
    struct safety_history history;
    struct explore_log log;

    read_history(histories, number, &history);
    state_tables_log(tables, history.committed, &log);
    while (log.count > 0 &&
           !state_codec_is_command(log.payloads[log.count - 1])) {
        /* This entry is a no-op or a configuration. Keep searching backward for
         * the last client write. */
        log.count--;
    }
    return log.count;
}
