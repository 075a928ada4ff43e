/* SPDX-License-Identifier: MIT
 *
 * flags_fixture.c - parses a raftd command line in a controlled environment,
 * for tests.
 */
#include "tests/t.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "tests/unit/common/log_capture.h"
#include "tests/unit/raftd/flags_fixture.h"

enum { MAX_WORDS = 24, WORDS_BYTES = 2048 };

extern char **environ;

struct flags_fixture flags_fixture;

/* Exports the leading NAME=value words, and returns how many there are. */
static size_t set_variables(char **words, size_t count)
{
    size_t used = 0;

    while (used < count && strchr(words[used], '=') != NULL) {
        char *value = strchr(words[used], '=');

        *value++ = '\0';
        assert_int_equal(setenv(words[used++], value, 1), 0);
    }
    return used;
}

void flags_clear_environment(void)
{
    static char *none[] = {NULL};

    environ = none;
}

int flags_read(const char *line, struct raftd_options *options)
{
    static char text[WORDS_BYTES];
    char **saved_environ = environ;
    char *words[MAX_WORDS + 1] = {NULL};
    size_t count = 0;

    snprintf(text, sizeof(text), "%s", line);
    for (char *w = strtok(text, " "); w != NULL; w = strtok(NULL, " ")) {
        assert_true(count < MAX_WORDS);
        words[count++] = w;
    }
    flags_clear_environment();
    const size_t used = set_variables(words, count);
    log_capture_start();
    const int code =
        raftd_options_read((int)(count - used), words + used, options);
    snprintf(flags_fixture.stderr_text, sizeof(flags_fixture.stderr_text), "%s",
             log_capture_stop());
    for (size_t i = 0; i < used; i++) {
        unsetenv(words[i]);
    }
    environ = saved_environ;
    return code;
}
