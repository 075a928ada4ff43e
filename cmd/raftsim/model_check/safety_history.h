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
     * later terms must have the entry. Once all servers are in later terms,
     * that means every future leader, so the term is reset to 0. */
    uint8_t commit_terms[EXPLORE_MAX_LOG];
    /* For each term, 1 + an index into the table state_tables.logs, or 0 for
     * none. The table holds the log that the term's leader had when elected. */
    uint16_t leader_logs[EXPLORE_MAX_TERMS + 1];
    /* An index into the table state_tables.logs. The log stored there holds all
     * entries committed so far. */
    uint16_t committed;
};

/* A table of every distinct history that the model checker has seen. A
 * history's index in the table serves as its id. */
struct safety_histories {
    struct intern bytes;
    uint64_t (*hashes)[EXPLORE_PERMUTATIONS];
    size_t hash_capacity;
    /* After every event, the model checker forgets the leaders and commit terms
     * that no safety check needs any more. This array caches the results; see
     * cleared() in safety_history.c. */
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
    /* The changed server's complete state before this step. The array
     * state_tables.servers lists every server state seen so far, and this is an
     * index into it. */
    uint32_t was;
};

/* Stores the record of past elections and commits that the search starts with,
 * and returns its id in `histories`. The record is empty if `initial_history`
 * is NULL. Its log of committed entries always starts empty. */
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
 * The checks need a record of earlier elections and commits. `number` is that
 * record's id in `histories`. Returns the id of the updated record. */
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
