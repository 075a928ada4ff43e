/* SPDX-License-Identifier: MIT
 *
 * snapshot_read.c - reads a snapshot file, to restore the state machine or to
 * send the snapshot to a follower. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>

#include "raft/storage/internal.h"

struct snapshot_file_reader {
    struct disk disk;
    struct disk_file file;
    /* True if the file belongs to the caller, so closing the reader leaves it
     * open. */
    bool is_borrowed;
    /* The storage, if the file is its "lock" file; otherwise NULL. */
    struct storage *lock_of;
    struct snapshot_header header;
    struct raft_snapshot metadata;
};

struct disk snapshot_disk(const struct storage *s)
{
    return (struct disk){.ops = s->disk.ops,
                         .wait_for_space = disk_full_give_up,
                         .waiter = s->disk.waiter,
                         .path = s->disk.path,
                         .directory = s->disk.directory,
                         .spare = -1};
}

raft_index snapshot_newest(struct storage *s)
{
    (void)pthread_mutex_lock(&s->mutex);
    const raft_index index = s->shared.snapshot_index;

    (void)pthread_mutex_unlock(&s->mutex);
    return index;
}

/* Returns true, and borrows the "lock" file, if the newest snapshot is kept
 * there because the directory is gone (snapshot_write.c). */
static bool borrow_lock_file(struct storage *s,
                             struct snapshot_file_reader *reader)
{
    (void)pthread_mutex_lock(&s->mutex);
    if (s->shared.snapshot_is_in_lock) {
        s->shared.lock_reader_count++;
        reader->lock_of = s;
        reader->file = s->lock;
        reader->is_borrowed = true;
    }
    (void)pthread_mutex_unlock(&s->mutex);
    return reader->is_borrowed;
}

/* Opens the newest snapshot and reads its header. Returns 1 on success, -1 on
 * error, or 0 if a newer snapshot has just replaced the file and the caller
 * should retry. */
static int open_newest(struct storage *s, struct snapshot_file_reader *reader,
                       struct storage_error *error)
{
    const raft_index index = snapshot_newest(s);
    char name[NAME_BYTES];

    snapshot_name(name, index);
    if (index == 0) {
        return fail_io(error, &reader->disk, "snapshot", "open", ENOENT);
    }
    if (!borrow_lock_file(s, reader) &&
        disk_open(&reader->disk, name, O_RDONLY, &reader->file, error) != 0) {
        return error->errno_value == ENOENT && snapshot_newest(s) != index ? 0
                                                                           : -1;
    }
    return snapshot_header_read(&reader->disk, &reader->file, &reader->header,
                                &reader->metadata, error) == 0
               ? 1
               : -1;
}

struct snapshot_file_reader *snapshot_file_open(struct storage *s,
                                                struct storage_error *error)
{
    struct snapshot_file_reader *reader = calloc(1, sizeof(*reader));
    int result = 0;

    if (reader == NULL) {
        (void)fail_memory(error);
        return NULL;
    }
    reader->disk = snapshot_disk(s);
    reader->file.handle = -1;
    while (result == 0) {
        result = open_newest(s, reader, error);
    }
    if (result < 0) {
        snapshot_file_close(reader);
        return NULL;
    }
    return reader;
}

struct snapshot_file_reader *snapshot_reader_of(const struct disk *d,
                                                const struct disk_file *file,
                                                struct storage_error *error)
{
    struct snapshot_file_reader *reader = calloc(1, sizeof(*reader));

    if (reader == NULL) {
        (void)fail_memory(error);
        return NULL;
    }
    reader->disk = *d;
    reader->file = *file;
    reader->is_borrowed = true;
    if (snapshot_header_read(d, file, &reader->header, &reader->metadata,
                             error) != 0) {
        free(reader);
        return NULL;
    }
    return reader;
}

struct snapshot_file_reader *
snapshot_file_open_copy(const char *path, struct storage_error *error)
{
    const struct disk d = {
        .ops = &file_ops_posix, .path = path, .directory = -1, .spare = -1};
    struct disk_file file = {.handle = open(path, O_RDONLY | O_CLOEXEC)};
    struct snapshot_file_reader *reader = NULL;

    if (file.handle < 0) {
        (void)fail_io(error, &d, "", "open", errno);
        return NULL;
    }
    reader = snapshot_reader_of(&d, &file, error);
    if (reader == NULL) {
        disk_close(&d, &file);
        return NULL;
    }
    reader->is_borrowed = false;
    return reader;
}

const struct raft_snapshot *
snapshot_file_metadata(const struct snapshot_file_reader *reader)
{
    return &reader->metadata;
}

uint32_t snapshot_file_machine_tag(const struct snapshot_file_reader *reader)
{
    return reader->header.machine_tag;
}

uint64_t snapshot_file_body_offset(const struct snapshot_file_reader *reader)
{
    return BLOCK_BYTES + (uint64_t)reader->header.config_bytes;
}

int snapshot_file_read(const struct snapshot_file_reader *reader,
                       uint64_t offset, void *bytes, size_t byte_count,
                       struct storage_error *error)
{
    if (offset > reader->metadata.byte_count ||
        byte_count > reader->metadata.byte_count - offset) {
        return fail_io(error, &reader->disk, reader->file.name, "read", EINVAL);
    }
    return disk_read(&reader->disk, &reader->file, bytes, byte_count, offset,
                     error);
}

int snapshot_file_check(const struct snapshot_file_reader *reader,
                        struct storage_error *error)
{
    return snapshot_body_check(&reader->disk, &reader->file, &reader->header,
                               error);
}

void snapshot_file_close(struct snapshot_file_reader *reader)
{
    if (reader == NULL) {
        return;
    }
    if (reader->lock_of != NULL) {
        (void)pthread_mutex_lock(&reader->lock_of->mutex);
        reader->lock_of->shared.lock_reader_count--;
        (void)pthread_mutex_unlock(&reader->lock_of->mutex);
    }
    if (!reader->is_borrowed) {
        disk_close(&reader->disk, &reader->file);
    }
    free(reader);
}
