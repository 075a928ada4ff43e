/* SPDX-License-Identifier: MIT
 *
 * test_sim_memory.c - tests that the simulator exits with a distinct status
 * when it runs out of memory, instead of reporting a violation.
 */
#include <stdint.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cmd/raftsim/cluster/sim_memory.h"
#include "raft/base/memory.h"
#include "raft/node/core_hooks.h"
#include "tests/t.h"

/* A 32-bit process could get half of its address space. */
static volatile size_t too_much = SIZE_MAX / 4 * 3;

/* Runs `work` in a child process. Returns its exit code, or -1 if a signal
 * killed it. */
static int exit_code_of(void (*work)(void))
{
    int status = -1;
    const pid_t child = fork();

    assert_true(child >= 0);
    if (child == 0) {
        work();
        _exit(EXIT_SUCCESS);
    }
    assert_true(waitpid(child, &status, 0) == child);
    return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

static void allocate_with_malloc(void)
{
    /* Without `volatile`, clang optimizes away a malloc() whose result is only
     * freed. */
    void *volatile block = malloc(too_much);

    if (block != NULL) {
        free(block);
        _exit(EXIT_FAILURE);
    }
}

static void allocate_in_simulator(void)
{
    free(sim_realloc(NULL, too_much));
}

static void allocate_in_core(void)
{
    raft_free(raft_realloc(NULL, too_much));
}

static void allocate_in_core_with_hook(void)
{
    core_on_no_memory(sim_out_of_memory);
    allocate_in_core();
}

TEST(running_out_of_memory_gives_a_distinct_exit_code)
{
    /* First check that malloc() returns NULL for this size. Under a sanitizer,
     * that requires allocator_may_return_null=1, which `make asan` sets. */
    assert_int_equal(exit_code_of(allocate_with_malloc), EXIT_SUCCESS);
    assert_int_equal(exit_code_of(allocate_in_simulator),
                     SIM_EXIT_OUT_OF_MEMORY);
    /* By default, the Raft core just gets NULL. The process exits only if
     * core_on_no_memory() has installed the simulator's handler. */
    assert_int_equal(exit_code_of(allocate_in_core), EXIT_SUCCESS);
    assert_int_equal(exit_code_of(allocate_in_core_with_hook),
                     SIM_EXIT_OUT_OF_MEMORY);
}
