/* SPDX-License-Identifier: MIT
 *
 * lock_job.h - runs the "job" of `raftctl lock KEY COMMAND`: COMMAND and all
 * processes that it starts.
 *
 * The job has a deadline, which the caller extends whenever it renews the lock.
 * A separate watchdog process terminates the job when the deadline passes or
 * raftctl exits. This works even if raftctl is suspended or killed.
 *
 * Only one job may exist at a time. Call all functions from the main thread.
 * All times come from net_clock_ns(). */
#ifndef RAFTCTL_LOCK_JOB_H
#define RAFTCTL_LOCK_JOB_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

enum {
    /* How long leftover child processes may keep running after the user's
     * command has exited. */
    JOB_GRACE_SECONDS = 10,
    /* The time between SIGTERM and SIGKILL when the user's command is
     * terminated. */
    JOB_KILL_SECONDS = 3
};

enum job_state {
    JOB_RUNNING,
    /* The user's command and all processes that it started have exited. */
    JOB_FINISHED,
    /* The command exited JOB_GRACE_SECONDS ago, but some processes that it
     * started are still running. */
    JOB_LINGERING,
    /* The lock was not renewed in time, so the command must be terminated. */
    JOB_EXPIRED,
    /* Someone killed the watchdog process, whose task is to terminate the
     * command if the lock expires. */
    JOB_UNWATCHED
};

struct child {
    pid_t pid;
    bool has_exited;
    /* The following fields are valid if has_exited. */
    int wait_status; /* waitpid()'s status */
    uint64_t reaped_ns;
};

struct job {
    /* lock_job.c explains the witness. Its pid is -1 if it did not start. */
    struct child command, watchdog, witness;
    int watchdog_pipe, witness_pipe;
    uint64_t deadline_ns;
    /* When the user's command exits, its child processes get until this time to
     * exit too. The value is 0 while the command is still running. */
    uint64_t grace_end_ns;
    int exec_error;  /* errno if the command could not be executed */
    bool got_sigint; /* True if SIGINT was forwarded to the command. */
};

/* Unblocks all signals, because raftctl inherits its parent's signal mask. Also
 * lets the kernel reap children until job_record_signals(): as a container's
 * process 1, raftctl adopts every orphan. Call this first. */
void job_reset_signals(void);

/* Installs `handler` for the signals that raftctl forwards to the user's
 * command, such as SIGINT and SIGTERM. A signal that is ignored, as under
 * nohup(1), stays ignored. */
void job_set_signal_handler(void (*handler)(int));

/* Starts catching signals, so that job_poll() can forward them to the user's
 * command. Call this before job_start(). */
void job_record_signals(void);

/* Starts the user's command, and a watchdog process that terminates the command
 * at deadline_ns. Call this before creating any thread. Returns false and sets
 * errno if fork() or pipe() fails.
 *
 * If the command cannot be executed, the function still returns true, but sets
 * job->exec_error. The command then appears to exit with status 126 or 127, as
 * in a shell. */
bool job_start(struct job *job, char **command, uint64_t deadline_ns);

/* Call this after renewing the lock. It postpones the deadline at which the
 * user's command is terminated, unless the old deadline has already passed. */
void job_extend(struct job *job, uint64_t deadline_ns);

/* Waits a few milliseconds, forwards signals to the user's command, reaps every
 * child that has exited, and returns the command's state. After Ctrl-Z,
 * suspends both the command and raftctl until raftctl is continued. */
enum job_state job_poll(struct job *job);

/* Terminates the job's remaining processes, with SIGTERM and later SIGKILL, and
 * waits for the watchdog to exit. Call this exactly once after job_start() has
 * succeeded.
 *
 * Returns false if the job was already terminated because the lock was not
 * renewed in time. */
bool job_terminate(struct job *job);

/* Returns true once the user's command and all processes that it started have
 * exited. A process can survive even job_terminate(), if it belongs to another
 * user or is blocked in the kernel. */
bool job_is_gone(struct job *job);

#endif
