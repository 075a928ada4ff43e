/* SPDX-License-Identifier: MIT
 *
 * batcher.c - chooses the size of the next batch of writes or reads.
 */
#include "net/replica/batcher.h"

#include "net/clock.h"
#include "raft/base/numbers.h"

/* New requests normally wait until the batch in flight has completed. This is
 * the longest that they wait for it. */
#define LONG_ROUND_NS (20 * NS_PER_MS)

void batcher_start(struct batcher *batcher, size_t count, uint64_t now_ns)
{
    batcher->count = count;
    batcher->wanted = 1;
    batcher->until_ns = now_ns + LONG_ROUND_NS;
}

size_t batcher_target_size(struct batcher *batcher, bool decided,
                           size_t waiting, uint64_t now_ns)
{
    /* A batch has just completed, and its clients will probably send more
     * requests. Waiting briefly for those makes the next batch larger. */
    if (decided && batcher->count > 0) {
        /* Assume one client for each request just completed or still queued.
         * Size the next batch for 3/4 of those clients, because some will send
         * nothing more. */
        batcher->wanted = ((batcher->count + waiting) * 3 + 3) / 4;
        batcher->count = 0;
        batcher->until_ns = now_ns + raft_max(NS_PER_MS, batcher->round_ns / 4);
    }
    /* A batch normally waits to fill up, and for the previous batch to
     * complete. Stop waiting at the deadline. If batches are very slow, skip
     * the wait, which could double a request's latency. */
    if (now_ns >= batcher->until_ns || batcher->round_ns >= LONG_ROUND_NS) {
        batcher->wanted = 1;
        return 1;
    }
    return decided ? batcher->wanted : SIZE_MAX;
}
