/* SPDX-License-Identifier: MIT
 *
 * snapshot_jobs.c - the work that the snapshot thread does: writing this
 * server's own snapshots, storing those from the leader, loading and verifying
 * snapshot files, and deleting the log segments that they make obsolete.
 *
 * If storing a chunk fails, the remaining chunks of that snapshot are ignored,
 * so the event loop is told of the failure only once. */
#include "net/server/snapshots/snapshot_jobs.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

enum { PAUSE_EVERY_BYTES = 1 << 17 };

void snapshot_job_free(const struct snapshot_worker *work,
                       struct snapshot_job *job)
{
    if (job->held != NULL) {
        work->machine.release(job->held);
    }
    snapshot_file_close(job->reader);
    free(job);
}

static void abandon(struct snapshot_file_writer **writer)
{
    snapshot_file_abandon(*writer);
    *writer = NULL;
}

void snapshot_worker_stop(struct snapshot_worker *work)
{
    abandon(&work->received);
}

static struct snapshot_result failed(struct snapshot_file_writer **writer,
                                     enum snapshot_result_type type,
                                     const struct storage_error *error)
{
    struct snapshot_result result = {.type = type};

    abandon(writer);
    snprintf(result.error, sizeof result.error, "%s", error->text);
    return result;
}

/* ---- Loading the state machine's state from a snapshot file -------------- */

struct reading {
    struct snapshot_file_reader *reader;
    uint64_t at;
    struct storage_error *error;
    bool failed; /* true if a read failed and `error` is set */
};

static bool read_more(void *self, void *bytes, size_t byte_count)
{
    struct reading *reading = self;
    const uint64_t end = snapshot_file_metadata(reading->reader)->byte_count;

    if (byte_count > end - reading->at) {
        return false;
    }
    reading->failed = snapshot_file_read(reading->reader, reading->at, bytes,
                                         byte_count, reading->error) != 0;
    reading->at += byte_count;
    return !reading->failed;
}

/* Tells a snapshot that is too new for the machine from a corrupt one. */
static bool is_newer(struct snapshot_file_reader *reader,
                     const struct server_machine *machine)
{
    struct storage_error ignored;
    struct reading reading = {reader, snapshot_file_body_offset(reader),
                              &ignored, false};
    uint8_t version;

    return machine->snapshot_version != 0 && read_more(&reading, &version, 1) &&
           version > machine->snapshot_version;
}

void *snapshot_read_body(struct snapshot_file_reader *reader,
                         const struct server_machine *machine,
                         struct storage_error *error)
{
    const struct raft_snapshot *of = snapshot_file_metadata(reader);
    const uint64_t body_at = snapshot_file_body_offset(reader);
    struct reading reading = {reader, body_at, error, false};
    char reason[256] = "";
    void *loaded = machine->load(machine->self, of, of->byte_count - body_at,
                                 read_more, &reading, reason, sizeof reason);

    if (loaded == NULL && !reading.failed) {
        *error = (struct storage_error){
            .problem = *reason == '\0'             ? STORAGE_ENOMEM
                       : is_newer(reader, machine) ? STORAGE_EVERSION
                                                   : STORAGE_ECORRUPT};
        snprintf(error->text, sizeof error->text,
                 *reason == '\0'
                     ? "out of memory"
                     : "cannot load the snapshot up to index %llu: %s",
                 (unsigned long long)of->last_index, reason);
    }
    return loaded;
}

void *snapshot_read_newest(struct storage *storage,
                           const struct server_machine *machine,
                           struct storage_error *error)
{
    struct snapshot_file_reader *reader = snapshot_file_open(storage, error);
    void *loaded;

    if (reader == NULL) {
        return NULL;
    }
    loaded = snapshot_read_body(reader, machine, error);
    snapshot_file_close(reader);
    return loaded;
}

/* ---- Writing this server's own snapshot ---------------------------------- */

struct taking {
    struct snapshot_worker *work;
    struct snapshot_file_writer *writer;
    struct storage_error error;
};

/* Appends bytes to the snapshot that this server is taking. It sleeps briefly
 * now and then, so that the snapshot delays other threads less when the CPU or
 * disk is saturated. */
static bool write_own(void *self, const void *bytes, size_t byte_count)
{
    const struct timespec pause_time = {.tv_nsec = 500000};
    struct taking *taking = self;

    if (atomic_load(&taking->work->is_abandoned) ||
        snapshot_file_write(taking->writer, bytes, byte_count,
                            &taking->error) != 0) {
        return false;
    }
    if (atomic_fetch_add(&taking->work->written_bytes, byte_count) %
            PAUSE_EVERY_BYTES ==
        0) {
        (void)nanosleep(&pause_time, NULL);
    }
    return true;
}

static struct snapshot_result take(struct snapshot_worker *work,
                                   const struct snapshot_job *job)
{
    struct snapshot_result result = {.type = SNAPSHOT_NOT_TAKEN};
    struct taking taking = {.work = work, .error.text = "save() has failed"};
    struct storage_error *error = &taking.error;

    taking.writer = job->rewrite
                        ? snapshot_file_rewrite(work->storage, &job->of, error)
                        : snapshot_file_create(work->storage, &job->of, error);
    if (taking.writer == NULL ||
        !work->machine.save(job->held, write_own, &taking)) {
        snapshot_file_abandon(taking.writer);
    } else if (snapshot_file_finish(taking.writer, &result.snapshot, error) ==
               0) {
        result.type = SNAPSHOT_TAKEN;
    }
    if (result.type != SNAPSHOT_TAKEN && atomic_load(&work->is_abandoned)) {
        result.type = SNAPSHOT_ABANDONED;
    }
    snprintf(result.error, sizeof result.error, "%s", error->text);
    atomic_store(&work->written_bytes, 0);
    return result;
}

/* ---- Storing the leader's snapshot, and reading it back as a check ------- */

static void *read_received(const struct snapshot_worker *work,
                           struct storage_error *error)
{
    struct snapshot_file_reader *reader =
        snapshot_file_reread(work->received, error);
    void *loaded = reader == NULL
                       ? NULL
                       : snapshot_read_body(reader, &work->machine, error);

    snapshot_file_close(reader);
    return loaded;
}

/* Finishes receiving a snapshot. It first loads the new file to prove that the
 * file is usable, and only then replaces the old snapshot. With an unusable
 * snapshot, the server could not restart. */
static struct snapshot_result finish_received(struct snapshot_worker *work)
{
    struct snapshot_result result = {.type = SNAPSHOT_STORED};
    struct snapshot_file_writer *writer = work->received;
    struct storage_error error;

    result.loaded = read_received(work, &error);
    if (result.loaded == NULL) {
        return failed(&work->received, SNAPSHOT_NOT_STORED, &error);
    }
    /* Clear this pointer now, because snapshot_file_finish() below frees the
     * writer even if it fails. */
    work->received = NULL;
    if (snapshot_file_finish(writer, &result.snapshot, &error) != 0) {
        work->machine.discard(result.loaded);
        return failed(&work->received, SNAPSHOT_NOT_STORED, &error);
    }
    return result;
}

static struct snapshot_result store_chunk(struct snapshot_worker *work,
                                          const struct snapshot_job *job)
{
    struct storage_error error;

    if (job->offset == 0) {
        atomic_store(&work->is_abandoned, false);
        abandon(&work->received);
        work->received = snapshot_file_receive(work->storage, &job->of, &error);
        if (work->received == NULL) {
            return failed(&work->received, SNAPSHOT_NOT_STORED, &error);
        }
    }
    if (work->received == NULL) {
        /* Ignore this chunk: storing an earlier chunk of the snapshot failed,
         * and that failure was already reported. */
        return (struct snapshot_result){0};
    }
    if (snapshot_file_write(work->received, job->bytes, job->byte_count,
                            &error) != 0) {
        return failed(&work->received, SNAPSHOT_NOT_STORED, &error);
    }
    return job->done ? finish_received(work) : (struct snapshot_result){0};
}

static struct snapshot_result store(struct snapshot_worker *work,
                                    const struct snapshot_job *job)
{
    struct snapshot_result result = store_chunk(work, job);

    if (result.type == SNAPSHOT_NOT_STORED) {
        result.snapshot = job->of;
    }
    return result;
}

/* ---- Verifying the newest snapshot --------------------------------------- */

/* Returns true if the error means that the snapshot is corrupt. A missing or
 * unreadable file counts as corrupt; running out of memory or file descriptors
 * does not. */
static bool is_corruption(const struct storage_error *error)
{
    return error->problem != STORAGE_ENOMEM && error->errno_value != ENOMEM &&
           error->errno_value != EMFILE && error->errno_value != ENFILE;
}

static struct snapshot_result verify_newest(struct snapshot_worker *work)
{
    struct snapshot_result result = {.type = SNAPSHOT_INTACT};
    struct storage_error error;
    struct snapshot_file_reader *reader =
        snapshot_file_open(work->storage, &error);

    if (reader == NULL || snapshot_file_check(reader, &error) != 0) {
        result.type =
            is_corruption(&error) ? SNAPSHOT_CORRUPT : SNAPSHOT_NOT_CHECKED;
        snprintf(result.error, sizeof result.error, "%s", error.text);
    }
    snapshot_file_close(reader);
    return result;
}

/* ---- Compacting the log -------------------------------------------------- */

/* Deletes the obsolete segments. It does so slowly only while no other job
 * waits, so that it never postpones the next snapshot, and keeps up with any
 * write rate. */
static void compact(struct snapshot_worker *work)
{
    while (storage_delete_obsolete_segment(work->storage, &work->must_hurry)) {
        storage_request_space_check(work->storage);
    }
    atomic_store(&work->is_compacting, false);
}

struct snapshot_result snapshot_job_run(struct snapshot_worker *work,
                                        struct snapshot_job *job)
{
    switch (job->type) {
    case SNAPSHOT_JOB_TAKE:
        return take(work, job);
    case SNAPSHOT_JOB_STORE:
        return store(work, job);
    case SNAPSHOT_JOB_CHECK:
        return verify_newest(work);
    case SNAPSHOT_JOB_CLOSE:
        /* Nothing to do here, because snapshot_job_free() closes the file. */
        break;
    case SNAPSHOT_JOB_COMPACT:
        compact(work);
        break;
    }
    return (struct snapshot_result){0};
}
