/* SPDX-License-Identifier: MIT
 *
 * fault_bytes.c - the operations of the in-memory test disk that read, write,
 * sync and resize files.
 */
#include <errno.h>
#include <string.h>

#include "tests/unit/storage/fault_internal.h"

/* Returns how many of `count` bytes a read or write transfers. If it returns 0,
 * the operation must fail with EINTR. */
static size_t moved_bytes(struct fault_files *f, size_t count)
{
    if (f->operations == f->fail_at && f->fail_short != 0) {
        count = f->fail_short < count ? f->fail_short : count;
        f->fail_short = 0;
        f->fail_at++;
    }
    if (f->short_io && count > 1) {
        count = fault_random(f, 4) == 0
                    ? 0
                    : 1 + (size_t)fault_random(f, count - 1);
    }
    return count;
}

ssize_t fault_pread(void *self, int handle, void *bytes, size_t count,
                    off_t offset)
{
    struct fault_files *f = self;
    const enum fault_outcome outcome = fault_begin(f);
    const struct fault_inode *inode =
        outcome == FAULT_SUCCEEDS ? fault_file_of(f, handle) : NULL;
    const size_t from = (size_t)offset;
    size_t moved;

    if (inode == NULL) {
        return (ssize_t)fault_end(f, outcome, -1);
    }
    if (from >= inode->size) {
        return (ssize_t)fault_end(f, outcome, 0);
    }
    moved = count < inode->size - from ? count : inode->size - from;
    if (moved > 0) {
        moved = moved_bytes(f, moved);
        if (moved == 0) {
            return (ssize_t)fault_end(f, outcome, fault_refuse(EINTR));
        }
        memcpy(bytes, inode->now + from, moved);
    }
    return (ssize_t)fault_end(f, outcome, (int64_t)moved);
}

static void mark_dirty(struct fault_inode *inode, size_t from, size_t to)
{
    for (size_t at = from / FAULT_SECTOR; at * FAULT_SECTOR < to; at++) {
        inode->dirty[at] = 1;
    }
}

static size_t used_bytes(const struct fault_files *f)
{
    size_t used = 0;

    for (size_t i = 0; i < f->now.count; i++) {
        used += f->now.at[i].inode->size;
    }
    return used;
}

ssize_t fault_pwrite(void *self, int handle, const void *bytes, size_t count,
                     off_t offset)
{
    struct fault_files *f = self;
    const enum fault_outcome outcome = fault_begin(f);
    struct fault_inode *inode =
        outcome == FAULT_FAILS ? NULL : fault_file_of(f, handle);
    const size_t from = (size_t)offset;

    if (inode == NULL) {
        return (ssize_t)fault_end(f, outcome, -1);
    }
    const size_t moved = moved_bytes(f, count);

    if (moved == 0) {
        return (ssize_t)fault_end(f, outcome, fault_refuse(EINTR));
    }
    if (f->is_full && from + moved > inode->size) {
        return (ssize_t)fault_end(f, outcome, fault_refuse(ENOSPC));
    }
    if (from + moved > inode->size &&
        used_bytes(f) + from + moved - inode->size > f->quota) {
        return (ssize_t)fault_end(f, outcome, fault_refuse(EDQUOT));
    }
    fault_inode_reserve(inode, from + moved);
    memcpy(inode->now + from, bytes, moved);
    mark_dirty(inode, from, from + moved);
    if (from + moved > inode->size) {
        inode->size = from + moved;
    }
    return (ssize_t)fault_end(f, outcome, (int64_t)moved);
}

static void sync_inode(struct fault_inode *inode, bool reaches_disk)
{
    for (size_t at = 0; at * FAULT_SECTOR < inode->capacity; at++) {
        const size_t from = at * FAULT_SECTOR;

        if (inode->dirty[at] != 0 && reaches_disk) {
            memcpy(inode->durable + from, inode->now + from, FAULT_SECTOR);
        }
        inode->dirty[at] = 0;
    }
    if (reaches_disk) {
        inode->durable_size = inode->size;
    }
}

int fault_sync(void *self, int handle)
{
    struct fault_files *f = self;
    const enum fault_outcome outcome = fault_begin(f);
    const int saved = errno;
    struct fault_inode *inode = fault_file_of(f, handle);

    if (inode != NULL && !(outcome == FAULT_FAILS && saved == EINTR)) {
        sync_inode(inode, outcome == FAULT_SUCCEEDS);
    }
    if (outcome != FAULT_SUCCEEDS) {
        errno = saved;
    }
    return (int)fault_end(f, outcome, inode == NULL ? -1 : 0);
}

int fault_truncate(void *self, int handle, off_t byte_count)
{
    struct fault_files *f = self;
    const enum fault_outcome outcome = fault_begin(f);
    struct fault_inode *inode =
        outcome == FAULT_FAILS ? NULL : fault_file_of(f, handle);
    const size_t size = (size_t)byte_count;

    if (inode != NULL) {
        fault_inode_reserve(inode, size);
        memset(inode->now + size, 0, inode->capacity - size);
        mark_dirty(inode, size, inode->capacity);
        inode->size = size;
    }
    return (int)fault_end(f, outcome, inode == NULL ? -1 : 0);
}

int64_t fault_size(void *self, int handle)
{
    struct fault_files *f = self;
    const enum fault_outcome outcome = fault_begin(f);
    const struct fault_inode *inode =
        outcome == FAULT_SUCCEEDS ? fault_file_of(f, handle) : NULL;

    return fault_end(f, outcome, inode == NULL ? -1 : (int64_t)inode->size);
}

/* The test disk does not count this call as an operation, so no fault is
 * injected into it. It changes nothing, and the storage layer tolerates its
 * failure. */
int64_t fault_free_space(void *self, int directory)
{
    struct fault_files *f = self;

    (void)directory;
    (void)pthread_mutex_lock(&f->mutex);
    return fault_end(f, FAULT_SUCCEEDS, f->free_space);
}

int fault_mode(void *self, int handle)
{
    struct fault_files *f = self;
    const enum fault_outcome outcome = fault_begin(f);
    const bool is_open =
        outcome == FAULT_SUCCEEDS && fault_handle_of(f, handle) != NULL;

    return (int)fault_end(f, outcome, is_open ? 0700 : -1);
}
