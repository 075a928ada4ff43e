/* SPDX-License-Identifier: MIT
 *
 * trial.h - one trial of the election experiment in section 9.3 of the paper,
 * on figure2.c and in simulated time. docs/figure16.md describes the model.
 */
#ifndef RAFTLAB_FIGURE16_TRIAL_H
#define RAFTLAB_FIGURE16_TRIAL_H

/* Times are in microseconds, unless a name ends in _ms. */
enum {
    MS = 1000,
    /* The mean delays of messages. Each delay varies by up to half. */
    REQUEST_DELAY = 7500,
    REPLY_DELAY = 7500,
    GIVE_UP = 60000 * MS
};

/* Crashes the leader of five servers, whose election timeouts lie in the given
 * range. Returns the time until another server leads, or GIVE_UP if that is
 * sooner. Ends the experiment if figure2.c breaks a rule of elections. */
int trial_run(int min_timeout_ms, int max_timeout_ms);

#endif
