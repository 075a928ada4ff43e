/* SPDX-License-Identifier: MIT
 *
 * sweep.h - checks a rule in every small state, and for every small input.
 *
 * A SWEEP_TEST reads like a test of one case, but it runs once for every
 * combination of the values that any() can return in it:
 *
 *     const int a = any(1, 2);
 *     const int b = any(a, 3);
 *
 * This runs five times, with (1, 1), (1, 2), (1, 3), (2, 2) and (2, 3). All the
 * functions with "any" in their names make their choices in this way.
 *
 * The first case that fails ends the test, and is printed as a text test
 * (tests/core/text-tests.md). The server under test is S1. It has the options
 * raft_options_paper, which turn off extensions such as PreVote.
 */
#ifndef TESTS_UNIT_CORE_SWEEP_H
#define TESTS_UNIT_CORE_SWEEP_H

#include "raft/node/core_hooks.h"
#include "tests/unit/core/core_harness.h"

/* The limits of a small state. An input may take S1 beyond the first two. */
enum { MAX_LENGTH = 3, MAX_TERM = 3, MAX_SERVERS = 5 };

struct log {
    int last;                     /* the last index */
    int term[3 * MAX_LENGTH + 1]; /* by index, including compacted entries */
};

struct state {
    enum raft_role role;
    int current_term, voted_for, commit_index;
    struct log log;
    int next_index[MAX_SERVERS + 1], match_index[MAX_SERVERS + 1]; /* by ID */
    int compacted; /* the last index that a snapshot has replaced */
    int timer;     /* the ticks left until the election timeout */
};

struct message {
    enum raft_message_type type;
    int from, term;
    /* A request has its sender's log, up to the last entry that it mentions.
     * An AppendEntries carries the entries after prev_log_index. */
    struct log log;
    int prev_log_index, leader_commit;
    bool done; /* a snapshot has two chunks, and this is the second */
    bool vote_granted, success;
    int index; /* what a success acknowledges, or the rejected prevLogIndex */
};

extern struct state old;      /* S1 as given_any() left it */
extern struct state now;      /* S1 after the latest input */
extern struct test_server s1; /* s1.effects is what that input caused */

/* ---- Repeating a test (sweep_search.c) ----------------------------------- */

#define SWEEP_TEST(name)                                  \
    static void name(void);                               \
    static void name##_run(void **state)                  \
    {                                                     \
        (void)state;                                      \
        core_on_panic(sweep_on_panic);                    \
        sweep(#name, name);                               \
    }                                                     \
    TEST_REGISTER(name, name##_run, NULL, teardown_sweep) \
    static void name(void)

void sweep(const char *name, void (*test)(void));
int teardown_sweep(void **state);

int any(int lowest, int highest);
/* Skips the rest of this case unless the condition holds. The test fails if
 * every case is skipped. */
void only_if(bool condition);
/* Fails the test unless the condition holds. The other arguments are like those
 * of printf(), and say the same in a text test's words, such as "commit=2". */
__attribute__((format(printf, 2, 3))) void then(bool condition,
                                                const char *format, ...);
#define then_equal(word, seen, expected) \
    then((int)(seen) == (expected), word "=%d", expected)

/* ---- Small states and messages (sweep_cases.c) --------------------------- */

enum terms { OLDER_TERM, SAME_TERM, SAME_OR_NEXT_TERM, HIGHEST_TERM, ANY_TERM };

enum raft_role any_role(void);
enum raft_message_type any_type(void);
struct log any_log(int max_term);
/* Puts S1 into any small state with this role. Its disk is idle, and its timer
 * is lower than a reset could make it. Call this at most once in a test. */
void given_any(enum raft_role role, int server_count);
/* Returns any message from S2 whose log can exist beside that of `old`. */
struct message any_message(enum raft_message_type type, enum terms terms);
/* Returns the highest index up to which two logs are the same. */
int same_through(const struct log *a, const struct log *b);

/* ---- Inputs (sweep_server.c) --------------------------------------------- */

/* Starts S1 from this persistent state. */
void given_disk(int server_count, int term, int voted_for, struct log log);
void receive(struct message m);
void pass_ticks(int ticks);
/* Reports that the leader's snapshot of this log is on S1's disk. */
void finish_storing(struct log log);

/* An error or a failed assertion in the core fails the test, except during the
 * setup and the first message. Most tests share those, so one bug there would
 * be blamed on all their rules. This function removes the exception. */
void check_every_assertion(void);
/* Handles a failed assertion in the core, and does not return. */
void sweep_on_panic(const char *what, const char *file, int line);

/* Fails the test unless S1 has this log, in whole or with a compacted start. */
void then_log(struct log log);

#endif
