/* SPDX-License-Identifier: MIT
 *
 * threads.c - threads and time for the clients.
 */
#include "tests/e2e/robustness/clients/threads.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>

#include "net/clock.h"

pthread_t start_thread(void *(*run)(void *), void *argument)
{
    pthread_t thread;

    if (pthread_create(&thread, NULL, run, argument) != 0) {
        (void)fprintf(stderr, "robustness: cannot start a thread\n");
        abort();
    }
    return thread;
}

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t opened = PTHREAD_COND_INITIALIZER;
static unsigned waiting;

void wait_at_barrier(unsigned count)
{
    (void)pthread_mutex_lock(&mutex);
    if (++waiting == count) {
        waiting = 0;
        (void)pthread_cond_broadcast(&opened);
    }
    while (waiting != 0) {
        (void)pthread_cond_wait(&opened, &mutex);
    }
    (void)pthread_mutex_unlock(&mutex);
}

int64_t now_ms(void)
{
    return (int64_t)(net_clock_ns() / NS_PER_MS);
}

void sleep_ms(uint32_t ms)
{
    (void)poll(NULL, 0, (int)ms);
}
