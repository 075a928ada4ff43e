/* SPDX-License-Identifier: MIT
 *
 * machine.h - the interface that the replicated state machine must implement
 * (section 2, Figure 1).
 *
 * Every function is called on the thread that runs Raft (node.h), with `self`
 * as the first argument. Pointer arguments are valid only during the call. */
#ifndef RAFT_NODE_MACHINE_H
#define RAFT_NODE_MACHINE_H

#include "raft/raft.h"

struct raft_machine {
    void *self;
    /* Applies the committed entry at `index`. This function must be
     * deterministic. Entries arrive in log order, and include no-op and
     * configuration entries, which change no state.
     *
     * Return true once the entry is applied, or false to be called again later
     * with the same entry. There is no way to report an error.
     *
     * You may ignore `out`. It is only for tracing (rule_events.h). */
    bool (*apply)(void *self, raft_index index, const struct raft_entry *entry,
                  struct raft_effects *out);
    /* Replaces the state machine's whole state with a snapshot from the leader.
     * The program has already built the new state, so this call only swaps it
     * in and must not fail. Applying resumes after snapshot->last_index. */
    void (*install)(void *self, const struct raft_snapshot *snapshot);
    /* Reports the outcome of a membership change that raft_node_change()
     * started (section 6). */
    void (*change_ended)(void *self, uint64_t change_id,
                         enum raft_change_outcome outcome);
    /* Reports the outcome of raft_node_read() (section 8). Either the state
     * machine may now serve the read, or the read must be rejected. */
    void (*read_answered)(void *self, const struct raft_read_answer *answer);
};

#endif
