/* SPDX-License-Identifier: MIT
 *
 * log.c - the log in memory (section 5.3, Figure 6).
 *
 * Other files decide which entries belong in the log: append_send.c on a
 * leader, append_receive.c on a follower, and snapshot.c for compaction (Figure
 * 12). log_memory.c allocates and frees the memory.
 */
#include <string.h>

#include "raft/internal.h"

raft_index raft_log_last_index(const struct raft_log *log)
{
    return log->base_index + log->count;
}

raft_term raft_log_last_term(const struct raft_log *log)
{
    return raft_log_term_at(log, raft_log_last_index(log));
}

raft_term raft_log_term_at(const struct raft_log *log, raft_index index)
{
    return index == log->base_index ? log->base_term
                                    : raft_log_at(log, index)->term;
}

bool raft_log_has(const struct raft_log *log, raft_index index, raft_term term)
{
    return index >= log->base_index && index <= raft_log_last_index(log) &&
           raft_log_term_at(log, index) == term;
}

/* Converts a log index to a position in the log's arrays. */
static size_t position_of(const struct raft_log *log, raft_index index)
{
    raft_assert_or(index > log->base_index,
                   "tried to read a log entry that has been compacted");
    raft_assert_or(index <= log->base_index + log->count,
                   "tried to read an entry beyond the end of the log");
    return (size_t)(index - log->base_index - 1);
}

const struct raft_entry *raft_log_at(const struct raft_log *log,
                                     raft_index index)
{
    return &log->entries[position_of(log, index)];
}

struct raft_slice raft_log_slice(const struct raft_log *log, raft_index first,
                                 size_t count)
{
    if (count == 0) {
        return (struct raft_slice){.first_index = first};
    }
    raft_assert(count <= raft_log_last_index(log) - (first - 1));
    return (struct raft_slice){.first_index = first,
                               .count = count,
                               .entries = raft_log_at(log, first)};
}

static uint64_t bytes_through(const struct raft_log *log, raft_index index)
{
    return index <= log->base_index
               ? log->base_bytes
               : log->marks[position_of(log, index)].bytes_through;
}

/* Returns the total payload size of a range of entries. Each entry records the
 * total size of the log up to and including that entry, so one subtraction is
 * enough. */
uint64_t raft_log_bytes_between(const struct raft_log *log, raft_index after,
                                raft_index last)
{
    return last <= after ? 0
                         : bytes_through(log, last) - bytes_through(log, after);
}

raft_write_seq raft_log_written_by(const struct raft_log *log, raft_index index)
{
    /* A compacted entry is already on disk, as part of the snapshot. Return 0,
     * which means that there is no write to wait for. */
    return index <= log->base_index
               ? 0
               : log->marks[position_of(log, index)].written_by;
}

void raft_log_mark_written(struct raft_log *log, raft_index from,
                           raft_write_seq seq)
{
    for (raft_index i = from; i <= raft_log_last_index(log); i++) {
        log->marks[position_of(log, i)].written_by = seq;
    }
}

void raft_log_stamp_reserved(struct raft_log *log, raft_term term)
{
    for (size_t i = 0; i < log->reserved_count; i++) {
        log->entries[log->count + i].term = term;
    }
}

void raft_log_append_reserved(struct raft_log *log)
{
    while (log->reserved_count > 0) {
        const uint64_t before = bytes_through(log, raft_log_last_index(log));

        log->marks[log->count] = (struct raft_entry_info){
            .bytes_through = before + log->entries[log->count].byte_count};
        log->count++;
        log->reserved_count--;
    }
}

void raft_append_reserved(struct raft *r, struct raft_effects *out)
{
    const raft_index first = raft_log_last_index(&r->log) + 1;

    raft_log_append_reserved(&r->log);
    if (out->append.first_index == 0) {
        /* Remember the first entry that must be written to disk. At the end of
         * raft_step(), raft_number_writes() requests one write for all entries
         * from there on. */
        out->append.first_index = first;
    }
    raft_config_after_append(r, first, out);
}

/* Deletes the entries from index `from` onward.
 *
 * A follower copies the leader's new entries before it deletes conflicting
 * ones. The log->reserved_count copies wait in log->entries[], just after the
 * log's last entry. They must be kept, and moved down to follow the shortened
 * log. */
void raft_log_truncate_from(struct raft_log *log, raft_index from)
{
    const size_t old_count = log->count;

    log->count = position_of(log, from);
    for (size_t i = log->count; i < old_count; i++) {
        raft_log_free_entry(&log->entries[i]);
    }
    memmove(log->entries + log->count, log->entries + old_count,
            log->reserved_count * sizeof(*log->entries));
}

void raft_log_compact(struct raft_log *log, raft_index through)
{
    const size_t gone = (size_t)(through - log->base_index);

    if (gone == 0) {
        return;
    }
    log->base_bytes += raft_log_bytes_between(log, log->base_index, through);
    log->base_term = raft_log_term_at(log, through);
    log->base_index = through;
    raft_log_forget_first(log, gone);
}

void raft_log_reset(struct raft_log *log, raft_index index, raft_term term)
{
    raft_log_forget_first(log, log->count);
    log->base_index = index;
    log->base_term = term;
    log->base_bytes = 0;
}
