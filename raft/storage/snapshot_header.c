/* SPDX-License-Identifier: MIT
 *
 * snapshot_header.c - encodes and validates the header and checksums of a
 * snapshot file.
 *
 * The file has three parts: a header, the cluster configuration, and the state
 * machine's data (the body). docs/storage.md gives the exact layout.
 *
 * The header holds the checksums of the other two parts. The header's own
 * checksum therefore serves as the checksum of the whole file. */
#include <stdio.h>
#include <stdlib.h>

#include "raft/base/bytes.h"
#include "raft/storage/crc32c.h"
#include "raft/storage/internal.h"

/* Byte offsets of the fields in a snapshot file's header. */
enum {
    LAST_INDEX_AT = 16,
    LAST_TERM_AT = 24,
    CONFIG_INDEX_AT = 32,
    BODY_BYTES_AT = 40,
    BODY_CRC_AT = 48,
    CONFIG_BYTES_AT = 52,
    CONFIG_CRC_AT = 56,
    MACHINE_TAG_AT = 60
};

uint32_t snapshot_header_encode(const struct snapshot_header *header,
                                uint8_t block[BLOCK_BYTES])
{
    put_u64(block + LAST_INDEX_AT, header->last_index);
    put_u64(block + LAST_TERM_AT, header->last_term);
    put_u64(block + CONFIG_INDEX_AT, header->config_index);
    put_u64(block + BODY_BYTES_AT, header->body_bytes);
    put_u32(block + BODY_CRC_AT, header->body_crc);
    put_u32(block + CONFIG_BYTES_AT, header->config_bytes);
    put_u32(block + CONFIG_CRC_AT, header->config_crc);
    block_finish(block, snapshot_magic);
    return get_u32(block + BLOCK_CHECKSUM);
}

void snapshot_header_set_tag(uint8_t block[BLOCK_BYTES], uint32_t machine_tag)
{
    put_u32(block + MACHINE_TAG_AT, machine_tag);
    block_finish_as(block, snapshot_magic, block_version(block));
}

static void header_decode(const uint8_t block[BLOCK_BYTES],
                          struct snapshot_header *header)
{
    header->last_index = get_u64(block + LAST_INDEX_AT);
    header->last_term = get_u64(block + LAST_TERM_AT);
    header->config_index = get_u64(block + CONFIG_INDEX_AT);
    header->body_bytes = get_u64(block + BODY_BYTES_AT);
    header->body_crc = get_u32(block + BODY_CRC_AT);
    header->config_bytes = get_u32(block + CONFIG_BYTES_AT);
    header->config_crc = get_u32(block + CONFIG_CRC_AT);
    header->machine_tag = get_u32(block + MACHINE_TAG_AT);
}

/* Returns the reason why a snapshot header is invalid, or NULL if it is valid.
 * The fields are checked even though the checksum is correct, because a faulty
 * server could have sent us the file. */
static const char *header_problem(const struct snapshot_header *header,
                                  uint64_t file_bytes)
{
    if (header->last_index == 0 || header->last_index == UINT64_MAX ||
        header->last_term == 0) {
        return "the snapshot's last index or term is invalid";
    }
    if (header->config_bytes > RAFT_MAX_CONFIG_BYTES ||
        header->config_index > header->last_index) {
        return "the snapshot's configuration has an invalid size or index";
    }
    if (file_bytes < BLOCK_BYTES + (uint64_t)header->config_bytes ||
        file_bytes - BLOCK_BYTES - header->config_bytes != header->body_bytes) {
        return "the file size does not match the size in the header";
    }
    return NULL;
}

/* An intact file from a newer release must not count as corrupt, or a
 * downgraded server would give up its log (refill.c). */
static int fail_newer_config(const struct disk *d, const char *name,
                             unsigned version, struct storage_error *error)
{
    *error = (struct storage_error){.problem = STORAGE_EVERSION};
    (void)snprintf(error->text, sizeof(error->text),
                   "%.300s%s%s: the snapshot stores a configuration in format "
                   "version %u, but this program reads only formats up to "
                   "version %d",
                   d->path, name[0] == '\0' ? "" : "/", name, version,
                   (int)RAFT_CONFIG_VERSION);
    return -1;
}

static int read_config(const struct disk *d, const struct disk_file *file,
                       const struct snapshot_header *header,
                       struct raft_config *config, struct storage_error *error)
{
    uint8_t bytes[RAFT_MAX_CONFIG_BYTES];

    *config = (struct raft_config){0};
    if (disk_read(d, file, bytes, header->config_bytes, BLOCK_BYTES, error) !=
        0) {
        return -1;
    }
    const bool is_intact =
        crc32c(0, bytes, header->config_bytes) == header->config_crc;

    if (is_intact && header->config_bytes > 0 &&
        bytes[0] > RAFT_CONFIG_VERSION) {
        return fail_newer_config(d, file->name, bytes[0], error);
    }
    if (!is_intact ||
        (header->config_bytes > 0 &&
         !raft_config_decode(bytes, header->config_bytes, config))) {
        return fail_corrupt(error, d, file->name, BLOCK_BYTES,
                            "the snapshot's cluster configuration is corrupt");
    }
    config->index = header->config_index;
    return 0;
}

int snapshot_header_read(const struct disk *d, const struct disk_file *file,
                         struct snapshot_header *header,
                         struct raft_snapshot *snapshot,
                         struct storage_error *error)
{
    uint8_t block[BLOCK_BYTES];
    uint64_t size = 0;

    if (disk_size(d, file, &size, error) != 0) {
        return -1;
    }
    if (size < BLOCK_BYTES) {
        return fail_corrupt(error, d, file->name, size,
                            "the file is too short to hold a snapshot header");
    }
    if (disk_read(d, file, block, BLOCK_BYTES, 0, error) != 0 ||
        block_check(block, snapshot_magic, d, file->name, error) != 0) {
        return -1;
    }
    header_decode(block, header);
    const char *reason = header_problem(header, size);

    if (reason != NULL) {
        return fail_corrupt(error, d, file->name, BLOCK_FIELDS, reason);
    }
    snapshot->last_index = header->last_index;
    snapshot->last_term = header->last_term;
    snapshot->byte_count = size;
    snapshot->checksum = get_u32(block + BLOCK_CHECKSUM);
    return read_config(d, file, header, &snapshot->config, error);
}

int snapshot_body_check(const struct disk *d, const struct disk_file *file,
                        const struct snapshot_header *header,
                        struct storage_error *error)
{
    enum { PART_BYTES = 64 << 10 };
    const uint64_t start = BLOCK_BYTES + (uint64_t)header->config_bytes;
    uint8_t *bytes = malloc(PART_BYTES);
    uint32_t crc = 0;
    int result = bytes == NULL ? fail_memory(error) : 0;

    for (uint64_t at = 0; at < header->body_bytes && result == 0;) {
        const uint64_t left = header->body_bytes - at;
        const size_t count = left < PART_BYTES ? (size_t)left : PART_BYTES;

        result = disk_read(d, file, bytes, count, start + at, error);
        if (result == 0) {
            crc = crc32c(crc, bytes, count);
            at += count;
        }
    }
    free(bytes);
    if (result == 0 && crc != header->body_crc) {
        return fail_corrupt(error, d, file->name, start,
                            "corrupt snapshot data (checksum mismatch)");
    }
    return result;
}
