/* SPDX-License-Identifier: MIT
 *
 * jobs.h - worker processes (jobs) that execute random runs in parallel and
 * report each result through a pipe. */
#ifndef RAFTSIM_JOBS_H
#define RAFTSIM_JOBS_H

#include <sys/types.h>

#include "cmd/raftsim/random/failure_file.h"
#include "cmd/raftsim/random/random_search.h"

enum { JOBS_MAX = 256 };

enum job_outcome {
    JOB_PASSED = 1, /* the run passed; `totals` holds its counts */
    /* The run failed. The worker will now save a file that reproduces the
     * failure, and then report again. */
    JOB_FAILED,
    /* A worker's second report about a failed run, sent after trying to save
     * the scenario file. job_report.file says whether the file was saved. */
    JOB_FAILURE_WRITTEN
};

struct job_report {
    enum job_outcome outcome;
    uint64_t seed;
    struct chaos_verdict verdict;
    struct chaos_totals totals;
    struct failure_file file;
};

struct job {
    pid_t process;
    /* The pipe from which the parent reads this worker's results; -1 once the
     * worker has exited. */
    int pipe;
    uint64_t seed; /* the seed that this worker is running */
    /* True if this worker has reported a failed run, and is still writing the
     * scenario file that reproduces it. */
    bool is_failing;
};

struct jobs {
    const struct random_search *search;
    size_t count;
    struct job jobs[JOBS_MAX];
};

/* Forks the worker processes. Returns 0, or -1 with errno set, in which case no
 * worker is left running. */
int jobs_start(struct jobs *jobs, const struct random_search *search);

/* Waits for the next result from any worker process. Returns 1 and sets *job
 * and *report if a result arrived. Returns 0 on a timeout or signal, and -1 if
 * all workers have exited.
 *
 * A worker's crash is also a result. Its outcome is JOB_FAILURE_WRITTEN, which
 * ends every failed run. No file was saved, though, so report->file.path is
 * empty. */
int jobs_wait(struct jobs *jobs, int timeout_ms, struct job **job,
              struct job_report *report);

/* Kills the worker processes. If `all` is false, workers that are still saving
 * the scenario of a failed run are left to finish. */
void jobs_stop(struct jobs *jobs, bool all);

#endif
