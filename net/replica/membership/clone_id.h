/* SPDX-License-Identifier: MIT
 *
 * clone_id.h - ids for the clusters that --restore and --force-new-cluster
 * create.
 *
 * Restoring the same data twice creates two clusters, called clones. They must
 * recognize each other, so that only one keeps serving (clones.h). A restored
 * cluster's id therefore has two parts:
 *
 * - The first 16 bits are a hash of the data's origin, and are the same for all
 *   clones. Unrelated clusters match by chance 1 time in 65,536.
 * - The other bits are random. With equal ids, clones would accept each other's
 *   Raft messages, and could overwrite each other's entries. */
#ifndef NET_REPLICA_MEMBERSHIP_CLONE_ID_H
#define NET_REPLICA_MEMBERSHIP_CLONE_ID_H

#include "raft/snapshot.h"

/* Returns a new id for a restored cluster, or 0 if the system has no random
 * numbers. `family` identifies the backup or old cluster that supplied the
 * data. The id's first 16 bits are a hash of `family`, and the rest are
 * random. */
uint64_t clone_id_new(uint64_t family);

/* Returns a number that identifies a backup, for passing to clone_id_new(). It
 * is a hash of the backup's last index, last term and member ids. */
uint64_t clone_family_of(const struct raft_snapshot *backup);

/* Returns true if the ids belong to two different clusters that were created
 * from the same data. */
bool clone_ids_related(uint64_t one, uint64_t other);

#endif
