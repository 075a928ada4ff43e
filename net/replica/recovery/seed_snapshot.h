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

/* Sets *index to the first log index of a recovered cluster: the current time
 * in microseconds. Clients may remember the old cluster's indexes, so the new
 * ones must be higher.
 *
 * Returns 0, or -1 with *error set if the time does not exceed `last`, the old
 * log's last index. */
int seed_snapshot_choose_index(raft_index last, raft_index *index,
                               struct storage_error *error);

/* Saves the state machine as a recovered cluster's first snapshot, with this
 * server as the only member. Returns 0, or -1 with *error set.
 *
 * Before the call, set of->last_term to the snapshot's term, and of->last_index
 * to the old log's last index.
 *
 * On success, *of describes the new snapshot. Its index is higher than the one
 * passed in, so that no old index is reused. */
int seed_snapshot_write(struct storage *s,
                        const struct recovery_machine *machine,
                        const char *address, struct raft_snapshot *of,
                        struct storage_error *error);

#endif
