/* SPDX-License-Identifier: MIT
 *
 * lock_input.c - relays the terminal's input to a job that `raftctl lock`
 * started in the background. */
#include "cmd/raftctl/lock_input.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <unistd.h>

enum { RETRY_MS = 50 };

bool input_belongs_to_foreground(void)
{
    const pid_t foreground = tcgetpgrp(STDIN_FILENO);

    return foreground >= 0 && foreground != getpgrp();
}

/* Returns true if a read that has just failed may succeed later. SIGTTIN is
 * blocked, so a read in the background fails with EIO. A terminal that has hung
 * up can give EIO too, but is no longer our controlling terminal. */
static bool should_read_again(void)
{
    return errno == EINTR || errno == EAGAIN ||
           (errno == EIO && tcgetpgrp(STDIN_FILENO) >= 0);
}

static void *run_relay(void *pipe_end)
{
    const int output = *(const int *)pipe_end;
    char bytes[PIPE_BUF]; /* a write of this size is never partial */

    for (;;) {
        const ssize_t count = read(STDIN_FILENO, bytes, sizeof bytes);

        if (count < 0 && should_read_again()) {
            (void)poll(NULL, 0, RETRY_MS);
        } else if (count <= 0 || write(output, bytes, (size_t)count) != count) {
            break;
        }
    }
    (void)close(output);
    return NULL;
}

void input_start_relay(int pipe_end)
{
    static int output;
    pthread_t thread;
    sigset_t all, previous;

    output = pipe_end;
    (void)sigfillset(&all);
    (void)pthread_sigmask(SIG_SETMASK, &all, &previous);
    if (pthread_create(&thread, NULL, run_relay, &output) == 0) {
        (void)pthread_detach(thread);
    } else {
        (void)close(pipe_end);
    }
    (void)pthread_sigmask(SIG_SETMASK, &previous, NULL);
}
