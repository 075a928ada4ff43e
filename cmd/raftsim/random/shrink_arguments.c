/* SPDX-License-Identifier: MIT
 *
 * shrink_arguments.c - makes a failing scenario easier to read by simplifying
 * its commands. It drops optional arguments and lowers numbers. It also
 * replaces `tick` commands with `timeout`, which expires a server's election
 * timer at once. */
#include <stdlib.h>
#include <string.h>

#include "cmd/raftsim/cluster/sim_memory.h"
#include "cmd/raftsim/random/shrink_internal.h"
#include "cmd/raftsim/scenario/parse_words.h"
#include "cmd/raftsim/scenario/player.h"

/* Starts a new attempt by copying the shortest failing scenario so far into
 * shrink->candidate. Returns the copy's event at `position`, for the caller to
 * modify. */
static struct scenario_event *edit_candidate(struct shrink *shrink,
                                             size_t position)
{
    shrink_begin_candidate(shrink);
    return &shrink->candidate[position];
}

static char *make_word(struct shrink *shrink, const char *name, uint64_t number)
{
    char text[48];

    snprintf(text, sizeof(text), "%s%llu", name, (unsigned long long)number);
    shrink->words = sim_grow(shrink->words, shrink->word_count,
                             &shrink->word_capacity, sizeof(*shrink->words));
    shrink->words[shrink->word_count] = sim_copy(text, strlen(text) + 1);
    return shrink->words[shrink->word_count++];
}

/* ---- Time ---------------------------------------------------------------- */

static bool is_tick_of_one(const struct scenario_event *event)
{
    size_t position;

    return event->verb == SCENARIO_TICK && event->word_count > 0 &&
           word_to_server(event->words[0], CLUSTER_MAX_SERVERS, &position);
}

static void convert_to_timeout(struct scenario_event *event)
{
    if (is_tick_of_one(event)) {
        event->verb = SCENARIO_TIMEOUT;
        event->word_count = 1;
    }
}

static void note_election(void *self, const struct sim_event *h)
{
    for (size_t i = 0; i < h->rule_count; i++) {
        const enum raft_rule rule = h->rules[i].rule;

        **(bool **)self = **(bool **)self || rule == CND_1 || rule == PV_1;
    }
}

/* Replays the shortest failing scenario so far, and returns an array that says
 * for each event whether it started an election. The caller must free the
 * array. */
static bool *find_elections(const struct shrink *shrink)
{
    const struct scenario scenario = shrink_result(shrink);
    bool *started_election = sim_calloc(shrink->best_count, sizeof(bool));
    bool *now = started_election;
    struct player *player = player_create(&scenario);
    struct scenario_error error;

    player_set_listener(player, &(struct player_listener){
                                    .self = &now, .on_event = note_election});
    for (; now < started_election + shrink->best_count; now++) {
        (void)player_step(player, &error);
    }
    player_destroy(player);
    return started_election;
}

/* Makes a failing scenario easier to shorten. If a server's election timer
 * expires during a `tick` command, replaces that command with `timeout`. A
 * `timeout` expires the timer at once, so the ticks that led up to it can be
 * deleted later. */
void shrink_prepare(struct shrink *shrink)
{
    const size_t count = shrink->best_count;
    bool *started_election = find_elections(shrink);

    shrink_begin_candidate(shrink);
    for (size_t i = 0; i < count; i++) {
        if (started_election[i]) {
            convert_to_timeout(&shrink->candidate[i]);
        }
    }
    if (!shrink_try(shrink)) {
        /* Converting all the chosen `tick` commands to `timeout` at once hid
         * the bug, so that attempt was discarded. Convert them one at a time
         * instead, and keep each change that still shows the bug. */
        for (size_t i = count; i-- > 0 && shrink->best_count == count;) {
            if (started_election[i] && shrink->events_left > 0) {
                convert_to_timeout(edit_candidate(shrink, i));
                (void)shrink_try(shrink);
            }
        }
    }
    free(started_election);
}

/* Returns the number of ticks in a tick command: 5 for "tick S1 5", 1 for "tick
 * S1". */
static uint64_t ticks_of(const struct scenario_event *event)
{
    uint64_t ticks = 1;

    return event->word_count > 1 && word_to_number(event->words[1], &ticks)
               ? ticks
               : 1;
}

/* Tries to combine the `tick` command at `position` with the same server's next
 * one. For example, "tick S1 2" and "tick S1 3" become "tick S1 5". */
static bool merge_ticks(struct shrink *shrink, size_t position)
{
    const struct scenario_event *event = &shrink->best[position];

    for (size_t i = position + 1; i < shrink->best_count; i++) {
        const struct scenario_event *next = &shrink->best[i];

        if (is_tick_of_one(next) &&
            strcmp(next->words[0], event->words[0]) == 0) {
            const uint64_t sum = ticks_of(event) + ticks_of(next);

            shrink->omitted[position] = true;
            struct scenario_event *both = edit_candidate(shrink, i - 1);

            both->word_count = 2;
            both->words[1] = make_word(shrink, "", sum);
            return shrink_try(shrink);
        }
    }
    return false;
}

/* ---- Arguments ----------------------------------------------------------- */

static bool drop_word(struct shrink *shrink, size_t position, size_t word)
{
    struct scenario_event *event = edit_candidate(shrink, position);

    if (word == 0 || event->word_count == scenario_min_words(event->verb)) {
        return false;
    }
    event->word_count--;
    memmove(event->words + word, event->words + word + 1,
            (event->word_count - word) * sizeof(event->words[0]));
    return shrink_try(shrink);
}

/* Tries to lower a numeric argument while keeping the scenario failing. Tries
 * half the value, and if that does not work, one less than the value. For 9,
 * that is 4 and then 8. */
static bool lower_number(struct shrink *shrink, size_t position, size_t word)
{
    const char *text = shrink->best[position].words[word];
    const char *name = word_option_value(text, "nth") == NULL ? "" : "nth=";
    uint64_t number;

    if (!word_to_number(text + strlen(name), &number) || number < 2) {
        return false;
    }
    edit_candidate(shrink, position)->words[word] =
        make_word(shrink, name, number / 2);
    if (shrink_try(shrink)) {
        return true;
    }
    edit_candidate(shrink, position)->words[word] =
        make_word(shrink, name, number - 1);
    return shrink_try(shrink);
}

static bool simplify(struct shrink *shrink, size_t position)
{
    const size_t count = shrink->best_count;
    bool any = false;

    if (is_tick_of_one(&shrink->best[position])) {
        if (merge_ticks(shrink, position)) {
            return true;
        }
        convert_to_timeout(edit_candidate(shrink, position));
        if (shrink_try(shrink)) {
            return true;
        }
    }
    for (size_t word = shrink->best[position].word_count;
         word-- > 0 && shrink->best_count == count;) {
        if (drop_word(shrink, position, word)) {
            any = true;
            continue;
        }
        while (shrink->best_count == count && shrink->events_left > 0 &&
               lower_number(shrink, position, word)) {
            any = true;
        }
    }
    return any;
}

bool shrink_simplify(struct shrink *shrink)
{
    bool any = false;

    for (size_t position = 0;
         position < shrink->best_count && shrink->events_left > 0; position++) {
        any = simplify(shrink, position) || any;
    }
    return any;
}
