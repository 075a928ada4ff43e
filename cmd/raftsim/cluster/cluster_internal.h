/* SPDX-License-Identifier: MIT
 *
 * cluster_internal.h - functions shared by the source files of the simulated
 * cluster.
 */
#ifndef RAFTSIM_CLUSTER_INTERNAL_H
#define RAFTSIM_CLUSTER_INTERNAL_H

#include "cmd/raftsim/cluster/cluster.h"

/* Passes `sim_event`, which happened on `server`, to the cluster's on_event
 * callback, if one is set. */
void cluster_notify(const struct cluster_server *server,
                    struct sim_event sim_event);

/* Returns the storage, transport and state machine callbacks that connect a
 * server's Raft code to the simulation. */
struct raft_node_parts cluster_node_parts(struct cluster_server *server);

/* Lets the server apply committed entries, complete disk writes and make
 * snapshots durable. Any work that the simulation is deliberately delaying
 * stays pending.
 *
 * Call this after giving the server an input through a raft_node_*() function,
 * and pass that function's result as `error`. Normally returns `error`. If the
 * disk fails, stops the server and returns RAFT_EDISK. */
enum raft_error cluster_finish_call(struct cluster_server *server,
                                    enum raft_error error);

/* Loads the server's state machine from the snapshot on its disk, if any. */
void cluster_restore(struct cluster_server *server);

/* The callback that replaces the state machine's contents with the snapshot
 * received from the leader. `self` is the struct cluster_server. */
void cluster_on_install(void *self, const struct raft_snapshot *snapshot);

/* Makes one snapshot durable, and tells the Raft code. Two snapshots can be
 * waiting: one that the server took, and one received from the leader. The
 * server's own goes first, and the other waits for the next call. */
enum raft_error cluster_publish_one(struct cluster_server *server);

/* Stops a running server as in a crash. `torn` says how many unfinished disk
 * writes survive; NULL means none. If `disk_failed` is true, a disk failure is
 * reported as the cause. */
void cluster_stop(struct cluster_server *server,
                  const struct sim_torn_write *torn, bool disk_failed);

#endif
