/* SPDX-License-Identifier: MIT
 *
 * mutate.c - inserts and removes pairs while a log entry is applied, keeps
 * track of which session has locked which keys, and notifies watches. */
#include <string.h>

#include "kv/internal.h"
#include "raft/base/bytes.h"
#include "raft/base/check.h"

struct kv_pair *kv_new_pair(const struct kv *kv, const struct kv_operation *put)
{
    struct kv_pair *pair = kv_pair_create(put, kv->stats.applied_index);

    if (pair == NULL) {
        raft_panic("out of memory while applying a committed entry", __FILE__,
                   __LINE__);
    }
    return pair;
}

struct kv_operation kv_internal_put(uint8_t bytes[KV_MAX_INTERNAL_KEY_BYTES],
                                    enum kv_internal_kind kind,
                                    uint64_t session, const uint8_t *key,
                                    size_t key_bytes)
{
    size_t count = 2;

    bytes[0] = 0;
    bytes[1] = (uint8_t)kind;
    if (session != 0) {
        put_u64(bytes + count, session);
        count += 8;
    }
    if (key_bytes > 0) {
        memcpy(bytes + count, key, key_bytes);
    }
    return (struct kv_operation){
        .type = KV_PUT, .key = bytes, .key_bytes = count + key_bytes};
}

void kv_mutate_put(struct kv *kv, struct kv_pair *pair)
{
    kv_tree_put(&kv->root, pair, &kv->gone);
    kv_notify_watchers(kv,
                       &(struct kv_range){pair->bytes, pair->key_bytes, false});
}

bool kv_mutate_remove(struct kv *kv, const struct kv_range *range)
{
    const struct kv_span span = kv_span_of(kv->root, range);

    if (span.first == span.end) {
        return false;
    }
    kv_notify_watchers(kv, range);
    kv_tree_remove(&kv->root, span, &kv->gone);
    return true;
}

/* ---- Client keys --------------------------------------------------------- */

void kv_mutate_unlock(struct kv *kv, uint64_t session,
                      const struct kv_range *keys)
{
    uint8_t bytes[KV_MAX_INTERNAL_KEY_BYTES];
    const struct kv_operation lock_record = kv_internal_put(
        bytes, KV_INTERNAL_LOCK, session, keys->key, keys->key_bytes);

    if (session != 0) {
        (void)kv_mutate_remove(kv, &(struct kv_range){lock_record.key,
                                                      lock_record.key_bytes,
                                                      keys->is_prefix});
    }
}

void kv_mutate_put_key(struct kv *kv, struct kv_pair *pair,
                       const struct kv_pair *old, uint64_t session)
{
    const uint64_t holder = old == NULL ? 0 : old->session;
    uint8_t bytes[KV_MAX_INTERNAL_KEY_BYTES];

    if (old != NULL) {
        pair->create_index = old->create_index;
        pair->lock_index = old->lock_index;
    }
    pair->session = session;
    if (session != holder) {
        kv_mutate_unlock(
            kv, holder,
            &(struct kv_range){pair->bytes, pair->key_bytes, false});
    }
    if (session != holder && session != 0) {
        const struct kv_operation lock_record = kv_internal_put(
            bytes, KV_INTERNAL_LOCK, session, pair->bytes, pair->key_bytes);

        pair->lock_index++;
        kv_mutate_put(kv, kv_new_pair(kv, &lock_record));
    }
    kv_mutate_put(kv, pair);
}

/* Deletes a key, or all keys with a prefix. A prefix may match millions of
 * keys, so they are cut out of the tree without being visited. */
void kv_mutate_remove_keys(struct kv *kv, const struct kv_range *range)
{
    const struct kv_span span = kv_span_of(kv->root, range);
    const struct kv_pair *pair = kv_first(kv->root, span);
    const uint64_t held_count = kv_tree_sums(kv->root, span).held_count;
    struct kv_internal_range sessions;

    if (!kv_mutate_remove(kv, range)) {
        return;
    }
    kv->stats.deleted_index = kv->stats.applied_index;
    kv_deletions_add(&kv->deletions, range, kv->stats.applied_index);
    if (!range->is_prefix) {
        kv_mutate_unlock(kv, pair->session, range);
    } else if (held_count > 0) {
        /* Some keys under this prefix were locked, and their sessions still
         * have records of those locks. Have kv_apply_step() visit each session
         * and remove its records for the whole prefix at once. */
        kv_internal_range(KV_INTERNAL_SESSION, 0, &sessions);
        kv->rest.is_left = true;
        kv->rest.pairs = kv_span_of(kv->rest.before.root, &sessions.range);
        kv->rest.keys = *range;
    }
}
