/* SPDX-License-Identifier: MIT
 *
 * snapshot.c - serializes a point-in-time view of the map as a header, the
 * pairs in key order, and a checksum. */
#include <string.h>

#include "kv/internal.h"
#include "raft/base/bytes.h"
#include "raft/base/numbers.h"
#include "raft/storage/crc32c.h"

void kv_snapshot_rebase(struct kv_snapshot *snapshot, raft_index index)
{
    snapshot->of.applied_index = index;
    snapshot->of.deleted_index = index;
    snapshot->moved_to = index;
}

uint64_t kv_snapshot_bytes(const struct kv_stats *of)
{
    return snapshot_header_bytes(of->version) +
           of->pair_count * snapshot_pair_bytes(of->version) + of->pair_bytes +
           SNAPSHOT_CHECKSUM_BYTES;
}

/* ---- Serialization ------------------------------------------------------- */

enum { CHUNK_BYTES = 1 << 15 };

struct writer {
    const struct kv_snapshot *snapshot;
    bool (*take)(void *self, const void *bytes, size_t byte_count);
    void *self;
    uint32_t checksum; /* CRC-32C of all bytes written so far */
    size_t count;
    uint8_t chunk[CHUNK_BYTES];
};

static bool put(struct writer *w, const uint8_t *bytes, size_t count)
{
    w->checksum = crc32c(w->checksum, bytes, count);
    while (count > 0) {
        const size_t part =
            (size_t)raft_min(count, sizeof(w->chunk) - w->count);

        memcpy(w->chunk + w->count, bytes, part);
        w->count += part;
        bytes += part;
        count -= part;
        if (w->count == sizeof(w->chunk)) {
            w->count = 0;
            if (!w->take(w->self, w->chunk, sizeof(w->chunk))) {
                return false;
            }
        }
    }
    return true;
}

static bool put_header(struct writer *w)
{
    const struct kv_stats *of = &w->snapshot->of;
    uint8_t bytes[SNAPSHOT_HEADER_BYTES + SNAPSHOT_HEADER_V2_EXTRA_BYTES];

    bytes[0] = of->version;
    put_u64(bytes + 1, of->applied_index);
    put_u64(bytes + 9, of->pair_count);
    put_u64(bytes + 17, of->pair_bytes);
    put_u64(bytes + 25, of->bad_commands);
    put_u64(bytes + 33, of->state_hash);
    put_u64(bytes + SNAPSHOT_HEADER_BYTES, of->deleted_index);
    return put(w, bytes, snapshot_header_bytes(of->version));
}

/* Writes one key-value pair to the snapshot. */
static bool put_pair(void *context, const struct kv_pair *pair)
{
    struct writer *w = context;
    const raft_index moved_to = w->snapshot->moved_to;
    /* `moved_to` is nonzero if this snapshot starts a cluster that is being
     * recovered, perhaps with writes lost. Clients detect a change by a key's
     * changed_index. So raise that index on every key that clients have
     * stored. */
    const bool is_moved =
        moved_to != 0 && !kv_is_internal_key(pair->bytes, pair->key_bytes);
    uint8_t header[SNAPSHOT_PAIR_BYTES + SNAPSHOT_PAIR_V2_EXTRA_BYTES];

    put_u16(header, pair->key_bytes);
    header[2] = pair->tag;
    put_u32(header + 3, pair->value_bytes);
    /* The store's own session records never get the index `moved_to`. Their
     * changed_index is the log index of a client's last write, and a retry must
     * be answered with that same index. */
    put_u64(header + 7, is_moved ? moved_to : pair->changed_index);
    put_u64(header + 15, pair->create_index);
    put_u64(header + 23, pair->lock_index);
    put_u64(header + 31, pair->session);
    put_u64(header + 39, pair->flags);
    return put(w, header, snapshot_pair_bytes(w->snapshot->of.version)) &&
           put(w, pair->bytes, (size_t)pair->key_bytes + pair->value_bytes);
}

bool kv_snapshot_write(const struct kv_snapshot *snapshot,
                       bool (*take)(void *self, const void *bytes,
                                    size_t byte_count),
                       void *self)
{
    struct writer w = {.snapshot = snapshot, .take = take, .self = self};
    uint8_t checksum[SNAPSHOT_CHECKSUM_BYTES];

    if (!put_header(&w) ||
        !kv_tree_walk(snapshot->root, KV_ALL_PAIRS, put_pair, &w)) {
        return false;
    }
    put_u32(checksum, w.checksum);
    return put(&w, checksum, sizeof(checksum)) &&
           (w.count == 0 || take(self, w.chunk, w.count));
}
