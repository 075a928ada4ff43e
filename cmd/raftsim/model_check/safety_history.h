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
     * must have the entry. The value 0 means that every future leader must have
     * it. */
    uint8_t commit_terms[EXPLORE_MAX_LOG];
    /* For each term, the id of the log that its leader had when elected. The
     * value n stands for item n - 1 of state_tables.logs, and 0 for none. */
    uint16_t leader_logs[EXPLORE_MAX_TERMS + 1];
    /* The position in state_tables.logs where the cluster's committed entries
     * are stored. */
    uint16_t committed;
};

struct safety_histories {
    struct intern bytes;
    uint64_t (*hashes)[EXPLORE_PERMUTATIONS];
    size_t hash_capacity;
    /* A cache of the results of clear() in safety_history.c, which forgets
     * elections and commits from old terms. It saves redoing that work after
     * every event. Each element is a result plus 1, or 0 if not yet
     * computed. */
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
 * The checks need a record of past elections and commits, and `number` is its
 * id. Returns the id of an updated copy of that record. */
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
