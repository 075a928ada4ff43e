/* SPDX-License-Identifier: MIT
 *
 * snapshot_files.h - writes and reads the snapshot files in a data directory
 * (section 7).
 *
 * Each snapshot is one file. It gets its final name only when it is complete
 * and durable, and older snapshots are then deleted. A leader sends the file
 * byte for byte, so the follower's copy is identical.
 *
 * To write a snapshot, call snapshot_file_create(), then snapshot_file_write()
 * repeatedly, then snapshot_file_finish(). The last call gives you the
 * snapshot's metadata, which you report to Raft.
 *
 * These functions may run on any thread, even while the log is being written.
 * Two threads must not use the same writer or reader at once. Finish or close
 * every writer and reader before storage_close().
 *
 * On failure, a function returns -1 or NULL and fills in *error. If a snapshot
 * cannot be written, its file is deleted, and the caller may try again. The log
 * and older snapshots are unaffected. */
#ifndef RAFT_STORAGE_SNAPSHOT_FILES_H
#define RAFT_STORAGE_SNAPSHOT_FILES_H

#include "raft/snapshot.h"
#include "raft/storage/storage.h"

/* ---- Writing --------------------------------------------------------- */

struct snapshot_file_writer;

/* Starts writing a snapshot of this server's state machine. `metadata` must
 * come from raft_snapshot_now(), called at the moment when the state was
 * captured. Fails with EBUSY if another snapshot of this server's state is
 * being written. */
struct snapshot_file_writer *
snapshot_file_create(struct storage *s, const struct raft_snapshot *metadata,
                     struct storage_error *error);

/* Starts writing the newest snapshot again, because its file has become
 * corrupt. The caller must write exactly the same bytes as the first time. If
 * the new checksum differs from metadata->checksum, snapshot_file_finish()
 * fails with STORAGE_ECORRUPT and keeps the old file. */
struct snapshot_file_writer *
snapshot_file_rewrite(struct storage *s, const struct raft_snapshot *metadata,
                      struct storage_error *error);

/* Starts writing a snapshot that the leader is sending. `metadata` gives the
 * last_index, last_term, byte_count and checksum of the leader's file. The
 * configuration is read from the file itself.
 *
 * Fails with EBUSY if another snapshot is being received. Fails with ENOSPC if
 * the disk cannot hold the snapshot plus a margin for the log. */
struct snapshot_file_writer *
snapshot_file_receive(struct storage *s, const struct raft_snapshot *metadata,
                      struct storage_error *error);

/* Appends bytes to the snapshot. For this server's own snapshot, pass the state
 * machine's data. For a snapshot from the leader, pass the next chunk of the
 * file. After a failure, call snapshot_file_abandon(). */
int snapshot_file_write(struct snapshot_file_writer *w, const void *bytes,
                        size_t byte_count, struct storage_error *error);

struct snapshot_file_reader;

/* Verifies a snapshot that has been fully received from the leader, and opens
 * it for reading. This lets the state machine try to load the snapshot before
 * snapshot_file_finish() makes it permanent. Close the returned reader before
 * finishing or abandoning `w`. */
struct snapshot_file_reader *
snapshot_file_reread(struct snapshot_file_writer *w,
                     struct storage_error *error);

/* Makes the snapshot durable under its final name, deletes older snapshots, and
 * stores the snapshot's metadata in *done. Frees `w`, even on failure.
 *
 * If a newer snapshot already exists, this snapshot is discarded and the call
 * succeeds. A snapshot from the leader must match the metadata that the leader
 * sent, or the call fails with STORAGE_ECORRUPT. */
int snapshot_file_finish(struct snapshot_file_writer *w,
                         struct raft_snapshot *done,
                         struct storage_error *error);

/* Cancels a snapshot: deletes its temporary file and frees the writer. Accepts
 * NULL. */
void snapshot_file_abandon(struct snapshot_file_writer *w);

/* ---- Reading --------------------------------------------------------- */

/* Opens the newest snapshot for reading. The reader keeps working even after a
 * newer snapshot replaces the file. Fails with ENOENT if there is no
 * snapshot. */
struct snapshot_file_reader *snapshot_file_open(struct storage *s,
                                                struct storage_error *error);

/* Opens a snapshot file at any path, such as a backup. `path` must stay valid
 * until snapshot_file_close(). */
struct snapshot_file_reader *
snapshot_file_open_copy(const char *path, struct storage_error *error);

/* Returns the snapshot's metadata, which is valid until the reader is
 * closed. */
const struct raft_snapshot *
snapshot_file_metadata(const struct snapshot_file_reader *reader);

/* Returns the file offset of the state machine's data, which extends to the end
 * of the file. */
uint64_t snapshot_file_body_offset(const struct snapshot_file_reader *reader);

/* Reads exactly byte_count bytes of the snapshot file, starting at `offset`.
 * Reading past the end of the file is an error. */
int snapshot_file_read(const struct snapshot_file_reader *reader,
                       uint64_t offset, void *bytes, size_t byte_count,
                       struct storage_error *error);

/* Reads all of the state machine's data in the snapshot and verifies its
 * checksum. */
int snapshot_file_check(const struct snapshot_file_reader *reader,
                        struct storage_error *error);

/* Copies the snapshot to `path`, as a backup with mode 0600. The copy is
 * durable on return. An existing regular file is replaced only once the copy is
 * complete.
 *
 * `machine_tag` identifies the kind of state machine (0 for none), and is
 * stored in the copy's header. */
int snapshot_file_copy(const struct snapshot_file_reader *reader,
                       const char *path, uint32_t machine_tag,
                       struct storage_error *error);

/* Returns the machine_tag that snapshot_file_copy() stored in a backup, or 0 if
 * there is none. The tag identifies the kind of state machine. */
uint32_t snapshot_file_machine_tag(const struct snapshot_file_reader *reader);

/* Closes the snapshot file and frees the reader. Accepts NULL. */
void snapshot_file_close(struct snapshot_file_reader *reader);

#endif
