/* SPDX-License-Identifier: MIT
 *
 * sim_guard.h - catches assertion failures, so that a broken invariant ends one
 * simulation run instead of the whole program. It uses global state, so only
 * one thread may use it.
 */
#ifndef RAFTSIM_SIM_GUARD_H
#define RAFTSIM_SIM_GUARD_H

#include <stdbool.h>
#include <stddef.h>

#include "cmd/raftsim/cluster/failure_class.h"

/* Calls work(argument), and catches any raft_assert() that fails during the
 * call. Returns true if none failed. Otherwise returns false, and describes the
 * failure in `violation`, as in "core: r->x <= r->y (raft/log.c:12)".
 *
 * After a failure, the simulated servers are unusable and may only be
 * destroyed. Calls must not be nested. */
bool sim_guard(void (*work)(void *argument), void *argument, char *violation,
               size_t violation_bytes);

/* The next three functions are async-signal-safe, and have no effect unless
 * sim_guard() is running a function. */

/* Aborts that function, as if an assertion had failed with the message
 * `reason`, which must outlive it. */
void sim_guard_abort(const char *reason);

/* Only records that the function has used up its CPU time, because it may be
 * inside malloc(). Returns false if none is running. */
bool sim_guard_time_out(void);

/* Aborts the function if it has used up its time. A cluster calls this after
 * each step, when no data is half updated. */
void sim_guard_stop_if_timed_out(void);

/* Returns the class of the latest failure that sim_guard() caught. */
enum failure_class sim_guard_failure_class(void);

#endif
