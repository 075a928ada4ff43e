/* SPDX-License-Identifier: MIT
 *
 * trial_plugin.h - the simulator plugin that runs a user's state machine
 * (struct replica_machine) in every simulated server. It uses global state, so
 * only one thread may use it.
 */
#ifndef RAFTSIM_TRIAL_PLUGIN_H
#define RAFTSIM_TRIAL_PLUGIN_H

#include <time.h>

#include "cmd/raftsim/cluster/machine_plugin.h"
#include "cmd/raftsim/trial.h"

/* Returns a statically allocated simulator plugin that tests the state machine
 * in `trial`. `trial` must stay valid while the plugin is in use.
 *
 * The caller must fill in the plugin's fields `fails_precheck`, `verdict` and
 * `program`. */
struct machine_plugin *trial_plugin_init(const struct trial *trial);

struct trial_hashes {
    /* A hash of all answers that the state machine gave during a test run. */
    uint64_t results;
    /* A hash of the state machine's snapshot at the end of a test run. */
    uint64_t snapshot;
};

/* Applies a fixed series of writes to the user's state machine, without a
 * cluster, and returns hashes of the outcome. The writes' timestamps span the
 * year that ends at the time `last_write`.
 *
 * To detect a state machine that reads the real clock, call this once before
 * that time and once after it. The hashes should be equal.
 *
 * The function leaks memory and changes the time zone, so call it only in a
 * process that is about to exit. */
struct trial_hashes trial_plugin_run_standalone(time_t last_write);

#endif
