/* SPDX-License-Identifier: MIT
 *
 * web_view.h - plays a scenario and prints its states as JSON for the web UI's
 * scripts. */
#ifndef RAFTSIM_WEB_WEB_VIEW_H
#define RAFTSIM_WEB_WEB_VIEW_H

#include <stdio.h>

#include "cmd/raftsim/terminal/timeline.h"

/* A scenario and the position in it that the web UI shows. A zeroed struct has
 * no scenario. */
struct web_view {
    struct scenario *scenario; /* NULL until a scenario is played */
    struct timeline timeline;
    /* True if we have simulated extra ticks that the scenario does not record,
     * because it had no final `run` command to add them to. web_view_play()
     * must then start a new simulation instead of continuing this one. */
    bool is_ahead;
};

/* Plays the scenario in `text`, and returns the number of lines played. If the
 * text extends the previous scenario, only the new part is played. If it cannot
 * be parsed, fills in *error and keeps the previous scenario. */
size_t web_view_play(struct web_view *web_view, const char *text,
                     struct scenario_error *error);

/* Frees the view's scenario and its recording. */
void web_view_close(struct web_view *web_view);

/* Prints a JSON object that describes event number `position` and the cluster's
 * state after it. Each log is limited to its last max_entries entries.
 *
 * A max_entries of 0 asks for a full dump instead. That has the whole logs, and
 * adds the scenario's title, line numbers and quiz questions. */
void web_view_print(FILE *out, struct web_view *web_view, size_t position,
                    size_t max_entries);

/* Runs the cluster for `ticks` more ticks, and prints its state like
 * web_view_print(). The output describes only what happened in the new ticks.
 *
 * The scenario must end with a `run` command, which is updated to match. For
 * example, 3 more ticks turn `run 10 delay=2` into `run 13 delay=2`. */
void web_view_advance_and_print(FILE *out, struct web_view *web_view,
                                uint64_t ticks, size_t max_entries);

/* Prints the usage of every scenario command, one per line. */
void web_view_print_verbs(FILE *out);

#endif
