/* SPDX-License-Identifier: MIT
 *
 * core_script.h - the interpreter for the text tests in tests/core/, whose
 * language tests/core/text-tests.md describes.
 */
#ifndef CORE_CORE_SCRIPT_H
#define CORE_CORE_SCRIPT_H

#include "tests/unit/core/core_harness.h"

enum { CORE_SCRIPT_MAX_BYTES = 512 };

/* Executes one input line, such as "append from=2 term=5 entries=5". Returns
 * false if the line's first word is not a known command. */
bool core_script_input(struct test_server *s, const char *line);

/* Checks one expectation from a "->" line, such as "commit=2" or "!RV_2", and
 * fails the test if it does not hold. `file` and `at` give the line's
 * location. */
void core_script_expect(struct test_server *s, const char *word,
                        const char *file, int at);

#endif
