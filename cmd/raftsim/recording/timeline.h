/* SPDX-License-Identifier: MIT
 *
 * timeline.h - a cursor that moves through the events of a scenario, and
 * provides the cluster's state before and after the current event.
 *
 * The cursor's position is an event number, counted from 1. Position 0 is the
 * initial state. Lines that only display text have no position of their own,
 * and count as part of the preceding event.
 *
 * A timeline is not thread-safe. */
#ifndef RAFTSIM_RECORDING_TIMELINE_H
#define RAFTSIM_RECORDING_TIMELINE_H

#include <stdio.h>

#include "cmd/raftsim/recording/event_summary.h"

struct timeline {
    const struct scenario *scenario;
    struct recording *recording;
    size_t event_count; /* the number of events in the scenario */
    /* The number of the last event that was played. It is less than event_count
     * if a failure ended the scenario early. */
    size_t last_position;
    /* Maps an event number, as used for positions, to an index in
     * scenario->events. The two differ because text and setup lines have an
     * index but no event number.
     *
     * The commentary on event n lies between the indexes first_lines[n] and
     * first_lines[n + 1]. */
    size_t *first_lines;
    /* The number of earlier events that the timeline does not hold. Add it to
     * `position` to get the event number that the user sees.
     *
     * It is 0 for a scenario. A replay of real servers holds only the current
     * event, so at event 100 the offset is 99. */
    size_t position_offset;

    size_t position;
    /* How the scenario fails at the current event, or PLAYER_OK if it does not
     * fail there. */
    enum player_result result;
    /* True if the scenario failed on a safety property (Figure 3), or because a
     * server's Raft code aborted. False if only an `expect` line failed. */
    bool violated;
    /* True if a server's Raft code aborted during this event. The event then
     * has no resulting state, so the field `now` repeats the state before the
     * event. */
    bool core_aborted;
    struct scenario_error failure;
    struct cluster_state before;
    struct cluster_state now;
    struct event_summary event_summary;
    /* The effects of the current event that the UI should show, such as
     * messages sent. Normally that is all of them. After timeline_advance()
     * adds ticks to the event, the effects already shown are left out. */
    struct recording_event part;
    /* How many allocations in recording->arena to keep when the user moves to
     * another event. These first allocations hold the recording itself. Later
     * ones hold display data, and are freed. */
    size_t kept_blocks;
};

/* Returns the current event's number as the user sees it. For a scenario, that
 * is simply timeline->position.
 *
 * When a trace of real servers is replayed, the timeline holds only one event
 * at a time. At event 100, timeline->position is 1, but this function returns
 * 100. */
static inline size_t timeline_absolute_position(const struct timeline *timeline)
{
    return timeline->position_offset + timeline->position;
}

/* Plays and records the whole scenario, and then goes to the initial state,
 * before the first event. The scenario must outlive the timeline. Free the
 * timeline with timeline_close(). */
void timeline_open(struct timeline *timeline, const struct scenario *scenario);
void timeline_close(struct timeline *timeline);

/* Goes to event number `position`, but no further than
 * timeline->last_position. */
void timeline_seek(struct timeline *timeline, size_t position);

/* Call this after scenario_extend(). Plays what was added to the scenario, and
 * goes to the end.
 *
 * `ticks` is the number of ticks added to a final `run` command, as reported by
 * scenario_extend(). It is 3 if `run 5 delay=2` became `run 8 delay=2`. */
void timeline_extend(struct timeline *timeline, uint64_t ticks);

/* Continues the scenario's last event, which must be `run N delay=D`, for
 * `ticks` more ticks with the same message delay D.
 *
 * Afterwards, timeline->event_summary describes only the new ticks. */
void timeline_advance(struct timeline *timeline, uint64_t ticks);

/* Moves forward until all `conditions` hold, as in "S1.commit=2 S2.term=3" (see
 * expect.h).
 *
 * If the conditions are invalid or never hold, does not move. It then sets
 * *problem to the reason, and returns false. */
bool timeline_run_to(struct timeline *timeline, const char *conditions,
                     const char **problem);

/* Formats the scenario line of the event at `position`, such as "deliver S1>S2
 * append", or a description of the initial state for position 0. Returns
 * `text`. */
char *timeline_event_text(const struct timeline *timeline, size_t position,
                          char *text, size_t text_bytes);

/* timeline_title() returns the scenario's title. timeline_mark() returns the
 * heading of the current section. Both return NULL if there is none. */
const char *timeline_title(const struct timeline *timeline);
const char *timeline_mark(const struct timeline *timeline);

/* Returns how many bytes of the scenario's text to keep if the user types a
 * command now. The typed command replaces the remaining text.
 *
 * We keep everything through the current event and its commentary, except a
 * trailing section heading. If the current event failed, we keep only the text
 * before it, because nothing after a failure is played. */
size_t timeline_source_length(const struct timeline *timeline);

/* Returns true if a section heading (a `mark` line) follows event number
 * `position` in the scenario. */
bool timeline_has_mark(const struct timeline *timeline, size_t position);

/* Returns true if `word` occurs in the scenario line of event number
 * `position`, or in the headings or commentary that follow that line. The
 * comparison ignores case. */
bool timeline_mentions(const struct timeline *timeline, size_t position,
                       const char *word);

#endif
