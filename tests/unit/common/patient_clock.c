/* SPDX-License-Identifier: MIT
 *
 * patient_clock.c - implements patient_clock.h. Each time that a ticking thread
 * gets to run, it lets the clock advance a little further. */
#include "tests/unit/common/patient_clock.h"

#include <poll.h>
#include <pthread.h>
#include <signal.h>

#include "raft/base/numbers.h"
#include "tests/t.h"

enum { TICK_MS = 20, MAX_STEP_MS = 40 };

/* A mutex would hide the callers' data races from ThreadSanitizer. */
static _Atomic uint64_t limit_ns, skipped_ns;

static uint64_t real_ns(void)
{
    struct timespec now;

    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * NS_PER_S + (uint64_t)now.tv_nsec;
}

static void *tick(void *unused)
{
    sigset_t all;

    (void)unused;
    (void)sigfillset(&all);
    (void)pthread_sigmask(SIG_BLOCK, &all, NULL);
    for (;;) {
        (void)poll(NULL, 0, TICK_MS);
        const uint64_t real = real_ns();
        const uint64_t now = raft_min(real - skipped_ns, limit_ns);

        skipped_ns = real - now;
        limit_ns = now + MAX_STEP_MS * NS_PER_MS;
    }
    return NULL;
}

static void start(void)
{
    pthread_t thread;

    limit_ns = real_ns() + MAX_STEP_MS * NS_PER_MS;
    assert_int_equal(pthread_create(&thread, NULL, tick, NULL), 0);
    (void)pthread_detach(thread);
}

uint64_t patient_clock_ns(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;

    (void)pthread_once(&once, start);
    /* In this order, a concurrent tick cannot make the clock go back. */
    const uint64_t limit = limit_ns;
    const uint64_t skipped = skipped_ns;

    return raft_min(real_ns() - skipped, limit);
}
