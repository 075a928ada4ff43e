/* SPDX-License-Identifier: MIT
 *
 * test_random_search.c - tests the seeds, totals, parallel jobs and exit codes
 * of `raftsim --random`.
 */
#include "tests/t.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cmd/raftsim/program.h"
#include "cmd/raftsim/random/jobs.h"

/* ---- The command line ---------------------------------------------------- */

struct said {
    int code;
    char *out;
    char *err;
};

static struct said run(const char *seeds, const char *events, const char *jobs)
{
    char *argv[] = {"raftsim",  "--random",
                    "--seeds",  (char *)(uintptr_t)seeds,
                    "--events", (char *)(uintptr_t)events,
                    "--jobs",   (char *)(uintptr_t)jobs,
                    NULL};
    struct said said = {0};
    size_t out_bytes = 0;
    size_t err_bytes = 0;
    FILE *out = open_memstream(&said.out, &out_bytes);
    FILE *err = open_memstream(&said.err, &err_bytes);

    assert_non_null(out);
    assert_non_null(err);
    said.code = raftsim_main(8, argv, out, err);
    assert_int_equal(fclose(out), 0);
    assert_int_equal(fclose(err), 0);
    return said;
}

static void forget(struct said *said)
{
    free(said->out);
    free(said->err);
}

TEST(every_seed_is_run_and_counted)
{
    struct said said = run("11..17", "300", "3");

    assert_int_equal(said.code, RAFTSIM_OK);
    assert_string_equal(said.err, "");
    assert_non_null(strstr(said.out, "  elections won\n"));
    assert_non_null(strstr(said.out, "\nAE_3 "));
    assert_non_null(strstr(said.out, "\n7 runs, "));
    assert_non_null(strstr(said.out, " inputs, no violation, "));
    forget(&said);
}

/* Who runs a seed does not matter, but for the time it takes. */
TEST(jobs_only_share_the_work)
{
    struct said alone = run("1..6", "200", "1");
    struct said many = run("1..6", "200", "16");
    const char *alone_end = strstr(alone.out, " no violation");
    const char *many_end = strstr(many.out, " no violation");

    assert_non_null(alone_end);
    assert_non_null(many_end);
    assert_int_equal(alone_end - alone.out, many_end - many.out);
    assert_memory_equal(alone.out, many.out, (size_t)(alone_end - alone.out));
    forget(&alone);
    forget(&many);
}

TEST(only_seeds_that_can_be_replayed_are_taken)
{
    static const char *const bad[] = {"0",
                                      "1..0",
                                      "5..3",
                                      " 5",
                                      "+5",
                                      "-1",
                                      "1.. -5",
                                      "5..",
                                      "..5",
                                      "5..7x",
                                      "",
                                      "1000000000000000",
                                      "1..99999999999999999999"};

    for (size_t i = 0; i < T_COUNT(bad); i++) {
        struct said said = run(bad[i], "1", "1");

        assert_int_equal(said.code, RAFTSIM_USAGE);
        assert_non_null(strstr(said.err, "must be a positive number"));
        assert_string_equal(said.out, "");
        forget(&said);
    }
    struct said said = run("999999999999999", "1", "1");

    assert_int_equal(said.code, RAFTSIM_OK);
    assert_non_null(strstr(said.out, "\n1 runs, "));
    forget(&said);
}

/* Whoever ran a seed and died over its file: it is that seed's failure. */
TEST(a_job_that_dies_is_the_failure_of_its_seed)
{
    static const enum job_outcome last_news[] = {JOB_PASSED, JOB_FAILED};
    static struct job_report report;

    for (size_t i = 0; i < 2; i++) {
        struct jobs jobs = {.count = 3};
        struct job *job = NULL;
        int ends[2];

        memset(&report, 0, sizeof(report));
        report.outcome = last_news[i];
        report.seed = 7;
        assert_int_equal(pipe(ends), 0);
        jobs.jobs[0] = (struct job){.process = fork(), .pipe = ends[0]};
        jobs.jobs[1].pipe = jobs.jobs[2].pipe = -1;
        if (jobs.jobs[0].process == 0) {
            const bool told =
                write(ends[1], &report, sizeof(report)) == sizeof(report);

            _exit(told ? 3 : 4);
        }
        close(ends[1]);
        assert_int_equal(jobs_wait(&jobs, 60000, &job, &report), 1);
        assert_int_equal(report.outcome, last_news[i]);
        assert_int_equal(jobs_wait(&jobs, 60000, &job, &report), 1);
        t_u64_eq(report.seed, last_news[i] == JOB_PASSED ? 10 : 7);
        assert_string_equal(
            report.verdict.failure,
            "Crash: the process that ran this seed terminated with "
            "exit code 3");
        assert_int_equal(jobs_wait(&jobs, 60000, &job, &report), -1);
    }
}

/* Short runs cannot meet everything, however many they are. */
TEST(short_runs_need_not_meet_everything)
{
    struct said said = run("1..1000", "1", "0");

    assert_int_equal(said.code, RAFTSIM_OK);
    assert_null(strstr(said.err, "never happened: "));
    forget(&said);
}

TEST(what_never_came_up_is_named)
{
    static struct chaos_totals totals;
    char *text = NULL;
    size_t byte_count = 0;
    FILE *out = open_memstream(&text, &byte_count);

    for (int i = 0; i < CHAOS_COUNT_COUNT; i++) {
        totals.counts[i] = 1;
    }
    for (int i = 0; i < RAFT_RULE_COUNT; i++) {
        totals.cluster.rules[i] = (struct raft_rule_count){1, 1};
    }
    assert_non_null(out);
    t_u64_eq(chaos_count_missing(&totals, out), 0);
    totals.counts[CHAOS_PAUSES] = 0;
    totals.cluster.rules[CM_1].declined = 0;
    totals.cluster.rules[AE_4].taken = 0;
    totals.cluster.rules[AE_4].declined = 0; /* no guard: it never does */
    t_u64_eq(chaos_count_missing(&totals, out), 3);
    assert_int_equal(fclose(out), 0);
    assert_string_equal(
        text,
        "never happened: pauses of a server (its clock then jumps ahead)\n"
        "never happened: AE_4 taken\n"
        "never happened: CM_1 declined\n");
    free(text);
}
