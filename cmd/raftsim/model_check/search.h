/* SPDX-License-Identifier: MIT
 *
 * search.h - the model checker's breadth-first search of all reachable states.
 * It finds the shortest sequence of events that violates a safety property.
 *
 * To understand the model checker, read model.h (the limits), successors.c (the
 * possible events), executor.h (running an event) and safety.c (the
 * properties). The state_* files and safety_history.h mainly save time and
 * memory.
 *
 * The search recognizes visited states by a 64-bit hash. Among 10^7 states, the
 * chance of a collision is about 1 in 400,000. */
#ifndef RAFTSIM_MODEL_CHECK_SEARCH_H
#define RAFTSIM_MODEL_CHECK_SEARCH_H

#include "cmd/raftsim/model_check/safety_history.h"

enum { EXPLORE_NO_MESSAGE = UINT16_MAX };

/* One state of the whole cluster. It must have no padding, because states are
 * compared as bytes. */
struct explore_state {
    uint32_t servers[EXPLORE_SERVERS];
    uint32_t history;
    /* The messages in flight, as sorted indexes into the table of distinct
     * messages. Unused elements hold EXPLORE_NO_MESSAGE. */
    uint16_t messages[EXPLORE_MAX_IN_FLIGHT];
    /* The number of client writes so far. This counter and those below let the
     * search enforce the model's limit on each kind of event (model.h). */
    uint8_t entries;
    uint8_t crashes;
    uint8_t duplicates;
    uint8_t heartbeats;
    uint8_t reads;
    uint8_t changes;
    uint8_t snapshots;
    uint8_t damages;
    /* The index of the state from which the search reached this one. */
    uint32_t parent;
};

enum explore_event_type {
    EXPLORE_AT_SERVER = 1, /* a server handles an event */
    EXPLORE_DROP,
    EXPLORE_DUPLICATE
};

struct explore_event {
    enum explore_event_type type;
    size_t server_index; /* for EXPLORE_AT_SERVER: the server that acts */
    /* Identifies what happens. If the top bit is clear, this is the index in
     * state_tables.messages of the message that is delivered, lost or
     * duplicated. Other events, such as timeouts, are encoded by
     * EXPLORE_EVENT(), which sets the top bit. */
    uint32_t event;
    /* An index into the table state_tables.servers, which gives the server's
     * state after the event. Unused if the event drops or duplicates a
     * message. */
    uint32_t to;
    size_t sent_count;
    /* The messages that the server sends, as indexes into
     * state_tables.messages. */
    const uint16_t *sent;
    /* The simulated network has limited room, so some outgoing messages may be
     * dropped. Bit i is set if message sent[i] was not dropped. */
    uint32_t kept;
};

struct explore_search {
    const struct explore_model *model;
    size_t max_bytes;
    /* The search normally merges states that differ only by swapped server ids.
     * Tests set this flag to turn that merging off. Merging is always off if
     * the cluster changes membership, because log entries then contain server
     * ids. */
    bool no_symmetry;
    /* Normally NULL. A test can make up past elections here, by giving each
     * winner and its log. The safety checks then act as if those elections had
     * happened. */
    const struct safety_history *initial_history;
    struct state_tables tables;
    struct safety_histories histories;

    /* All states in order of discovery, allocated in fixed-size blocks. */
    struct explore_state **blocks;
    size_t block_count;
    size_t block_capacity;
    size_t state_count;
    /* The hashes of all visited states, in an open-addressing hash set. 0 marks
     * an empty bucket. */
    uint64_t *keys;
    size_t bucket_count;

    uint64_t transition_count;
    uint32_t depth; /* current depth, in events from the initial state */
    /* The next three fields describe the safety violation that the search
     * found: the last state before it, the event that caused it, and a message
     * for the user. The message is "" if no violation was found. */
    uint32_t violation_state;
    struct explore_event violation_event;
    char violation[EXPLORE_VIOLATION_BYTES];
    bool stopped; /* true if the search hit its memory limit */
};

/* Called for each possible event, with the resulting state in `next`.
 * `violation` describes the property that the event violates, or is empty.
 * Returns true to continue with the next event. */
typedef bool explore_visitor(void *self, const struct explore_event *event,
                             const struct explore_state *next,
                             const char *violation);

/* Calls `visit` for every event that is possible in the state `from`. Returns
 * false if the visitor stopped the enumeration. */
bool explore_successors(struct explore_search *search,
                        const struct explore_state *from,
                        explore_visitor *visit, void *self);

/* Creates a search that stops if it needs more than max_bytes of memory. The
 * model must outlive the search. Free the result with search_free(). */
struct explore_search *search_create(const struct explore_model *model,
                                     size_t max_bytes);
void search_free(struct explore_search *search);

/* Searches until all states are visited, a violation is found, or the memory
 * limit is reached. Calls `progress` periodically unless it is NULL. */
void search_run(struct explore_search *search,
                void (*progress)(const struct explore_search *search));

/* Returns the state at this index, in order of discovery. The search owns the
 * returned state. */
const struct explore_state *search_state(const struct explore_search *search,
                                         size_t number);

/* Returns roughly how many bytes the search has allocated. */
size_t search_memory(const struct explore_search *search);

#endif
