/* SPDX-License-Identifier: MIT
 *
 * disk_damage.h - the server's part in surviving a damaged disk: it runs the
 * storage's background checks, takes the snapshots that repairs need, and tells
 * the operator. See "Damaged files" in docs/storage.md.
 *
 * All functions run on the event loop thread. */
#ifndef NET_SERVER_DISK_DAMAGE_H
#define NET_SERVER_DISK_DAMAGE_H

#include "net/server/periodic.h"
#include "raft/storage/storage.h"

struct request;
struct server;

struct disk_damage {
    /* These are two threads, so that the slow reads of a failing disk cannot
     * delay the witness's fsync. */
    struct periodic witness_syncer;
    struct periodic checker;
    uint32_t checks_until_scrub; /* belongs to the checker thread */

    struct storage_damage found; /* as of the last poll */
    uint64_t next_poll_ns;
    uint64_t next_transfer_ns;
};

/* Reports the damage that startup found, and starts the background threads.
 * Call it once the node has started. Returns 0, or an exit code after logging
 * the reason. */
int disk_damage_start(struct server *server);
/* Stops the background threads. Call it before closing the storage. */
void disk_damage_stop(struct server *server);

/* Reacts to new damage, and updates the status. Called once per event loop
 * iteration. */
void disk_damage_poll(struct server *server);

/* Returns true if the other members form a quorum without `self`. Only then can
 * they elect a leader that refills its log. */
bool disk_damage_others_can_elect(const struct raft_config *config,
                                  raft_server_id self);

/* Returns true if a snapshot taken now would let the storage delete a damaged
 * log segment. */
bool disk_damage_wants_snapshot(const struct server *server);

/* If the data directory is gone, rejects the write and returns true. */
bool disk_damage_reject_write(struct server *server, struct request *request);

#endif
