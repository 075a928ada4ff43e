/* SPDX-License-Identifier: MIT
 *
 * watchdog.h - ends a test in which figure2.c loops forever.
 *
 * The watchdog starts by itself if the environment variable FIGURE2_WATCHDOG is
 * set, as it is by the grader of lab 0. It counts CPU time, so a busy machine
 * does not trigger it.
 */
#ifndef RAFTLAB_WATCHDOG_H
#define RAFTLAB_WATCHDOG_H

void watch_for_hangs(void);

/* Reports that the test is making progress. After about 0.15 seconds of CPU
 * time without a call, the process is killed by SIGKILL. */
void watchdog_feed(void);

#endif
