/* SPDX-License-Identifier: MIT
 *
 * safety_history.h - what the model checker remembers about the past, in order
 * to check the safety properties of Figure 3:
 * - Who was the leader of each term.
 * - Which log each leader had when elected.
 * - In which term each entry was committed.
 *
 * Once all servers are past a term, it can have no more elections or commits,
 * so its details are erased. States that differ only in those details become
 * equal, which keeps the search small. */
#ifndef RAFTSIM_MODEL_CHECK_SAFETY_HISTORY_H
#define RAFTSIM_MODEL_CHECK_SAFETY_HISTORY_H

#include "cmd/raftsim/model_check/state_tables.h"

/* The elections and commits that led to a cluster state. This struct must have
 * no padding, because it is compared as raw bytes. */
struct safety_history {
    /* For each term, the id of its leader, or 0 if it had none. Used to detect
     * a second leader in the same term. Reset to 0 once all servers are in
     * later terms. */
    uint8_t leaders[EXPLORE_MAX_TERMS + 1];
    /* For each log entry, the term in which it was committed. Used to check
     * that leaders of later terms have the entry. Reset to 0 once all servers
     * are in later terms; the check then still applies to every new leader. */
    uint8_t commit_terms[EXPLORE_MAX_LOG];
    /* For each term, the leader's log at the time of its election. 0 means that
     * no log is recorded. Any other value n refers to log n - 1 in the table
     * state_tables.logs. */
    uint16_t leader_logs[EXPLORE_MAX_TERMS + 1];
    /* The id, in the table state_tables.logs, of the list of all entries
     * committed so far. */
    uint16_t committed;
};

struct safety_histories {
    struct intern bytes;
    uint64_t (*hashes)[EXPLORE_PERMUTATIONS];
    size_t hash_capacity;
    /* Cached results of clear(), which erases obsolete terms from a struct
     * safety_history. There is one element for each pair of arguments: a
     * history's id, and the lowest term of any server. It holds the result + 1,
     * or 0 if not yet computed. */
    uint32_t *cleared;
    size_t cleared_capacity;
};

/* How an event changed one server. A server's state is given as an index into
 * state_tables.servers. */
struct explore_server_change {
    const uint32_t *servers; /* every server's state after the event */
    size_t server_index;     /* the server that changed */
    uint32_t was;            /* that server's state before the event */
};

/* Adds the search's first history (record of past leaders and commits) to the
 * table `histories`. Returns the new history's id. Pass NULL as initial_history
 * to start with an empty history; only tests pass anything else. */
uint32_t safety_history_initial(struct safety_histories *histories,
                                struct state_tables *tables,
                                const struct safety_history *initial_history);

/* Frees the memory that `histories` owns. */
void safety_history_free(struct safety_histories *histories);

/* Returns the number of bytes that `histories` has allocated. */
size_t safety_history_memory(const struct safety_histories *histories);

/* Checks the safety properties after an event has changed one server, and
 * describes any failure in `violation`.
 *
 * Also adds the event to the history of past leaders and commits. Pass the old
 * history's id as `number`. Returns the new history's id. */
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
