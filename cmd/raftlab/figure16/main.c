/* SPDX-License-Identifier: MIT
 *
 * main.c - `make figure16`: repeats the election experiment of the paper's
 * section 9.3 on figure2.c, prints a table, and draws the distributions.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/raftlab/figure16/plot.h"
#include "cmd/raftlab/figure16/supervisor.h"
#include "cmd/raftlab/figure16/trial.h"

/* The ranges and numbers of trials are those of Figure 16. A result with "~"
 * was read from its graphs, and the others are in the text of section 9.3. */
static const struct row {
    int min_ms, max_ms;
    int trials;
    const char *paper;
} rows[] = {
    {150, 150, 100, "median ~40000, all over 10000"},
    {150, 151, MAX_TRIALS, "median ~1200"},
    {150, 155, MAX_TRIALS, "median 287"},
    {150, 175, MAX_TRIALS, "median ~140"},
    {150, 200, MAX_TRIALS, "median ~150, longest 513"},
    {150, 300, MAX_TRIALS, "median ~170"},
    {100, 200, MAX_TRIALS, "median ~120"},
    {50, 100, MAX_TRIALS, "median ~65"},
    {25, 50, MAX_TRIALS, "median ~40"},
    {12, 24, MAX_TRIALS, "mean 35, longest 152"},
};

/* RECOMMENDED is the row of 150-300 ms, which appears in both graphs. */
enum { ROWS = sizeof rows / sizeof rows[0], RECOMMENDED = 5 };

static struct series results[ROWS];

static int compare_times(const void *a, const void *b)
{
    return *(const int *)a - *(const int *)b;
}

static void measure_row(int row)
{
    struct series *s = &results[row];

    *s = (struct series){.min_ms = rows[row].min_ms,
                         .max_ms = rows[row].max_ms,
                         .trials = rows[row].trials};
    for (int i = 0; i < s->trials; i++) {
        s->downtime[i] = trial_run(s->min_ms, s->max_ms);
        if (row == RECOMMENDED && s->downtime[i] == GIVE_UP) {
            reject_raft("no leader is elected in %d ms, even with timeouts of "
                        "%d-%d ms",
                        GIVE_UP / MS, s->min_ms, s->max_ms);
        }
    }
    qsort(s->downtime, (size_t)s->trials, sizeof(int), compare_times);
}

/* Starts with the recommended range, so that a broken Raft fails at once. */
static void measure(void)
{
    for (int i = 0; i < ROWS; i++) {
        measure_row((RECOMMENDED + i) % ROWS);
    }
}

static void print_time(int time, bool is_lower_bound)
{
    char text[16];

    snprintf(text, sizeof text, "%s%d", is_lower_bound ? ">" : "",
             (time + MS / 2) / MS);
    printf("%9s", text);
}

static void print_row(const struct series *s, const char *paper)
{
    const int median = s->downtime[s->trials / 2];
    const int longest = s->downtime[s->trials - 1];
    long long sum = 0;

    for (int i = 0; i < s->trials; i++) {
        sum += s->downtime[i];
    }
    printf("%3d-%-3d%8d", s->min_ms, s->max_ms, s->trials);
    print_time(median, median == GIVE_UP);
    print_time((int)(sum / s->trials), longest == GIVE_UP);
    print_time(longest, longest == GIVE_UP);
    printf("   %s\n", paper);
}

static void print_table(void)
{
    printf("Time from the leader's crash until a new leader, in simulated ms."
           "\nA request takes %g ms and a reply %g ms, give or take half.\n\n",
           (double)REQUEST_DELAY / (double)MS,
           (double)REPLY_DELAY / (double)MS);
    puts("timeout  trials   median     mean  longest   the paper");
    for (int row = 0; row < ROWS; row++) {
        print_row(&results[row], rows[row].paper);
    }
    printf("\n>  Some trials were stopped after %d ms without a leader.\n"
           "~  Read from the graphs of Figure 16.\n\n"
           "The paper measured real servers. docs/figure16.md compares the "
           "results.\n",
           GIVE_UP / MS);
}

int main(int argc, char **argv)
{
    if (argc == 2 && strcmp(argv[1], "--debug") == 0) {
        measure();
        print_table();
        return EXIT_SUCCESS;
    }
    if (argc != 2 || argv[1][0] == '-') {
        fprintf(stderr, "usage: %s OUTPUT.svg | --debug\n", argv[0]);
        return EXIT_FAILURE;
    }
    if (!supervise(measure, results, sizeof results)) {
        fprintf(stderr,
                "The experiment needs working elections. In lab 0, `make "
                "grade` says what to do next.\n"
                "To debug this run, and see what your code prints: gdb --args "
                "%s --debug\n",
                argv[0]);
        return EXIT_FAILURE;
    }
    print_table();
    if (!plot_write(argv[1], results, ROWS, RECOMMENDED)) {
        fprintf(stderr, "figure16: cannot write %s: %s\n", argv[1],
                strerror(errno));
        return EXIT_FAILURE;
    }
    printf("To see the distributions, open %s in a browser.\n", argv[1]);
    return EXIT_SUCCESS;
}
