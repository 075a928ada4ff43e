/* SPDX-License-Identifier: MIT
 *
 * threads.h - threads and time for the clients.
 */
#ifndef ROBUSTNESS_THREADS_H
#define ROBUSTNESS_THREADS_H

#include <pthread.h>
#include <stdint.h>

/* Runs `run(argument)` on a new thread, or aborts. */
pthread_t start_thread(void *(*run)(void *), void *argument);

/* Blocks until `count` threads have called it. It can be used again once they
 * have all returned. (macOS has no pthread_barrier_t.) */
void wait_at_barrier(unsigned count);

/* Returns the time on a monotonic clock. */
int64_t now_ms(void);
void sleep_ms(uint32_t ms);

#endif
