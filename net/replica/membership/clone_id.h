/* SPDX-License-Identifier: MIT
 *
 * clone_id.h - ids for the clusters that --restore and --force-new-cluster
 * create.
 *
 * An id's top 16 bits are a hash of the restored data's origin. If an operator
 * restores one backup twice, the two clusters can thus recognize each other
 * (clones.h).
 *
 * The other bits are random. Clusters with equal ids would accept each other's
 * Raft messages, and overwrite each other's log entries. */
#ifndef NET_REPLICA_MEMBERSHIP_CLONE_ID_H
#define NET_REPLICA_MEMBERSHIP_CLONE_ID_H

#include "raft/snapshot.h"

/* Returns a new id for a restored cluster, or 0 if random numbers are
 * unavailable.
 *
 * `family` is the old cluster's id, or a hash of the backup. It determines the
 * id's top 16 bits, so that clusters restored from the same data can recognize
 * each other. */
uint64_t clone_id_new(uint64_t family);

/* Returns a number that identifies a backup, for passing to clone_id_new(). It
 * is a hash of the backup's last index, last term and member ids. */
uint64_t clone_family_of(const struct raft_snapshot *backup);

/* Returns true if the ids belong to two different clusters that were created
 * from the same data. Unrelated clusters match by chance 1 time in 65,536. */
bool clone_ids_related(uint64_t one, uint64_t other);

#endif
