/* SPDX-License-Identifier: MIT
 *
 * linearizability.h - records a history of client operations and checks that it
 * is linearizable.
 *
 * The check uses only what clients observe: when each operation was invoked,
 * when it returned, and its value. It ignores indexes, terms and logs. Each
 * operation must appear to take effect at one instant between its invocation
 * and its response (section 8). */
#ifndef RAFTSIM_RANDOM_LINEARIZABILITY_H
#define RAFTSIM_RANDOM_LINEARIZABILITY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct history;

/* The value that stands for "not found": a read returns it for a key that was
 * never written. */
#define HISTORY_NONE UINT64_C(0)

/* Returns an empty history, to be freed with history_destroy(). */
struct history *history_create(void);
void history_destroy(struct history *history); /* accepts NULL */

/* Records the start of a write, and returns an id for the operation. A write
 * that never gets a response may take effect at any later time, or never.
 *
 * `value` must be unique, so that each read can be traced to one write. It must
 * not be HISTORY_NONE, which means "key not found". */
size_t history_invoke_write(struct history *history, uint64_t key,
                            uint64_t value);
/* Records the start of a read, and returns an id for the operation. */
size_t history_invoke_read(struct history *history, uint64_t key);

/* Records that a write succeeded. */
void history_write_succeeded(struct history *history, size_t operation);
/* Records that a write was rejected. If a read returns that write's value, the
 * history is not linearizable. */
void history_write_rejected(struct history *history, size_t operation);
/* Records the value that a read returned. Reads that never return are ignored
 * by the check. */
void history_read_returned(struct history *history, size_t operation,
                           uint64_t value);

/* Returns the number of operations that completed successfully. */
size_t history_completed_count(const struct history *history);

/* Returns true if the history is linearizable. Otherwise writes an explanation
 * to `violation`. */
bool history_is_linearizable(const struct history *history, char *violation,
                             size_t violation_bytes);

#endif
