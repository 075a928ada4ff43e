/* SPDX-License-Identifier: MIT
 *
 * load.c - loads the term, the snapshot and the log of an open data directory.
 */
#include <errno.h>
#include <fcntl.h>

#include "raft/base/numbers.h"
#include "raft/storage/internal.h"

/* Fails if a corrupt snapshot held all of the server's data, as it does between
 * a restore and the first start. The empty log then shows no gap. */
static int check_not_all_lost(const struct storage *s,
                              struct storage_error *error)
{
    if (s->corrupt_snapshot.problem == 0 || s->snapshot.last_index > 0 ||
        s->writer.next_index > 1 || s->is_rescue) {
        return 0;
    }
    *error = s->corrupt_snapshot;
    return -1;
}

static int sync_file(struct disk *d, const char *name,
                     struct storage_error *error)
{
    struct disk_file file;

    if (disk_open(d, name, O_RDONLY, &file, error) != 0) {
        /* A missing "identity" or "term" is about to be written again. */
        return error->errno_value == ENOENT ? 0 : -1;
    }
    const int result = disk_sync(d, &file, error);

    disk_close(d, &file);
    return result;
}

/* Fsyncs the files that were loaded. If cp, mv or rsync has just put them here,
 * they may be only in the page cache. */
static int sync_loaded_files(struct storage *s, struct storage_error *error)
{
    char name[NAME_BYTES];

    for (size_t i = 0; i <= s->shared.closed.count; i++) {
        segment_name(name, wal_oldest_segment(s) + (uint32_t)i);
        if (sync_file(&s->disk, name, error) != 0) {
            return -1;
        }
    }
    snapshot_name(name, s->snapshot.last_index);
    if ((s->snapshot.last_index > 0 && sync_file(&s->disk, name, error) != 0) ||
        sync_file(&s->disk, "identity", error) != 0) {
        return -1;
    }
    return sync_file(&s->disk, "term", error);
}

/* Loads the snapshot and the log, and deletes the segments that are obsolete.
 * If they are damaged, waits for a leader to send them instead. */
static int load_log(struct storage *s, struct storage_error *error)
{
    if (snapshots_find(s, error) != 0 || wal_load(s, error) != 0 ||
        check_not_all_lost(s, error) != 0) {
        return refill_wait(s, error);
    }
    /* A server that is just joining has no data to lose, and its leader does
     * not wait long. A restored server has only a snapshot. */
    const bool has_data = s->writer.current_term > 0 ||
                          s->writer.next_index > 1 ||
                          s->snapshot.last_index > 0;

    if (has_data && sync_loaded_files(s, error) != 0) {
        return -1;
    }
    refill_note_loaded(s);
    /* Below a log that is being refilled, older segments may hold more. */
    const uint32_t first_kept =
        s->writer.vote_floor > 0 ? 0 : wal_oldest_segment(s);

    return wal_remove_other_segments(s, first_kept, s->writer.last_segment,
                                     error);
}

static int load(struct storage *s, struct raft_start *start,
                struct storage_error *error)
{
    if (term_load(s, error) != 0 || load_log(s, error) != 0) {
        return -1;
    }
    if (s->shared.damage.count > 0 && !s->is_rescue) {
        damage_write_report(s);
    }
    if (term_save_loaded(s, error) != 0) {
        return -1;
    }
    start->current_term = s->writer.current_term;
    start->voted_for = s->writer.voted_for;
    start->vote_floor = raft_max(s->writer.vote_floor, s->writer.waiting_floor);
    return s->writer.waiting_floor > 0 ? 0 : snapshots_clean_up(s, error);
}

/* Records where the loaded log starts and ends, so that later appends and
 * truncations can be checked for valid indexes. Also initializes the
 * statistics. */
static void note_loaded(struct storage *s)
{
    const struct loaded_wal *loaded = &s->writer.loaded;

    (void)pthread_mutex_lock(&s->mutex);
    s->shared.snapshot_index = s->snapshot.last_index;
    s->shared.queue_base = loaded->first_index - 1;
    s->shared.queue_next_index = s->writer.next_index;
    s->shared.queue_last_term =
        loaded->count == 0 ? 0 : loaded->entries[loaded->count - 1].term;
    s->shared.stats.loaded_bytes =
        s->shared.closed.byte_count + s->writer.segment.end;
    s->shared.stats.syncs = s->disk.syncs;
    durable_state_publish(s);
    s->shared.is_loaded = true;
    (void)pthread_mutex_unlock(&s->mutex);
}

int storage_load(struct storage *s, struct raft_start *start,
                 struct storage_error *error)
{
    const struct loaded_wal *loaded = &s->writer.loaded;

    if (s->writer_runs || s->shared.queue.byte_count > 0) {
        return fail_io(error, &s->disk, "",
                       "cannot load the log while it is being written", EBUSY);
    }
    if (storage_check(s, error) != 0 ||
        identity_check_not_forcing(s, error) != 0) {
        return -1;
    }
    *start = (struct raft_start){0};
    s->shared.is_loaded = false;
    if (load(s, start, error) != 0) {
        return storage_failed(s, error);
    }
    start->log = (struct raft_slice){.first_index = loaded->first_index,
                                     .count = loaded->count,
                                     .entries = loaded->entries};
    start->snapshot = s->snapshot.last_index == 0 ? NULL : &s->snapshot;
    note_loaded(s);
    return 0;
}

const struct storage_error *storage_corrupt_snapshot(const struct storage *s)
{
    return s->corrupt_snapshot.problem == 0 ? NULL : &s->corrupt_snapshot;
}

void storage_loaded_free(struct storage *s)
{
    s->torn.byte_count = 0;
    loaded_wal_free(&s->writer.loaded);
}
