/* SPDX-License-Identifier: MIT
 *
 * check_history.c - checks that the history on the standard input is
 * linearizable, and prints how many operations completed. Each line is one
 * event, in the order of real time:
 *
 *     CLIENT write KEY VALUE    a write begins; VALUE is unique, and not 0
 *     CLIENT read KEY           a read begins
 *     CLIENT written            the write has succeeded
 *     CLIENT rejected           the write will never take effect
 *     CLIENT returned VALUE     the read has returned VALUE, or 0 for none
 *
 * All words in capitals are numbers. An operation that its client does not end
 * has an unknown outcome.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "cmd/raftsim/random/linearizability.h"

enum { MAX_CLIENTS = 16 };

/* Returns false if the line is not an event. */
static bool record(struct history *history, const char *line)
{
    static size_t operation[MAX_CLIENTS]; /* the latest of each client */
    unsigned client;
    char event[16];
    uint64_t first, second;
    const int words = sscanf(line, "%u %15s %" SCNu64 " %" SCNu64, &client,
                             event, &first, &second);

    if (words < 2 || client >= MAX_CLIENTS) {
        return false;
    }
    if (words == 4 && strcmp(event, "write") == 0) {
        operation[client] = history_invoke_write(history, first, second);
    } else if (words == 3 && strcmp(event, "read") == 0) {
        operation[client] = history_invoke_read(history, first);
    } else if (words == 2 && strcmp(event, "written") == 0) {
        history_write_succeeded(history, operation[client]);
    } else if (words == 2 && strcmp(event, "rejected") == 0) {
        history_write_rejected(history, operation[client]);
    } else if (words == 3 && strcmp(event, "returned") == 0) {
        history_read_returned(history, operation[client], first);
    } else {
        return false;
    }
    return true;
}

int main(void)
{
    struct history *history = history_create();
    char line[200], violation[1000];

    while (fgets(line, sizeof line, stdin) != NULL) {
        if (!record(history, line)) {
            printf("not an event: %s", line);
            return 2;
        }
    }
    const bool ok =
        history_is_linearizable(history, violation, sizeof violation);

    if (ok) {
        printf("%zu operations\n", history_completed_count(history));
    } else {
        printf("not linearizable: %s\n", violation);
    }
    history_destroy(history);
    return ok ? 0 : 1;
}
