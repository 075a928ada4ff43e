/* SPDX-License-Identifier: MIT
 *
 * internal.h - the private state of struct raft_node, which connects the Raft
 * algorithm to the disk, the network and the state machine.
 *
 * It also declares the functions shared by node.c, effects.c and hung_disk.c.
 * Only the thread that runs the node may use them. */
#ifndef RAFT_NODE_INTERNAL_H
#define RAFT_NODE_INTERNAL_H

#include "raft/node/held.h"
#include "raft/node/node.h"

struct raft_node {
    struct raft *core;
    struct raft_node_parts parts;
    /* What the latest raft_step() asked to write, send and apply. */
    struct raft_effects out;
    /* The sequence number up to which all disk writes are durable. */
    raft_write_seq persisted;
    /* True once a disk write could not be queued. The disk will then never
     * catch up with the state in memory, so raft_step() must not be called
     * again. */
    bool disk_failed;
    /* True if this server checks whether its disk hangs. The check has no
     * option of its own: options.check_quorum turns it on. */
    bool watches_disk;
    /* The ticks since the disk last completed a write, counted only while log
     * entries are waiting to be written. */
    uint64_t disk_ticks;
    /* A leader whose disk hangs tries to transfer its leadership. If that
     * fails, it tries again once the disk has been stuck for this many ticks in
     * total. */
    uint64_t next_try_ticks;
    /* The end of the log when that transfer became due. A follower shows that
     * its own disk still works by storing this entry. */
    raft_index handover_index;
    uint64_t time_out_ticks; /* the maximum election timeout, in ticks */
    struct raft_held held;   /* messages waiting for a disk write */
    raft_index apply_next; /* The index of the next committed entry to apply. */
    /* The index of the last committed entry that raft_step() has told us to
     * apply. The entries from apply_next to apply_last are still waiting. */
    raft_index apply_last;
    /* Collects the rules that the state machine reports while applying entries,
     * such as skipping a duplicate command. It requests no actions: we read
     * only its rule_events list, for metrics and traces. */
    struct raft_effects applied;
    struct raft_rule_count rule_counts[RAFT_RULE_COUNT];
};

/* Passes one input to raft_step(), and returns its result. Updates the
 * statistics and calls the tracing callback, if any. The requested disk writes
 * and messages are only stored in node->out; node_finish() carries them out. */
enum raft_error node_step(struct raft_node *node, const struct raft_input *in);
/* Carries out the actions that the latest raft_step() asked for, and applies
 * one batch of committed entries. `error` is the result of that raft_step().
 * Returns RAFT_EDISK if a disk write could not be queued, and otherwise
 * `error`. */
enum raft_error node_finish(struct raft_node *node, enum raft_error error);
/* Applies the current batch of committed entries. Then tells raft_step() that
 * they are applied, and carries out the actions that it requests. Returns 0, or
 * -1 if a disk write could not be queued. */
int node_apply_batch(struct raft_node *node);

/* Adds `ticks` to the time spent waiting for the disk. A leader that has waited
 * too long starts a leadership transfer. Returns RAFT_OK, or RAFT_EDISK if a
 * disk write could not be queued. */
enum raft_error node_watch_disk(struct raft_node *node, uint32_t ticks);

#endif
