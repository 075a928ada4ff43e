/* SPDX-License-Identifier: MIT
 *
 * trace_view.h - lets the terminal UI display traces. A trace records every
 * input to a real server's Raft code, such as messages and ticks.
 *
 * These functions are not thread-safe. */
#ifndef RAFTSIM_TERMINAL_TRACE_VIEW_H
#define RAFTSIM_TERMINAL_TRACE_VIEW_H

#include "cmd/raftsim/recording/timeline.h"
#include "cmd/raftsim/replay/replay.h"

/* In the UI, the traced servers are named S1, S2 and so on, in the order of
 * their trace directories. Cluster members without a trace come last. */

/* Moves the replay to event number `position`, and fills in *timeline, from
 * which the UI draws the screen. The timeline holds only that one event, so
 * messages sent during earlier events are not shown.
 *
 * The caller must set *timeline to all zeros before the first call, and free it
 * with timeline_close() after the last. */
void trace_view_seek(struct replay *replay, size_t position,
                     struct timeline *timeline);

/* Prints one line whenever a traced server starts, stops, or changes its role
 * or term. A final line confirms that the replay matched the recorded states,
 * if it did. */
void trace_view_print(struct replay *replay, FILE *out);

#endif
