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
        /* Estimate the number of active clients: one per request just
         * completed, plus one per request still queued. The next batch waits
         * for requests from only 3/4 of them, because some may send no more. */
        batcher->wanted = ((batcher->count + waiting) * 3 + 3) / 4;
        batcher->count = 0;
        batcher->until_ns = now_ns + raft_max(NS_PER_MS, batcher->round_ns / 4);
    }
    /* Start the next batch, however small, if it has waited long enough. Never
     * wait if batches are very slow to complete, because waiting for the
     * previous batch could double a request's latency. */
    if (now_ns >= batcher->until_ns || batcher->round_ns >= LONG_ROUND_NS) {
        batcher->wanted = 1;
        return 1;
    }
    return decided ? batcher->wanted : SIZE_MAX;
}
