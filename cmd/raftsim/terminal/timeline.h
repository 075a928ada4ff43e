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
#ifndef RAFTSIM_TERMINAL_TIMELINE_H
#define RAFTSIM_TERMINAL_TIMELINE_H

#include <stdio.h>

#include "cmd/raftsim/recording/event_summary.h"

struct timeline {
    const struct scenario *scenario;
    struct recording *recording;
    size_t event_count; /* the number of events in the scenario */
    /* The number of the last event that was played. It is less than event_count
     * if a failure ended the scenario early. */
    size_t last_position;
    /* Event number n is scenario->events[first_lines[n]]. The table is needed
     * because that array also holds text and setup lines, which get no number.
     *
     * An event's commentary follows it, up to index first_lines[n + 1]. */
    size_t *first_lines;
    /* Added to `position` to get the event number that the user sees. It is 0
     * for a scenario.
     *
     * When a run of real servers is replayed, the timeline holds only the
     * current event. This is then the number of events before that one. */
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
    /* The current event's effects that the UI should show, such as messages
     * sent. After timeline_advance(), it covers only the newly simulated
     * ticks. */
    struct recording_event part;
    /* The first kept_blocks allocations in recording->arena hold the recording
     * itself. The rest hold display data, and are freed when the user moves to
     * another event. */
    size_t kept_blocks;
};

/* Returns the current event's number as the user sees it. It differs from
 * timeline->position only when a run of real servers is replayed. */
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
 * Pass the `ticks` that scenario_extend() reported. For example, that is 3 if a
 * final `run 5 delay=2` became `run 8 delay=2`. */
void timeline_extend(struct timeline *timeline, uint64_t ticks);

/* Simulates `ticks` more ticks, as if the scenario's last event had lasted
 * longer. Afterwards, timeline->event_summary describes only the new ticks.
 *
 * That event must be `run N delay=D`. The new ticks use its message delay,
 * D. */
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

/* Returns the length of the scenario's text up to the end of the current event
 * and its commentary, without any final section heading. A command that the
 * user types replaces the rest.
 *
 * If the current event failed, the text ends before it, because nothing after a
 * failure is played. */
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
