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

/* Lets the server apply committed entries and complete disk writes. Any work
 * that the simulation is deliberately delaying stays pending.
 *
 * Call this after each raft_node_*() call, and pass that call's result as
 * `error`. Normally returns `error`. If the disk fails, stops the server and
 * returns RAFT_EDISK. */
enum raft_error cluster_finish_call(struct cluster_server *server,
                                    enum raft_error error);

/* Loads the server's state machine from the snapshot on its disk, if any. */
void cluster_restore(struct cluster_server *server);

/* The callback that replaces the state machine's contents with the snapshot
 * received from the leader. `self` is the struct cluster_server. */
void cluster_on_install(void *self, const struct raft_snapshot *snapshot);

/* Makes one pending snapshot durable, and tells the Raft code. If both the
 * server's own snapshot and one from the leader are pending, this call handles
 * only the server's own. */
enum raft_error cluster_publish_one(struct cluster_server *server);

/* Stops a running server as in a crash. `torn` selects the pending writes that
 * still reach the disk; with NULL, all are lost. If `disk_failed` is true, a
 * disk failure is reported as the cause. */
void cluster_stop(struct cluster_server *server,
                  const struct sim_torn_write *torn, bool disk_failed);

#endif
