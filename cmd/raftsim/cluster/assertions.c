/* SPDX-License-Identifier: MIT
 *
 * assertions.c - the meanings of the assertions that a wrong Raft can trip. */
#include "cmd/raftsim/cluster/assertions.h"

#include <string.h>

const struct assertion sim_assertions[] = {
    {"cmd/raftsim/cluster/checker.c",
     "start->log.count == 0 || base <= checker->committed_count",
     "the log on disk has been compacted past the last committed entry"},
    {"cmd/raftsim/cluster/cluster_events.c", "entry != NULL",
     "the entry to apply is not in the log"},
    {"cmd/raftsim/cluster/cluster_events.c",
     "disk == RAFT_OK || disk == RAFT_EDISK",
     "a server returned an error when told that a disk write or a snapshot was "
     "complete"},
    {"cmd/raftsim/cluster/cluster_snapshots.c",
     "map.of.applied_index == meta->last_index",
     "a new snapshot's last_index is not the last entry that the state machine "
     "has applied"},
    {"cmd/raftsim/cluster/cluster_snapshots.c", "restore != NULL",
     "a server cannot load the snapshot that it saved"},
    {"cmd/raftsim/cluster/cluster_snapshots.c", "server->restore != NULL",
     "out->install was set, although no complete snapshot has just been "
     "stored"},
    {"cmd/raftsim/cluster/sim_disk.c", "write->seq > disk->done",
     "a new disk write has the sequence number of one that has already "
     "completed"},
    {"cmd/raftsim/cluster/sim_disk.c",
     "disk->write_count == 0 || write->seq > disk->writes[disk->write_count - "
     "1].seq",
     "a disk write's sequence number is not above that of the write before it"},
    {"cmd/raftsim/cluster/sim_disk.c",
     "chunk->byte_count <= received->meta.byte_count - received->stored",
     "a stored chunk goes past the end of the snapshot being received"},
    {"cmd/raftsim/cluster/sim_network.c", "error == FRAME_OK",
     "a server sent a message with an invalid field, which its receiver cannot "
     "decode"},
    {"cmd/raftsim/cluster/sim_network.c", "byte_count > 0",
     "a server sent a message with an invalid field, which cannot be encoded"},
    {"cmd/raftsim/cluster/sim_network.c", "from <= SIM_MAX_SERVER_ID",
     "a message's sender is not a server's id"},
    {"cmd/raftsim/cluster/sim_network.c", "message->to <= SIM_MAX_SERVER_ID",
     "a message's receiver is not a server's id"},
    {"kv/apply.c", "is_resuming || index > kv->stats.applied_index",
     "the state machine was given an entry that it has already applied"},
    {"kv/restore.c",
     "restore->result == KV_RESTORE_DONE && restore->last_index > "
     "kv_visible_state(kv).of.applied_index",
     "an installed snapshot is incomplete, or no newer than the state machine"},
    {"raft/election.c", "r->role != RAFT_LEADER",
     "a leader's election timer has expired"},
    {"raft/invariants.c", "r->log.reserved_count == 0",
     "entries were reserved in the log, but never appended"},
    {"raft/log.c", "count <= raft_log_last_index(log) - (first - 1)",
     "a range of entries to send, save or apply goes past the end of the log"},
    {"raft/log_memory.c", "log->reserved_count == 0",
     "entries were reserved in the log, but never appended"},
    {"raft/node/effects.c", "node_step(node, &applied) == RAFT_OK",
     "the entries in out->apply do not agree with applying_index"},
    {"raft/node/held.c",
     "message->type != RAFT_APPEND_ENTRIES || "
     "message->append_entries.entry_count == 0",
     "an AppendEntries request has needs_write set, but must not wait for the "
     "disk"},
    {"raft/node/held.c", "message->type != RAFT_INSTALL_SNAPSHOT",
     "an InstallSnapshot request has needs_write set, but must not wait for "
     "the disk"},
    {"raft/node/node.c", "node->out.append.count >= count",
     "a leader accepted commands without appending all of them to its log"},
    {"raft/read.c", "out->read_count < RAFT_MAX_READS",
     "one step answered more reads than can be waiting"},
    {NULL, NULL, NULL}};

const char *sim_assertion_meaning(const char *file, const char *expression)
{
    for (const struct assertion *a = sim_assertions; a->file != NULL; a++) {
        if (strcmp(a->file, file) == 0 &&
            strcmp(a->expression, expression) == 0) {
            return a->meaning;
        }
    }
    return NULL;
}
