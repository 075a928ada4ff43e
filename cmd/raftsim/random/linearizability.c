/* SPDX-License-Identifier: MIT
 *
 * linearizability.c - checks a history of reads and writes for linearizability,
 * one key at a time. The caller must give every write a unique value.
 *
 * The check works out when the key must have held each value. It fails if the
 * key would have to hold two values at once, or if a read returned a value not
 * yet written.
 *
 * The method is from Gibbons and Korach, "Testing Shared Memories" (1997). */
#include "cmd/raftsim/random/linearizability.h"

#include <stdio.h>
#include <stdlib.h>

#include "cmd/raftsim/cluster/sim_memory.h"

typedef unsigned long long ull;

enum history_outcome { HISTORY_UNKNOWN = 0, HISTORY_KNOWN, HISTORY_REFUSED };

/* A client's read or write. Its `begin` and `end` times come from a counter,
 * which starts at 1 and increases at every invocation and response. */
struct history_operation {
    bool is_write;
    enum history_outcome outcome;
    uint64_t key;
    uint64_t value;
    uint64_t begin;
    uint64_t end; /* time of the response; UINT64_MAX if there is none yet */
};

struct history {
    struct history_operation *operations;
    size_t count;
    size_t capacity;
    uint64_t now;
};

struct history *history_create(void)
{
    return sim_calloc(1, sizeof(struct history));
}

void history_destroy(struct history *history)
{
    if (history != NULL) {
        free(history->operations);
        free(history);
    }
}

/* ---- Recording operations ------------------------------------------------ */

static size_t begin(struct history *history,
                    const struct history_operation *operation)
{
    history->operations =
        sim_grow(history->operations, history->count, &history->capacity,
                 sizeof(*history->operations));
    history->operations[history->count] = *operation;
    history->operations[history->count].begin = ++history->now;
    history->operations[history->count].end = UINT64_MAX;
    return history->count++;
}

size_t history_invoke_write(struct history *history, uint64_t key,
                            uint64_t value)
{
    return begin(history, &(struct history_operation){
                              .is_write = true, .key = key, .value = value});
}

size_t history_invoke_read(struct history *history, uint64_t key)
{
    return begin(history, &(struct history_operation){.key = key});
}

static void end(struct history *history, size_t operation,
                enum history_outcome outcome)
{
    history->operations[operation].outcome = outcome;
    history->operations[operation].end = ++history->now;
}

void history_write_succeeded(struct history *history, size_t operation)
{
    end(history, operation, HISTORY_KNOWN);
}

void history_write_rejected(struct history *history, size_t operation)
{
    end(history, operation, HISTORY_REFUSED);
}

void history_read_returned(struct history *history, size_t operation,
                           uint64_t value)
{
    history->operations[operation].value = value;
    end(history, operation, HISTORY_KNOWN);
}

size_t history_completed_count(const struct history *history)
{
    size_t completed = 0;

    for (size_t i = 0; i < history->count; i++) {
        completed += history->operations[i].outcome == HISTORY_KNOWN ? 1 : 0;
    }
    return completed;
}

/* ---- Functions that work out when a key held each value ------------------ */

/* A zone is a time interval during which a key must have held `value`, for at
 * least an instant. It is computed from the write of `value` and the reads that
 * returned it.
 *
 * The interval runs from the smaller of first_end and last_begin to the larger.
 * is_forward() explains the two cases. */
struct zone {
    uint64_t value;
    /* The earliest time at which a client finished writing or reading
     * `value`. */
    uint64_t first_end;
    /* The latest time at which a client began writing or reading `value`. */
    uint64_t last_begin;
};

static int compare(uint64_t a, uint64_t b)
{
    return a < b ? -1 : a > b;
}

/* Orders operations by key, then by value, with the write of a value before its
 * reads. */
static int by_cluster(const void *left, const void *right)
{
    const struct history_operation *a = left;
    const struct history_operation *b = right;

    if (a->key != b->key) {
        return compare(a->key, b->key);
    }
    if (a->value != b->value) {
        return compare(a->value, b->value);
    }
    if (a->is_write != b->is_write) {
        return a->is_write ? -1 : 1;
    }
    return compare(a->begin, b->begin);
}

/* Checks that `reads` could have got their value from `write`, which is NULL if
 * nobody wrote that value. Returns a description of the violation, or NULL if
 * there is none. */
static const char *check_reads(const struct history_operation *write,
                               const struct history_operation *reads,
                               size_t count)
{
    if (write == NULL) {
        return "a read returned a value that was never written";
    }
    if (write->outcome == HISTORY_REFUSED) {
        return "a read returned the value of a rejected write";
    }
    for (size_t i = 0; i < count; i++) {
        if (reads[i].end < write->begin) {
            return "a read returned a value before its write began";
        }
    }
    return NULL;
}

static struct zone zone_of(const struct history_operation *write,
                           const struct history_operation *reads, size_t count)
{
    struct zone zone = {.value = write->value,
                        .first_end = write->end,
                        .last_begin = write->begin};

    for (size_t i = 0; i < count; i++) {
        if (reads[i].end < zone.first_end) {
            zone.first_end = reads[i].end;
        }
        if (reads[i].begin > zone.last_begin) {
            zone.last_begin = reads[i].begin;
        }
    }
    return zone;
}

/* ---- Conflicting zones --------------------------------------------------- */

/* A zone is a time interval in which clients saw a key hold one value. Returns
 * true if the key must have held that value for the whole interval. Such a zone
 * is called "forward". */
static bool is_forward(const struct zone *zone)
{
    /* Test whether one operation ended before another began. Suppose that a
     * write of x=1 ends at time 3, and a read of 1 begins at 8. No value is
     * written twice, so x stayed 1 from 3 to 8.
     *
     * If no operation ended before another began, they all overlap. They could
     * then all take effect at any one instant of the overlap. */
    return zone->first_end < zone->last_begin;
}

static uint64_t left_of(const struct zone *zone)
{
    return is_forward(zone) ? zone->first_end : zone->last_begin;
}

static int by_left(const void *left, const void *right)
{
    return compare(left_of(left), left_of(right));
}

/* Looks for two zones (time intervals) that need a key to hold two values at
 * once. An example is "x was 1 from time 3 to 8" and "x was 2 from time 5 to
 * 9".
 *
 * Returns one of the two and stores the second in *other. Returns NULL if there
 * is no such pair. */
static const struct zone *find_conflict(struct zone *zones, size_t count,
                                        const struct zone **other)
{
    /* The loop visits time intervals in order of start time. `last` is the most
     * recently visited one in which the key must have kept a single value
     * throughout. */
    const struct zone *last = NULL;

    /* A key holds one value at a time. In a "forward" zone, it keeps one value
     * for the whole time interval. So two forward zones must not overlap, and
     * no zone may lie entirely inside a forward zone. */
    qsort(zones, count, sizeof(*zones), by_left);
    for (size_t i = 0; i < count; i++) {
        const struct zone *zone = &zones[i];

        /* Check whether the key needs two values at once. Suppose that x had to
         * stay 1 from time 3 to 8 (`last`). Then it cannot also have been 2 at
         * some point between times 4 and 6 (`zone`). A key has taken on a
         * value by first_end, when a client finished writing or reading it. */
        if (last != NULL && zone->first_end < last->last_begin) {
            *other = last;
            return zone;
        }
        if (is_forward(zone)) {
            /* From now on, check for conflicting values against this time
             * interval only. The intervals are sorted by start time, and the
             * earlier ones cannot conflict with any that remain. */
            last = zone;
        }
    }
    return NULL;
}

/* ---- Checking one key ---------------------------------------------------- */

struct check {
    uint64_t key;
    struct zone *zones;
    size_t zone_count;
    char *violation;
    size_t violation_bytes;
};

static size_t same_value_count(const struct history_operation *operations,
                               size_t count)
{
    size_t same = 1;

    while (same < count && operations[same].value == operations[0].value) {
        same++;
    }
    return same;
}

/* Computes the time interval in which the key must have held one value, and
 * appends it to check->zones. `operations` holds the write of that value, if
 * any, and then the reads that returned it.
 *
 * Returns false if a read is impossible, for example because nobody wrote the
 * value. */
static bool add_zone(struct check *check,
                     const struct history_operation *operations, size_t count)
{
    /* The key's initial state, modeled as a write that precedes all
     * operations. */
    static const struct history_operation first = {.is_write = true,
                                                   .outcome = HISTORY_KNOWN};
    const bool has_write = operations[0].is_write;
    const struct history_operation *write = has_write ? &operations[0] : NULL;
    const struct history_operation *reads = operations + (has_write ? 1 : 0);
    const size_t read_count = count - (has_write ? 1 : 0);

    if (operations[0].value == HISTORY_NONE) {
        write = &first;
    }
    if (read_count > 0) {
        const char *wrong = check_reads(write, reads, read_count);

        if (wrong != NULL) {
            snprintf(check->violation, check->violation_bytes,
                     "Linearizable: %s (key %llu, value %llu)", wrong,
                     (ull)check->key, (ull)operations[0].value);
            return false;
        }
    }
    if (write->outcome != HISTORY_REFUSED) {
        /* Include writes that never got a reply, because a read may have seen
         * them. If no read did, they cause no conflict: they could have taken
         * effect after everything else. */
        check->zones[check->zone_count++] = zone_of(write, reads, read_count);
    }
    return true;
}

static bool check_key(struct check *check,
                      const struct history_operation *operations, size_t count)
{
    const struct zone *other = NULL;

    check->zone_count = 0;
    for (size_t i = 0; i < count;) {
        const size_t same = same_value_count(operations + i, count - i);

        if (!add_zone(check, operations + i, same)) {
            return false;
        }
        i += same;
    }
    const struct zone *zone =
        find_conflict(check->zones, check->zone_count, &other);

    if (zone != NULL) {
        snprintf(check->violation, check->violation_bytes,
                 "Linearizable: the history of key %llu is not linearizable. "
                 "Clients read the values %llu and %llu at times that fit no "
                 "single order of the writes",
                 (ull)check->key, (ull)other->value, (ull)zone->value);
        return false;
    }
    return true;
}

static size_t same_key_count(const struct history_operation *operations,
                             size_t count)
{
    size_t same = 1;

    while (same < count && operations[same].key == operations[0].key) {
        same++;
    }
    return same;
}

bool history_is_linearizable(const struct history *history, char *violation,
                             size_t violation_bytes)
{
    const size_t room = history->count + 1;
    struct history_operation *sorted = sim_calloc(room, sizeof(*sorted));
    struct check check = {.zones = sim_calloc(room, sizeof(struct zone)),
                          .violation = violation,
                          .violation_bytes = violation_bytes};
    size_t count = 0;
    bool good = true;

    /* Leave out the reads that never returned. */
    for (size_t i = 0; i < history->count; i++) {
        const struct history_operation *operation = &history->operations[i];

        if (operation->is_write || operation->outcome == HISTORY_KNOWN) {
            sorted[count++] = *operation;
        }
    }
    qsort(sorted, count, sizeof(*sorted), by_cluster);
    for (size_t i = 0; good && i < count;) {
        const size_t same = same_key_count(sorted + i, count - i);

        check.key = sorted[i].key;
        good = check_key(&check, sorted + i, same);
        i += same;
    }
    free(check.zones);
    free(sorted);
    return good;
}
