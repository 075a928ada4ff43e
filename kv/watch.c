/* SPDX-License-Identifier: MIT
 *
 * watch.c - notifies watches when the key or prefix that they watch changes.
 *
 * Watches are kept in two hash tables, one for keys and one for prefixes. A
 * write looks up its key in the first table, and each prefix of its key in the
 * second. Deleting a whole prefix examines every bucket.
 *
 * This code runs on the event loop, so its cost must not be the number of
 * watches times the number of keys written. Two rules see to that. Watches of
 * the same range form a group, and a write examines only the group's first
 * watch. And a watch leaves its table as soon as it has been notified. */
#include <string.h>

#include "kv/internal.h"

/* The initial value of the FNV-1a hash. FNV-1a consumes one byte at a time, so
 * one pass over a key also yields the hashes of all its prefixes. */
static const uint32_t empty_hash = 2166136261U;

static uint32_t hash_append(uint32_t hash, uint8_t byte)
{
    return (hash ^ byte) * 16777619U;
}

static uint32_t hash_of(const struct kv_range *range)
{
    uint32_t hash = empty_hash;

    for (size_t i = 0; i < range->key_bytes; i++) {
        hash = hash_append(hash, range->key[i]);
    }
    return hash;
}

/* Returns true if the range can contain more than one key. */
static bool is_prefix(const struct kv_range *range)
{
    return range->is_prefix || range->key_bytes == 0;
}

static struct kv_watch_table *table_for(struct kv *kv,
                                        const struct kv_watch *watch)
{
    return is_prefix(&watch->range) ? &kv->prefix_watches : &kv->key_watches;
}

static void push(struct kv_watch **list, struct kv_watch *watch)
{
    watch->next = *list;
    watch->link = list;
    if (watch->next != NULL) {
        watch->next->link = &watch->next;
    }
    *list = watch;
}

static void take_out(struct kv_watch *watch)
{
    *watch->link = watch->next;
    if (watch->next != NULL) {
        watch->next->link = watch->link;
    }
    watch->link = NULL;
}

static bool is_same(const struct kv_range *a, const struct kv_range *b)
{
    return a->key_bytes == b->key_bytes && kv_is_within(a, b);
}

void kv_watch_begin(struct kv *kv, struct kv_watch *watch)
{
    struct kv_watch_table *const table = table_for(kv, watch);
    struct kv_watch **const bucket =
        &table->buckets[hash_of(&watch->range) % KV_WATCH_BUCKETS];

    kv_lock(kv);
    struct kv_watch *first = *bucket;

    while (first != NULL && !is_same(&first->range, &watch->range)) {
        first = first->next;
    }
    watch->others = NULL;
    push(first != NULL ? &first->others : bucket, watch);
    table->count++;
    kv_unlock(kv);
}

/* Removes a watch from its table. If it is the first of a group, the next one
 * takes its place in the bucket. */
static void remove_watch(struct kv *kv, struct kv_watch *watch)
{
    struct kv_watch *const successor = watch->others;

    if (successor != NULL) {
        take_out(successor);
        successor->others = watch->others;
        if (successor->others != NULL) {
            successor->others->link = &successor->others;
        }
        push(&watch->next, successor);
    }
    take_out(watch);
    table_for(kv, watch)->count--;
}

void kv_watch_end(struct kv *kv, struct kv_watch *watch)
{
    kv_lock(kv);
    if (watch->link != NULL) {
        remove_watch(kv, watch);
    }
    kv_unlock(kv);
}

bool kv_is_within(const struct kv_range *range, const struct kv_range *outer)
{
    /* An empty prefix covers all client keys, but not the internal keys that
     * store session data. */
    if (outer->key_bytes == 0) {
        return !kv_is_internal_key(range->key, range->key_bytes);
    }
    if (range->key_bytes < outer->key_bytes ||
        memcmp(range->key, outer->key, outer->key_bytes) != 0) {
        return false;
    }
    return outer->is_prefix ||
           (range->key_bytes == outer->key_bytes && !range->is_prefix);
}

/* Returns true if a change to `range` must be reported to `watch`. The range is
 * one key that is written or deleted, or a prefix whose keys are all
 * deleted. */
static bool affects(const struct kv *kv, const struct kv_range *range,
                    const struct kv_watch *watch)
{
    if (kv_is_within(range, &watch->range)) {
        return true;
    }
    /* The remaining case is the deletion of a prefix, such as "a/", that
     * contains a narrower watch, such as "a/b". Notify that watch only if one
     * of its keys exists. */
    return kv_is_within(&watch->range, range) &&
           kv_first(kv->root, kv_span_of(kv->root, &watch->range)) != NULL;
}

static void notify(struct kv *kv, struct kv_watch *watch)
{
    remove_watch(kv, watch);
    watch->changed(watch->self);
}

/* Notifies watches in one bucket of the hash table: those affected by a change
 * to `range`, or all of them if `range` is NULL. */
static void notify_bucket(struct kv *kv, const struct kv_watch_table *table,
                          uint32_t hash, const struct kv_range *range)
{
    struct kv_watch *next = table->buckets[hash % KV_WATCH_BUCKETS];

    while (next != NULL) {
        struct kv_watch *const first = next;

        next = first->next;
        if (range == NULL || affects(kv, range, first)) {
            while (first->others != NULL) {
                notify(kv, first->others);
            }
            notify(kv, first);
        }
    }
}

/* Goes through a whole hash table of watches, and notifies those affected by a
 * change to `range`. Notifies all of them if `range` is NULL. */
static void notify_table(struct kv *kv, const struct kv_watch_table *table,
                         const struct kv_range *range)
{
    for (uint32_t i = 0; i < KV_WATCH_BUCKETS && table->count > 0; i++) {
        notify_bucket(kv, table, i, range);
    }
}

void kv_notify_all_watchers(struct kv *kv)
{
    notify_table(kv, &kv->key_watches, NULL);
    notify_table(kv, &kv->prefix_watches, NULL);
}

void kv_notify_watchers(struct kv *kv, const struct kv_range *range)
{
    if (is_prefix(range)) {
        notify_table(kv, &kv->key_watches, range);
        notify_table(kv, &kv->prefix_watches, range);
        return;
    }
    if (kv->key_watches.count > 0) {
        notify_bucket(kv, &kv->key_watches, hash_of(range), range);
    }
    if (kv->prefix_watches.count > 0) {
        uint32_t hash = empty_hash;

        notify_bucket(kv, &kv->prefix_watches, hash, range);
        for (size_t i = 0; i < range->key_bytes; i++) {
            hash = hash_append(hash, range->key[i]);
            notify_bucket(kv, &kv->prefix_watches, hash, range);
        }
    }
}
