/* SPDX-License-Identifier: MIT
 *
 * shrink.h - minimizes a failing scenario (delta debugging).
 *
 * The shrinker tries removing half of the lines, then smaller and smaller
 * chunks down to single lines, and then tries simpler arguments. It keeps each
 * change after which the scenario still violates the same property.
 *
 * Removing one line can make a later line invalid, such as the delivery of a
 * message that is no longer sent. Such lines are removed too. */
#ifndef RAFTSIM_SHRINK_H
#define RAFTSIM_SHRINK_H

#include <stdint.h>
#include <stdio.h>

#include "cmd/raftsim/scenario/scenario.h"

struct player;
struct shrink;

enum { SHRINK_PROPERTY_BYTES = 200, SHRINK_FAILURE_BYTES = 320 };

/* Prepares to minimize a failing scenario, which must outlive the returned
 * object. Returns NULL if the scenario does not fail.
 *
 * Minimizing stops after about max_events replayed events. Unlike a time limit,
 * this limit gives the same result on every machine. */
struct shrink *shrink_create(const struct scenario *scenario,
                             uint64_t max_events);

/* Examines a player that has reached the end of its scenario. Returns a static
 * description of what is wrong, or NULL. */
typedef const char *shrink_final_check(struct player *player);

/* Like shrink_create(), but for a scenario that runs to its end, and only then
 * fails `check`. */
struct shrink *shrink_create_with_check(const struct scenario *scenario,
                                        uint64_t max_events,
                                        shrink_final_check *check);
void shrink_destroy(struct shrink *shrink); /* accepts NULL */

/* Shortens and simplifies the scenario as far as possible without losing the
 * failure. Each change is tested by replaying the scenario. Stops early once
 * the replays have used up the max_events given to shrink_create(). */
void shrink_run(struct shrink *shrink);

/* Returns the name of the check that the scenario fails, such as "Fig3:ES"
 * (Election Safety) or the text of an assertion. `shrink` owns the string. */
const char *shrink_property(const struct shrink *shrink);
/* Returns the full failure message of the shortest failing scenario so far.
 * `shrink` owns the string. */
const char *shrink_failure(const struct shrink *shrink);

/* Returns the number of lines in the shortest failing scenario so far. */
size_t shrink_line_count(const struct shrink *shrink);

/* Returns the shortest failing scenario so far, which points into `shrink`. */
struct scenario shrink_result(const struct shrink *shrink);

/* Writes the shortest failing scenario so far to `out`. */
void shrink_write(const struct shrink *shrink, FILE *out);

#endif
