/* SPDX-License-Identifier: MIT
 *
 * trace_view.h - lets the terminal UI display traces. A trace records every
 * input to a real server's Raft code, such as messages and ticks.
 *
 * The UI shows one input at a time, with the messages that the server sent in
 * response. It shows no other messages in flight.
 *
 * The servers are named S1, S2, ... in the order of their trace directories.
 * Members without a trace come last.
 *
 * These functions are not thread-safe. */
#ifndef RAFTSIM_TERMINAL_TRACE_VIEW_H
#define RAFTSIM_TERMINAL_TRACE_VIEW_H

#include "cmd/raftsim/replay/replay.h"
#include "cmd/raftsim/terminal/timeline.h"

/* Moves the replay to event number `position`, and fills in *timeline with what
 * the UI needs to draw that event. Zero *timeline before the first call, and
 * free it with timeline_close() after the last. */
void trace_view_seek(struct replay *replay, size_t position,
                     struct timeline *timeline);

/* Prints one line whenever a traced server starts, stops, or changes its role
 * or term. A final line confirms that the replay matched the recorded states,
 * if it did. */
void trace_view_print(struct replay *replay, FILE *out);

#endif
