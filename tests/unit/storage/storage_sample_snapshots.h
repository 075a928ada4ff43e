/* SPDX-License-Identifier: MIT
 *
 * storage_sample_snapshots.h - sample snapshots for tests to write, receive and
 * compare. Their contents are derived from their index, so a test names a
 * snapshot by index and term alone. Functions that return bool return false,
 * and set *error, on failure.
 */
#ifndef STORAGE_STORAGE_SAMPLE_SNAPSHOTS_H
#define STORAGE_STORAGE_SAMPLE_SNAPSHOTS_H

#include "raft/storage/snapshot_files.h"
#include "tests/unit/storage/storage_fixture.h"

enum { SAMPLE_SNAPSHOT_MAX_BYTES = 4096 };

/* Generates the body of the snapshot at `index`, and returns its length. */
size_t sample_snapshot_fill(raft_index index,
                            uint8_t bytes[SAMPLE_SNAPSHOT_MAX_BYTES]);

/* Returns the snapshot's metadata, without its size and checksum. */
struct raft_snapshot sample_snapshot_of(raft_index index, raft_term term);

/* Writes the snapshot in chunks, as a server does when it snapshots its own
 * state. */
bool sample_snapshot_take(struct storage *s, raft_index index, raft_term term,
                          struct raft_snapshot *done,
                          struct storage_error *error);
/* The same for a fixture's storage. Sets fixture->error on failure. */
bool take_sample_snapshot(struct storage_fixture *fixture, raft_index index,
                          raft_term term);

/* Returns the bytes of the snapshot file as a leader would send them, and
 * stores its metadata in *of. The caller frees the bytes. */
uint8_t *sample_snapshot_file(raft_index index, raft_term term,
                              struct raft_snapshot *of);

/* Puts the snapshot file directly on the disk, bypassing the storage. */
void sample_snapshot_put(struct fault_files *disk, raft_index index,
                         raft_term term);

/* Receives the snapshot file in chunks, as a follower does. */
bool sample_snapshot_receive(struct storage *s, raft_index index,
                             raft_term term, struct raft_snapshot *done,
                             struct storage_error *error);
/* The same for a fixture's storage. Sets fixture->error on failure. */
bool receive_sample_snapshot(struct storage_fixture *fixture, raft_index index,
                             raft_term term);

/* Receives arbitrary bytes as the snapshot whose metadata is `of`. */
bool sample_snapshot_receive_bytes(struct storage *s,
                                   const struct raft_snapshot *of,
                                   const uint8_t *bytes, size_t byte_count,
                                   struct raft_snapshot *done,
                                   struct storage_error *error);

/* Checks that the storage's newest snapshot is this sample, byte for byte. */
void sample_snapshot_assert_newest(struct storage *s, raft_index index,
                                   raft_term term);
/* Checks that the storage has no snapshot. */
void sample_snapshot_assert_none(struct storage *s);

#endif
