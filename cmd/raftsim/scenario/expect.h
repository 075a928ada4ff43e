/* SPDX-License-Identifier: MIT
 *
 * expect.h - the conditions that `expect` and `until` test in a scenario.
 *
 * A condition has the form SERVERS.FIELD OPERATOR VALUE, as in S1.commit=2 or
 * S1..S3.role=follower. docs/scenarios.md lists the fields.
 */
#ifndef RAFTSIM_EXPECT_H
#define RAFTSIM_EXPECT_H

#include "cmd/raftsim/cluster/cluster.h"
#include "cmd/raftsim/scenario/parse_words.h"

enum { EXPECT_MAX_BYTES = 512 };

enum expect_operator {
    EXPECT_EQUAL = 1,
    EXPECT_NOT_EQUAL,
    EXPECT_LESS,
    EXPECT_LESS_OR_EQUAL,
    EXPECT_GREATER,
    EXPECT_GREATER_OR_EQUAL
};

struct expect_condition {
    server_set servers;
    char field[32];
    /* The text in brackets after the field's name, such as S2 in match[S2], or
     * "". */
    char argument[32];
    enum expect_operator op;
    char value[EXPECT_MAX_BYTES];
};

/* Parses one condition. If `word` is not a valid condition, returns false and
 * points *problem to a static error message. */
bool expect_parse(const char *word, size_t server_count,
                  struct expect_condition *condition, const char **problem);

/* Writes to `actual`, as text, the server's current value of the field that
 * `condition` tests. For S1.commit=2, that is the server's commitIndex. Returns
 * false if there is no value, as on a server that is down. */
bool expect_actual(const struct cluster *cluster, size_t server_index,
                   const struct expect_condition *condition,
                   /* The result of the server's latest client read. Used only
                    * for conditions such as S1.read=5. */
                   const char *last_read, char *actual, size_t actual_bytes);

/* Returns true if `actual`, a value from expect_actual(), satisfies the
 * condition. */
bool expect_holds(const struct expect_condition *condition, const char *actual);

#endif
