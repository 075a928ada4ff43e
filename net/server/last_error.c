/* SPDX-License-Identifier: MIT
 *
 * last_error.c - keeps the reason for each thread's most recent failure.
 */
#include "net/server/last_error.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

/* Ends a truncated message after its last whole sentence, or else its last
 * whole word, unless that would lose half of it. */
static void drop_fragment(char *message)
{
    char *const half = message + strlen(message) / 2;
    char *end = strrchr(half, ' ');

    for (char *at = strstr(half, ". "); at != NULL; at = strstr(at + 1, ". ")) {
        end = at;
    }
    if (end != NULL) {
        *end = '\0';
    }
}

void error_format(struct replica_error *error, enum replica_error_code code,
                  const char *format, ...)
{
    va_list values;

    error->code = code;
    va_start(values, format);
    const int length =
        vsnprintf(error->message, sizeof error->message, format, values);
    va_end(values);
    if (length >= (int)sizeof error->message) {
        drop_fragment(error->message);
    }
}

struct replica_error *last_error(void)
{
    static _Thread_local struct replica_error error;

    return &error;
}

const struct replica_error *replica_last_error(void)
{
    return last_error();
}
