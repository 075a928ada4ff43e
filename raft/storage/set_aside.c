/* SPDX-License-Identifier: MIT
 *
 * set_aside.c - lets a server start although its log or snapshot is damaged.
 *
 * The server records that it has lost entries, renames its log and snapshots to
 * damaged-*, and starts with an empty log. The leader refills that log, as it
 * would for a new member. Until then, raft/extensions/vote_floor.c restricts
 * the server's vote, and the damaged-* files are kept for disaster recovery. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "raft/base/numbers.h"
#include "raft/storage/internal.h"

enum {
    PREFIX_LENGTH = sizeof(STORAGE_DAMAGED_PREFIX) - 1,
    LONG_NAME_BYTES = PREFIX_LENGTH + NAME_BYTES
};

bool storage_is_data_file(const char *name)
{
    return segment_number(name) != 0 || snapshot_index_of_name(name) != 0;
}

/* The state of a directory scan for a log segment or snapshot whose name has
 * been given `prefix`. */
struct search {
    const char *prefix;
    char found[NAME_BYTES]; /* the name without the prefix */
};

static int note_data_file(void *context, const char *name)
{
    struct search *search = context;
    const size_t length = strlen(search->prefix);

    if (strncmp(name, search->prefix, length) != 0 ||
        !storage_is_data_file(name + length)) {
        return 0;
    }
    (void)snprintf(search->found, sizeof(search->found), "%s", name + length);
    return 1;
}

/* Durably renames every log segment and snapshot to damaged-NAME. With
 * `deletes`, deletes the files that have such a name instead. */
static int move_data_files(struct disk *d, bool deletes,
                           struct storage_error *error)
{
    struct search search = {.prefix = deletes ? STORAGE_DAMAGED_PREFIX : ""};
    const struct file_ops *ops = d->ops;
    char damaged[LONG_NAME_BYTES];
    int found;

    while ((found = ops->list(ops->self, d->directory, note_data_file,
                              &search)) == 1) {
        (void)snprintf(damaged, sizeof(damaged), "%s%s", STORAGE_DAMAGED_PREFIX,
                       search.found);
        if (deletes && disk_unlink(d, damaged, error) != 0) {
            return -1;
        }
        if (!deletes &&
            ops->rename(ops->self, d->directory, search.found, damaged) != 0) {
            return fail_io(error, d, search.found, "rename", errno);
        }
    }
    return found == 0 ? disk_sync_directory(d, error)
                      : fail_io(error, d, "", "list", errno);
}

/* Durably records the loss, in the "term" file and in the witness. This must
 * precede any change to the damaged files, or a crash could leave a short log
 * that looks intact. */
static int record_loss(struct storage *s, struct storage_error *error)
{
    /* A floor of 0 would mean that nothing was lost. */
    s->current_term = raft_max(s->current_term, 1);
    s->vote_floor = s->current_term;
    return witness_open(s, error) != 0
               ? -1
               : term_write(s, s->current_term, s->voted_for, error);
}

int set_aside_log(struct storage *s, struct storage_error *error)
{
    /* Number the new segment above every position that was ever recorded. */
    const struct segment_header empty = {
        .number = (uint32_t)raft_max(s->last_segment, s->durable_segment) + 1,
        .first_index = 1,
        .is_reset = true};

    if (!is_damage(error) || !witness_can_refill(s) || s->has_unknown_record ||
        s->is_rescue) {
        return -1;
    }
    damage_note(s, error);
    damage_write_report(s);
    if (record_loss(s, error) != 0 ||
        move_data_files(&s->disk, false, error) != 0 ||
        segment_create(&s->disk, &s->segment, &empty, s->segment_bytes,
                       error) != 0) {
        return -1;
    }
    s->last_segment = empty.number;
    return snapshots_find(s, error) != 0 ? -1 : wal_load(s, error);
}

void set_aside_note_term(struct storage *s, raft_term term)
{
    if (s->vote_floor > 0 && term > s->vote_floor) {
        s->is_refilled = true;
        atomic_store(&s->wants_repair, true);
    }
}

int set_aside_finish(struct storage *s, struct storage_error *error)
{
    struct storage_error ignored;

    if (!s->is_refilled) {
        return 0;
    }
    /* Delete the files first, so that a crash cannot leave them behind for
     * good. Files that cannot be deleted only waste space. */
    (void)move_data_files(&s->disk, true, &ignored);
    s->is_refilled = false;
    s->vote_floor = 0;
    return term_write(s, s->current_term, s->voted_for, error);
}
