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
    /* For each committed entry, the term in which it was committed. Leaders of
     * higher terms must have the entry (Leader Completeness).
     *
     * Once all servers are past that term, it is replaced by 0, which means
     * "every future leader must have the entry". */
    uint8_t commit_terms[EXPLORE_MAX_LOG];
    /* For each term, the log that its leader had when elected. Each log is
     * given as 1 + its position in the table state_tables.logs; 0 means
     * none. */
    uint16_t leader_logs[EXPLORE_MAX_TERMS + 1];
    /* All entries committed so far. They are stored as one log in the table
     * state_tables.logs, and this is that log's position in the table. */
    uint16_t committed;
};

/* A history is a record of the elections and commits that led to a cluster
 * state. This table holds every distinct history that the model checker has
 * seen. A history's position in the table serves as its id. */
struct safety_histories {
    struct intern bytes;
    uint64_t (*hashes)[EXPLORE_PERMUTATIONS];
    size_t hash_capacity;
    /* After every event, the model checker trims its record of past leaders and
     * commits to what the safety checks still need. This cache maps a record's
     * id and the servers' lowest term to the trimmed record's id. See cleared()
     * in safety_history.c. */
    uint32_t *cleared;
    size_t cleared_capacity;
};

/* One step of the model checker, in which one server changed state. */
struct explore_server_change {
    /* Each server's state after this step of the model checker. A state is
     * identified by its position in state_tables.servers. */
    const uint32_t *servers;
    /* Which server changed state, as a position in `servers`. */
    size_t server_index;
    /* Identifies the state that the server was in before it changed. This is a
     * position in state_tables.servers, which lists every server state seen so
     * far. */
    uint32_t was;
};

/* Creates the record of past elections and commits that the search starts with.
 * Adds the record to `histories`, and returns the record's id.
 *
 * If `initial_history` is NULL, the record is empty. Otherwise it is a copy of
 * `initial_history`, with made-up past leaders for example. Either way, it
 * starts with no committed entries. */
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
 * `histories` holds records of past elections and commits. Pass the id of the
 * record from before the change as `number`. Returns the id of the record after
 * the change. */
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
