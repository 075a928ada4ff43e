/* SPDX-License-Identifier: MIT
 *
 * wal_delete.c - deletes the WAL segments that a snapshot has made obsolete,
 * oldest first, as startup expects (wal_compact.c).
 *
 * Freeing the blocks of a whole segment at once can keep the disk busy for tens
 * of milliseconds, which delays the writer thread's fsyncs even if another
 * thread does it. So a deleted segment stays open, and shrinks in small steps.
 */
#include <fcntl.h>
#include <string.h>

#include "raft/storage/internal.h"

enum { STEP_BYTES = 1 << 20, PAUSE_MS = 4 };

/* Returns true if the oldest closed segment can be deleted, because a snapshot
 * covers its entries. The caller holds the mutex. */
static bool has_obsolete(const struct storage *s)
{
    /* Once the directory counts as gone, snapshots are no longer durable. Keep
     * whatever may be left of the log. */
    return s->shared.closed.count > 0 &&
           s->shared.closed.at[0].until <= s->shared.compact_through &&
           !atomic_load(&s->is_gone);
}

bool storage_has_obsolete_segment(struct storage *s)
{
    (void)pthread_mutex_lock(&s->mutex);
    const bool result = has_obsolete(s);

    (void)pthread_mutex_unlock(&s->mutex);
    return result;
}

/* Returns the number of the segment to delete next, or 0 if there is none. */
static uint32_t begin_deletion(struct storage *s)
{
    (void)pthread_mutex_lock(&s->mutex);
    const uint32_t number = has_obsolete(s) ? s->shared.closed.at[0].number : 0;

    /* Tell scrub.c first, or it would take the deletion for damage. */
    if (number != 0 && s->shared.durable.first_segment <= number) {
        s->shared.durable.first_segment = number + 1;
    }
    (void)pthread_mutex_unlock(&s->mutex);
    return number;
}

static void forget_oldest(struct storage *s)
{
    struct closed_segments *list = &s->shared.closed;

    (void)pthread_mutex_lock(&s->mutex);
    list->byte_count -= list->at[0].byte_count;
    list->count--;
    memmove(list->at, list->at + 1, list->count * sizeof(*list->at));
    (void)pthread_mutex_unlock(&s->mutex);
}

/* Unlinks the oldest obsolete segment. If `file` is not NULL, tries to open the
 * segment there first. Returns false if nothing was deleted. */
static bool unlink_oldest(struct storage *s, const struct disk *d,
                          struct disk_file *file)
{
    const uint32_t number = begin_deletion(s);
    struct storage_error ignored;
    char name[NAME_BYTES];

    if (number == 0) {
        return false;
    }
    segment_name(name, number);
    if (file != NULL) {
        (void)disk_open(d, name, O_RDWR, file, &ignored);
    }
    /* A failed deletion is harmless, because the next call tries again. */
    if (disk_unlink(d, name, &ignored) != 0) {
        return false;
    }
    forget_oldest(s);
    return true;
}

/* Truncates a deleted file step by step, until little is left or *hurry is set.
 */
static void shrink(struct storage *s, struct disk *d,
                   const struct disk_file *file, const atomic_bool *hurry)
{
    const struct timespec pause = {.tv_nsec = PAUSE_MS * 1000000};
    struct storage_error error;
    uint64_t size = 0;

    /* If someone has made a hard link to the file, leave their copy whole. */
    if (!disk_is_unlinked(d, file) || disk_size(d, file, &size, &error) != 0 ||
        size <= STEP_BYTES) {
        return;
    }
    /* A crash must not bring back a truncated segment, which would look
     * corrupt. */
    if (disk_sync_directory(d, &error) != 0) {
        (void)storage_failed(s, &error);
        return;
    }
    while (size > STEP_BYTES && !atomic_load(hurry) &&
           disk_truncate(d, file, size - STEP_BYTES, &error) == 0) {
        size -= STEP_BYTES;
        (void)nanosleep(&pause, NULL);
    }
}

bool storage_delete_obsolete_segment(struct storage *s,
                                     const atomic_bool *hurry)
{
    struct disk d = snapshot_disk(s);
    struct disk_file file = {.handle = -1};

    (void)pthread_mutex_lock(&s->deletion_mutex);
    const bool is_deleted = unlink_oldest(s, &d, hurry != NULL ? &file : NULL);

    (void)pthread_mutex_unlock(&s->deletion_mutex);
    if (is_deleted && file.handle >= 0) {
        shrink(s, &d, &file, hurry);
    }
    disk_close(&d, &file);
    return is_deleted;
}
