/* SPDX-License-Identifier: MIT
 *
 * clone_id.h - ids for the clusters that --restore and --force-new-cluster
 * create.
 *
 * An id's top 16 bits identify the data that was restored. They let two
 * clusters notice that they came from the same backup (clones.h).
 *
 * The other bits are random, so that the two ids still differ. With equal ids,
 * the clusters would accept each other's Raft messages and overwrite each
 * other's log entries. */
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

/* Returns true if two cluster ids differ but share their top 16 bits. That
 * means that both clusters were restored from the same data, apart from a 1 in
 * 65,536 chance. */
bool clone_ids_related(uint64_t one, uint64_t other);

#endif
