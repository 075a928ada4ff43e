/* SPDX-License-Identifier: MIT
 *
 * image_reads.h - copies the state of a server's reads (raft/read.c), for the
 * simulator to show. Call these functions on the thread that runs the
 * server. */
#ifndef RAFT_IMAGE_IMAGE_READS_H
#define RAFT_IMAGE_IMAGE_READS_H

#include "raft/raft.h"

/* The fields have the same meanings as in raft/internal.h. */
struct raft_read_image {
    uint64_t round;
    raft_index read_index;
};

/* Copies the waiting reads, oldest first, and returns their number. */
size_t raft_image_pending_reads(const struct raft *r,
                                struct raft_read_image reads[RAFT_MAX_READS]);

/* Copies the server's newest read, whose id is `read_id`, even if the last step
 * has answered it. Returns false if that read was never queued. */
bool raft_image_newest_read(const struct raft *r, uint64_t read_id,
                            struct raft_read_image *read);

/* Returns the latest round of heartbeats that the member in `slot` has
 * acknowledged. */
uint64_t raft_image_acked_round(const struct raft *r, size_t slot);

#endif
