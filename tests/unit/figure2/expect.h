/* SPDX-License-Identifier: MIT
 *
 * expect.h - the assertions of test_figure2_rules.c. Each takes a sentence that
 * says what should be true. A failure prints that sentence and the values:
 *
 *     Expected: a candidate increments its term. s->current_term is 3, not 4.
 */
#ifndef TESTS_FIGURE2_EXPECT_H
#define TESTS_FIGURE2_EXPECT_H

#include "raft/figure2/figure2.h"
#include "tests/t.h"

struct expectation {
    const char *expression;
    const char *sentence;
    const char *file;
    int line;
};

#define EXPECTATION(expression, sentence) \
    ((struct expectation){expression, sentence, __FILE__, __LINE__})

#define expect_int(actual, expected, sentence) \
    expect_range(actual, expected, expected, sentence)
#define expect_range(actual, min, max, sentence) \
    expect_range_at(actual, min, max, EXPECTATION(#actual, sentence))
#define expect_bool(actual, expected, sentence) \
    expect_bool_at(actual, expected, EXPECTATION(#actual, sentence))
#define expect_role(server, expected, sentence) \
    expect_role_at(server, expected, EXPECTATION("role", sentence))

/* Compares the terms of a server's log with a string such as "112". */
#define expect_log(server, expected, sentence) \
    expect_log_at(server, expected, EXPECTATION("log", sentence))

void expect_range_at(int actual, int min, int max, struct expectation e);
void expect_bool_at(bool actual, bool expected, struct expectation e);
void expect_role_at(const struct server *s, enum role expected,
                    struct expectation e);
void expect_log_at(const struct server *s, const char *expected,
                   struct expectation e);

/* Returns "follower", "candidate", "leader" or "invalid". */
const char *figure2_role_name(enum role role);

#endif
