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

/* ---- History table ------------------------------------------------------- */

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

/* Trims the record of past leaders and commits that has id `number`. Erases the
 * details that no safety check needs once every server has reached term
 * `lowest`. Returns the id of the trimmed record. */
static uint32_t clear(struct safety_histories *histories, uint32_t number,
                      uint8_t lowest)
{
    struct safety_history history;

    read_history(histories, number, &history);
    for (size_t term = 0; term <= EXPLORE_MAX_TERMS; term++) {
        if (term < lowest) {
            /* Forget who led this term. The Election Safety check needed that
             * only to detect a second leader. Every server has left the term,
             * so no second leader can be elected in it. */
            history.leaders[term] = 0;
        }
        if (term <= lowest) {
            /* Forget the log that this term's leader had when elected. We saved
             * it to check Leader Completeness, in case delayed replies let an
             * older leader commit an entry afterwards. No server is in an older
             * term any more, so that cannot happen. */
            history.leader_logs[term] = 0;
        }
    }
    for (size_t i = 0; i < EXPLORE_MAX_LOG; i++) {
        if (history.commit_terms[i] < lowest) {
            /* Forget the term in which this entry was committed. All servers
             * are past that term, so every future leader must have the entry
             * (Leader Completeness). Storing term 0 keeps that requirement,
             * because every leader's term is above 0. */
            history.commit_terms[i] = 0;
        }
    }
    return number_of(histories, &history);
}

/* A cached version of clear(), which erases outdated leaders and commits from
 * the record with id `number`. Returns the id of the trimmed record. The cache
 * matters because this runs after every event. */
static uint32_t cleared(struct safety_histories *histories, uint32_t number,
                        uint8_t lowest)
{
    const size_t cache_index = number * (size_t)TERM_COUNT + lowest;

    raft_assert(lowest < TERM_COUNT);
    /* Trim this record of past leaders and commits, unless the cache already
     * has the trimmed record's id. The cache stores each id plus 1, so that 0
     * can mean "not computed yet". */
    if (histories->cleared[cache_index] == 0) {
        const uint32_t after = clear(histories, number, lowest);

        /* Do not merge this assignment with the call to clear() above. That
         * call may reallocate histories->cleared, and C may compute the address
         * on the left side first. */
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
    struct explore_log log;

    state_tables_log(tables, committed_by(histories, number), &log);
    while (log.count > 0 &&
           !state_codec_is_command(log.payloads[log.count - 1])) {
        /* This entry is a no-op or a configuration. Keep searching backward for
         * the last client write. */
        log.count--;
    }
    return log.count;
}
