/* SPDX-License-Identifier: MIT
 *
 * test_replica_signals.c - tests that the library leaves the program's signal
 * handlers alone, and lets them see a crash in apply().
 */
#include <signal.h>
#include <stdio.h>

#include "http/operators.h"
#include "tests/unit/replica/counter_cluster.h"

static void on_sigpipe(int number)
{
    (void)number;
}

COUNTER_TEST(starting_the_http_api_keeps_the_programs_sigpipe_handler)
{
    struct replica_settings settings =
        counter_settings(0, counters.addresses[0]);
    struct sigaction action = {.sa_handler = on_sigpipe};

    settings.http = &http_operators;
    settings.http_address = counters.addresses[1];
    assert_int_equal(sigaction(SIGPIPE, &action, NULL), 0);
    counter_open(0, &settings);
    assert_int_equal(sigaction(SIGPIPE, NULL, &action), 0);
    assert_true(action.sa_handler == on_sigpipe);
}

/* If a fault raises a blocked signal, the kernel ends the process without
 * calling the handler. */
static void check_signal_mask(void *state, const struct replica_write *write,
                              char *answer)
{
    static const int faults[] = {SIGSEGV, SIGBUS,  SIGFPE,
                                 SIGILL,  SIGTRAP, SIGSYS};
    sigset_t mask;
    int blocked = 0;

    (void)state;
    (void)write;
    (void)pthread_sigmask(SIG_BLOCK, NULL, &mask);
    for (size_t i = 0; i < T_COUNT(faults); i++) {
        blocked += sigismember(&mask, faults[i]);
    }
    (void)snprintf(answer, REPLICA_ANSWER_BYTES, "%d", blocked);
}

COUNTER_TEST(apply_runs_with_no_crash_signal_blocked)
{
    static const struct replica_machine machine = {.state_bytes = sizeof(long),
                                                   .apply = check_signal_mask};
    struct replica_settings settings =
        counter_settings(0, counters.addresses[0]);

    settings.machine = &machine;
    counter_open(0, &settings);
    assert_int_equal(counter_increment(0), 0);
}
