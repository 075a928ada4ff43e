/* SPDX-License-Identifier: MIT
 *
 * abridge.h - cuts a recording down to what a student needs to read. */
#ifndef RAFTSIM_DRAW_RUN_ABRIDGE_H
#define RAFTSIM_DRAW_RUN_ABRIDGE_H

#include "cmd/raftsim/recording/recording.h"

/* Removes the heartbeats and repeated messages that change nothing, and the
 * middle of each long event. Hides the events in which nothing is left, the
 * `expect` lines of a run that ignores their failures, and the beginning of a
 * long run. Returns the number of events in that beginning.
 *
 * Afterwards, the recording is good only for a transcript or an SVG diagram. */
size_t abridge_recording(struct recording *recording);

#endif
