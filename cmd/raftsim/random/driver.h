/* SPDX-License-Identifier: MIT
 *
 * driver.h - applies the events of a random run to a cluster, and records them.
 *
 * A run changes its cluster only through these functions. Each one executes an
 * event and, if recording is on, writes the event as a scenario line. Replaying
 * the recorded scenario therefore reproduces the same cluster state. */
#ifndef RAFTSIM_RANDOM_DRIVER_H
#define RAFTSIM_RANDOM_DRIVER_H

#include <stdio.h>

#include "cmd/raftsim/cluster/cluster.h"
#include "cmd/raftsim/scenario/sim_text.h"

enum { DRIVER_MAX_PAIRS = 4 };

struct driver {
    struct cluster *cluster;
    /* Where events are recorded as a scenario, or NULL to record nothing. */
    FILE *scenario_out;
    uint64_t last_read_id;
    uint64_t last_change_id;
};

/* A set of servers as a bit mask: bit 0 is S1, bit 1 is S2, and so on. */
typedef unsigned driver_server_set;

/* Creates the cluster and starts every server. The caller must destroy
 * driver->cluster.
 *
 * bootstrap_on_first_only matters only if settings->config_in_log is set. If it
 * is true, only S1 starts with the initial configuration in its log. The other
 * servers learn the configuration from a leader. */
void driver_start(struct driver *driver,
                  const struct cluster_settings *settings,
                  bool bootstrap_on_first_only,
                  const struct cluster_listener *listener);
/* Writes a section heading into the recorded scenario. */
void driver_mark(struct driver *driver, const char *name);

/* Advances the server's own clock by `ticks`, in one jump rather than tick by
 * tick. */
void driver_tick(struct driver *driver, size_t server_index, uint32_t ticks);

/* Proposes one log entry per write, for at most DRIVER_MAX_PAIRS writes. On
 * success, stores the index of the first entry in *first_index and the entries'
 * term in *term. */
enum raft_error driver_put(struct driver *driver, size_t server_index,
                           const struct sim_put writes[], size_t count,
                           raft_index *first_index, raft_term *term);
/* Starts a client read at the server. The read's id is the new value of
 * driver->last_read_id, which this function increments. The read may complete
 * before this function returns. */
enum raft_error driver_get(struct driver *driver, size_t server_index,
                           const char *key, enum raft_read_level level);

/* Starts a leadership transfer. If `to` is RAFT_NO_SERVER, the leader chooses
 * the target. */
enum raft_error driver_transfer(struct driver *driver, size_t server_index,
                                raft_server_id to);

/* Asks the server to change the cluster's membership to `members`. */
enum raft_error driver_change_membership(struct driver *driver,
                                         size_t server_index,
                                         driver_server_set members);
/* driver_snapshot() takes a snapshot, and driver_publish() makes it durable.
 * Both return RAFT_EINVALID if there is nothing to do. */
enum raft_error driver_snapshot(struct driver *driver, size_t server_index);
enum raft_error driver_publish(struct driver *driver, size_t server_index);

/* These functions deliver, drop or duplicate a message, and cut or heal network
 * links. message_position is the message's index in the network's list of
 * messages in flight. */
void driver_deliver(struct driver *driver, size_t message_position);
void driver_drop(struct driver *driver, size_t message_position);
void driver_duplicate(struct driver *driver, size_t message_position);
void driver_cut(struct driver *driver, driver_server_set from,
                driver_server_set to);
void driver_heal(struct driver *driver);
void driver_heal_link(struct driver *driver, size_t from, size_t to);

/* Makes the server's disk writes complete immediately. */
void driver_disk_immediate(struct driver *driver, size_t server_index);
/* Makes the server's disk writes wait until driver_persist() is called. */
void driver_disk_manual(struct driver *driver, size_t server_index);
void driver_snapshots_manual(struct driver *driver, size_t server_index);
void driver_disk_slow(struct driver *driver, size_t server_index,
                      uint32_t ticks);
void driver_disk_fails(struct driver *driver, size_t server_index);
void driver_persist(struct driver *driver, size_t server_index, size_t count);
void driver_apply_immediate(struct driver *driver, size_t server_index);
/* Switches the server to manual apply mode, in which applying can lag behind
 * committing. The server still applies committed entries after each input, such
 * as a message, but at most one batch (max_apply_entries). */
void driver_apply_manual(struct driver *driver, size_t server_index);
/* Makes the server apply one more batch of committed entries. */
void driver_apply(struct driver *driver, size_t server_index);

/* Crashes the server. `torn` says which pending disk writes survive; if it is
 * NULL, none do. */
void driver_crash(struct driver *driver, size_t server_index,
                  const struct sim_torn_write *torn);
void driver_restart(struct driver *driver, size_t server_index);
/* Restarts the server with a new election timeout range, which it keeps from
 * then on. */
void driver_restart_with(struct driver *driver, size_t server_index,
                         struct cluster_timeouts timeouts);

#endif
