/* SPDX-License-Identifier: MIT
 *
 * wal_rescue.c - lets disaster recovery read on past a corrupt record, if the
 * snapshot makes up for it. wal_skip_corrupt() does the same for whole
 * segments.
 *
 * An entry's record shows that the log ended just before its index when it was
 * written. So replay can start afresh at any entry up to the one that follows
 * the snapshot, whatever the earlier records held. */
#include <string.h>

#include "raft/base/numbers.h"
#include "raft/storage/internal.h"

bool storage_log_continues(const struct raft_slice *log,
                           const struct raft_snapshot *snapshot)
{
    if (log->first_index == snapshot->last_index + 1) {
        return log->count == 0 || log->entries[0].term >= snapshot->last_term;
    }
    return log->first_index <= snapshot->last_index &&
           log->first_index + log->count > snapshot->last_index &&
           log->entries[snapshot->last_index - log->first_index].term ==
               snapshot->last_term;
}

/* Returns true if the entries loaded so far add something to the snapshot. */
static bool has_later_entries(const struct storage *s)
{
    const struct loaded_wal *loaded = &s->writer.loaded;
    const struct raft_slice log = {loaded->first_index, loaded->count,
                                   loaded->entries};

    return log.first_index + log.count > s->snapshot.last_index + 1 &&
           storage_log_continues(&log, &s->snapshot);
}

/* Returns true if the record header at the reader's position only repeats an
 * earlier one, as it does inside a value that holds a copy of this file. Its
 * index proves nothing, because the original may have been overwritten since.
 *
 * A record's `durable` is the offset of its batch. That never decreases, and
 * tells us where to look for the original. If that is destroyed too, the copy
 * passes for it. */
static bool is_copy(const struct segment_reader *reader,
                    const struct record *record)
{
    if (record->durable < reader->last.durable) {
        return true;
    }
    for (uint32_t at = record->durable; at < reader->at; at += 8) {
        if (memcmp(reader->bytes + at, reader->bytes + reader->at,
                   RECORD_HEADER_BYTES) == 0) {
            return true;
        }
    }
    return false;
}

bool segment_reader_find_next(struct segment_reader *reader,
                              struct record *record)
{
    if (segment_reader_has_next(reader, record)) {
        return true;
    }
    while (reader->byte_count - reader->at >= RECORD_HEADER_BYTES) {
        if (!record_decode(reader->bytes + reader->at, reader->header.salt,
                           reader->header.number, record) ||
            is_copy(reader, record)) {
            reader->at += 8; /* records are aligned */
        } else if (segment_reader_has_next(reader, record)) {
            return true;
        } else {
            /* Only the payload is corrupt, so its length can be trusted. */
            reader->at += (uint32_t)raft_min(record_bytes(record->length),
                                             reader->byte_count - reader->at);
        }
    }
    return false;
}

bool wal_skip_covered_damage(struct storage *s, struct segment_reader *reader,
                             struct record *record)
{
    static const char covered[] =
        "corrupt log record, which the snapshot or a later record replaces";
    struct segment_reader ahead = *reader;
    struct storage_error damage;

    if (!s->is_rescue || has_later_entries(s) ||
        wal_can_begin_at(s, reader->header.number + 1)) {
        return false;
    }
    while (segment_reader_find_next(&ahead, record)) {
        if (record->type == RECORD_ENTRY && record->index > 0 &&
            record->index <= s->snapshot.last_index + 1) {
            (void)fail_corrupt(&damage, &s->disk, reader->file.name, reader->at,
                               covered);
            s->writer.loaded.first_index = record->index;
            s->writer.loaded.count = 0;
            reader->at = ahead.at;
            /* Report only the first, to leave room for harmful damage. */
            return strstr(s->skipped, covered) != NULL ||
                   rescue_skip(s, &damage) == 0;
        }
        ahead.at += (uint32_t)record_bytes(record->length);
    }
    return false;
}
