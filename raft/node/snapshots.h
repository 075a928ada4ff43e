/* SPDX-License-Identifier: MIT
 *
 * snapshots.h - the interface that the program implements to read and store
 * snapshot data (section 7). raft_step() only decides which chunk to send or
 * store.
 *
 * These functions are called on the thread that runs Raft, so they must be
 * fast. Do slow work, such as fsync, elsewhere. Report the result of that work
 * with raft_node_snapshot_taken(), raft_node_snapshot_stored() or
 * raft_node_snapshot_failed(). */
#ifndef RAFT_NODE_SNAPSHOTS_H
#define RAFT_NODE_SNAPSHOTS_H

#include "raft/message.h"
#include "raft/snapshot.h"

struct raft_snapshots {
    void *self;
    /* Fetches the chunk of our newest snapshot that starts at chunk->offset,
     * for sending to server `to`. Sets the chunk's `bytes`, `byte_count` and
     * `done` fields. The bytes must stay valid until the next call.
     *
     * Returns false if the chunk is not available now. The leader then retries
     * later. */
    bool (*fetch)(void *self, raft_server_id to,
                  struct raft_install_snapshot *chunk);
    /* Stores a snapshot chunk received from the leader. The chunk is valid only
     * during the call, so copy it. Chunks arrive in order; a chunk at offset 0
     * starts a new snapshot.
     *
     * After the last chunk:
     *
     * 1. Make the snapshot durable, and verify it.
     * 2. Load it into memory, but do not change the live state machine yet.
     * 3. Call raft_node_snapshot_stored(). */
    void (*store)(void *self, const struct raft_install_snapshot *chunk);
};

#endif
