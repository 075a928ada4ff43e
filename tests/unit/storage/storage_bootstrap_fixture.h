/* SPDX-License-Identifier: MIT
 *
 * storage_bootstrap_fixture.h - a test fixture with the data directory of a
 * server that bootstrapped a one-server cluster and wrote some data.
 *
 * Call bootstrap_fixture_create(), open the storage and change it, close it,
 * and check the result with the assert functions. These open the storage
 * themselves, and leave it closed. Free the fixture with
 * storage_fixture_destroy().
 */
#ifndef STORAGE_STORAGE_BOOTSTRAP_FIXTURE_H
#define STORAGE_STORAGE_BOOTSTRAP_FIXTURE_H

#include "tests/unit/storage/storage_fixture.h"

enum { BOOTSTRAPPED_CLUSTER = 77 };

/* Bootstraps BOOTSTRAPPED_CLUSTER on the fixture's uninitialized disk. If
 * is_provisional is set, the server may still switch to another cluster. Leaves
 * the storage open, but does not load the log. */
void bootstrap_fixture_bootstrap(struct storage_fixture *fixture,
                                 bool is_provisional);
/* Makes the cluster ID permanent. Returns false on an error. */
bool bootstrap_fixture_finalize(struct storage_fixture *fixture);

/* Creates a fixture whose disk has every kind of file: log segments up to index
 * 15, a term and vote, a snapshot, corrupt snapshots, and notes.txt, which does
 * not belong to the storage. The storage has been shut down cleanly. */
void bootstrap_fixture_create(struct storage_fixture *fixture, uint64_t seed,
                              bool is_provisional);

/* Opens the storage and returns its identity. Then cuts the power, so that any
 * change that the startup did not fsync is lost. */
struct storage_identity
bootstrap_fixture_identity(struct storage_fixture *fixture);

void bootstrap_fixture_assert_identity(struct storage_fixture *fixture,
                                       uint64_t cluster_id,
                                       bool is_provisional);

/* Checks that the log, snapshots, term and vote are gone, and that the storage
 * accepts new writes. The file notes.txt from bootstrap_fixture_create() must
 * remain, because the storage does not own it. */
void bootstrap_fixture_assert_empty(struct storage_fixture *fixture);

/* Checks that the data from bootstrap_fixture_create() is intact. */
void bootstrap_fixture_assert_data(struct storage_fixture *fixture);

#endif
