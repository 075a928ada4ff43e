/* SPDX-License-Identifier: MIT
 *
 * sim_guard.c - catches assertion failures with setjmp() and longjmp(), so that
 * they end one simulation run instead of the whole program. */
#include "cmd/raftsim/cluster/sim_guard.h"

#include <setjmp.h>
#include <stdio.h>

#include "raft/base/check.h"
#include "raft/node/core_hooks.h"

static struct {
    jmp_buf return_point;
    char *violation;
    size_t violation_bytes;
    bool active;
} guard;

_Noreturn static void jump_back(void)
{
    core_on_panic(NULL);
    guard.active = false;
    longjmp(guard.return_point, 1);
}

/* Called when an assertion fails. It must not return, so it records the failure
 * and jumps back to sim_guard(). */
static void on_panic(const char *reason, const char *file, int line)
{
    snprintf(guard.violation, guard.violation_bytes, "core: %s (%s:%d)", reason,
             file, line);
    jump_back();
}

void sim_guard_abort(const char *reason)
{
    if (guard.active) {
        snprintf(guard.violation, guard.violation_bytes, "core: %s", reason);
        jump_back();
    }
}

bool sim_guard(void (*work)(void *argument), void *argument, char *violation,
               size_t violation_bytes)
{
    raft_assert(!guard.active);
    guard.active = true;
    guard.violation = violation;
    guard.violation_bytes = violation_bytes;
    if (setjmp(guard.return_point) != 0) {
        return false;
    }
    core_on_panic(on_panic);
    work(argument);
    core_on_panic(NULL);
    guard.active = false;
    return true;
}
