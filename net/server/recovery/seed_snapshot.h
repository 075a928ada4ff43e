/* SPDX-License-Identifier: MIT
 *
 * seed_snapshot.h - writes the first snapshot of a new cluster that is created
 * from a backup or from a surviving server's data directory.
 *
 * The new log starts above every index of the old cluster. Clients may remember
 * old indexes, and must not confuse them with new entries. */
#ifndef NET_SERVER_RECOVERY_SEED_SNAPSHOT_H
#define NET_SERVER_RECOVERY_SEED_SNAPSHOT_H

#include "net/server/recovery/recovery.h"

/* A recovered log starts above this index, which as a time in microseconds lies
 * in 2005. No other log ever gets that far, so the index also shows that a
 * cluster was recovered, without a flag in any file format. */
#define SEED_SNAPSHOT_MIN_INDEX (UINT64_C(1) << 50)

/* Chooses the *index at which a recovered cluster's log starts. It must be
 * above every old index, even a lost one, so we use the current time in
 * microseconds.
 *
 * `last` is the last index in the recovered data. Returns 0, or -1 with *error
 * set if the clock is too far behind to give an index above both that and
 * SEED_SNAPSHOT_MIN_INDEX. */
int seed_snapshot_choose_index(raft_index last, raft_index *index,
                               struct storage_error *error);

/* Saves the state machine as a recovered cluster's first snapshot, with this
 * server as the only member. The snapshot's index comes from
 * seed_snapshot_choose_index(). Returns 0, or -1 with *error set. */
int seed_snapshot_write(struct storage *s,
                        const struct recovery_machine *machine,
                        const char *address,
                        /* The caller sets last_index to the last index of the
                         * recovered data, and last_term to the term for the
                         * snapshot. On return, this describes the new
                         * snapshot. */
                        struct raft_snapshot *of, struct storage_error *error);

#endif
