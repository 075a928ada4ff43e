/* SPDX-License-Identifier: MIT
 *
 * random_search.c - runs a randomized test over many seeds: supervises the
 * worker processes, and prints progress, failures and a summary. */
#include "cmd/raftsim/random/random_search.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "cmd/raftsim/program.h"
#include "cmd/raftsim/random/jobs.h"
#include "net/clock.h"

typedef unsigned long long ull;

struct progress {
    FILE *out;
    FILE *err;
    bool is_terminal;
    bool classifies_failures;
    double begun;
    /* The time, in seconds, at which to print the next progress line. */
    double next;
    unsigned failure_count;
    bool interrupted;
    struct chaos_totals totals;
};

static volatile sig_atomic_t interrupted;

static void on_interrupt(int signal_number)
{
    (void)signal_number;
    interrupted = 1;
}

static double seconds(void)
{
    return (double)net_clock_ns() / (double)NS_PER_S;
}

/* ---- Printing progress and failures -------------------------------------- */

/* Formats a number with thousands separators, as in 52,345,678. */
static const char *grouped(uint64_t number, char text[32])
{
    char digits[24];
    const int length = snprintf(digits, sizeof(digits), "%llu", (ull)number);
    char *at = text;

    for (int i = 0; i < length; i++) {
        if (i > 0 && (length - i) % 3 == 0) {
            *at++ = ',';
        }
        *at++ = digits[i];
    }
    *at = '\0';
    return text;
}

static void print_rates(const struct progress *p, FILE *file)
{
    const double passed = seconds() - p->begun;
    const double time = passed > 0.001 ? passed : 0.001;
    char inputs[32];

    fprintf(
        file, "%.0f runs/s, %s inputs/s", (double)p->totals.seeds / time,
        grouped((uint64_t)((double)p->totals.cluster.steps / time), inputs));
}

/* Prints a progress line if one is due. On a terminal, it overwrites the
 * previous line. */
static void print_progress(struct progress *p)
{
    char runs[32];

    if (seconds() < p->next) {
        return;
    }
    p->next += p->is_terminal ? 1 : 10;
    fprintf(p->err, "%s%s runs, ", p->is_terminal ? "\r\033[K" : "",
            grouped(p->totals.seeds, runs));
    print_rates(p, p->err);
    fprintf(p->err, ", %u failures%s", p->failure_count,
            p->is_terminal ? "" : "\n");
    fflush(p->err);
}

static void clear_line(const struct progress *p)
{
    if (p->is_terminal) {
        fputs("\r\033[K", p->err);
    }
}

static void print_failure_file(const struct progress *p,
                               const struct job_report *report)
{
    const struct failure_file *file = &report->file;

    if (file->path[0] == '\0') {
        /* The simulation's process crashed before it could save the failed run
         * to a file, so there is no file name to print. */
        return;
    }
    if (file->error != 0) {
        fprintf(p->err, "raftsim: %s: %s\n", file->path, strerror(file->error));
    } else if (file->replays) {
        fprintf(p->err,
                "%s: the failing run, reduced to %zu of its %zu lines; replay "
                "it with %s --check%s%s\n",
                file->path, file->line_count, file->original_line_count,
                failure_replay_program(), cluster_plugin != NULL ? " " : "",
                cluster_plugin != NULL ? file->path : "");
    } else {
        fprintf(p->err,
                "%s: the complete failing run (%zu lines); raftsim could not "
                "shorten it\n",
                file->path, file->line_count);
    }
}

static void handle_report(struct progress *p, const struct job_report *report)
{
    const bool is_crash =
        report->outcome == JOB_FAILURE_WRITTEN && report->file.path[0] == '\0';

    if (report->outcome == JOB_PASSED || report->outcome == JOB_FAILED) {
        chaos_add_totals(&p->totals, &report->totals);
    }
    if (report->outcome == JOB_FAILED || is_crash) {
        p->failure_count++;
        clear_line(p);
        if (p->classifies_failures) {
            fprintf(p->err, "[%s] seed %llu: %s\n",
                    failure_class_name(report->verdict.failure_class),
                    (ull)report->seed, report->verdict.failure);
        } else {
            fprintf(p->err, "seed %llu: %s\n", (ull)report->seed,
                    report->verdict.failure);
        }
    }
    if (report->outcome == JOB_FAILURE_WRITTEN) {
        clear_line(p);
        print_failure_file(p, report);
    }
    fflush(p->err);
}

/* ---- The search ---------------------------------------------------------- */

/* Prints the seeds that were running when the user pressed Ctrl-C, so that a
 * run that hangs can be identified. */
static void print_interrupted(const struct progress *p, const struct jobs *jobs)
{
    clear_line(p);
    fputs("raftsim: interrupted while running seed", p->err);
    for (size_t i = 0; i < jobs->count; i++) {
        if (jobs->jobs[i].pipe >= 0) {
            fprintf(p->err, " %llu", (ull)jobs->jobs[i].seed);
        }
    }
    fputc('\n', p->err);
}

static void supervise_jobs(struct progress *p, struct jobs *jobs)
{
    struct job_report report;
    struct job *job;
    int outcome;

    while ((outcome = jobs_wait(jobs, 200, &job, &report)) >= 0) {
        if (interrupted) {
            p->interrupted = true;
            print_interrupted(p, jobs);
            jobs_stop(jobs, true);
            return;
        }
        if (outcome > 0) {
            handle_report(p, &report);
        }
        if (p->failure_count > 0) {
            jobs_stop(jobs, false);
        }
        print_progress(p);
    }
}

static void print_summary(const struct progress *p)
{
    char runs[32];
    char inputs[32];

    if (cluster_plugin != NULL) {
        const uint64_t *counts = p->totals.counts;

        fprintf(p->out,
                "runs %llu, entries %llu, restarts %llu, snapshots %llu, lost "
                "messages %llu\n",
                (ull)p->totals.seeds, (ull)counts[CHAOS_COMMITS],
                (ull)counts[CHAOS_RESTARTS], (ull)counts[CHAOS_SNAPSHOTS],
                (ull)counts[CHAOS_LOST]);
        fflush(p->out);
        return;
    }
    chaos_print_totals(&p->totals, p->out);
    fprintf(p->out, "%s runs, %s inputs, ", grouped(p->totals.seeds, runs),
            grouped(p->totals.cluster.steps, inputs));
    if (p->failure_count == 0) {
        fputs("no violation, ", p->out);
    } else {
        fprintf(p->out, "%u failed, ", p->failure_count);
    }
    print_rates(p, p->out);
    fputs(p->interrupted ? "; interrupted\n" : "\n", p->out);
    /* Flush the summary before anything is written to `err`, which may be the
     * same file. */
    fflush(p->out);
}

static int sum_up(const struct progress *p, const struct random_search *search)
{
    print_summary(p);
    if (p->failure_count > 0) {
        return RAFTSIM_FAILED;
    }
    if (p->interrupted) {
        return RAFTSIM_INTERRUPTED;
    }
    if (cluster_plugin != NULL) {
        fprintf(p->out, "%s\n", cluster_plugin->verdict);
        return RAFTSIM_OK;
    }
    if (search->up_to == UP_TO_ALL &&
        p->totals.seeds >= RANDOM_COVERAGE_MIN_RUNS &&
        search->inputs >= RANDOM_COVERAGE_MIN_INPUTS &&
        chaos_count_missing(&p->totals, p->err) > 0) {
        return RAFTSIM_FAILED;
    }
    return RAFTSIM_OK;
}

/* Returns true if the scenario files of failed runs can be written to the
 * directory. This is checked before testing starts, because the first failure
 * may come only after hours. */
static bool is_writable(const char *directory)
{
    struct failure_file file;

    if (strlen(directory) + sizeof("/random-.raft") + 20 >= sizeof(file.path)) {
        errno = ENAMETOOLONG;
        return false;
    }
    return access(directory, W_OK | X_OK) == 0;
}

int random_search_run(const struct random_search *search, FILE *out, FILE *err)
{
    const struct sigaction action = {.sa_handler = on_interrupt};
    struct sigaction before;
    struct jobs jobs;
    struct progress progress = {.out = out,
                                .err = err,
                                .is_terminal = isatty(fileno(err)) == 1,
                                .classifies_failures =
                                    search->classifies_failures,
                                .begun = seconds()};

    if (!is_writable(search->directory)) {
        fprintf(err, "raftsim: --directory %s: %s\n", search->directory,
                strerror(errno));
        return RAFTSIM_OUTPUT_ERROR;
    }
    interrupted = 0;
    /* Flush before forking, or each worker would print the buffered text
     * again. */
    fflush(NULL);
    if (cluster_plugin != NULL && search->first_seed < search->last_seed &&
        cluster_plugin->fails_precheck(err)) {
        return RAFTSIM_FAILED;
    }
    sigaction(SIGINT, &action, &before);
    progress.next = progress.begun + (progress.is_terminal ? 1 : 10);

    const bool started = jobs_start(&jobs, search) == 0;
    const int cause = errno;

    if (started) {
        supervise_jobs(&progress, &jobs);
    }
    clear_line(&progress);
    sigaction(SIGINT, &before, NULL);
    if (!started) {
        fprintf(err, "raftsim: cannot start a worker process: %s\n",
                strerror(cause));
        return RAFTSIM_OS_ERROR;
    }
    return sum_up(&progress, search);
}
