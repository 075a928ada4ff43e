/* SPDX-License-Identifier: MIT
 *
 * main.c - the program that runs the clients of robustness.sh.
 *
 * Usage: robustness SEED HOST:PORT,HOST:PORT,HOST:PORT TOKEN REQUEST_LOG
 *
 * The program reads one command per line from stdin, and prints one line to
 * stdout when the command is complete. Servers are numbered from 1.
 *
 *   start WORKLOAD        start a workload from the table below
 *   pid SERVER PID        record the process ID of a restarted server
 *   burst SERVER SERVER   write_burst()
 *   megabytes COUNT       write_megabytes()
 *   crowd SERVER          wake_crowd()
 *   turns SERVER          take_turns()
 *   prepare-cut SERVER    let_queries_wait(), then await_lock_holder()
 *   cut-off SERVER MS     await_end_of_queries()
 *   settle                await_writes(), then await_watchers()
 *   since-stall           print ms_since_bad_stall()
 *   say TEXT              print a line with the time to stderr
 *   violation CHECK TEXT  report a violation that the script has found
 *   enough                print report_has_enough(), as 1 or 0
 *
 * At the end of its input, the program checks the history and prints its
 * report. The exit status is 0 if the run passed.
 */
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "tests/e2e/robustness/clients/history.h"
#include "tests/e2e/robustness/clients/report.h"
#include "tests/e2e/robustness/clients/stalls.h"
#include "tests/e2e/robustness/clients/workloads.h"

enum { EXIT_USAGE = 64 };

static const struct workload {
    const char *name;
    void (*start)(void);
} workloads[] = {{"registers", start_registers},
                 {"transactions", start_transactions},
                 {"large-values", start_large_values},
                 {"idempotent-writes", start_idempotent_writes},
                 {"watchers", start_watchers},
                 {"locks", start_locks},
                 {"session-ends", start_session_ends}};

static _Noreturn void reject(const char *word)
{
    (void)fprintf(stderr, "robustness: unexpected \"%s\" in a command\n", word);
    _exit(EXIT_USAGE);
}

/* These three functions remove the first word from *line, and return its
 * value. */
static const char *take_word(char **line)
{
    char *word = *line;

    *line += strcspn(word, " ");
    if (**line != '\0') {
        *(*line)++ = '\0';
    }
    return word;
}

static unsigned take_number(char **line)
{
    return (unsigned)strtoul(take_word(line), NULL, 10);
}

static unsigned take_server(char **line)
{
    const char *word = *line;
    const unsigned server = take_number(line) - 1;

    if (server >= SERVERS) {
        reject(word);
    }
    return server;
}

static void start_workload(const char *name)
{
    for (size_t i = 0; i < sizeof(workloads) / sizeof(workloads[0]); i++) {
        if (strcmp(workloads[i].name, name) == 0) {
            workloads[i].start();
            return;
        }
    }
    reject(name);
}

static void report_violation(char *line)
{
    const char *name = take_word(&line);

    if (check_named(name) == CHECK_COUNT) {
        reject(name);
    }
    violation(check_named(name), "%s", line);
}

/* Runs a command, and returns the number to print for it. */
static int64_t run_command(char *line)
{
    const char *command = take_word(&line);

    if (strcmp(command, "start") == 0) {
        start_workload(line);
    } else if (strcmp(command, "pid") == 0) {
        const unsigned server = take_server(&line);

        stalls_set_pid(server, (int)take_number(&line));
    } else if (strcmp(command, "burst") == 0) {
        const unsigned server = take_server(&line);

        write_burst(server, take_server(&line));
    } else if (strcmp(command, "megabytes") == 0) {
        write_megabytes(take_number(&line));
    } else if (strcmp(command, "crowd") == 0) {
        wake_crowd(take_server(&line));
    } else if (strcmp(command, "turns") == 0) {
        take_turns(take_server(&line));
    } else if (strcmp(command, "cut-off") == 0) {
        const unsigned server = take_server(&line);

        await_end_of_queries(server, take_number(&line));
    } else if (strcmp(command, "prepare-cut") == 0) {
        let_queries_wait();
        await_lock_holder(take_server(&line));
    } else if (strcmp(command, "settle") == 0) {
        await_writes();
        await_watchers();
    } else if (strcmp(command, "since-stall") == 0) {
        return ms_since_bad_stall();
    } else if (strcmp(command, "say") == 0) {
        (void)fprintf(stderr, "%7.1f s  %s\n", report_seconds(), line);
    } else if (strcmp(command, "violation") == 0) {
        report_violation(line);
    } else if (strcmp(command, "enough") == 0) {
        return report_has_enough();
    } else {
        reject(command);
    }
    return 0;
}

int main(int argc, char **argv)
{
    char line[1024];

    if (argc != 5 && argc != 6) {
        (void)fprintf(stderr, "usage: robustness SEED HOST:PORT,HOST:PORT,"
                              "HOST:PORT TOKEN REQUEST_LOG [CA_FILE]\n");
        return EXIT_USAGE;
    }
    if (!clients_configure(strtoull(argv[1], NULL, 10), argv[2], argv[3],
                           argv[5]) ||
        !history_start(argv[4])) {
        return EXIT_USAGE;
    }
    (void)signal(SIGPIPE, SIG_IGN);
    report_start();
    stalls_start();
    while (fgets(line, sizeof(line), stdin) != NULL) {
        line[strcspn(line, "\n")] = '\0';
        printf("%" PRId64 "\n", run_command(line));
        (void)fflush(stdout);
    }
    history_check();
    /* Not exit(), because the clients' threads still use the C library. */
    _exit(report_print() ? 0 : 1);
}
