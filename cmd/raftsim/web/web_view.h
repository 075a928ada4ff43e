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
    /* True if web_view_advance_and_print() has simulated extra ticks, but could
     * not add them to the scenario's last command. The next web_view_play()
     * must then simulate from the start. */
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
 * object. Includes only the last max_entries entries of each log. */
void web_view_print(FILE *out, struct web_view *web_view, size_t position,
                    /* A max_entries of 0 prints whole logs. It also adds facts
                     * about the scenario itself, such as its title and quiz
                     * questions. */
                    size_t max_entries);

/* Lets the scenario's final `run` command continue for `ticks` more ticks, so
 * that `run 10 delay=2` might become `run 13 delay=2`. The scenario must end
 * with such a command.
 *
 * Then prints like web_view_print(), but describes only the new ticks. */
void web_view_advance_and_print(FILE *out, struct web_view *web_view,
                                uint64_t ticks, size_t max_entries);

/* Prints the usage of every scenario command, one per line. */
void web_view_print_verbs(FILE *out);

#endif
