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

/* Returns the simulator plugin that tests a user's state machine, described by
 * `trial`. The plugin is statically allocated, and `trial` must stay valid
 * while it is used. The caller must still set these fields:
 *   fails_precheck  a check to run before the simulations
 *   verdict         the message to print if no test fails
 *   program         the program's name */
struct machine_plugin *trial_plugin_init(const struct trial *trial);

struct trial_hashes {
    /* A hash of the state machine's answers: to every write, and to the queries
     * that follow the last write. */
    uint64_t results;
    /* A hash of a snapshot that was taken after the last write. */
    uint64_t snapshot;
};

/* Applies about 2,600 generated writes to the user's state machine, without a
 * cluster, and returns hashes of the outcome. Run it once before and once after
 * the real clock reaches `last_write`. Different hashes reveal that the state
 * machine reads the clock.
 *
 * Suppose that the state machine uses the clock to expire data after 5 minutes.
 * A write stamped 5 minutes before `last_write` is then alive in the first run,
 * but expired in the second. The writes' timestamps cover common timeouts of up
 * to a year in this way.
 *
 * The function leaks memory and changes the time zone. Call it only in a
 * process that is about to exit. */
struct trial_hashes trial_plugin_run_standalone(time_t last_write);

#endif
