/* SPDX-License-Identifier: MIT
 *
 * stall.h - shortens a random run in which the cluster stops making progress.
 *
 * No single event of such a run fails, so the shrinker (shrink.h) needs another
 * test: after the last event, a healthy majority is left to itself, and still
 * does not finish its work. A stall that lasts only while clients go on sending
 * requests passes this test, so such a run is not shortened. */
#ifndef RAFTSIM_RANDOM_STALL_H
#define RAFTSIM_RANDOM_STALL_H

#include "cmd/raftsim/scenario/player.h"

/* Lets the player's cluster run on for many election timeouts. Returns a static
 * description of the work that it never finishes. Returns NULL if it finishes,
 * if it fails in another way, or if the remaining faults could also stall a
 * correct Raft. */
const char *stall_find(struct player *player);

/* Writes a short scenario that stalls as `scenario` does. Its first line is a
 * comment that describes the stall. Returns false, and writes nothing, if
 * stall_find() finds none. */
bool stall_shorten(const struct scenario *scenario, FILE *out);

#endif
