/* SPDX-License-Identifier: MIT
 *
 * chaos.h - one run of randomized simulation testing, with injected faults.
 *
 * The seed determines the cluster size, the options, the timing and the fault
 * rates. Events are then chosen at random, and Raft's safety properties are
 * checked after each one.
 *
 * Next, the faults end for a majority of the servers, which must elect a leader
 * and make progress, in some runs under steady reads or writes. Then the faults
 * end for all servers. Finally, the history of client operations is checked for
 * linearizability.
 *
 * Some runs then repeat all of this with crashes that also damage disks. Some
 * others end with a failover on slow or hung disks. */
#ifndef RAFTSIM_CHAOS_H
#define RAFTSIM_CHAOS_H

#include <stdio.h>

#include "cmd/raftsim/cluster/cluster.h"

/* The list of event counters for a random run. Each line gives a counter's name
 * (without the CHAOS_ prefix) and its printed label. */
/* clang-format off */
#define CHAOS_COUNTS(X) \
    X(ELECTIONS,          "elections won") \
    X(COMMITS,            "entries committed") \
    X(WRITES,             "writes accepted") \
    X(WRITES_REJECTED,    "writes rejected immediately") \
    X(ACKNOWLEDGED,       "writes acknowledged") \
    X(OVERWRITTEN,        "writes overwritten in the log by a later leader") \
    X(WRITES_TIMED_OUT,   "writes that timed out at the client") \
    X(UNANSWERED,         "writes unanswered because the server stopped") \
    X(RETRIES,            "writes retried, usually on another server") \
    X(READS_LEASE,        "lease reads served") \
    X(READS_CONSISTENT,   "consistent (ReadIndex) reads served") \
    X(READS_REJECTED,     "reads rejected after a loss of leadership") \
    X(OPERATIONS_CHECKED, "operations checked for linearizability") \
    X(REPEATED,           "writes retried with the same sequence number") \
    X(DELIVERED,          "messages delivered") \
    X(LOST,               "messages lost") \
    X(DUPLICATED,         "messages duplicated") \
    X(REORDERED,          "messages delivered out of order") \
    X(DELAYED,            "messages delayed") \
    X(UNDELIVERABLE,      "messages addressed to a stopped server") \
    X(CUTS_ONE_WAY,       "links cut in one direction") \
    X(PARTITIONS,         "full partitions") \
    X(CRASHES_CLEAN,      "crashes with no disk write pending") \
    X(CRASHES_LOST,       "crashes that lost all pending disk writes") \
    X(CRASHES_TORN,       "crashes that lost some pending disk writes") \
    X(DISK_ERRORS,        "servers stopped by a disk error") \
    X(DISKS_DAMAGED,      "crashes that destroyed a server's log") \
    X(DAMAGED_QUORUMS, \
      "runs that were not expected to recover, because of damaged disks") \
    X(DISKS_SLOW,         "temporary disk slowdowns") \
    X(RESTARTS,           "restarts") \
    X(PAUSES,             "pauses of a server (its clock then jumps ahead)") \
    X(CLOCKS_FAST,        "clocks that run fast") \
    X(CLOCKS_SLOW,        "clocks that run slow") \
    X(TRANSFERS,          "leadership transfers started") \
    X(CHANGES,            "membership changes started") \
    X(CHANGES_DONE,       "membership changes completed") \
    X(CHANGES_FAILED,     "membership changes aborted during catch-up") \
    X(CHANGES_UNKNOWN, \
      "membership changes interrupted by a loss of leadership") \
    X(SNAPSHOTS,          "snapshots taken") \
    X(INSTALLED,          "snapshots installed from a leader") \
    X(SNAPSHOT_RACES, \
      "snapshot installations during which AppendEntries arrived") \
    X(ISOLATED_CHANGES,   "membership changes started by an isolated leader") \
    X(LATE_TRANSFERS, \
      "TimeoutNow messages that arrived after their transfer was aborted") \
    X(LEASES, \
      "leaders that were replaced while they held a read lease") \
    X(STEADY_READS,       "ticks of recovery under steady reads") \
    X(STEADY_WRITES,      "ticks of recovery under steady writes") \
    X(MAJORITIES, \
      "runs that kept working with a minority down or isolated") \
    X(OUTSIDERS_DOWN, \
      "servers kept down to test that the others recover without them") \
    X(OUTSIDERS_CUT, \
      "servers kept isolated to test that the others recover without them") \
    X(PARTIAL_PARTITIONS, \
      "partial network partitions that the leader survived") \
    X(SLOW_ELECTIONS, \
      "successful elections with disks slower than the election timeout") \
    X(SLOW_RESTARTS, \
      "leader restarts on slow disks after which the first winner stayed") \
    X(HUNG_LEADERS,       "leaders with a hung disk that were replaced")
/* clang-format on */

#define CHAOS_NAME(name, says) CHAOS_##name,
enum chaos_count { CHAOS_COUNTS(CHAOS_NAME) CHAOS_COUNT_COUNT };
#undef CHAOS_NAME

/* Returns the label under which this counter is printed at the end of a random
 * test. The string is static. */
const char *chaos_count_text(enum chaos_count count);

struct chaos_totals {
    uint64_t seeds;
    uint64_t counts[CHAOS_COUNT_COUNT];
    struct cluster_totals cluster;
};

/* Adds every counter in `more` to `totals`. */
void chaos_add_totals(struct chaos_totals *totals,
                      const struct chaos_totals *more);

/* Prints how many events of each kind occurred. Then prints how many times each
 * Raft rule (raft/rules.h) did and did not apply. */
void chaos_print_totals(const struct chaos_totals *totals, FILE *out);

/* Returns the number of coverage gaps in the random simulations, and prints
 * each gap unless `out` is NULL. A gap is one of these:
 * - A kind of event that never occurred.
 * - A Raft rule (raft/rules.h) that never applied.
 * - An if-then rule (RAFT_GUARD) whose condition was never false, which leaves
 *   that case untested.
 *
 * Rule LE_1 never counts as a gap. It applies only after a disk loses
 * acknowledged entries unnoticed, and random runs never inject that fault. */
unsigned chaos_count_missing(const struct chaos_totals *totals, FILE *out);

/* How a run failed. */
enum chaos_failure_kind {
    CHAOS_NO_FAILURE = 0,
    /* An assertion failed, or a safety property was violated during the run. */
    CHAOS_SAFETY_VIOLATION,
    /* The cluster failed a liveness check: it took too long to elect a leader,
     * to commit, or to bring all servers to the same state. */
    CHAOS_LIVENESS_VIOLATION,
    /* The final check of durability or linearizability failed. */
    CHAOS_WRONG_RESULT
};

enum { CHAOS_FAILURE_BYTES = 300 };

struct chaos_verdict {
    enum chaos_failure_kind problem;
    enum failure_class failure_class;
    char failure[CHAOS_FAILURE_BYTES]; /* one-line description of the failure */
};

/* The values of the --up-to flag, which limits the Raft features that a
 * randomized simulation uses. Keep them ordered from most features to fewest,
 * because the code compares them with `>`. */
enum chaos_level {
    UP_TO_ALL = 0,
    /* Simulate elections, log replication, snapshots and membership changes.
     * Leave out PreVote, CheckQuorum, leases and leadership transfers. */
    UP_TO_MEMBERS,
    /* Elections, log replication and snapshots, but no membership changes. */
    UP_TO_SNAPSHOTS,
    UP_TO_LOGS /* Simulate only elections and log replication. */
};

/* Returns the name of a set of Raft features, such as "snapshots", as the user
 * writes it after raftsim's --up-to flag. */
const char *chaos_level_name(enum chaos_level level);

struct chaos_plan {
    uint64_t seed;
    /* The length of the run. Fault injection ends once the servers together
     * have handled this many inputs (messages, ticks and so on). */
    uint64_t input_count;
    /* If not NULL, the run is recorded to this stream as a scenario. */
    FILE *scenario_out;
    enum chaos_level up_to;
    /* Optional callback, invoked at the end of the run even if the run
     * failed. */
    void (*ended)(void *self, const struct cluster *cluster);
    void *self;
};

/* Executes the random run that `plan` describes, adds its event counts to
 * *totals, and returns whether and how it failed. The same plan always produces
 * the same run. A failed assertion in the Raft core is reported as a failure of
 * the run. */
struct chaos_verdict chaos_run(const struct chaos_plan *plan,
                               struct chaos_totals *totals);

#endif
