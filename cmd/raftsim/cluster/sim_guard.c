/* SPDX-License-Identifier: MIT
 *
 * sim_guard.c - catches assertion failures with setjmp() and longjmp(), so that
 * they end one simulation run instead of the whole program. */
#include "cmd/raftsim/cluster/sim_guard.h"

#include <setjmp.h>
#include <stdio.h>
#include <string.h>

#include "cmd/raftsim/cluster/assertions.h"
#include "raft/base/check.h"
#include "raft/node/core_hooks.h"

static struct {
    jmp_buf return_point;
    char *violation;
    size_t violation_bytes;
    enum failure_class failure_class;
    /* Signal handlers use these too. */
    const char *_Atomic abort_reason; /* NULL after a failed assertion */
    _Atomic bool active;
    _Atomic bool is_out_of_time;
} guard;

_Noreturn static void jump_back(enum failure_class failure_class,
                                const char *abort_reason)
{
    guard.active = false;
    guard.is_out_of_time = false;
    guard.failure_class = failure_class;
    guard.abort_reason = abort_reason;
    longjmp(guard.return_point, 1);
}

/* Returns true for the assertions of raft/invariants.c that stop a violation of
 * Figure 3 before the checker can see it. All but one name their property. */
static bool asserts_safety(const char *reason)
{
    return strncmp(reason, "Fig3:", strlen("Fig3:")) == 0 ||
           strcmp(reason,
                  "an uncommitted entry was given to the state machine") == 0;
}

/* Called when an assertion fails. It must not return, so it records the failure
 * and jumps back to sim_guard(). */
static void on_panic(const char *reason, const char *file, int line)
{
    const char *meaning = sim_assertion_meaning(file, reason);

    snprintf(guard.violation, guard.violation_bytes, "core: %s (%s:%d)%s%s",
             reason, file, line, meaning == NULL ? "" : " is false: ",
             meaning == NULL ? "" : meaning);
    jump_back(asserts_safety(reason) ? FAILURE_SAFETY : FAILURE_CRASH, NULL);
}

void sim_guard_abort(const char *reason)
{
    if (guard.active) {
        jump_back(FAILURE_CRASH, reason);
    }
}

bool sim_guard_time_out(void)
{
    guard.is_out_of_time = guard.active;
    return guard.is_out_of_time;
}

void sim_guard_stop_if_timed_out(void)
{
    if (guard.is_out_of_time && guard.active) {
        jump_back(FAILURE_TIMEOUT, "it never ends");
    }
}

enum failure_class sim_guard_failure_class(void)
{
    return guard.failure_class;
}

bool sim_guard(void (*work)(void *argument), void *argument, char *violation,
               size_t violation_bytes)
{
    raft_assert(!guard.active);
    guard.active = true;
    guard.violation = violation;
    guard.violation_bytes = violation_bytes;
    if (setjmp(guard.return_point) != 0) {
        core_on_panic(NULL);
        if (guard.abort_reason != NULL) {
            snprintf(violation, violation_bytes, "core: %s",
                     guard.abort_reason);
        }
        return false;
    }
    core_on_panic(on_panic);
    work(argument);
    sim_guard_stop_if_timed_out();
    core_on_panic(NULL);
    guard.active = false;
    return true;
}
