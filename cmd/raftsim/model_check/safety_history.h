/* SPDX-License-Identifier: MIT
 *
 * safety_history.h - what the model checker remembers about past leaders and
 * commits, in order to check the safety properties of Figure 3.
 *
 * A term's details are erased once every server has reached a later term. No
 * check needs them any more, and keeping them would multiply the states to
 * search. */
#ifndef RAFTSIM_MODEL_CHECK_SAFETY_HISTORY_H
#define RAFTSIM_MODEL_CHECK_SAFETY_HISTORY_H

#include "cmd/raftsim/model_check/state_tables.h"

/* The elections and commits that led to a cluster state. This struct must have
 * no padding, because it is compared as raw bytes. */
struct safety_history {
    /* The id of each term's leader, or 0 for none. The id is erased once all
     * servers are in later terms, because the term can then never get a second
     * leader. */
    uint8_t leaders[EXPLORE_MAX_TERMS + 1];
    /* The term in which each log entry was committed. Leaders of later terms
     * must have the entry. Once all servers are past the term, its exact value
     * no longer matters, and it is reset to 0 to shorten the search. */
    uint8_t commit_terms[EXPLORE_MAX_LOG];
    /* The log that each term's leader had when elected. Logs are kept in the
     * table state_tables.logs, so this holds the log's index in that table plus
     * 1, or 0 for none. */
    uint16_t leader_logs[EXPLORE_MAX_TERMS + 1];
    /* The list of all entries committed so far. The list itself is stored in
     * the table state_tables.logs, and this is its position in that table. */
    uint16_t committed;
};

struct safety_histories {
    struct intern bytes;
    uint64_t (*hashes)[EXPLORE_PERMUTATIONS];
    size_t hash_capacity;
    /* A cache that maps a history's id and a term to the id of a reduced
     * history. The reduced history omits who led earlier terms, and other facts
     * that are obsolete once all servers reach that term. */
    uint32_t *cleared;
    size_t cleared_capacity;
};

/* One step of the model checker, in which one server changed state. */
struct explore_server_change {
    /* The state of every server after the change, as indexes into
     * state_tables.servers. */
    const uint32_t *servers;
    /* Which server changed state, as a position in `servers`. */
    size_t server_index;
    /* The state that the server was in before this step of the model checker,
     * as an index into the table of all server states. */
    uint32_t was;
};

/* Creates the record of past leaders and commits for the search's first state,
 * and returns the record's id. The record starts empty, unless a test supplies
 * `initial_history`. */
uint32_t safety_history_initial(struct safety_histories *histories,
                                struct state_tables *tables,
                                const struct safety_history *initial_history);

/* Frees the memory that `histories` owns. */
void safety_history_free(struct safety_histories *histories);

/* Returns the number of bytes that `histories` has allocated. */
size_t safety_history_memory(const struct safety_histories *histories);

/* Checks the safety properties after one server has changed state, and
 * describes any failure in `violation`.
 *
 * `histories` is a table of read-only records, each listing past elections and
 * commits. `number` selects the record from before the change. Returns the
 * number of the record that includes the change. */
uint32_t safety_history_after(struct safety_histories *histories,
                              struct state_tables *tables, uint32_t number,
                              const struct explore_server_change *change,
                              char violation[EXPLORE_VIOLATION_BYTES]);

/* Returns the log index of the last committed client write, or 0 if there is
 * none. */
size_t safety_history_last_write(const struct safety_histories *histories,
                                 const struct state_tables *tables,
                                 uint32_t number);

#endif
