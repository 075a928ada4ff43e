/* SPDX-License-Identifier: MIT
 *
 * log_memory.c - memory management for the log's entries.
 *
 * Each entry's payload is a separate allocation. One compaction (Figure 12) can
 * remove millions of entries. Freeing them all at once could take longer than
 * an election timeout, so each later raft_step() frees only some of them. */
#include <string.h>

#include "raft/base/memory.h"
#include "raft/internal.h"

static enum raft_error grow(struct raft_log *log, size_t needed)
{
    size_t capacity = log->capacity == 0 ? 16 : log->capacity;

    if (needed <= log->capacity) {
        return RAFT_OK;
    }
    while (capacity < needed) {
        capacity *= 2;
    }
    struct raft_entry *entries =
        raft_realloc(log->entries, capacity * sizeof(*entries));
    if (entries == NULL) {
        return RAFT_ENOMEM;
    }
    /* Store the new pointer at once, because the old one may have been freed.
     * If the next allocation fails, entries[] just has unused space. */
    log->entries = entries;
    struct raft_entry_info *marks =
        raft_realloc(log->marks, capacity * sizeof(*marks));
    if (marks == NULL) {
        return RAFT_ENOMEM;
    }
    log->marks = marks;
    log->capacity = capacity;
    return RAFT_OK;
}

static enum raft_error copy_entry(struct raft_entry *to,
                                  const struct raft_entry *from)
{
    uint8_t *bytes = NULL;

    if (from->byte_count > 0) {
        bytes = raft_realloc(NULL, from->byte_count);
        if (bytes == NULL) {
            return RAFT_ENOMEM;
        }
        memcpy(bytes, from->bytes, from->byte_count);
    }
    *to = *from;
    to->bytes = bytes;
    return RAFT_OK;
}

enum raft_error raft_log_reserve(struct raft_log *log,
                                 const struct raft_entry *entries, size_t count)
{
    raft_assert(log->reserved_count == 0);
    if (grow(log, log->count + count) != RAFT_OK) {
        return RAFT_ENOMEM;
    }
    for (size_t i = 0; i < count; i++) {
        if (copy_entry(&log->entries[log->count + i], &entries[i]) != RAFT_OK) {
            while (i-- > 0) {
                raft_log_free_entry(&log->entries[log->count + i]);
            }
            return RAFT_ENOMEM;
        }
    }
    log->reserved_count = count;
    return RAFT_OK;
}

/* ---- Freeing entries ---------------------------------------------------- */

enum { FREED_AT_ONCE = 1024 };

/* Frees an entry's payload. The pointer is const only to keep other files from
 * changing the payload; the log owns it, so the cast is safe. */
void raft_log_free_entry(struct raft_entry *entry)
{
    raft_free((void *)(uintptr_t)entry->bytes);
}

static void free_forgotten(struct raft_log *log, size_t max_count)
{
    for (size_t i = 0; i < max_count && log->forgotten_count > 0; i++) {
        raft_log_free_entry(&log->forgotten[--log->forgotten_count]);
    }
    if (log->forgotten_count == 0) {
        raft_free(log->forgotten);
        log->forgotten = NULL;
    }
}

void raft_log_free_some(struct raft_log *log)
{
    free_forgotten(log, FREED_AT_ONCE);
}

/* Shrinks the log's arrays when less than a quarter of their capacity is in
 * use. */
static void shrink(struct raft_log *log)
{
    size_t capacity = log->capacity;

    while (capacity > 16 && log->count < capacity / 4) {
        capacity /= 2;
    }
    if (capacity == log->capacity) {
        return;
    }
    struct raft_entry *entries =
        raft_realloc(log->entries, capacity * sizeof(*entries));
    if (entries == NULL) {
        return;
    }
    log->entries = entries;
    log->capacity = capacity;
    struct raft_entry_info *marks =
        raft_realloc(log->marks, capacity * sizeof(*marks));
    /* If shrinking marks[] failed, keep the larger array. */
    log->marks = marks != NULL ? marks : log->marks;
}

static void free_first(struct raft_log *log, size_t gone)
{
    for (size_t i = 0; i < gone; i++) {
        raft_log_free_entry(&log->entries[i]);
    }
    log->count -= gone;
    if (log->count > 0) {
        memmove(log->entries, log->entries + gone,
                log->count * sizeof(*log->entries));
        memmove(log->marks, log->marks + gone,
                log->count * sizeof(*log->marks));
    }
    shrink(log);
}

/* Removes the first `gone` entries from the log, but postpones freeing them.
 * The whole array becomes log->forgotten, for raft_log_free_some() to free
 * later. The log gets a new array with the remaining entries. Returns false,
 * with the log unchanged, if memory runs out. */
static bool set_aside(struct raft_log *log, size_t gone)
{
    const size_t left = log->count - gone;
    const size_t capacity = left < 16 ? 16 : left;
    struct raft_entry *entries =
        raft_realloc(NULL, capacity * sizeof(*entries));
    struct raft_entry_info *marks =
        raft_realloc(NULL, capacity * sizeof(*marks));

    if (entries == NULL || marks == NULL) {
        raft_free(entries);
        raft_free(marks);
        return false;
    }
    memcpy(entries, log->entries + gone, left * sizeof(*entries));
    memcpy(marks, log->marks + gone, left * sizeof(*marks));
    /* Discarded entries wait in log->forgotten to be freed a few at a time. It
     * holds only one compaction's entries, so finish freeing any from the
     * previous compaction. */
    free_forgotten(log, SIZE_MAX);
    log->forgotten = log->entries;
    log->forgotten_count = gone;
    raft_free(log->marks);
    log->entries = entries;
    log->marks = marks;
    log->capacity = capacity;
    log->count = left;
    return true;
}

void raft_log_forget_first(struct raft_log *log, size_t gone)
{
    raft_assert(log->reserved_count == 0);
    if (gone <= FREED_AT_ONCE || !set_aside(log, gone)) {
        free_first(log, gone);
    }
}

void raft_log_destroy(struct raft_log *log)
{
    for (size_t i = 0; i < log->count + log->reserved_count; i++) {
        raft_log_free_entry(&log->entries[i]);
    }
    free_forgotten(log, SIZE_MAX);
    raft_free(log->entries);
    raft_free(log->marks);
    *log = (struct raft_log){0};
}
