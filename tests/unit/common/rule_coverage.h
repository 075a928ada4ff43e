/* SPDX-License-Identifier: MIT
 *
 * rule_coverage.h - counts how often the tests exercise each rule of the paper.
 *
 * The counts cover the whole program, and any thread may add to them. If
 * $RAFT_COVERAGE_DIR is set, they are written at exit to <program>.rules in
 * that directory. Each line has a rule's tag, how often the rule fired, and how
 * often its condition was false.
 * tests/check/coverage.sh adds up those files.
 */
#ifndef TESTS_UNIT_RULE_COVERAGE_H
#define TESTS_UNIT_RULE_COVERAGE_H

#include "raft/raft.h"

/* Counts a rule as fired (`taken`), or its condition as false. A safety
 * property counts as fired each time a checker finds that it holds. */
void coverage_add(enum raft_rule rule, bool taken, uint64_t times);

/* Counts every rule event in the output of one raft_step(). */
void coverage_add_effects(const struct raft_effects *out);

/* If $RAFT_PRINT_RULES is set, prints the outcomes counted since the last call,
 * for tests/check/rule_tests.awk. In "[ REACHED ] AE_1- AE_2+", the condition
 * of AE_1 was false, and AE_2 fired. No other thread may be counting. */
void coverage_print_reached(void);

#endif
