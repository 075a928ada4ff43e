/* SPDX-License-Identifier: MIT
 *
 * plot.h - draws the experiment's results like the two graphs of Figure 16.
 */
#ifndef RAFTLAB_FIGURE16_PLOT_H
#define RAFTLAB_FIGURE16_PLOT_H

#include <stdbool.h>

enum { MAX_TRIALS = 1000 };

/* The trials with one range of election timeouts. */
struct series {
    int min_ms, max_ms;
    int trials;
    int downtime[MAX_TRIALS]; /* the results of trial_run(), sorted */
};

/* Writes an SVG file. The top graph has series 0 to `shared`, and the bottom
 * graph has `shared` and the rest. Returns false and sets errno on failure. */
bool plot_write(const char *path, const struct series *series, int count,
                int shared);

#endif
