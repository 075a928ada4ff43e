/* SPDX-License-Identifier: MIT
 *
 * state_codec_snapshot.c - encodes the model checker's snapshots, and rebuilds
 * whole logs from them.
 *
 * In the model checker, a snapshot is simply the list of applied entries. The
 * safety checks can therefore examine whole logs, even after compaction. */
#include <string.h>

#include "cmd/raftsim/cluster/sim_memory.h"
#include "cmd/raftsim/model_check/state_codec_internal.h"
#include "raft/base/check.h"

/* ---- Snapshot contents --------------------------------------------------- */

/* Encodes the applied entries as a snapshot. The terms of all entries go in the
 * first half of the buffer, and their payloads in the second half. */
uint8_t *state_codec_take_snapshot(const struct explore_log *state,
                                   struct raft_snapshot *meta)
{
    uint8_t *bytes = sim_calloc(1, STATE_CODEC_SNAPSHOT_BYTES);
    uint8_t *second = bytes + STATE_CODEC_CHUNK_BYTES;

    bytes[0] = (uint8_t)meta->config.index;
    memcpy(bytes + 1, state->terms, EXPLORE_MAX_LOG);
    /* Store the configuration only if it came from a log entry. If it did not,
     * its log index is 0 and the cluster's membership is fixed. Every server
     * then knows the configuration already. */
    if (meta->config.index > 0) {
        second[0] = state_codec_encode_config(&meta->config, NULL);
    }
    memcpy(second + 1, state->payloads, EXPLORE_MAX_LOG);
    meta->byte_count = STATE_CODEC_SNAPSHOT_BYTES;
    /* A follower checks the bytes that it receives against this checksum. That
     * detects a bug that combines chunks of two different snapshots. */
    meta->checksum =
        (uint32_t)explore_hash(bytes, STATE_CODEC_SNAPSHOT_BYTES, 0);
    return bytes;
}

void state_codec_snapshot_state(const struct sim_snapshot *snapshot,
                                struct explore_log *state)
{
    const uint8_t *second;

    *state = (struct explore_log){0};
    if (snapshot->meta.last_index == 0) {
        return;
    }
    second = snapshot->bytes + STATE_CODEC_CHUNK_BYTES;
    memcpy(state->terms, snapshot->bytes + 1, EXPLORE_MAX_LOG);
    memcpy(state->payloads, second + 1, EXPLORE_MAX_LOG);
    while (state->count < EXPLORE_MAX_LOG && state->terms[state->count] != 0) {
        state->count++;
    }
}

bool state_codec_snapshot_config(const struct sim_snapshot *snapshot,
                                 struct raft_config *config)
{
    const uint8_t code = snapshot->bytes[STATE_CODEC_CHUNK_BYTES];

    if (snapshot->meta.checksum !=
        (uint32_t)explore_hash(snapshot->bytes, STATE_CODEC_SNAPSHOT_BYTES,
                               0)) {
        return false;
    }
    if (snapshot->bytes[0] > 0) {
        *config = state_codec_decode_config(code);
        config->index = snapshot->bytes[0];
    }
    return true;
}

/* ---- Encoding and decoding the snapshots on a server's disk -------------- */

static void config_fields(struct image *im, struct raft_config *config)
{
    const raft_server_id *names =
        im->normalization == NULL ? NULL : im->normalization->renamed;
    uint64_t index = config->index;
    const size_t code = bounded(
        im, im->mode == READ ? 0 : state_codec_encode_config(config, names),
        UINT8_MAX);

    u64(im, &index);
    if (im->mode == READ) {
        *config = state_codec_decode_config((uint8_t)code);
        config->index = index;
    }
}

void state_codec_snapshot_fields(struct image *im,
                                 struct sim_snapshot *snapshot,
                                 bool is_received)
{
    struct raft_snapshot *meta = &snapshot->meta;

    u64(im, &meta->last_index);
    if (meta->last_index == 0) {
        return;
    }
    u64(im, &meta->last_term);
    u32(im, &meta->checksum);
    config_fields(im, &meta->config);
    if (im->mode == READ) {
        meta->byte_count = STATE_CODEC_SNAPSHOT_BYTES;
        snapshot->bytes = sim_calloc(1, STATE_CODEC_SNAPSHOT_BYTES);
    }
    raft_assert(meta->byte_count == STATE_CODEC_SNAPSHOT_BYTES);
    for (size_t i = 0; i < STATE_CODEC_SNAPSHOT_BYTES; i++) {
        snapshot->bytes[i] =
            (uint8_t)bounded(im, snapshot->bytes[i], UINT8_MAX);
    }
    /* A snapshot from the leader may still be arriving, so also encode or
     * decode how many of its bytes have arrived. */
    if (is_received) {
        snapshot->stored =
            bounded(im, snapshot->stored, STATE_CODEC_SNAPSHOT_BYTES);
    }
}

/* ---- Whole logs ---------------------------------------------------------- */

void state_codec_add_entry(struct explore_log *log,
                           const struct raft_entry *entry)
{
    raft_assert(log->count < EXPLORE_MAX_LOG);
    raft_assert(entry->term <= UINT8_MAX);
    log->terms[log->count] = (uint8_t)entry->term;
    log->payloads[log->count] = state_codec_encode_entry(entry);
    log->count++;
}

void state_codec_core_log(const struct decoded_server *server, raft_index last,
                          struct explore_log *log)
{
    state_codec_snapshot_state(&server->disk.snapshot, log);
    while (log->count > last) {
        log->count--;
        log->terms[log->count] = 0;
        log->payloads[log->count] = 0;
    }
    for (raft_index index = log->count + 1u; index <= last; index++) {
        state_codec_add_entry(
            log, raft_entry_at(raft_node_core(server->node), index));
    }
}

/* Rebuilds a server's whole log from its disk: first the entries in the
 * snapshot, and then the log entries that follow them. */
void state_codec_disk_log(const struct sim_disk *disk, struct explore_log *log)
{
    const struct raft_snapshot *meta = &disk->snapshot.meta;
    const struct raft_entry *at_last = sim_disk_entry(disk, meta->last_index);
    const raft_index last = sim_disk_last_index(disk);

    state_codec_snapshot_state(&disk->snapshot, log);
    if (disk->log_base != meta->last_index &&
        (at_last == NULL || at_last->term != meta->last_term)) {
        /* The log on disk neither contains the snapshot's last entry nor starts
         * right after it. A restarting server would ignore such a log, so
         * return only the snapshot's entries. */
        return;
    }
    for (raft_index index = meta->last_index + 1; index <= last; index++) {
        state_codec_add_entry(log, sim_disk_entry(disk, index));
    }
}
