/* SPDX-License-Identifier: MIT
 *
 * plan.h - finds the stops of a walk in a recorded run. */
#ifndef RAFTSIM_WALK_PLAN_H
#define RAFTSIM_WALK_PLAN_H

#include "cmd/raftsim/recording/recording.h"

/* Prints two lines for each stop. The first is "STEP PLACE CAPTION", with what
 * has been said since the last stop, and the second is the rest of the caption.
 * scenario_walk.bash puts the stop's number between them.
 * A last line, "end - CAPTION", has what remains to be said when the run ends.
 *
 * STEP is a sim_event's step_number, which consecutive stops may share. PLACE
 * is a rule's tag or a handler (see place.h), and caption.h has the format of
 * CAPTION. The recording must come from recording_create_until_failure(). */
void walk_print_plan(FILE *out, struct recording *recording);

#endif
