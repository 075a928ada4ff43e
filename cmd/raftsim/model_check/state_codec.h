/* SPDX-License-Identifier: MIT
 *
 * state_codec.h - serializes log entries, messages, snapshots and servers for
 * the model checker.
 *
 * The encoder can swap server ids. The search uses that to recognize states
 * that differ only in which server has which id. */
#ifndef RAFTSIM_MODEL_CHECK_STATE_CODEC_H
#define RAFTSIM_MODEL_CHECK_STATE_CODEC_H

#include "cmd/raftsim/cluster/sim_disk.h"
#include "cmd/raftsim/model_check/model.h"
#include "raft/node/internal.h" /* for serializing struct raft_node */

enum {
    /* The maximum number of outgoing messages that a server may have queued
     * while it waits for a disk write to complete. */
    STATE_CODEC_MAX_HELD = 16,
    STATE_CODEC_MAX_BYTES = 8192,
    /* The model checker encodes a log entry's contents as one byte. Bytes below
     * this value are no-ops and client writes. Each byte from here up stands
     * for one possible configuration (state_codec_entry.c). */
    STATE_CODEC_FIRST_CONFIG = 16,
    /* The size of half a model checker snapshot; the halves can be sent as
     * separate chunks. The first half holds the configuration's log index and
     * each entry's term. The second holds the configuration and each entry's
     * contents. Each of these values takes one byte. */
    STATE_CODEC_CHUNK_BYTES = EXPLORE_MAX_LOG + 1,
    STATE_CODEC_SNAPSHOT_BYTES = 2 * STATE_CODEC_CHUNK_BYTES
};

/* A whole log in compact form, starting at index 1. Unused array elements are
 * 0. */
struct explore_log {
    uint8_t count;
    uint8_t terms[EXPLORE_MAX_LOG];
    uint8_t payloads[EXPLORE_MAX_LOG];
};

/* A message together with the storage for its entries or its snapshot chunk. */
struct decoded_message {
    struct raft_message message;
    struct raft_entry entries[EXPLORE_MAX_LOG];
    uint8_t chunk[STATE_CODEC_SNAPSHOT_BYTES];
};

/* The full state of one server between two events. */
struct decoded_server {
    raft_server_id id;
    struct raft_node *node; /* NULL while the server is down */
    /* The server's disk. Disk writes have ever-growing sequence numbers, which
     * would make equivalent states look different. So encoding renumbers the
     * pending writes from 1. */
    struct sim_disk disk;
};

/* Encodes a message into `bytes`, which must have room for
 * STATE_CODEC_MAX_BYTES. Returns the encoded length.
 *
 * If `renamed` is not NULL, each server id is written as renamed[id]. That
 * array must have EXPLORE_SERVERS + 1 elements. */
size_t state_codec_encode_message(const struct raft_message *message,
                                  const raft_server_id *renamed,
                                  uint8_t *bytes);

/* Decodes the output of state_codec_encode_message(). */
void state_codec_decode_message(const uint8_t *bytes, size_t byte_count,
                                struct decoded_message *message);

/* Encodes the parts of a server's state that can affect its behavior. `bytes`
 * must have room for STATE_CODEC_MAX_BYTES. Returns the encoded length.
 *
 * If `renamed` is not NULL, each server id is written as renamed[id]. That
 * array must have EXPLORE_SERVERS + 1 elements. */
size_t state_codec_encode_server(const struct decoded_server *server,
                                 const raft_server_id *renamed, uint8_t *bytes);
/* Decodes a server's whole state from `bytes`. Returns false if the encoded
 * Raft state is invalid. In either case, free the server with
 * state_codec_free_server().
 *
 * The server's callbacks are left unset; executor_step() sets them. */
bool state_codec_decode_server(const uint8_t *bytes, size_t byte_count,
                               struct decoded_server *server);
void state_codec_free_server(struct decoded_server *server);

/* ---- Entries and configurations (state_codec_entry.c) -------------------- */

/* Returns the log entry for the Nth client write, where N is `number` (1 to 9).
 * The entry's data is in static storage, and must not be freed. */
struct raft_entry state_codec_command(uint8_t number);

/* Returns true if `payload`, the one-byte encoding of a log entry's contents,
 * stands for a client write. */
bool state_codec_is_command(uint8_t payload);
/* These functions encode a log entry's type and data as one byte, and decode
 * that byte. The entry's term is not included. A decoded entry's data is in
 * static storage. */
uint8_t state_codec_encode_entry(const struct raft_entry *entry);
struct raft_entry state_codec_decode_entry(uint8_t payload);

/* These functions encode a cluster configuration as one byte, and decode that
 * byte. The configuration's log index is not included. */
uint8_t state_codec_encode_config(const struct raft_config *config,
                                  const raft_server_id *renamed);
struct raft_config state_codec_decode_config(uint8_t code);
/* Removes the non-voting members (learners) from a configuration. Both `code`
 * and the result are configurations encoded as one byte. */
uint8_t state_codec_without_learners(uint8_t code);

/* ---- Snapshots and whole logs (state_codec_snapshot.c) ------------------- */

/* Encodes a state machine as a snapshot, and sets the size and checksum in
 * *meta. The caller owns the returned bytes. */
uint8_t *state_codec_take_snapshot(const struct explore_log *state,
                                   struct raft_snapshot *meta);
/* Decodes the state machine in a snapshot into *state. In the model checker, a
 * state machine is the list of applied entries. If there is no snapshot, the
 * list is empty. */
void state_codec_snapshot_state(const struct sim_snapshot *snapshot,
                                struct explore_log *state);
/* Returns false if the snapshot's checksum is wrong. Otherwise decodes the
 * snapshot's cluster configuration into *config, and returns true.
 *
 * If the cluster's membership is fixed, snapshots hold no configuration. The
 * function then only verifies the checksum, and leaves *config unchanged. */
bool state_codec_snapshot_config(const struct sim_snapshot *snapshot,
                                 struct raft_config *config);

/* Appends an entry to `log` in compact form: its term, and its contents encoded
 * as one byte. */
void state_codec_add_entry(struct explore_log *log,
                           const struct raft_entry *entry);
/* Copies the server's log entries from 1 to `last` into *log. Compacted entries
 * are read from the snapshot, which in the model checker is simply a list of
 * entries. */
void state_codec_core_log(const struct decoded_server *server, raft_index last,
                          struct explore_log *log);

/* Stores in *log the whole log that a server would recover from this disk. */
void state_codec_disk_log(const struct sim_disk *disk, struct explore_log *log);

#endif
