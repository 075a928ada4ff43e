/* SPDX-License-Identifier: MIT
 *
 * timeline.c - moves forwards and backwards through a recorded scenario, and
 * provides the cluster's state at the current event.
 */
#include "cmd/raftsim/recording/timeline.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "cmd/raftsim/cluster/sim_memory.h"
#include "cmd/raftsim/scenario/expect.h"

/* ---- Moving between events ----------------------------------------------- */

/* Returns the cluster's state after the event at `position`. If a Raft core
 * aborted during that event, returns the state before the event. */
static struct cluster_state state_at(const struct recording *recording,
                                     size_t position)
{
    while (position > 0 && (position > recording->event_count ||
                            !recording->events[position - 1].ended)) {
        position--;
    }
    return position == 0 ? recording->set_up
                         : recording->events[position - 1].after;
}

/* Moves to event number `position`, and summarizes its effects for the UI.
 *
 * The array recording->sim_events lists the effects of all events, such as
 * messages sent. The summary skips the array's first `already_shown` elements;
 * pass 0 to skip none. */
static void set_position(struct timeline *timeline, size_t position,
                         size_t already_shown)
{
    const struct recording *recording = timeline->recording;

    timeline->position = position;
    timeline->event_summary = (struct event_summary){0};
    timeline->part = (struct recording_event){0};
    timeline->before = state_at(recording, position > 0 ? position - 1 : 0);
    timeline->now = state_at(recording, position);
    cluster_state_find_messages(timeline->recording, &timeline->now, 0);
    timeline->result = PLAYER_OK;
    timeline->violated = timeline->core_aborted = false;
    if (position > 0 && position <= recording->event_count) {
        timeline->part = recording->events[position - 1];
        /* timeline_advance() can add more ticks to a final `run` command that
         * the user has already seen. Describe only the added ticks. */
        if (already_shown > timeline->part.first) {
            timeline->part.count -= already_shown - timeline->part.first;
            timeline->part.first = already_shown;
        }
        timeline->event_summary =
            event_summary_create(timeline->recording, &timeline->part);
        timeline->core_aborted = !recording->events[position - 1].ended;
    }
    if (position == timeline->last_position) {
        timeline->result = recording->result;
        timeline->failure = recording->error;
        timeline->violated = recording->violated;
    }
}

/* Returns false for commands that only display text or set up the cluster. */
static bool is_event(enum scenario_verb verb)
{
    return verb != SCENARIO_TITLE && verb != SCENARIO_SAY &&
           verb != SCENARIO_MARK && verb != SCENARIO_SERVERS &&
           verb != SCENARIO_OPTIONS && verb != SCENARIO_GIVEN;
}

/* Numbers the events that the user can step through, skipping text and setup
 * commands. Scans the array scenario->events from index `line`, and stores each
 * event's array index in timeline->first_lines. */
static void find_positions(struct timeline *timeline, size_t line)
{
    const struct scenario *scenario = timeline->scenario;

    timeline->first_lines =
        sim_realloc(timeline->first_lines, (scenario->event_capacity + 2) *
                                               sizeof(*timeline->first_lines));
    timeline->first_lines[0] = 0;
    for (; line < scenario->event_count; line++) {
        if (is_event(scenario->events[line].verb)) {
            timeline->first_lines[++timeline->event_count] = line;
            timeline->last_position +=
                line < timeline->recording->played ? 1 : 0;
        }
    }
    timeline->first_lines[timeline->event_count + 1] = scenario->event_count;
    timeline->kept_blocks = timeline->recording->arena.count;
}

void timeline_open(struct timeline *timeline, const struct scenario *scenario)
{
    *timeline = (struct timeline){.scenario = scenario,
                                  .recording = recording_create(scenario)};
    find_positions(timeline, 0);
    set_position(timeline, 0, 0);
}

void timeline_extend(struct timeline *timeline, uint64_t ticks)
{
    const size_t line = timeline->first_lines[timeline->event_count + 1];

    arena_rewind(&timeline->recording->arena, timeline->kept_blocks);
    if (ticks > 0) {
        recording_advance(timeline->recording, ticks);
    }
    recording_play(timeline->recording);
    find_positions(timeline, line);
    set_position(timeline, timeline->last_position, 0);
}

void timeline_close(struct timeline *timeline)
{
    recording_free(timeline->recording);
    free(timeline->first_lines);
}

void timeline_seek(struct timeline *timeline, size_t position)
{
    arena_rewind(&timeline->recording->arena, timeline->kept_blocks);
    set_position(timeline,
                 position < timeline->last_position ? position
                                                    : timeline->last_position,
                 0);
}

void timeline_advance(struct timeline *timeline, uint64_t ticks)
{
    const size_t already_shown = timeline->recording->sim_event_count;

    arena_rewind(&timeline->recording->arena, timeline->kept_blocks);
    recording_advance(timeline->recording, ticks);
    timeline->kept_blocks = timeline->recording->arena.count;
    set_position(timeline, timeline->last_position, already_shown);
}

/* ---- Event search -------------------------------------------------------- */

enum { MAX_CONDITIONS = 8 };

static bool parse_conditions(const struct timeline *timeline, const char *text,
                             struct expect_condition *conditions, size_t *count,
                             const char **problem)
{
    char word[EXPECT_MAX_BYTES];

    *count = 0;
    *problem = "type a condition, such as S1.commit=2";
    while (*(text += strspn(text, " ")) != '\0') {
        const size_t length = strcspn(text, " ");

        if (*count == MAX_CONDITIONS || length >= sizeof(word)) {
            *problem = "too many conditions";
            return false;
        }
        memcpy(word, text, length);
        word[length] = '\0';
        if (!expect_parse(word, timeline->now.server_count, &conditions[*count],
                          problem)) {
            return false;
        }
        if (strcmp(conditions[*count].field, "read") == 0) {
            *problem =
                "`read` is not allowed here; use it in an `expect` command";
            return false;
        }
        (*count)++;
        text += length;
    }
    return *count > 0;
}

static bool holds(const struct cluster *cluster,
                  const struct expect_condition *condition)
{
    for (size_t i = 0; i < cluster->settings.server_count; i++) {
        char actual[EXPECT_MAX_BYTES];

        if (server_set_has(condition->servers, i) &&
            (!expect_actual(cluster, i, condition, "", actual,
                            sizeof(actual)) ||
             !expect_holds(condition, actual))) {
            return false;
        }
    }
    return true;
}

static bool all_hold(const struct cluster *cluster,
                     const struct expect_condition *conditions, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (!holds(cluster, &conditions[i])) {
            return false;
        }
    }
    return true;
}

/* Searches forward for an event that leaves all `conditions` true, such as
 * S1.commit=2. Returns that event's number, or 0 if there is none. */
static size_t find_position(const struct timeline *timeline,
                            const struct expect_condition *conditions,
                            size_t count)
{
    const size_t end = timeline->last_position +
                       (timeline->recording->result == PLAYER_OK ? 1 : 0);
    /* Simulate the scenario again from the start. Testing a condition such as
     * S1.commit=2 needs a running simulation, not a recording. */
    struct player *player = player_create(timeline->scenario);
    struct scenario_error error;
    size_t found = 0;

    for (size_t position = 0; position < end && found == 0; position++) {
        for (size_t i = timeline->first_lines[position];
             i < timeline->first_lines[position + 1]; i++) {
            (void)player_step(player, &error);
        }
        if (position > timeline->position &&
            all_hold(player_cluster(player), conditions, count)) {
            found = position;
        }
    }
    player_destroy(player);
    return found;
}

bool timeline_run_to(struct timeline *timeline, const char *text,
                     const char **problem)
{
    struct expect_condition conditions[MAX_CONDITIONS];
    size_t count;

    if (!parse_conditions(timeline, text, conditions, &count, problem)) {
        return false;
    }
    const size_t position = find_position(timeline, conditions, count);

    if (position > 0) {
        timeline_seek(timeline, position);
    }
    *problem = "no later event meets the condition that you typed";
    return position > 0;
}

/* ---- Functions that read or search the scenario's source lines ----------- */

static void event_text(const struct scenario_event *event, char *text,
                       size_t text_bytes)
{
    size_t length = 0;

    snprintf(text, text_bytes, "%s", scenario_verb_text(event->verb));
    for (size_t i = 0; i < event->word_count; i++) {
        length = strlen(text);
        snprintf(text + length, text_bytes - length, " %s", event->words[i]);
    }
}

char *timeline_event_text(const struct timeline *timeline, size_t position,
                          char *text, size_t text_bytes)
{
    if (position == 0) {
        snprintf(text, text_bytes,
                 "(initial state: no server has started yet)");
    } else {
        event_text(&timeline->scenario->events[timeline->first_lines[position]],
                   text, text_bytes);
    }
    return text;
}

static const char *latest_annotation(const struct timeline *timeline,
                                     enum scenario_verb verb, size_t end)
{
    for (size_t i = end; i > 0; i--) {
        const struct scenario_event *event = &timeline->scenario->events[i - 1];

        if (event->verb == verb) {
            return event->words[0];
        }
    }
    return NULL;
}

const char *timeline_title(const struct timeline *timeline)
{
    return latest_annotation(timeline, SCENARIO_TITLE,
                             timeline->first_lines[timeline->position + 1]);
}

const char *timeline_mark(const struct timeline *timeline)
{
    return latest_annotation(timeline, SCENARIO_MARK,
                             timeline->first_lines[timeline->position]);
}

size_t timeline_source_length(const struct timeline *timeline)
{
    const struct scenario_event *events = timeline->scenario->events;
    const size_t begin = timeline->first_lines[timeline->position];
    size_t end = timeline->result == PLAYER_OK
                     ? timeline->first_lines[timeline->position + 1]
                     : begin;

    while (end > begin && events[end - 1].verb == SCENARIO_MARK) {
        end--;
    }
    return end == 0 ? 0 : events[end - 1].end;
}

bool timeline_has_mark(const struct timeline *timeline, size_t position)
{
    for (size_t i = timeline->first_lines[position];
         i < timeline->first_lines[position + 1]; i++) {
        if (timeline->scenario->events[i].verb == SCENARIO_MARK) {
            return true;
        }
    }
    return false;
}

static bool contains(const char *text, const char *word)
{
    const size_t length = strlen(word);

    for (; *text != '\0'; text++) {
        if (strncasecmp(text, word, length) == 0) {
            return true;
        }
    }
    return false;
}

bool timeline_mentions(const struct timeline *timeline, size_t position,
                       const char *word)
{
    for (size_t i = timeline->first_lines[position];
         i < timeline->first_lines[position + 1]; i++) {
        char text[1024];

        event_text(&timeline->scenario->events[i], text, sizeof(text));
        if (contains(text, word)) {
            return true;
        }
    }
    return false;
}
