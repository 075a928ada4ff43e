/* SPDX-License-Identifier: MIT
 *
 * supervisor.h - ends the experiment with a message if figure2.c is wrong,
 * crashes or loops. In lab 0, that file is a student's work in progress.
 */
#ifndef RAFTLAB_FIGURE16_SUPERVISOR_H
#define RAFTLAB_FIGURE16_SUPERVISOR_H

#include <stdbool.h>
#include <stddef.h>

/* Calls `measure` in a child process, whose output is discarded, and copies the
 * `size` bytes at `results` back from it. If the child does not get that far,
 * prints why and returns false. */
bool supervise(void (*measure)(void), void *results, size_t size);

/* Prints what figure2.c has done wrong, and exits. */
__attribute__((format(printf, 1, 2))) _Noreturn void
reject_raft(const char *format, ...);

#endif
