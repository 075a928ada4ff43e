/* SPDX-License-Identifier: MIT
 *
 * random_search.h - randomized simulation testing. Executes one random run for
 * each seed in a range, and reduces a failing run to a short scenario file. */
#ifndef RAFTSIM_RANDOM_RANDOM_SEARCH_H
#define RAFTSIM_RANDOM_RANDOM_SEARCH_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

struct random_search {
    uint64_t first_seed;
    uint64_t last_seed;
    /* The minimum length of each run, counted in inputs (messages, ticks and so
     * on) that the servers process. */
    uint32_t inputs;
    uint32_t jobs; /* number of worker processes; 0 means one per CPU */
    /* Selects the Raft features to simulate (enum chaos_level). For example,
     * UP_TO_SNAPSHOTS means only elections, log replication and snapshots. */
    uint32_t up_to;
    /* The directory in which the scenarios of failed runs are saved. */
    const char *directory;
    bool classifies_failures; /* see raftsim --classify */
};

/* A randomized test with all Raft features enabled also checks its own
 * coverage. It fails if some kind of event, or some branch of a Raft rule,
 * never occurred. The check is skipped unless the test reaches both minimums
 * below. */
enum {
    /* Coverage is checked only if the test has at least this many random runs
     * (one per seed). */
    RANDOM_COVERAGE_MIN_RUNS = 1000,
    /* Coverage is checked only if each run has at least this many inputs, such
     * as messages and ticks. */
    RANDOM_COVERAGE_MIN_INPUTS = 2000
};

/* Executes one random run per seed, until a run fails or the user presses
 * Ctrl-C. A failed run is minimized and saved as a scenario file. Prints totals
 * to `out`, and progress and failures to `err`. Returns raftsim's exit code. */
int random_search_run(const struct random_search *search, FILE *out, FILE *err);

#endif
