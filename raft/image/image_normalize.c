/* SPDX-License-Identifier: MIT
 *
 * image_normalize.c - serializes a server's state in a normalized form, so that
 * the model checker can treat equivalent states as one.
 *
 * Two states can differ and yet behave the same from now on, for example if
 * they differ only in the numbering of disk writes, in unused timers or in
 * server ids. Such states get the same normalized bytes. These bytes can be
 * deserialized as usual, and the resulting server behaves like the original. */
#include "raft/image/image_field.h"
#include "raft/internal.h"

/* Fills `order` with the indexes of config->members[]. For the model checker,
 * they are sorted by renamed server id. Otherwise they are simply 0, 1, 2, and
 * so on. */
void raft_image_order(const struct image *im, const struct raft_config *config,
                      size_t order[RAFT_MAX_SLOTS])
{
    for (size_t slot = 0; slot < config->member_count; slot++) {
        const raft_server_id id =
            renamed(im->normalization, config->members[slot].id);
        size_t to = slot;

        /* For the model checker, sort the members by id. Two states that differ
         * only in the order of members then give the same bytes. */
        while (im->normalization != NULL && to > 0 &&
               renamed(im->normalization, config->members[order[to - 1]].id) >
                   id) {
            order[to] = order[to - 1];
            to--;
        }
        order[to] = slot;
    }
}

size_t raft_image_normalize(const struct raft *r,
                            const raft_server_id renamed_to[],
                            size_t renamed_count, uint8_t *bytes)
{
    const struct image_normalization normalization = {
        .renamed = renamed_to,
        .renamed_count = renamed_count,
        .persisted = r->persisted_seq};
    struct image im = {.mode = bytes == NULL ? MEASURE : WRITE,
                       .to = bytes,
                       .normalization = &normalization};

    /* Casting away const is safe, because serializing does not change the
     * server's state. */
    raft_image_fields(&im, (struct raft *)(uintptr_t)r);
    return im.offset;
}
