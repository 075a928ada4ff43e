/* SPDX-License-Identifier: MIT
 *
 * snapshot_receive.c - the extra checks for a snapshot received from the
 * leader: that the disk has space for it, and that the complete file is valid.
 * snapshot_write.c does the writing. */
#include <errno.h>
#include <stdio.h>

#include "raft/storage/snapshot_writer.h"

/* The disk space that must remain free for log and term writes after a snapshot
 * from the leader is stored. A small margin is enough, because installing the
 * snapshot deletes the old log. */
enum { LOG_MARGIN_BYTES = 1 << 20 };

int snapshot_check_space(const struct storage *s,
                         const struct raft_snapshot *metadata,
                         struct storage_error *error)
{
    const struct disk d = snapshot_disk(s);
    const int64_t free_space = d.ops->free_space(d.ops->self, d.directory);
    const uint64_t max_bytes = UINT64_MAX - LOG_MARGIN_BYTES;
    const uint64_t needed =
        (metadata->byte_count < max_bytes ? metadata->byte_count : max_bytes) +
        LOG_MARGIN_BYTES;

    if (free_space < 0 || (uint64_t)free_space >= needed) {
        return 0;
    }
    error->problem = STORAGE_EIO;
    error->errno_value = ENOSPC;
    (void)snprintf(error->text, sizeof(error->text),
                   "%.300s: not enough disk space to receive a snapshot of "
                   "%llu bytes: %llu bytes must be free, but only %lld are",
                   d.path, (unsigned long long)metadata->byte_count,
                   (unsigned long long)needed, (long long)free_space);
    return -1;
}

int snapshot_check_received(struct snapshot_file_writer *w,
                            struct storage_error *error)
{
    struct raft_snapshot found;
    struct snapshot_header header;

    if (w->is_checked) {
        return 0;
    }
    if (snapshot_header_read(&w->disk, &w->file, &header, &found, error) != 0) {
        return -1;
    }
    if (found.last_index != w->metadata.last_index ||
        found.last_term != w->metadata.last_term ||
        found.byte_count != w->metadata.byte_count ||
        found.checksum != w->metadata.checksum) {
        return fail_corrupt(error, &w->disk, w->file.name, BLOCK_FIELDS,
                            "the received snapshot does not match the metadata "
                            "that the leader sent");
    }
    w->metadata.config = found.config;
    w->is_checked =
        snapshot_body_check(&w->disk, &w->file, &header, error) == 0;
    return w->is_checked ? 0 : -1;
}

struct snapshot_file_reader *
snapshot_file_reread(struct snapshot_file_writer *w,
                     struct storage_error *error)
{
    if (w->failure.problem != 0) {
        *error = w->failure;
        return NULL;
    }
    if (!w->is_received) {
        (void)fail_io(error, &w->disk, w->file.name,
                      "snapshot_file_reread() accepts only a snapshot received "
                      "from a leader, not one that this server created",
                      EINVAL);
        return NULL;
    }
    return snapshot_check_received(w, error) == 0
               ? snapshot_reader_of(&w->disk, &w->file, error)
               : NULL;
}
