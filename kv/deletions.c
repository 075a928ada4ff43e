/* SPDX-License-Identifier: MIT
 *
 * deletions.c - remembers the most recent deletions, to tell whether a range of
 * keys has changed.
 *
 * A deleted key leaves no trace in the map, so kv_read() must assume that every
 * deletion affected every prefix. This list knows better, as far back as it
 * reaches. It is not part of the replicated state: snapshots omit it, and it
 * differs between servers. */
#include <string.h>

#include "kv/internal.h"
#include "raft/base/memory.h"

struct kv_deletion {
    raft_index index;
    size_t key_bytes;
    bool is_prefix;
    uint8_t key[KV_DELETION_KEY_BYTES];
};

/* Returns the newest deletion if `age` is 0, the one before it if 1, and so
 * on. */
static struct kv_deletion *deletion_at(const struct kv_deletions *list,
                                       size_t age)
{
    return &list->ring[(list->newest + KV_MAX_DELETIONS - age) %
                       KV_MAX_DELETIONS];
}

void kv_deletions_add(struct kv_deletions *list, const struct kv_range *range,
                      raft_index index)
{
    if (list->ring == NULL) {
        list->ring = raft_realloc(NULL, KV_MAX_DELETIONS * sizeof(*list->ring));
    }
    if (list->ring == NULL) {
        list->complete_after = index;
        return;
    }
    list->newest = (list->newest + 1) % KV_MAX_DELETIONS;
    struct kv_deletion *const deletion = deletion_at(list, 0);

    if (list->count == KV_MAX_DELETIONS) {
        list->complete_after = deletion->index;
    } else {
        list->count++;
    }
    /* A key that does not fit is recorded as the prefix that does. */
    const bool fits = range->key_bytes <= sizeof(deletion->key);

    deletion->index = index;
    deletion->key_bytes = fits ? range->key_bytes : sizeof(deletion->key);
    deletion->is_prefix = range->is_prefix || !fits;
    if (deletion->key_bytes > 0) {
        memcpy(deletion->key, range->key, deletion->key_bytes);
    }
}

void kv_deletions_undo(struct kv_deletions *list, raft_index index)
{
    while (list->count > 0 && deletion_at(list, 0)->index == index) {
        list->newest = (list->newest + KV_MAX_DELETIONS - 1) % KV_MAX_DELETIONS;
        list->count--;
    }
}

bool kv_deletions_may_affect(const struct kv_deletions *list,
                             const struct kv_range *range, raft_index after)
{
    if (after < list->complete_after) {
        return true;
    }
    for (size_t age = 0;
         age < list->count && deletion_at(list, age)->index > after; age++) {
        const struct kv_deletion *const deletion = deletion_at(list, age);
        const struct kv_range deleted = {deletion->key, deletion->key_bytes,
                                         deletion->is_prefix};

        if (kv_is_within(&deleted, range) || kv_is_within(range, &deleted)) {
            return true;
        }
    }
    return false;
}
