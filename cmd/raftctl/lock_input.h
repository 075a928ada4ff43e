/* SPDX-License-Identifier: MIT
 *
 * lock_input.h - keeps a background `raftctl lock` job from reading what the
 * user types for the shell.
 *
 * The kernel stops a background process that reads from its controlling
 * terminal. The job runs in a POSIX session of its own, so that rule does not
 * apply to it. A job that starts in the background therefore reads from a pipe,
 * which raftctl fills from the terminal only while it is in the foreground. */
#ifndef RAFTCTL_LOCK_INPUT_H
#define RAFTCTL_LOCK_INPUT_H

#include <stdbool.h>

/* Returns true if standard input is this process's controlling terminal, and
 * another process group is in the foreground. */
bool input_belongs_to_foreground(void);

/* Starts a thread that copies the terminal's input to `pipe_end` until raftctl
 * exits. Takes ownership of the descriptor, and closes it when the input ends
 * or if the thread cannot start. Call this at most once. */
void input_start_relay(int pipe_end);

#endif
