/* SPDX-License-Identifier: MIT
 *
 * search.c - breadth-first search of all states of a model. */
#include "cmd/raftsim/model_check/search.h"

#include <stdlib.h>
#include <string.h>

#include "cmd/raftsim/cluster/sim_memory.h"
#include "raft/base/check.h"

enum { BLOCK = 1 << 16, INITIAL_BUCKETS = 1 << 12, PROGRESS = 1 << 16 };

/* ---- States -------------------------------------------------------------- */

const struct explore_state *search_state(const struct explore_search *search,
                                         size_t number)
{
    return &search->blocks[number / BLOCK][number % BLOCK];
}

static void add_state(struct explore_search *search,
                      const struct explore_state *state)
{
    const size_t number = search->state_count++;

    if (number == search->block_count * BLOCK) {
        search->blocks =
            sim_grow(search->blocks, search->block_count,
                     &search->block_capacity, sizeof(struct explore_state *));
        search->blocks[search->block_count++] =
            sim_calloc(BLOCK, sizeof(*state));
    }
    search->blocks[number / BLOCK][number % BLOCK] = *state;
}

/* ---- Detecting visited states -------------------------------------------- */

static uint64_t renamed_key(const struct explore_search *search,
                            const struct explore_state *state, size_t renaming)
{
    const struct state_tables *tables = &search->tables;
    uint64_t sum = search->histories.hashes[state->history][renaming];

    for (size_t i = 0; i < EXPLORE_SERVERS; i++) {
        sum += tables->servers[state->servers[i]].hashes[renaming];
    }
    for (size_t i = 0;
         i < EXPLORE_MAX_IN_FLIGHT && state->messages[i] != EXPLORE_NO_MESSAGE;
         i++) {
        sum += tables->messages[state->messages[i]].hashes[renaming];
    }
    return sum;
}

/* Returns a hash by which the search recognizes states that it has already
 * visited. The hash is never 0. */
static uint64_t key_of(const struct explore_search *search,
                       const struct explore_state *state)
{
    const bool alone =
        search->no_symmetry || explore_changes_members(search->model);
    const size_t renamings = alone ? 1 : EXPLORE_PERMUTATIONS;
    const uint64_t used = explore_mix(
        1 + ((uint64_t)state->entries | (uint64_t)state->crashes << 8 |
             (uint64_t)state->duplicates << 16 |
             (uint64_t)state->heartbeats << 24 | (uint64_t)state->reads << 32 |
             (uint64_t)state->changes << 40 | (uint64_t)state->snapshots << 48 |
             (uint64_t)state->damages << 56));
    uint64_t key = 0;

    /* Hash the state under each renaming of the servers, and add up the hashes.
     * States that differ only in server ids then get equal sums. Taking the
     * minimum instead of the sum would also work, but minimums cluster at low
     * values and collide more often. */
    for (size_t i = 0; i < renamings; i++) {
        key += explore_mix(used + renamed_key(search, state, i));
    }
    return key == 0 ? 1 : key;
}

static size_t find_bucket(const uint64_t *keys, size_t bucket_count,
                          uint64_t key)
{
    size_t bucket = (size_t)key & (bucket_count - 1);

    while (keys[bucket] != 0 && keys[bucket] != key) {
        bucket = (bucket + 1) & (bucket_count - 1);
    }
    return bucket;
}

static void grow_buckets(struct explore_search *search)
{
    const size_t count =
        search->bucket_count == 0 ? INITIAL_BUCKETS : 2 * search->bucket_count;
    uint64_t *keys = sim_calloc(count, sizeof(*keys));

    for (size_t i = 0; i < search->bucket_count; i++) {
        if (search->keys[i] != 0) {
            keys[find_bucket(keys, count, search->keys[i])] = search->keys[i];
        }
    }
    free(search->keys);
    search->keys = keys;
    search->bucket_count = count;
}

/* Adds the state to the visited set. Returns false if it was already there. */
static bool is_new_state(struct explore_search *search,
                         const struct explore_state *state)
{
    const uint64_t key = key_of(search, state);

    if (4 * (search->state_count + 1) > 3 * search->bucket_count) {
        grow_buckets(search);
    }
    const size_t bucket = find_bucket(search->keys, search->bucket_count, key);

    if (search->keys[bucket] == key) {
        return false;
    }
    search->keys[bucket] = key;
    return true;
}

/* ---- The search ---------------------------------------------------------- */

static bool visit(void *self, const struct explore_event *event,
                  const struct explore_state *next, const char *violation)
{
    struct explore_search *search = self;

    search->transition_count++;
    if (violation[0] != '\0') {
        search->violation_event = *event;
        memcpy(search->violation, violation, sizeof(search->violation));
        return false;
    }
    if (is_new_state(search, next)) {
        add_state(search, next);
    }
    return true;
}

size_t search_memory(const struct explore_search *search)
{
    return search->block_count * BLOCK * sizeof(struct explore_state) +
           search->bucket_count * sizeof(uint64_t) +
           state_tables_memory(&search->tables) +
           safety_history_memory(&search->histories);
}

/* Returns true if the search can continue within its memory limit. */
static bool has_memory(const struct explore_search *search)
{
    /* Growing the hash table briefly needs memory for both the old table and a
     * new one of twice the size. */
    const bool grows =
        4 * (search->state_count + BLOCK) > 3 * search->bucket_count;

    return search_memory(search) +
               (grows ? 2 * search->bucket_count * sizeof(uint64_t) : 0) <
           search->max_bytes;
}

struct explore_search *search_create(const struct explore_model *model,
                                     size_t max_bytes)
{
    struct explore_search *search = sim_calloc(1, sizeof(*search));

    raft_assert(model->terms <= EXPLORE_MAX_TERMS);
    raft_assert(model->in_flight <= EXPLORE_MAX_IN_FLIGHT);
    search->model = model;
    search->max_bytes = max_bytes;
    search->tables.executor.model = model;
    return search;
}

void search_free(struct explore_search *search)
{
    state_tables_free(&search->tables);
    safety_history_free(&search->histories);
    for (size_t i = 0; i < search->block_count; i++) {
        free(search->blocks[i]);
    }
    free(search->blocks);
    free(search->keys);
    free(search);
}

/* Adds the initial state, in which all servers have just started. */
static void add_first_state(struct explore_search *search)
{
    struct explore_state state = {0};

    memset(state.messages, 0xff, sizeof(state.messages));
    state.history = safety_history_initial(&search->histories, &search->tables,
                                           search->initial_history);
    for (size_t i = 0; i < EXPLORE_SERVERS && search->violation[0] == '\0';
         i++) {
        state.servers[i] = state_tables_initial_server(&search->tables, i + 1);
        memcpy(search->violation, search->tables.executor.violation,
               sizeof(search->violation));
    }
    (void)is_new_state(search, &state);
    add_state(search, &state);
}

void search_run(struct explore_search *search,
                void (*progress)(const struct explore_search *search))
{
    size_t level_end;

    add_first_state(search);
    level_end = search->state_count;
    for (size_t at = 0;
         at < search->state_count && search->violation[0] == '\0'; at++) {
        struct explore_state from = *search_state(search, at);

        if (at == level_end) {
            search->depth++;
            level_end = search->state_count;
        }
        /* Each successor state starts as a copy of `from`. Setting the parent
         * here therefore sets it for all successors. */
        from.parent = (uint32_t)at;
        search->violation_state = (uint32_t)at;
        if (!explore_successors(search, &from, visit, search)) {
            search->depth++;
            return;
        }
        if (at % PROGRESS == 0 && progress != NULL) {
            progress(search);
        }
        if (!has_memory(search)) {
            search->stopped = true;
            return;
        }
    }
}
