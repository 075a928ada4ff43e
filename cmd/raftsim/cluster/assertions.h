/* SPDX-License-Identifier: MIT
 *
 * assertions.h - says in words what a failed assertion means.
 *
 * raft_assert() reports only its expression. That tells a student little if
 * their mistake trips an assertion in code that they have never read. */
#ifndef RAFTSIM_CLUSTER_ASSERTIONS_H
#define RAFTSIM_CLUSTER_ASSERTIONS_H

struct assertion {
    const char *file;
    const char *expression;
    const char *meaning; /* what has happened if the expression is false */
};

/* The assertions that a wrong Raft can trip. The last element is all NULL. */
extern const struct assertion sim_assertions[];

/* Returns the meaning of a failed assertion as a static string, or NULL if it
 * is not in the list. */
const char *sim_assertion_meaning(const char *file, const char *expression);

#endif
