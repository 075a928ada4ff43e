/* SPDX-License-Identifier: MIT
 *
 * test_raftctl_lock_job.c - tests how `raftctl lock` supervises its job, the
 * command that it runs while it holds the lock. Each test acts as raftctl in a
 * child process, because it needs its own signal handlers, children or
 * terminal.
 *
 * raftctl also starts two helper processes (cmd/raftctl/lock_job.h). The
 * "watchdog" stops the command if raftctl dies. The "witness" is an idle
 * process. If a SIGTERM kills it too, that signal must have been sent to every
 * process, so raftctl need not forward it to the command. */
#define _GNU_SOURCE /* posix_openpt() */
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/wait.h>
#include <termios.h>
#include <unistd.h>

#include "cmd/raftctl/lock_job.h"
#include "tests/t.h"

enum { DEADLINE_SECONDS = 120 }; /* only ends a test that hangs */

/* cmocka's assertions must not run in a child process. */
#define CHECK(condition) check(condition, #condition, __LINE__)

static void check(bool holds, const char *condition, int line)
{
    if (!holds) {
        fprintf(stderr, "line %d: failed: %s\n", line, condition);
        _exit(1);
    }
}

static bool succeeds_in_child(void (*function)(void))
{
    const pid_t child = fork();
    int status = -1;

    if (child == 0) {
        (void)alarm(DEADLINE_SECONDS);
        function();
        _exit(0);
    }
    return waitpid(child, &status, 0) == child && status == 0;
}

static struct job job;
static int job_output; /* reads what the job prints */

static void start_script(char *script)
{
    char *command[] = {"sh", "-c", script, NULL};
    int ends[2];

    CHECK(pipe(ends) == 0 && dup2(ends[1], STDOUT_FILENO) >= 0);
    job_output = ends[0];
    /* raftctl does not forward a signal that its parent left ignored, as `perf
     * record` leaves SIGUSR2. */
    CHECK(signal(SIGTERM, SIG_DFL) != SIG_ERR);
    CHECK(signal(SIGUSR2, SIG_DFL) != SIG_ERR);
    job_reset_signals();

    job_record_signals();
    CHECK(job_start(&job, command, UINT64_MAX));
}

/* Supervises the job until it prints, and returns the first character. */
static char next_output(void)
{
    struct pollfd readable = {.fd = job_output, .events = POLLIN};
    char character = 0;

    while (poll(&readable, 1, 0) <= 0) {
        CHECK(job_poll(&job) == JOB_RUNNING || poll(&readable, 1, 0) > 0);
    }
    CHECK(read(job_output, &character, 1) == 1);
    return character;
}

static void finish_job(void)
{
    while (job_poll(&job) == JOB_RUNNING) {
    }
    CHECK(job_terminate(&job));
}

/* ---- Children that raftctl did not start --------------------------------- */

static pid_t start_short_child(void)
{
    const pid_t child = fork();

    if (child == 0) {
        _exit(0);
    }
    CHECK(child > 0);
    return child;
}

/* Waits until a child is a zombie, without reaping it. Returns false if the
 * child is gone instead. */
static bool becomes_zombie(pid_t child)
{
    siginfo_t info;

    return waitid(P_PID, (id_t)child, &info, WEXITED | WNOWAIT) == 0;
}

static void reap_other_children(void)
{
    job_reset_signals();
    CHECK(!becomes_zombie(start_short_child()));
    start_script("exit 7");
    const pid_t orphan = start_short_child();

    CHECK(becomes_zombie(orphan));
    finish_job();
    CHECK(!becomes_zombie(orphan));
    CHECK(WEXITSTATUS(job.command.wait_status) == 7);
}

TEST(raftctl_reaps_child_processes_that_do_not_belong_to_its_job)
{
    assert_true(succeeds_in_child(reap_other_children));
}

/* ---- Signals ------------------------------------------------------------- */

/* A shell script that prints R when it is ready, then T for each SIGTERM and U
 * for each SIGUSR2. */
static char signal_printer[] =
    "trap 'printf T' TERM; trap 'printf U' USR2; printf R; "
    "while :; do sleep 0.05 & wait; done 2>/dev/null";

static void kill_job(void)
{
    CHECK(kill(-job.command.pid, SIGKILL) == 0);
    finish_job();
}

/* Sends SIGTERM to the witness until it dies. One signal may not be enough,
 * because the witness ignores SIGTERM between its fork and its exec. */
static void terminate_witness(void)
{
    siginfo_t info = {0};

    CHECK(job.witness.pid > 0); /* kill(-1, ...) would signal every process */
    while (info.si_pid == 0) {
        CHECK(kill(job.witness.pid, SIGTERM) == 0);
        (void)poll(NULL, 0, 1);
        CHECK(waitid(P_PID, (id_t)job.witness.pid, &info,
                     WEXITED | WNOWAIT | WNOHANG) == 0);
    }
}

static void signal_every_process(void)
{
    start_script(signal_printer);
    CHECK(next_output() == 'R');
    CHECK(kill(job.command.pid, SIGTERM) == 0);
    CHECK(kill(job.watchdog.pid, SIGTERM) == 0);
    terminate_witness();
    char first = 0;

    CHECK(read(job_output, &first, 1) == 1 && first == 'T');
    CHECK(raise(SIGTERM) == 0);
    /* If raftctl forwarded that SIGTERM, the job would print a T before its
     * second U. */
    for (int i = 0; i < 2; i++) {
        CHECK(raise(SIGUSR2) == 0);
        CHECK(next_output() == 'U');
    }
    CHECK(raise(SIGTERM) == 0);
    CHECK(next_output() == 'T');
    kill_job();
}

TEST(raftctl_does_not_forward_a_sigterm_that_the_job_has_also_received)
{
    assert_true(succeeds_in_child(signal_every_process));
}

/* A fork handler that sends SIGTERM just before the command is forked. */
static void signal_before_command_exists(void)
{
    if (job.watchdog.pid > 0 && job.command.pid == 0) {
        if (job.witness.pid > 0) {
            terminate_witness();
        }
        CHECK(raise(SIGTERM) == 0);
    }
}

static void signal_every_process_during_start(void)
{
    CHECK(pthread_atfork(signal_before_command_exists, NULL, NULL) == 0);
    start_script("exec sleep 60");
    finish_job();
    CHECK(WIFSIGNALED(job.command.wait_status));
}

TEST(raftctl_forwards_a_sigterm_that_arrives_just_before_the_job_starts)
{
    assert_true(succeeds_in_child(signal_every_process_during_start));
}

static void signal_only_raftctl(void)
{
    sigset_t blocked;

    CHECK(sigemptyset(&blocked) == 0 && sigaddset(&blocked, SIGTERM) == 0);
    CHECK(pthread_sigmask(SIG_BLOCK, &blocked, NULL) == 0);
    CHECK(setpgid(0, 0) == 0);
    start_script(signal_printer);
    CHECK(next_output() == 'R');
    /* Imitate `pkill raftctl`, which also signals the watchdog, and a shell's
     * `kill %1`, which signals raftctl's process group. Neither reaches the
     * command or the witness. */
    CHECK(kill(job.watchdog.pid, SIGTERM) == 0 && kill(0, SIGTERM) == 0);
    CHECK(next_output() == 'T');
    kill_job();
}

TEST(raftctl_forwards_sigterm_even_if_its_parent_blocked_the_signal)
{
    assert_true(succeeds_in_child(signal_only_raftctl));
}

/* ---- The terminal -------------------------------------------------------- */

static int keyboard; /* the pseudo-terminal's master side */

static void type(const char *text)
{
    CHECK(write(keyboard, text, strlen(text)) == (ssize_t)strlen(text));
}

/* Makes this process a session leader whose standard input is its terminal. */
static void open_terminal(void)
{
    keyboard = posix_openpt(O_RDWR | O_NOCTTY);
    CHECK(setsid() > 0 && grantpt(keyboard) == 0 && unlockpt(keyboard) == 0);
    const int terminal = open(ptsname(keyboard), O_RDWR);

    CHECK(ioctl(terminal, TIOCSCTTY, 0) == 0);
    CHECK(dup2(terminal, STDIN_FILENO) == STDIN_FILENO);
    CHECK(signal(SIGTTOU, SIG_IGN) != SIG_ERR); /* for tcsetpgrp() */
}

static void run_in_background(void)
{
    CHECK(setpgid(0, 0) == 0);
    start_script("printf R; exec cat");
    CHECK(next_output() == 'R');
    type("shell\n");
    /* The line is meant for the shell. Give the job a chance to read it, which
     * a job in the background must not do. */
    for (int i = 0; i < 3; i++) {
        (void)job_poll(&job);
    }
    int waiting_bytes = 0;

    while (ioctl(STDIN_FILENO, FIONREAD, &waiting_bytes) == 0 &&
           waiting_bytes == 0) {
        CHECK(poll(&(struct pollfd){job_output, POLLIN, 0}, 1, 10) <= 0);
    }
    CHECK(tcflush(STDIN_FILENO, TCIFLUSH) == 0);    /* the shell has read it */
    CHECK(tcsetpgrp(STDIN_FILENO, getpgrp()) == 0); /* fg */
    type("job\n");
    CHECK(next_output() == 'j');
    type("\004"); /* Ctrl-D ends the job's input, and so the job */
    finish_job();
}

static void act_as_shell(void)
{
    open_terminal();
    CHECK(succeeds_in_child(run_in_background));
}

TEST(background_job_gets_terminal_input_only_once_it_is_in_the_foreground)
{
    assert_true(succeeds_in_child(act_as_shell));
}

static void run_in_foreground(void)
{
    open_terminal();
    start_script("test -t 0");
    finish_job();
    CHECK(job.command.wait_status == 0);
}

TEST(foreground_job_has_the_terminal_as_its_standard_input)
{
    assert_true(succeeds_in_child(run_in_foreground));
}
