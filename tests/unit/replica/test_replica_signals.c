/* SPDX-License-Identifier: MIT
 *
 * test_replica_signals.c - the library leaves the program's signal handlers
 * alone.
 */
#include <signal.h>

#include "http/operators.h"
#include "tests/unit/replica/counter_cluster.h"

static void on_sigpipe(int number)
{
    (void)number;
}

COUNTER_TEST(http_operators_keeps_the_sigpipe_handler)
{
    struct replica_settings settings =
        counter_settings(0, counters.addresses[0]);

    settings.http = &http_operators;
    settings.http_address = counters.addresses[1];
    assert_true(signal(SIGPIPE, on_sigpipe) != SIG_ERR);
    counter_open(0, &settings);
    assert_true(signal(SIGPIPE, SIG_DFL) == on_sigpipe);
}
