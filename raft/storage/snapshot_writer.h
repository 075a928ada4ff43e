/* SPDX-License-Identifier: MIT
 *
 * snapshot_writer.h - the state of a snapshot file while it is being written.
 * Private to snapshot_write.c and snapshot_receive.c. */
#ifndef RAFT_STORAGE_SNAPSHOT_WRITER_H
#define RAFT_STORAGE_SNAPSHOT_WRITER_H

#include "raft/storage/internal.h"

struct snapshot_file_writer {
    struct storage *s;
    struct disk disk;
    struct disk_file file;
    bool is_in_lock; /* true if `file` is the borrowed "lock" file */
    bool is_received;
    /* True once a received file has been verified against the leader's
     * metadata. */
    bool is_checked;
    /* True if we are replacing a corrupt snapshot file, by saving the same
     * state from memory again. A follower may already have part of the original
     * file. So the new file must be identical, with the checksum
     * rewritten_checksum. */
    bool is_rewritten;
    uint32_t rewritten_checksum;
    struct raft_snapshot metadata;
    uint8_t config[RAFT_MAX_CONFIG_BYTES];
    uint32_t config_bytes;
    /* The offset in the snapshot file of the first byte that
     * snapshot_file_write() writes. */
    uint64_t start;
    /* The file offset at which snapshot_file_write() writes next. */
    uint64_t end;
    uint64_t synced;
    uint32_t body_crc;
    /* The first error that occurred while writing. Its `problem` field is 0 if
     * there has been none. */
    struct storage_error failure;
};

/* Returns 0 if the disk can hold the snapshot plus a margin for the log, or if
 * the free space is unknown. Otherwise returns -1 with ENOSPC in *error. */
int snapshot_check_space(const struct storage *s,
                         const struct raft_snapshot *metadata,
                         struct storage_error *error);
/* Verifies that a received file matches the metadata that the leader announced,
 * and that its checksums are correct. Returns 0, or -1 with *error filled
 * in. */
int snapshot_check_received(struct snapshot_file_writer *w,
                            struct storage_error *error);

#endif
