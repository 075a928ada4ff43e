/* SPDX-License-Identifier: MIT
 *
 * lock_job.c - starts the user's command for `raftctl lock`, and forwards
 * signals to it. A separate watchdog process terminates the command if the lock
 * is not renewed in time. */
#include "cmd/raftctl/lock_job.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cmd/raftctl/lock_input.h"
#include "cmd/raftctl/lock_processes.h"
#include "net/clock.h"

enum { POLL_MS = 50, WATCHDOG_EXIT_EXPIRED = 1 };

static void pause_briefly(void)
{
    (void)poll(NULL, 0, POLL_MS); /* a signal ends the pause early */
}

static void terminate_processes(pid_t leader)
{
    const uint64_t kill_ns = net_clock_ns() + JOB_KILL_SECONDS * NS_PER_S;
    const uint64_t give_up_ns = kill_ns + NS_PER_S;

    processes_signal(leader, SIGTERM);
    /* A suspended process handles SIGTERM only after it has been continued. */
    processes_signal(leader, SIGCONT);
    while (processes_remain(leader)) {
        const uint64_t now_ns = net_clock_ns();

        if (now_ns >= kill_ns) {
            processes_signal(leader, SIGKILL);
        }
        if (now_ns >= give_up_ns) {
            break;
        }
        pause_briefly();
    }
}

/* Reaps every child that has exited, including orphans that raftctl has adopted
 * as a container's process 1. Returns true if `wanted` has exited. */
static bool reap(struct job *job, const struct child *wanted)
{
    struct child *const own[] = {&job->command, &job->watchdog, &job->witness};
    int wait_status;
    pid_t pid;

    while ((pid = waitpid(-1, &wait_status, WNOHANG)) > 0) {
        for (size_t i = 0; i < sizeof own / sizeof own[0]; i++) {
            if (own[i]->pid == pid && !own[i]->has_exited) {
                own[i]->has_exited = true;
                own[i]->wait_status = wait_status;
                own[i]->reaped_ns = net_clock_ns();
            }
        }
    }
    return wanted->has_exited;
}

/* ---- The witness process ------------------------------------------------- */

/* systemd stops a service by signalling each of its processes. If raftctl also
 * forwarded that signal, the job would get it twice, and many programs take a
 * second SIGTERM or SIGINT as an order to skip their cleanup.
 *
 * A signal does not say who else received it. So raftctl keeps an idle child,
 * the witness, and does not forward a signal that also kills the witness. The
 * watchdog could not serve as the witness, because `pkill raftctl` reaches it
 * but not the job. */

/* The longest time between raftctl's signal and the witness's death. */
enum { WITNESS_MS = 200 };

/* Runs in a child process: executes cat(1) on a pipe that stays empty, so that
 * the witness exits when raftctl does. */
static _Noreturn void exec_witness(int input)
{
    sigset_t others;

    (void)sigfillset(&others);
    (void)sigdelset(&others, SIGTERM);
    (void)sigdelset(&others, SIGINT);
    (void)pthread_sigmask(SIG_SETMASK, &others, NULL);
    /* A signal for raftctl's process group misses the job, so it must miss the
     * witness too. */
    if (setsid() > 0 && dup2(input, STDIN_FILENO) == STDIN_FILENO) {
        (void)execlp("cat", "cat", (char *)NULL);
    }
    _exit(0); /* without a witness, raftctl forwards every signal */
}

/* Returns true if the signal that raftctl has just received was also sent to
 * the job. May wait for WITNESS_MS. */
static bool job_also_received(struct job *job, int number)
{
    const struct child *const witness = &job->witness;
    const uint64_t began_ns = net_clock_ns();
    const uint64_t window_ns = WITNESS_MS * NS_PER_MS;

    if (witness->pid < 0 || (number != SIGTERM && number != SIGINT)) {
        return false;
    }
    while (!reap(job, witness) && net_clock_ns() < began_ns + window_ns) {
        pause_briefly();
    }
    const bool was_witnessed = witness->has_exited &&
                               witness->reaped_ns + window_ns >= began_ns &&
                               WIFSIGNALED(witness->wait_status) &&
                               WTERMSIG(witness->wait_status) == number;

    if (was_witnessed) {
        job->witness.wait_status = 0; /* one death excuses only one signal */
    }
    return was_witnessed;
}

/* ---- Signals ------------------------------------------------------------- */

static const int forwarded_signals[] = {SIGHUP,  SIGINT,  SIGQUIT,
                                        SIGTERM, SIGUSR1, SIGUSR2};
enum { FORWARDED_COUNT = sizeof forwarded_signals / sizeof(int) };

static volatile sig_atomic_t is_pending[FORWARDED_COUNT];
/* The signal that asked raftctl to suspend (SIGTSTP or SIGTTIN), or 0. */
static volatile sig_atomic_t pending_stop;

static void record_signal(int number)
{
    if (number == SIGTSTP || number == SIGTTIN) {
        pending_stop = number;
    }
    for (int i = 0; i < FORWARDED_COUNT; i++) {
        if (forwarded_signals[i] == number) {
            is_pending[i] = true;
        }
    }
}

static void set_handler(int number, void (*handler)(int))
{
    struct sigaction action = {.sa_handler = handler, .sa_flags = SA_RESTART};

    (void)sigemptyset(&action.sa_mask);
    (void)sigaction(number, &action, NULL);
}

static void set_handler_unless_ignored(int number, void (*handler)(int))
{
    struct sigaction old;

    if (sigaction(number, NULL, &old) == 0 && old.sa_handler != SIG_IGN) {
        set_handler(number, handler);
    }
}

void job_reset_signals(void)
{
    sigset_t none;

    (void)sigemptyset(&none);
    (void)pthread_sigmask(SIG_SETMASK, &none, NULL);
    set_handler(SIGCHLD, SIG_IGN);
}

void job_set_signal_handler(void (*handler)(int))
{
    for (int i = 0; i < FORWARDED_COUNT; i++) {
        set_handler_unless_ignored(forwarded_signals[i], handler);
    }
}

void job_record_signals(void)
{
    job_set_signal_handler(record_signal);
    set_handler_unless_ignored(SIGTSTP, record_signal);
    set_handler_unless_ignored(SIGTTIN, record_signal);
    /* With a handler, SIGCHLD interrupts pause_briefly(), and the kernel keeps
     * each child's exit status for us. */
    set_handler(SIGCHLD, record_signal);
}

/* Handles Ctrl-Z: suspends the user's command, and then raftctl. */
static void suspend(const struct job *job, int stop_signal)
{
    /* The usual SIGTSTP would not work. After setsid(), the command is in an
     * orphaned process group, which SIGTSTP does not stop. */
    processes_signal(job->command.pid, SIGSTOP);
    set_handler(stop_signal, SIG_DFL);
    (void)raise(stop_signal); /* returns when raftctl is continued */
    set_handler(stop_signal, record_signal);
    if (net_clock_ns() < job->deadline_ns) {
        processes_signal(job->command.pid, SIGCONT);
    }
}

static void forward_signals(struct job *job)
{
    for (int i = 0; i < FORWARDED_COUNT; i++) {
        if (is_pending[i]) {
            is_pending[i] = false;
            job->got_sigint |= forwarded_signals[i] == SIGINT;
            if (!job_also_received(job, forwarded_signals[i])) {
                processes_signal(job->command.pid, forwarded_signals[i]);
            }
        }
    }
    if (pending_stop != 0) {
        const int stop_signal = pending_stop;

        pending_stop = 0;
        suspend(job, stop_signal);
    }
}

/* ---- The watchdog process ------------------------------------------------ */

/* Writes a 64-bit number, such as a pid or a deadline, to a pipe. Returns false
 * on failure. A write this small is atomic, so the reader never gets part of a
 * number. */
static bool send_number(int fd, uint64_t number)
{
    return write(fd, &number, sizeof number) == sizeof number;
}

static bool receive_number(int fd, uint64_t *number)
{
    return read(fd, number, sizeof *number) == sizeof *number;
}

static _Noreturn void run_watchdog(int input, uint64_t deadline_ns)
{
    struct pollfd readable = {.fd = input, .events = POLLIN};
    uint64_t leader = 0;
    bool is_open = true;

    /* This is the watchdog process, which must outlive raftctl to terminate the
     * user's command. Leave raftctl's process group, so that Ctrl-C does not
     * kill both. */
    (void)setsid();
    if (!receive_number(input, &leader)) {
        _exit(0); /* raftctl never started the user's program */
    }
    while (is_open && net_clock_ns() < deadline_ns) {
        if (poll(&readable, 1, POLL_MS) > 0) {
            is_open = receive_number(input, &deadline_ns);
        }
    }
    terminate_processes((pid_t)leader);
    _exit(is_open ? WATCHDOG_EXIT_EXPIRED : 0);
}

/* ---- Starting ------------------------------------------------------------ */

static bool open_pipe(int ends[2])
{
    if (pipe(ends) != 0) {
        return false;
    }
    (void)fcntl(ends[0], F_SETFD, FD_CLOEXEC);
    (void)fcntl(ends[1], F_SETFD, FD_CLOEXEC);
    return true;
}

static void close_keeping_errno(int fd)
{
    const int error = errno;

    (void)close(fd);
    errno = error;
}

static bool start_watchdog(struct job *job)
{
    int ends[2];

    if (!open_pipe(ends)) {
        return false;
    }
    job->watchdog.pid = fork();
    if (job->watchdog.pid == 0) {
        (void)close(ends[1]);
        run_watchdog(ends[0], job->deadline_ns);
    }
    close_keeping_errno(ends[0]);
    if (job->watchdog.pid < 0) {
        close_keeping_errno(ends[1]);
        return false;
    }
    job->watchdog_pipe = ends[1];
    return true;
}

static void start_witness(struct job *job)
{
    int ends[2];

    job->witness.pid = -1;
    if (!open_pipe(ends)) {
        return;
    }
    job->witness.pid = fork();
    if (job->witness.pid == 0) {
        exec_witness(ends[0]);
    }
    (void)close(ends[0]);
    job->witness_pipe = ends[1];
    if (job->witness.pid < 0) {
        (void)close(ends[1]);
    }
}

static void stop_witness(struct job *job)
{
    if (job->witness.pid < 0) {
        return;
    }
    if (!reap(job, &job->witness)) {
        (void)kill(job->witness.pid, SIGKILL);
        (void)waitpid(job->witness.pid, NULL, 0);
    }
    (void)close(job->witness_pipe);
}

/* Runs in a child process: sends the child's pid to the watchdog, and executes
 * the user's command with `input` as its standard input. The watchdog can then
 * terminate the command, even if raftctl is killed right after fork(). */
static _Noreturn void exec_command(char **command, int input, int watchdog_pipe,
                                   int error_pipe)
{
    /* A new POSIX session lets us find all of the command's processes later. A
     * process group is not enough: programs such as timeout(1) leave their
     * group. A background group also cannot read from the terminal. */
    if (setsid() > 0 && send_number(watchdog_pipe, (uint64_t)getpid()) &&
        (input == STDIN_FILENO || dup2(input, STDIN_FILENO) == STDIN_FILENO)) {
        (void)execvp(command[0], command);
    }
    const int error = errno;

    (void)send_number(error_pipe, (uint64_t)error);
    _exit(error == ENOENT ? 127 : 126);
}

static bool start_command(struct job *job, char **command, int input)
{
    uint64_t error = 0;
    int ends[2];

    if (!open_pipe(ends)) {
        return false;
    }
    job->command.pid = fork();
    if (job->command.pid == 0) {
        exec_command(command, input, job->watchdog_pipe, ends[1]);
    }
    close_keeping_errno(ends[1]);
    /* Wait until the child has called exec. By then the child has created its
     * POSIX session, which we need in order to send it signals. If exec
     * succeeds, the pipe just closes. If exec fails, the child sends its
     * errno. */
    if (job->command.pid > 0 && receive_number(ends[0], &error)) {
        job->exec_error = (int)error;
    }
    close_keeping_errno(ends[0]);
    return job->command.pid > 0;
}

/* Starts the command with a pipe as its standard input (see lock_input.h). */
static bool start_background_command(struct job *job, char **command)
{
    int ends[2];

    if (!open_pipe(ends)) {
        return false;
    }
    const bool has_started = start_command(job, command, ends[0]);

    close_keeping_errno(ends[0]);
    if (has_started) {
        input_start_relay(ends[1]);
    } else {
        close_keeping_errno(ends[1]);
    }
    return has_started;
}

bool job_start(struct job *job, char **command, uint64_t deadline_ns)
{
    *job = (struct job){.deadline_ns = deadline_ns};
    if (!start_watchdog(job)) {
        return false;
    }
    const bool has_started = input_belongs_to_foreground()
                                 ? start_background_command(job, command)
                                 : start_command(job, command, STDIN_FILENO);

    if (!has_started) {
        close_keeping_errno(job->watchdog_pipe);
        return false;
    }
    /* The witness starts last. Otherwise it could die of a signal that came too
     * early for the command, which would then never get that signal. */
    start_witness(job);
    /* After each renewal of the lock, raftctl writes the new deadline to the
     * watchdog process through a pipe. Ignore SIGPIPE, so that raftctl survives
     * if the watchdog has exited. */
    set_handler(SIGPIPE, SIG_IGN);
    return true;
}

/* ---- Supervising --------------------------------------------------------- */

bool job_is_gone(struct job *job)
{
    return reap(job, &job->command) && !processes_remain(job->command.pid);
}

void job_extend(struct job *job, uint64_t deadline_ns)
{
    if (deadline_ns > job->deadline_ns && net_clock_ns() < job->deadline_ns) {
        job->deadline_ns = deadline_ns;
        (void)send_number(job->watchdog_pipe, deadline_ns);
    }
}

enum job_state job_poll(struct job *job)
{
    pause_briefly();
    forward_signals(job);
    const uint64_t now_ns = net_clock_ns();

    if (now_ns >= job->deadline_ns) {
        return JOB_EXPIRED;
    }
    if (reap(job, &job->watchdog)) {
        return WIFEXITED(job->watchdog.wait_status) ? JOB_EXPIRED
                                                    : JOB_UNWATCHED;
    }
    if (job_is_gone(job)) {
        return JOB_FINISHED;
    }
    if (!job->command.has_exited) {
        return JOB_RUNNING;
    }
    if (job->grace_end_ns == 0) {
        job->grace_end_ns = now_ns + JOB_GRACE_SECONDS * NS_PER_S;
    }
    return now_ns < job->grace_end_ns ? JOB_RUNNING : JOB_LINGERING;
}

bool job_terminate(struct job *job)
{
    /* The watchdog is the helper process that terminates the user's command.
     * Closing its pipe tells it to do so now. */
    (void)close(job->watchdog_pipe);
    stop_witness(job);
    while (!reap(job, &job->watchdog)) {
        pause_briefly();
    }
    if (!WIFEXITED(job->watchdog.wait_status)) {
        terminate_processes(job->command.pid);
        return true;
    }
    return WEXITSTATUS(job->watchdog.wait_status) != WATCHDOG_EXIT_EXPIRED;
}
