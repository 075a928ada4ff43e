/* SPDX-License-Identifier: MIT
 *
 * chaos_fixture.h - a run of `raftsim --random` whose events a test chooses.
 */
#ifndef RAFTSIM_CHAOS_FIXTURE_H
#define RAFTSIM_CHAOS_FIXTURE_H

#include "cmd/raftsim/random/chaos_internal.h"

/* Starts a cluster that has no leader yet, and whose profile has no faults. */
struct chaos *chaos_fixture_create(struct cluster_settings settings);
void chaos_fixture_destroy(struct chaos *chaos);

#endif
