/* SPDX-License-Identifier: MIT
 *
 * hung_disk.c - makes a leader hand over its leadership if its disk hangs.
 *
 * A hung disk neither completes a write nor reports an error. Raft alone would
 * never replace such a leader, because the leader still sends heartbeats, and
 * its followers still commit entries. However, the leader keeps every entry in
 * memory until its own disk has it. Once it reaches its memory limit, it
 * rejects all client writes.
 *
 * After the handover, this server cannot be reelected while its disk hangs,
 * because a candidate must first write its own vote to disk. */
#include "raft/base/numbers.h"
#include "raft/node/internal.h"

/* A disk counts as hung if it completes no write for this many election
 * timeouts (of the maximum length). The limit is generous, because even a
 * healthy disk can take seconds when it is busy. */
enum { HUNG_AFTER_TIMEOUTS = 20 };

bool raft_node_disk_hangs(const struct raft_node *node)
{
    return node->disk_ticks >= HUNG_AFTER_TIMEOUTS * node->time_out_ticks;
}

/* Returns true if this leader should transfer leadership because its disk
 * hangs. A transfer helps only if the followers can manage without this server,
 * so two things must hold:
 *
 * - The responding followers form a majority on their own.
 * - Their disks work. The evidence is a committed entry that is not on our own
 *   disk (commit_index > durable_index). */
static bool should_transfer_leadership(const struct raft_node *node,
                                       const struct raft_status *status)
{
    return raft_node_disk_hangs(node) && status->role == RAFT_LEADER &&
           status->commit_index > status->durable_index && !status->is_needed &&
           !status->transferring && node->disk_ticks >= node->next_try_ticks;
}

enum raft_error node_watch_disk(struct raft_node *node, uint32_t ticks)
{
    struct raft_status status;

    raft_status(node->core, &status);
    if (!node->watches_disk || status.durable_index == status.last_index) {
        /* No log entry is waiting for the disk, or the check for a hung disk is
         * off. */
        node->disk_ticks = 0;
        return RAFT_OK;
    }
    if (!raft_node_disk_hangs(node)) {
        node->next_try_ticks = 0;
    }
    /* Count how long the disk has kept us waiting. Cap each increment, so that
     * a long pause of the whole process does not make a healthy disk look
     * hung. */
    node->disk_ticks += raft_min(ticks, node->time_out_ticks);
    if (!should_transfer_leadership(node, &status)) {
        return RAFT_OK;
    }
    /* If this leadership transfer fails, wait before trying another. Each
     * attempt blocks client writes, so constant attempts would starve the
     * clients. */
    node->next_try_ticks =
        node->disk_ticks + HUNG_AFTER_TIMEOUTS * node->time_out_ticks;
    return raft_node_transfer(node, RAFT_NO_SERVER) == RAFT_EDISK ? RAFT_EDISK
                                                                  : RAFT_OK;
}
