/* SPDX-License-Identifier: MIT
 *
 * expect.c - implements the assertions of expect.h.
 */
#include "tests/unit/figure2/expect.h"

#include <stdio.h>
#include <string.h>

enum { MAX_SHOWN_ENTRIES = 30 };

__attribute__((format(printf, 2, 3))) static void
fail_with(struct expectation e, const char *format, ...)
{
    char values[256];
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(values, sizeof(values), format, arguments);
    va_end(arguments);
    print_error("Expected: %s. %s.\n", e.sentence, values);
    _fail(e.file, e.line);
}

void expect_range_at(int actual, int min, int max, struct expectation e)
{
    if (actual >= min && actual <= max) {
        return;
    }
    if (min == max) {
        fail_with(e, "%s is %d, not %d", e.expression, actual, min);
    } else {
        fail_with(e, "%s is %d, but should be at %s %d", e.expression, actual,
                  actual < min ? "least" : "most", actual < min ? min : max);
    }
}

void expect_bool_at(bool actual, bool expected, struct expectation e)
{
    if (actual != expected) {
        fail_with(e, "%s is %s", e.expression,
                  actual ? "true, not false" : "false, not true");
    }
}

const char *figure2_role_name(enum role role)
{
    static const char *const names[] = {"follower", "candidate", "leader"};

    return role <= LEADER ? names[role] : "invalid";
}

void expect_role_at(const struct server *s, enum role expected,
                    struct expectation e)
{
    if (s->role != expected) {
        fail_with(e, "The %s of S%d is %s, not %s", e.expression, s->id,
                  figure2_role_name(s->role), figure2_role_name(expected));
    }
}

/* Turns "112" into "1, 1, 2". */
static void separate_terms(const char *terms, char list[3 * MAX_SHOWN_ENTRIES])
{
    for (int i = 0; i < MAX_SHOWN_ENTRIES && terms[i] != '\0'; i++) {
        if (i > 0) {
            *list++ = ',';
            *list++ = ' ';
        }
        *list++ = terms[i];
    }
    *list = '\0';
}

void expect_log_at(const struct server *s, const char *expected,
                   struct expectation e)
{
    char actual[MAX_SHOWN_ENTRIES + 1] = "";

    for (int i = 1; i <= s->last_index && i <= MAX_SHOWN_ENTRIES; i++) {
        const int term = s->log[i].term;

        actual[i - 1] = term >= 0 && term <= 9 ? "0123456789"[term] : '?';
    }
    if (strcmp(actual, expected) != 0) {
        char actual_list[3 * MAX_SHOWN_ENTRIES];
        char expected_list[3 * MAX_SHOWN_ENTRIES];

        separate_terms(actual, actual_list);
        separate_terms(expected, expected_list);
        fail_with(e, "The %s of S%d has the terms [%s], not [%s]", e.expression,
                  s->id, actual_list, expected_list);
    }
}
