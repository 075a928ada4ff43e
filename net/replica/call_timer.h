/* SPDX-License-Identifier: MIT
 *
 * call_timer.h - a thread that ends overdue non-blocking calls.
 *
 * The event loop ends them too, but it also runs the program's apply() and
 * save(), which may take longer than a call's timeout. */
#ifndef NET_REPLICA_CALL_TIMER_H
#define NET_REPLICA_CALL_TIMER_H

#include <pthread.h>
#include <stdbool.h>

struct calls;

struct call_timer {
    struct calls *calls; /* NULL unless the thread is running */
    pthread_t thread;
    pthread_mutex_t lock; /* protects `stops` */
    pthread_cond_t wake;
    bool stops;
};

/* Starts the thread, which uses `calls` until call_timer_stop(). Returns false
 * if it cannot be started. */
bool call_timer_start(struct call_timer *timer, struct calls *calls);

/* Stops the thread and waits for it. Does nothing if the timer is all zero or
 * is not running. */
void call_timer_stop(struct call_timer *timer);

#endif
