/* SPDX-License-Identifier: MIT
 *
 * batcher.h - decides when to start the next batch of writes (group commit) or
 * of linearizable reads.
 *
 * Replicating and syncing a hundred entries takes about as long as one entry.
 * The leader therefore keeps only one batch in flight, and queues new requests
 * for the next batch. After a batch completes, the next one waits briefly,
 * because the same clients will probably send more requests.
 *
 * Only the event loop thread uses a batcher. */
#ifndef NET_REPLICA_BATCHER_H
#define NET_REPLICA_BATCHER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct batcher {
    size_t count; /* size of the batch in flight; 0 if none */
    /* The number of queued requests that the next batch waits for. With 0 or 1,
     * the batch starts as soon as there is a request. */
    size_t wanted;
    /* The deadline for starting the next batch. After this time, a single
     * queued request is enough. */
    uint64_t until_ns;
    /* Latency of the most recently completed write or read. */
    uint64_t round_ns;
};

/* Records that a batch of `count` requests is now in flight. */
void batcher_start(struct batcher *batcher, size_t count, uint64_t now_ns);

/* Returns how many client requests must be queued before they are started
 * together as the next batch. `waiting` is the number queued now.
 *
 * `decided` is true if the previous batch has completed. Until it has, the
 * result is SIZE_MAX ("keep waiting"), unless batches are taking too long. */
size_t batcher_target_size(struct batcher *batcher, bool decided,
                           size_t waiting, uint64_t now_ns);

#endif
