/* SPDX-License-Identifier: MIT
 *
 * lock_processes.h - finds and signals the processes of a POSIX session (see
 * setsid(2); not to be confused with a session on the servers).
 *
 * POSIX can signal a process group but not a session, so these functions walk
 * the system's process list. Where that list is unavailable, as in a chroot
 * without /proc, they reach only the session leader's process group.
 */
#ifndef RAFTCTL_LOCK_PROCESSES_H
#define RAFTCTL_LOCK_PROCESSES_H

#include <stdbool.h>
#include <sys/types.h>

/* Sends the signal to every process in a POSIX session. `leader` is the process
 * that created the session; it may have exited. */
void processes_signal(pid_t leader, int signal_number);

/* Returns true if any process is still running in a POSIX session. `leader` is
 * the pid of the process that created the session with setsid(). */
bool processes_remain(pid_t leader);

#endif
