/* SPDX-License-Identifier: MIT
 *
 * failure_class.h - the ways in which a simulation can fail. raftsim --classify
 * prints their names, and the labs' grader awards points by them. */
#ifndef RAFTSIM_FAILURE_CLASS_H
#define RAFTSIM_FAILURE_CLASS_H

enum failure_class {
    /* A property of Figure 3, a rule that protects one, durability or
     * linearizability was violated. */
    FAILURE_SAFETY,
    /* The cluster did not elect a leader, commit or respond in time. */
    FAILURE_LIVENESS,
    /* An assertion failed, a fatal signal arrived, or a server could not
     * start, before any violation of safety. */
    FAILURE_CRASH,
    /* The process reached its limit of CPU time, as in an endless loop. */
    FAILURE_TIMEOUT,
    /* Something else differs from what the scenario or the paper says. */
    FAILURE_EXPECTATION
};

static inline const char *failure_class_name(enum failure_class failure_class)
{
    static const char *const names[] = {[FAILURE_SAFETY] = "safety",
                                        [FAILURE_LIVENESS] = "liveness",
                                        [FAILURE_CRASH] = "crash",
                                        [FAILURE_TIMEOUT] = "timeout",
                                        [FAILURE_EXPECTATION] = "expectation"};

    return names[failure_class];
}

#endif
