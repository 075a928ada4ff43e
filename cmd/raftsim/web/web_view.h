/* SPDX-License-Identifier: MIT
 *
 * web_view.h - plays a scenario and prints its states as JSON for the web UI's
 * scripts. */
#ifndef RAFTSIM_WEB_WEB_VIEW_H
#define RAFTSIM_WEB_WEB_VIEW_H

#include <stdio.h>

#include "cmd/raftsim/recording/timeline.h"

/* A scenario and the position in it that the web UI shows. A zeroed struct has
 * no scenario. */
struct web_view {
    struct scenario *scenario; /* NULL until a scenario is played */
    struct timeline timeline;
    /* True if web_view_advance_and_print() simulated extra ticks, but could not
     * add them to the scenario's last command. The simulation is then ahead of
     * the scenario, so the next web_view_play() must start over. */
    bool is_ahead;
};

/* Loads the scenario in `text` into the view, plays it, and returns the number
 * of lines played. If `text` only adds to the scenario that is already loaded,
 * plays just the addition.
 *
 * On a syntax error, fills in *error and leaves the view unchanged. */
size_t web_view_play(struct web_view *web_view, const char *text,
                     struct scenario_error *error);

/* Frees the view's scenario and its recording. */
void web_view_close(struct web_view *web_view);

/* Prints event number `position`, and the cluster's state after it, as a JSON
 * object. Includes only the last max_entries entries of each log.
 *
 * Pass 0 as max_entries to get everything: whole logs, and the scenario's
 * title, line numbers and quiz questions. */
void web_view_print(FILE *out, struct web_view *web_view, size_t position,
                    size_t max_entries);

/* Runs the cluster for `ticks` more ticks. Prints the same JSON as
 * web_view_print(), but reports only what happened in those ticks.
 *
 * The ticks are added to the scenario's last command, which must therefore have
 * the form `run N delay=D`. For example, 3 more ticks turn `run 10 delay=2`
 * into `run 13 delay=2`. */
void web_view_advance_and_print(FILE *out, struct web_view *web_view,
                                uint64_t ticks, size_t max_entries);

/* Prints the usage of every scenario command, one per line. */
void web_view_print_verbs(FILE *out);

#endif
