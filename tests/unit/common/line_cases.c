/* SPDX-License-Identifier: MIT
 *
 * line_cases.c - runs the test cases in tests/text/lines/.
 */
#include "tests/unit/common/line_cases.h"

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/t.h"

/* Replaces escape sequences in place, which can only shorten the text. */
static void unescape(char *text)
{
    char *to = text;

    for (const char *at = text; *at != '\0';) {
        if (*at != '\\') {
            *to++ = *at++;
        } else if (at[1] == 'x') {
            const char digits[] = {at[2], at[3], '\0'};

            assert_int_equal(strspn(digits, "0123456789abcdef"), 2);
            *to++ = (char)strtoul(digits, NULL, 16);
            at += 4;
        } else {
            assert_true(at[1] == 'n' || at[1] == 'r' || at[1] == '\\');
            *to++ = at[1] == 'n' ? '\n' : at[1] == 'r' ? '\r' : '\\';
            at += 2;
        }
    }
    *to = '\0';
}

static bool matches(const char *text, const char *expected)
{
    if (*expected == '!') {
        /* "!" already searches the whole text, so "..." is a mistake. */
        assert_null(strstr(expected, "..."));
        return strstr(text, expected + 1) == NULL;
    }
    const bool any_prefix = strncmp(expected, "...", 3) == 0;
    const size_t all = strlen(expected);
    const bool any_suffix = all > 3 && strcmp(expected + all - 3, "...") == 0;
    const char *part = expected + (any_prefix ? 3 : 0);
    const size_t bytes = all - (any_prefix ? 3 : 0) - (any_suffix ? 3 : 0);

    for (const char *at = text;; at++) {
        if (strncmp(at, part, bytes) == 0 &&
            (any_suffix || at[bytes] == '\0')) {
            return true;
        }
        if (!any_prefix || *at == '\0') {
            return false;
        }
    }
}

void line_cases_run(const char *path,
                    void (*evaluate)(const char *text, char *actual))
{
    static char line[2 * LINE_CASES_MAX_BYTES], actual[LINE_CASES_MAX_BYTES];
    FILE *in = fopen(path, "r");
    size_t count = 0;

    assert_non_null(in);
    for (int at = 1; fgets(line, sizeof line, in) != NULL; at++) {
        char *expected = strstr(line, "=>");

        line[strcspn(line, "\n")] = '\0';
        if (expected == NULL) {
            assert_true(*line == '#' || *line == '\0');
            continue;
        }
        expected[expected > line ? -1 : 0] = '\0';
        expected += strlen("=>");
        expected += *expected == ' ' ? 1 : 0;
        unescape(line);
        unescape(expected);
        *actual = '\0';
        evaluate(line, actual);
        count++;
        if (!matches(actual, expected)) {
            fail_msg("%s:%d differs; if that is intended, edit it, because "
                     "make golden does not:\n%s\n=> %s",
                     path, at, line, actual);
        }
    }
    fclose(in);
    assert_true(count > 0);
}
