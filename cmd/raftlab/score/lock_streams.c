/* SPDX-License-Identifier: MIT
 *
 * lock_streams.c - keeps a lab's simulator from deadlocking after an endless
 * loop that prints.
 *
 * The simulator leaves such a loop with longjmp(), possibly while printf() has
 * locked the stream but not yet recorded the lock's owner. The next use of the
 * stream would wait forever. The locks are recursive, so that cannot happen if
 * the simulator's only thread holds them from the start. */
#include <stdio.h>

__attribute__((constructor)) static void lock_streams(void)
{
    flockfile(stdout);
    flockfile(stderr);
}
