/* SPDX-License-Identifier: MIT
 *
 * pty.c - runs raftsim on a pseudo-terminal, and tracks what the terminal would
 * show.
 */
#define _GNU_SOURCE /* posix_openpt() */

#include "tests/unit/raftsim/pty.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/t.h"

enum { HANG_TIMEOUT_MS = 60000 };

/* Uses $RAFTSIM if it is set. Otherwise uses the raftsim in the same build
 * directory as this test program. */
static void program_path(char *path, size_t size)
{
    const char *given = getenv("RAFTSIM");
    const char *slash = strrchr(t_program, '/');

    if (given != NULL) {
        snprintf(path, size, "%s", given);
    } else {
        assert_non_null(slash);
        snprintf(path, size, "%.*s/../../raftsim", (int)(slash - t_program),
                 t_program);
    }
}

/* ---- The child ----------------------------------------------------------- */

static void set_environment(const struct pty_setting *settings)
{
    setenv("TERM", "xterm", 1);
    setenv("LC_ALL", "C.UTF-8", 1);
    unsetenv("NO_COLOR");
    for (; settings != NULL && settings->name != NULL; settings++) {
        if (settings->value == NULL) {
            unsetenv(settings->name);
        } else {
            setenv(settings->name, settings->value, 1);
        }
    }
}

/* Opens the terminal `name` as the controlling terminal of this process, and
 * redirects stdin, stdout and stderr to it. */
static void take_terminal(const char *name)
{
    int slave;

    if (setsid() < 0 || (slave = open(name, O_RDWR)) < 0 ||
        ioctl(slave, TIOCSCTTY, 0) < 0 || dup2(slave, 0) < 0 ||
        dup2(slave, 1) < 0 || dup2(slave, 2) < 0) {
        _exit(127);
    }
    if (slave > 2) {
        close(slave);
    }
}

static void run_program(const char *program, const char *path)
{
    signal(SIGINT, SIG_DFL); /* background jobs inherit SIG_IGN for SIGINT */
    signal(SIGHUP, SIG_DFL); /* nohup ignores SIGHUP */
    /* A test can pass one option to raftsim with the setting PTY_OPTION. */
    execl(program, program, path, getenv("PTY_OPTION"), (char *)NULL);
    _exit(127);
}

/* Acts as a shell with job control, whose only job is raftsim. When the job is
 * suspended, it writes a byte to `from_shell`, and resumes the job once a byte
 * arrives on `to_shell`. */
static void run_as_shell(const char *program, const char *path, int from_shell,
                         int to_shell)
{
    int status = 0;
    pid_t job;
    char byte;

    signal(SIGTTOU, SIG_IGN);
    job = fork();
    if (job == 0) {
        setpgid(0, 0);
        tcsetpgrp(0, getpid());
        signal(SIGTTOU, SIG_DFL);
        run_program(program, path);
    }
    while (waitpid(job, &status, WUNTRACED) == job && WIFSTOPPED(status)) {
        tcsetpgrp(0, getpid());
        if (write(from_shell, "s", 1) != 1 || read(to_shell, &byte, 1) != 1) {
            _exit(127);
        }
        tcsetpgrp(0, job);
        kill(-job, SIGCONT);
    }
    _exit(WIFEXITED(status) ? WEXITSTATUS(status) : 126);
}

/* ---- Starting and closing ------------------------------------------------ */

static void open_terminal(struct pty *pty)
{
    const char *name;

    pty->master = posix_openpt(O_RDWR | O_NOCTTY | O_CLOEXEC);
    assert_true(pty->master >= 0);
    assert_int_equal(grantpt(pty->master), 0);
    assert_int_equal(unlockpt(pty->master), 0);
    name = ptsname(pty->master);
    assert_non_null(name);
    pty->slave = open(name, O_RDWR | O_NOCTTY | O_CLOEXEC);
    assert_true(pty->slave >= 0);
    assert_int_equal(tcgetattr(pty->slave, &pty->before), 0);
}

void pty_start(struct pty *pty, const char *path,
               const struct pty_setting *settings, bool with_shell)
{
    char program[512];
    int from_shell[2];
    int to_shell[2];

    *pty = (struct pty){.wraps = true, .cursor_visible = true};
    program_path(program, sizeof(program));
    open_terminal(pty);
    pty_resize(pty, 24, 80);
    assert_int_equal(pipe(from_shell), 0);
    assert_int_equal(pipe(to_shell), 0);
    pty->child = fork();
    assert_true(pty->child >= 0);
    if (pty->child == 0) {
        take_terminal(ptsname(pty->master));
        set_environment(settings);
        close(from_shell[0]);
        close(to_shell[1]);
        if (with_shell) {
            run_as_shell(program, path, from_shell[1], to_shell[0]);
        }
        run_program(program, path);
    }
    close(from_shell[1]);
    close(to_shell[0]);
    pty->from_shell = from_shell[0];
    pty->to_shell = to_shell[1];
}

void pty_end(struct pty *pty)
{
    close(pty->master);
    close(pty->slave);
    close(pty->from_shell);
    close(pty->to_shell);
}

void pty_resize(struct pty *pty, size_t rows, size_t columns)
{
    const struct winsize size = {.ws_row = (unsigned short)rows,
                                 .ws_col = (unsigned short)columns};

    pty->rows = rows;
    pty->columns = columns;
    assert_int_equal(ioctl(pty->master, TIOCSWINSZ, &size), 0);
}

/* ---- Input and output ---------------------------------------------------- */

void pty_type(struct pty *pty, const char *bytes)
{
    const size_t count = strlen(bytes);

    assert_int_equal(write(pty->master, bytes, count), (ssize_t)count);
}

/* Returns false if the other end of the terminal has been closed. */
static bool read_some(struct pty *pty)
{
    struct pollfd poll_fd = {.fd = pty->master, .events = POLLIN};
    char bytes[4096];
    ssize_t count;

    if (poll(&poll_fd, 1, HANG_TIMEOUT_MS) != 1) {
        fail_msg("raftsim is silent after %zu frames", pty->frame_count);
    }
    count = read(pty->master, bytes, sizeof(bytes));
    if (count <= 0) {
        return false;
    }
    pty_feed(pty, bytes, (size_t)count);
    return true;
}

static void read_more(struct pty *pty)
{
    if (!read_some(pty)) {
        fail_msg("raftsim ended early: %s", pty->tail);
    }
}

void pty_wait_frame(struct pty *pty)
{
    const size_t count = pty->frame_count;

    while (pty->frame_count == count || pty->sequence_bytes > 0) {
        read_more(pty);
    }
}

void pty_wait_for(struct pty *pty, const char *text)
{
    while (pty->frame_count == 0 || !pty_shows(pty, text)) {
        pty_wait_frame(pty);
    }
}

void pty_wait_event(struct pty *pty, size_t event)
{
    char text[32];

    snprintf(text, sizeof(text), " event %zu/", event);
    pty_wait_for(pty, text);
}

void pty_wait_main_screen(struct pty *pty)
{
    while (pty->on_alternate_screen || pty->frame_count == 0) {
        read_more(pty);
    }
}

/* Keeps reading the terminal until the child has exited. The child holds the
 * write end of the from_shell pipe, so its exit causes POLLHUP on that pipe. */
int pty_wait_exit(struct pty *pty)
{
    struct pollfd poll_fds[] = {{.fd = pty->master, .events = POLLIN},
                                {.fd = pty->from_shell}};
    int status;

    do {
        if (poll(poll_fds, 2, HANG_TIMEOUT_MS) < 1) {
            fail_msg("raftsim did not exit after %zu frames", pty->frame_count);
        }
        if ((poll_fds[0].revents & POLLIN) != 0) {
            (void)read_some(pty);
        }
    } while ((poll_fds[1].revents & POLLHUP) == 0);
    assert_int_equal(waitpid(pty->child, &status, 0), pty->child);
    /* poll() checks one descriptor after the other, so the child may have
     * written its last bytes after the terminal was found empty. */
    while (poll(&poll_fds[0], 1, 0) == 1) {
        read_more(pty);
    }
    return status;
}

void pty_open(struct pty *pty, const char *path,
              const struct pty_setting *settings)
{
    pty_start(pty, path, settings, false);
    pty_wait_event(pty, 0);
}

void pty_quit(struct pty *pty, int code)
{
    int status;

    pty_type(pty, "q");
    pty_wait_main_screen(pty);
    status = pty_wait_exit(pty);
    assert_true(WIFEXITED(status));
    assert_int_equal(WEXITSTATUS(status), code);
    pty_assert_restored(pty);
    pty_end(pty);
}

/* ---- The shell ----------------------------------------------------------- */

void pty_wait_suspended(struct pty *pty)
{
    struct pollfd poll_fd = {.fd = pty->from_shell, .events = POLLIN};
    char byte;

    pty_wait_main_screen(pty);
    assert_int_equal(poll(&poll_fd, 1, HANG_TIMEOUT_MS), 1);
    assert_int_equal(read(pty->from_shell, &byte, 1), 1);
}

void pty_continue(struct pty *pty)
{
    assert_int_equal(write(pty->to_shell, "f", 1), 1);
}
