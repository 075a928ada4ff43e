/* SPDX-License-Identifier: MIT
 *
 * waits.h - lists who waits for whom at the end of a run. */
#ifndef RAFTSIM_DRAW_RUN_WAITS_H
#define RAFTSIM_DRAW_RUN_WAITS_H

#include "cmd/raftsim/recording/recording.h"

/* Prints one line for each piece of unfinished work, with indented lines for
 * the evidence. It reports only states and messages, and blames no rule.
 *
 * Prints nothing if the run violates safety, crashes, or ends at an `expect`
 * line with messages still on their way. */
void waits_print(FILE *out, struct recording *recording);

#endif
