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

/* Returns a simulator plugin that tests the state machine in trial->machine.
 * The plugin is statically allocated, and `trial` must stay valid while it is
 * in use.
 *
 * The caller must still set the plugin's fields `fails_precheck`, `verdict` and
 * `program` (see machine_plugin.h). */
struct machine_plugin *trial_plugin_init(const struct trial *trial);

struct trial_hashes {
    /* A hash of all answers that the state machine gave during a test run. */
    uint64_t results;
    /* A hash of the state machine's snapshot at the end of a test run. */
    uint64_t snapshot;
};

/* Applies a fixed series of writes to the user's state machine, without a
 * cluster. Returns hashes of its answers and of its final snapshot.
 * `last_write` is the timestamp of the newest write.
 *
 * To detect use of the real clock, call this before and after the time
 * `last_write`, and compare the hashes.
 *
 * Make each call in a new child process, because it leaks memory and leaves the
 * time zone set to UTC. */
struct trial_hashes trial_plugin_run_standalone(time_t last_write);

#endif
