/* SPDX-License-Identifier: MIT
 *
 * image_reads.c - copies the state of a server's reads for the simulator. */
#include "raft/image/image_reads.h"

#include "raft/internal.h"

static struct raft_read_image image_of(const struct raft_pending_read *read)
{
    return (struct raft_read_image){.round = read->round,
                                    .read_index = read->read_index};
}

size_t raft_image_pending_reads(const struct raft *r,
                                struct raft_read_image reads[RAFT_MAX_READS])
{
    /* A student's code may have overrun the queue. */
    const size_t count =
        (size_t)raft_min(r->pending_read_count, RAFT_MAX_READS);

    for (size_t i = 0; i < count; i++) {
        reads[i] = image_of(&r->pending_reads[i]);
    }
    return count;
}

bool raft_image_newest_read(const struct raft *r, uint64_t read_id,
                            struct raft_read_image *read)
{
    /* An answered read stays in the array until a newer one takes its place.
     * Reads move only towards the front, so the first copy is the latest. */
    for (size_t i = 0; i < RAFT_MAX_READS; i++) {
        if (r->pending_reads[i].read_id == read_id) {
            *read = image_of(&r->pending_reads[i]);
            return true;
        }
    }
    return false;
}

uint64_t raft_image_acked_round(const struct raft *r, size_t slot)
{
    return r->peer[slot].acked_round;
}
