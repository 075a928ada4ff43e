/* SPDX-License-Identifier: MIT
 *
 * storage_sample_snapshots.c - sample snapshots for tests to write, receive and
 * compare.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/t.h"
#include "tests/unit/storage/storage_sample_snapshots.h"

enum { CHUNK_BYTES = 700 };

size_t sample_snapshot_fill(raft_index index,
                            uint8_t bytes[SAMPLE_SNAPSHOT_MAX_BYTES])
{
    const size_t byte_count = (size_t)(index * 97 % 3000);

    for (size_t i = 0; i < byte_count; i++) {
        bytes[i] = (uint8_t)(index * 7 + i * 13 + i / 256);
    }
    return byte_count;
}

struct raft_snapshot sample_snapshot_of(raft_index index, raft_term term)
{
    struct raft_snapshot of = {
        .last_index = index,
        .last_term = term,
        .config = {.index = (index + 1) / 2, .member_count = 2}};

    for (size_t slot = 0; slot < 2; slot++) {
        struct raft_member *member = &of.config.members[slot];

        member->id = index * 10 + slot;
        member->in_old = true;
        (void)snprintf(member->address, sizeof(member->address),
                       "server-%zu:%u", slot, (unsigned)(index % 60000));
    }
    return of;
}

static bool write_chunks(struct snapshot_file_writer *w, const uint8_t *bytes,
                         size_t byte_count, struct storage_error *error)
{
    for (size_t at = 0; at < byte_count; at += CHUNK_BYTES) {
        const size_t left = byte_count - at;
        const size_t count = left < CHUNK_BYTES ? left : CHUNK_BYTES;

        if (snapshot_file_write(w, bytes + at, count, error) != 0) {
            return false;
        }
    }
    return true;
}

bool sample_snapshot_take(struct storage *s, raft_index index, raft_term term,
                          struct raft_snapshot *done,
                          struct storage_error *error)
{
    const struct raft_snapshot of = sample_snapshot_of(index, term);
    struct snapshot_file_writer *w = snapshot_file_create(s, &of, error);
    uint8_t bytes[SAMPLE_SNAPSHOT_MAX_BYTES];

    if (w == NULL) {
        return false;
    }
    if (!write_chunks(w, bytes, sample_snapshot_fill(index, bytes), error)) {
        snapshot_file_abandon(w);
        return false;
    }
    return snapshot_file_finish(w, done, error) == 0;
}

static struct storage *open_leader_storage(struct fault_files *disk)
{
    const struct storage_settings settings = {.segment_bytes = 512};
    struct storage_error error;
    struct raft_start start;
    struct storage *s =
        storage_open("other", fault_files_ops(disk), &settings, &error);

    assert_non_null(s);
    assert_int_equal(storage_load(s, &start, &error), 0);
    return s;
}

uint8_t *sample_snapshot_file(raft_index index, raft_term term,
                              struct raft_snapshot *of)
{
    struct fault_files *disk = fault_files_create(1);
    struct storage *s = open_leader_storage(disk);
    struct storage_error error;

    assert_true(sample_snapshot_take(s, index, term, of, &error));
    uint8_t *bytes = malloc((size_t)of->byte_count);
    struct snapshot_file_reader *reader = snapshot_file_open(s, &error);

    assert_non_null(bytes);
    assert_non_null(reader);
    assert_int_equal(
        snapshot_file_read(reader, 0, bytes, (size_t)of->byte_count, &error),
        0);
    snapshot_file_close(reader);
    storage_close(s);
    fault_files_destroy(disk);
    return bytes;
}

void sample_snapshot_put(struct fault_files *disk, raft_index index,
                         raft_term term)
{
    struct raft_snapshot of;
    uint8_t *bytes = sample_snapshot_file(index, term, &of);
    char name[32];

    (void)snprintf(name, sizeof(name), "snapshot-%016llx",
                   (unsigned long long)index);
    fault_files_put(disk, name, bytes, (size_t)of.byte_count);
    free(bytes);
}

bool sample_snapshot_receive_bytes(struct storage *s,
                                   const struct raft_snapshot *of,
                                   const uint8_t *bytes, size_t byte_count,
                                   struct raft_snapshot *done,
                                   struct storage_error *error)
{
    struct snapshot_file_writer *w = snapshot_file_receive(s, of, error);

    if (w == NULL) {
        return false;
    }
    if (!write_chunks(w, bytes, byte_count, error)) {
        snapshot_file_abandon(w);
        return false;
    }
    return snapshot_file_finish(w, done, error) == 0;
}

bool sample_snapshot_receive(struct storage *s, raft_index index,
                             raft_term term, struct raft_snapshot *done,
                             struct storage_error *error)
{
    struct raft_snapshot of;
    uint8_t *bytes = sample_snapshot_file(index, term, &of);
    const bool result = sample_snapshot_receive_bytes(
        s, &of, bytes, (size_t)of.byte_count, done, error);

    free(bytes);
    return result;
}

void sample_snapshot_assert_newest(struct storage *s, raft_index index,
                                   raft_term term)
{
    const struct raft_snapshot expected = sample_snapshot_of(index, term);
    struct storage_error error;
    struct snapshot_file_reader *reader = snapshot_file_open(s, &error);
    uint8_t bytes[SAMPLE_SNAPSHOT_MAX_BYTES];
    uint8_t found[SAMPLE_SNAPSHOT_MAX_BYTES];

    assert_non_null(reader);
    const struct raft_snapshot *of = snapshot_file_metadata(reader);
    const uint64_t body_at = snapshot_file_body_offset(reader);
    const size_t byte_count = sample_snapshot_fill(index, bytes);

    t_u64_eq(of->last_index, index);
    t_u64_eq(of->last_term, term);
    t_u64_eq(of->byte_count - body_at, byte_count);
    assert_memory_equal(&of->config, &expected.config, sizeof(of->config));
    assert_int_equal(
        snapshot_file_read(reader, body_at, found, byte_count, &error), 0);
    assert_memory_equal(bytes, found, byte_count);
    snapshot_file_close(reader);
}

void sample_snapshot_assert_none(struct storage *s)
{
    struct storage_error error;

    assert_null(snapshot_file_open(s, &error));
    assert_int_equal(error.errno_value, ENOENT);
}

bool take_sample_snapshot(struct storage_fixture *fixture, raft_index index,
                          raft_term term)
{
    struct raft_snapshot done;

    return sample_snapshot_take(fixture->storage, index, term, &done,
                                &fixture->error);
}

bool receive_sample_snapshot(struct storage_fixture *fixture, raft_index index,
                             raft_term term)
{
    struct raft_snapshot done;

    return sample_snapshot_receive(fixture->storage, index, term, &done,
                                   &fixture->error);
}
