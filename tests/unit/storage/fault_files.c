/* SPDX-License-Identifier: MIT
 *
 * fault_files.c - creates the in-memory test disk, and injects errors and
 * corruption into it.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/unit/storage/fault_internal.h"

static void *abort_if_null(void *block)
{
    if (block == NULL) {
        abort();
    }
    return block;
}

void *fault_grow(void *array, size_t count, size_t item_bytes)
{
    /* The capacity doubles whenever `count` is 0 or a power of two. */
    if ((count & (count - 1)) != 0) {
        return array;
    }
    return abort_if_null(
        realloc(array, (count == 0 ? 1 : count * 2) * item_bytes));
}

/* The splitmix64 generator. */
uint64_t fault_random(struct fault_files *f, uint64_t below)
{
    uint64_t z = f->random += 0x9e3779b97f4a7c15u;

    z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9u;
    z = (z ^ (z >> 27)) * 0x94d049bb133111ebu;
    return (z ^ (z >> 31)) % below;
}

struct fault_inode *fault_inode_create(struct fault_files *f)
{
    struct fault_inode *inode = abort_if_null(calloc(1, sizeof(*inode)));

    f->inodes =
        fault_grow(f->inodes, f->inode_count, sizeof(struct fault_inode *));
    f->inodes[f->inode_count++] = inode;
    return inode;
}

static uint8_t *grow_zeroed(uint8_t *bytes, size_t from, size_t to)
{
    uint8_t *grown = abort_if_null(realloc(bytes, to));

    memset(grown + from, 0, to - from);
    return grown;
}

void fault_inode_reserve(struct fault_inode *inode, size_t size)
{
    size_t capacity = inode->capacity == 0 ? FAULT_SECTOR : inode->capacity;

    while (capacity < size) {
        capacity *= 2;
    }
    if (capacity > inode->capacity) {
        inode->now = grow_zeroed(inode->now, inode->capacity, capacity);
        inode->durable = grow_zeroed(inode->durable, inode->capacity, capacity);
        inode->dirty = grow_zeroed(inode->dirty, inode->capacity / FAULT_SECTOR,
                                   capacity / FAULT_SECTOR);
        inode->capacity = capacity;
    }
}

struct fault_name *fault_find(struct fault_names *names, const char *name)
{
    for (size_t i = 0; i < names->count; i++) {
        if (strcmp(names->at[i].text, name) == 0) {
            return &names->at[i];
        }
    }
    return NULL;
}

void fault_unset(struct fault_names *names, const char *name)
{
    struct fault_name *found = fault_find(names, name);

    if (found != NULL) {
        *found = names->at[--names->count];
    }
}

void fault_set(struct fault_names *names, const char *name,
               struct fault_inode *inode)
{
    fault_unset(names, name);
    if (names->count == FAULT_NAMES) {
        abort();
    }
    struct fault_name *place = &names->at[names->count++];

    (void)snprintf(place->text, sizeof(place->text), "%s", name);
    place->inode = inode;
}

void fault_change_apply(struct fault_names *names,
                        const struct fault_change *change)
{
    if (change->inode == NULL) {
        fault_unset(names, change->name);
        return;
    }
    if (change->from[0] != '\0') {
        fault_unset(names, change->from);
    }
    fault_set(names, change->name, change->inode);
}

struct fault_files *fault_files_create(uint64_t seed)
{
    struct fault_files *f = abort_if_null(calloc(1, sizeof(*f)));
    pthread_mutexattr_t recursive;

    /* The mutex is recursive so that a callback of list(), which runs with the
     * disk locked, can inspect the files. */
    (void)pthread_mutexattr_init(&recursive);
    (void)pthread_mutexattr_settype(&recursive, PTHREAD_MUTEX_RECURSIVE);
    (void)pthread_mutex_init(&f->mutex, &recursive);
    (void)pthread_mutexattr_destroy(&recursive);
    f->ops = fault_ops;
    f->ops.self = f;
    f->random = seed;
    f->free_space = INT64_MAX;
    f->quota = SIZE_MAX;
    f->now.at = abort_if_null(calloc(FAULT_NAMES, sizeof(*f->now.at)));
    f->durable.at = abort_if_null(calloc(FAULT_NAMES, sizeof(*f->durable.at)));
    return f;
}

void fault_files_destroy(struct fault_files *f)
{
    if (f == NULL) {
        return;
    }
    for (size_t i = 0; i < f->inode_count; i++) {
        free(f->inodes[i]->now);
        free(f->inodes[i]->durable);
        free(f->inodes[i]->dirty);
        free(f->inodes[i]);
    }
    free(f->inodes);
    free(f->now.at);
    free(f->durable.at);
    free(f->changes);
    free(f->handles);
    (void)pthread_mutex_destroy(&f->mutex);
    free(f);
}

const struct file_ops *fault_files_ops(struct fault_files *f)
{
    return &f->ops;
}

void fault_files_fail(struct fault_files *f, uint64_t nth, int errno_value,
                      size_t short_bytes)
{
    (void)pthread_mutex_lock(&f->mutex);
    f->fail_at = f->operations + nth;
    f->fail_errno = errno_value;
    f->fail_short = short_bytes;
    (void)pthread_mutex_unlock(&f->mutex);
}

void fault_files_cut_power(struct fault_files *f, uint64_t nth)
{
    (void)pthread_mutex_lock(&f->mutex);
    f->power_at = f->operations + nth;
    (void)pthread_mutex_unlock(&f->mutex);
}

void fault_files_short_io(struct fault_files *f, bool on)
{
    (void)pthread_mutex_lock(&f->mutex);
    f->short_io = on;
    (void)pthread_mutex_unlock(&f->mutex);
}

void fault_files_set_full(struct fault_files *f, bool on)
{
    (void)pthread_mutex_lock(&f->mutex);
    f->is_full = on;
    (void)pthread_mutex_unlock(&f->mutex);
}

void fault_files_set_quota(struct fault_files *f, size_t byte_count)
{
    (void)pthread_mutex_lock(&f->mutex);
    f->quota = byte_count;
    (void)pthread_mutex_unlock(&f->mutex);
}

void fault_files_set_free_space(struct fault_files *f, int64_t byte_count)
{
    (void)pthread_mutex_lock(&f->mutex);
    f->free_space = byte_count;
    (void)pthread_mutex_unlock(&f->mutex);
}

void fault_files_refuse_handles(struct fault_files *f, uint64_t count)
{
    (void)pthread_mutex_lock(&f->mutex);
    f->refused_opens = count;
    (void)pthread_mutex_unlock(&f->mutex);
}

void fault_files_exhaust_handles(struct fault_files *f, bool on)
{
    (void)pthread_mutex_lock(&f->mutex);
    f->handles_exhausted = on;
    f->free_handles = 0;
    (void)pthread_mutex_unlock(&f->mutex);
}

uint64_t fault_files_operations(struct fault_files *f)
{
    (void)pthread_mutex_lock(&f->mutex);
    const uint64_t operations = f->operations;

    (void)pthread_mutex_unlock(&f->mutex);
    return operations;
}

/* The caller holds f->mutex. */
static struct fault_inode *inode_named(struct fault_files *f, const char *name)
{
    const struct fault_name *found = fault_find(&f->now, name);

    return found == NULL ? NULL : found->inode;
}

int64_t fault_files_size(struct fault_files *f, const char *name)
{
    (void)pthread_mutex_lock(&f->mutex);
    const struct fault_inode *inode = inode_named(f, name);
    const int64_t size = inode == NULL ? -1 : (int64_t)inode->size;

    (void)pthread_mutex_unlock(&f->mutex);
    return size;
}

uint8_t fault_files_byte(struct fault_files *f, const char *name, size_t offset)
{
    (void)pthread_mutex_lock(&f->mutex);
    const uint8_t byte = inode_named(f, name)->now[offset];

    (void)pthread_mutex_unlock(&f->mutex);
    return byte;
}

void fault_files_flip(struct fault_files *f, const char *name, size_t offset,
                      uint8_t bits)
{
    (void)pthread_mutex_lock(&f->mutex);
    struct fault_inode *inode = inode_named(f, name);

    inode->now[offset] ^= bits;
    inode->durable[offset] ^= bits;
    (void)pthread_mutex_unlock(&f->mutex);
}

void fault_files_get(struct fault_files *f, const char *name, uint8_t *bytes,
                     size_t count)
{
    (void)pthread_mutex_lock(&f->mutex);
    memcpy(bytes, inode_named(f, name)->now, count);
    (void)pthread_mutex_unlock(&f->mutex);
}

void fault_files_set(struct fault_files *f, const char *name,
                     const uint8_t *bytes, size_t count)
{
    for (size_t at = 0; at < count; at++) {
        fault_files_flip(f, name, at,
                         fault_files_byte(f, name, at) ^ bytes[at]);
    }
}

void fault_files_shorten(struct fault_files *f, const char *name, size_t size)
{
    (void)pthread_mutex_lock(&f->mutex);
    struct fault_inode *inode = inode_named(f, name);

    memset(inode->now + size, 0, inode->capacity - size);
    memset(inode->durable + size, 0, inode->capacity - size);
    inode->size = size;
    inode->durable_size = size;
    (void)pthread_mutex_unlock(&f->mutex);
}

void fault_files_remove(struct fault_files *f, const char *name)
{
    (void)pthread_mutex_lock(&f->mutex);
    fault_unset(&f->now, name);
    fault_unset(&f->durable, name);
    (void)pthread_mutex_unlock(&f->mutex);
}

void fault_files_put(struct fault_files *f, const char *name, const void *bytes,
                     size_t count)
{
    (void)pthread_mutex_lock(&f->mutex);
    struct fault_inode *inode = fault_inode_create(f);

    fault_inode_reserve(inode, count);
    memcpy(inode->now, bytes, count);
    memcpy(inode->durable, bytes, count);
    inode->size = count;
    inode->durable_size = count;
    fault_set(&f->now, name, inode);
    fault_set(&f->durable, name, inode);
    (void)pthread_mutex_unlock(&f->mutex);
}
