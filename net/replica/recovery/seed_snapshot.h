/* SPDX-License-Identifier: MIT
 *
 * seed_snapshot.h - writes the first snapshot of a new cluster that is created
 * from a backup or from a surviving server's data directory.
 *
 * The new log starts above every index of the old cluster. Clients may remember
 * old indexes, and must not confuse them with new entries. */
#ifndef NET_REPLICA_RECOVERY_SEED_SNAPSHOT_H
#define NET_REPLICA_RECOVERY_SEED_SNAPSHOT_H

#include "net/replica/recovery/recovery.h"

/* Chooses the first log index for a recovered cluster, and stores it in *index.
 * Clients use indexes as version numbers, so no old index may be reused. The
 * current time in microseconds serves as a number above them all.
 *
 * Returns 0, or -1 with *error set if that number does not exceed `last`, the
 * old log's last index. */
int seed_snapshot_choose_index(raft_index last, raft_index *index,
                               struct storage_error *error);

/* Saves the state machine as a recovered cluster's first snapshot, with this
 * server as the only member. Returns 0, or -1 with *error set.
 *
 * On success, *of describes the new snapshot. The caller must first set two of
 * its fields:
 * - last_index: the old log's last index. The snapshot gets a higher one.
 * - last_term: the term to give the snapshot. */
int seed_snapshot_write(struct storage *s,
                        const struct recovery_machine *machine,
                        const char *address, struct raft_snapshot *of,
                        struct storage_error *error);

#endif
