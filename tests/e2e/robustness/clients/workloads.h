/* SPDX-License-Identifier: MIT
 *
 * workloads.h - what the clients do. Only the main thread may call these
 * functions. Each of the start functions begins a workload whose threads run
 * until the program exits. The others return when their work is done.
 */
#ifndef ROBUSTNESS_WORKLOADS_H
#define ROBUSTNESS_WORKLOADS_H

#include <stdint.h>

/* ---- registers.c --------------------------------------------------------- */

/* Reads and writes a few small keys, on every endpoint and at every consistency
 * level. */
void start_registers(void);
/* The first starts a client that writes and reads large values. The second
 * starts clients that retry their writes with an Idempotency-Key header. */
void start_large_values(void);
void start_idempotent_writes(void);

/* Waits until the clients have written a few more values, so that the next
 * fault hits a busy cluster. */
void await_writes(void);
/* Sends hundreds of writes at the same moment, half to each server. */
void write_burst(unsigned server, unsigned other_server);
/* Writes `count` values of 1 MiB each. */
void write_megabytes(unsigned count);

/* ---- transactions.c ------------------------------------------------------ */

void start_transactions(void);

/* ---- watchers.c ---------------------------------------------------------- */

/* Changes a key, and follows it with blocking queries at every server. */
void start_watchers(void);
/* Waits until every watcher has seen the latest change. */
void await_watchers(void);
/* Stops changing the key until the next await_end_of_queries(), so that every
 * watcher has a query waiting at its own server. */
void let_queries_wait(void);
/* Waits until no linearizable blocking query is left at a server that has just
 * been partitioned. Taking longer than limit_ms is a violation. */
void await_end_of_queries(unsigned server, int64_t limit_ms);

/* ---- crowd.c ------------------------------------------------------------- */

/* Starts many blocking queries on a large prefix at one server, and wakes them
 * all with one write. */
void wake_crowd(unsigned server);

/* ---- locks.c ------------------------------------------------------------- */

/* Starts clients at every server that compete for a few locks. */
void start_locks(void);
/* Waits until a client of this server holds a lock, and is not about to release
 * it. */
void await_lock_holder(unsigned server);

/* ---- session_ends.c ------------------------------------------------------ */

/* Starts clients that keep ending sessions, with and without locks. */
void start_session_ends(void);
/* Locks free keys at the leader while many unrelated sessions end. A request of
 * either kind that takes as long as many plain writes is a violation. Commits
 * must be slow, so that waiting for a CPU hardly counts. */
void take_turns(unsigned leader);

#endif
