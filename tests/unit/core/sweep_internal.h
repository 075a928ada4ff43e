/* SPDX-License-Identifier: MIT
 *
 * sweep_internal.h - what the files that implement sweep.h share.
 */
#ifndef TESTS_UNIT_CORE_SWEEP_INTERNAL_H
#define TESTS_UNIT_CORE_SWEEP_INTERNAL_H

#include "tests/unit/core/core_harness.h"
#include "tests/unit/core/sweep.h"

enum { MAX_INPUTS = 32, CHUNK_BYTES = TEST_FILE_BYTES / 2 };

struct input {
    enum raft_input_type type;
    struct message message;
    int ticks;
    int index, term; /* of a snapshot's last entry */
};

/* The record of the current case, from which its text test is written. */
extern struct sweep_case {
    const char *test_name;
    struct phrase given; /* the text test's first line */
    struct input inputs[MAX_INPUTS];
    int input_count;
    struct phrase expectation; /* the one that has failed, or else "ok" */
    bool checks_every_assertion;
    bool is_replayed;
    bool is_unreported; /* false once the test has passed, or printed a case */
} this_case;

/* ---- sweep_search.c ------------------------------------------------------ */

/* Marks the choices that this case has made so far. */
void mark_choices(void);
/* If this case would repeat all marked choices, skips them and returns true. */
bool skip_marked_choices(void);

/* ---- sweep_server.c ------------------------------------------------------ */

void feed_input(struct input in);
/* Ends the setup, and saves the state that S1 has reached as `old`. */
void save_old_state(void);
void return_to_old_state(void);

/* ---- sweep_input.c ------------------------------------------------------- */

/* The result may point to static memory, which the next call overwrites. */
struct raft_input core_input(const struct input *in);

/* ---- sweep_text.c -------------------------------------------------------- */

/* Returns the terms of the entries after `index`, such as "1,1,3". */
struct phrase terms_after(struct log log, int index);
/* Prints this_case as a text test, if it is unreported. */
void print_this_case(void);
/* Runs this_case as a text test, which explains the failure, and fails. */
void replay_this_case(void);

#endif
