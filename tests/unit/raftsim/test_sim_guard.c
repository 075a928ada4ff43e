/* SPDX-License-Identifier: MIT
 *
 * test_sim_guard.c - tests sim_guard(), which calls a function and catches any
 * failed assertion in the Raft core. The simulator can then report the failure
 * and keep running.
 */
#include "tests/t.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cmd/raftsim/cluster/sim_guard.h"
#include "cmd/raftsim/program.h"
#include "cmd/raftsim/scenario/player.h"
#include "raft/base/check.h"

static void succeed(void *argument)
{
    int *calls = argument;

    raft_assert(calls != NULL);
    ++*calls;
}

static void fail_assertion(void *argument)
{
    succeed(argument);
    raft_panic("1 + 1 == 3", "raft/sums.c", 7);
}

TEST(guard_reports_no_violation_if_the_guarded_function_returns_normally)
{
    char violation[64] = "untouched";
    int calls = 0;

    assert_true(sim_guard(succeed, &calls, violation, sizeof(violation)));
    assert_int_equal(calls, 1);
    assert_string_equal(violation, "untouched");
}

TEST(every_failed_assertion_is_caught_and_reported)
{
    char violation[64];
    int calls = 0;

    for (int i = 0; i < 3; i++) {
        memset(violation, 'x', sizeof(violation));
        assert_false(
            sim_guard(fail_assertion, &calls, violation, sizeof(violation)));
        assert_string_equal(violation, "core: 1 + 1 == 3 (raft/sums.c:7)");
        assert_true(sim_guard(succeed, &calls, violation, sizeof(violation)));
    }
    assert_int_equal(calls, 6);
}

static void crash(void *argument)
{
    sim_guard_abort(argument); /* imitates the handler for a fatal signal */
    fail_msg("sim_guard_abort() returned");
}

TEST(aborting_a_guarded_function_returns_the_reason_as_a_violation)
{
    char violation[64];

    sim_guard_abort("it crashes"); /* no effect outside sim_guard() */
    assert_false(sim_guard(crash, "it crashes", violation, sizeof(violation)));
    assert_int_equal(sim_guard_failure_class(), FAILURE_CRASH);
    assert_string_equal(violation, "core: it crashes");
}

TEST(long_assertion_message_is_truncated_to_fit_the_buffer)
{
    char violation[12];
    int calls = 0;

    assert_false(
        sim_guard(fail_assertion, &calls, violation, sizeof(violation)));
    assert_string_equal(violation, "core: 1 + 1");
}

/* ---- In a scenario ------------------------------------------------------- */

/* Simulates a failed assertion in the core during a step of S2. */
static void break_on_s2(void *self, const struct sim_event *h)
{
    if (h->what == SIM_STEPPED && h->server_index == 1 && *(bool *)self) {
        raft_panic("r->x <= r->y", "raft/log.c", 12);
    }
}

TEST(scenario_can_run_again_after_an_assertion_in_the_core_fails)
{
    struct scenario_error error = {""};
    struct scenario *scenario = scenario_parse(
        "x.raft", "servers 3\nelect S1\nput S1 x=1\nrun\nrun", &error);
    struct player *player = player_create(scenario);
    bool breaks = false;
    const struct player_listener listener = {.self = &breaks,
                                             .on_event = break_on_s2};

    player_set_listener(player, &listener);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(player_step(player, &error), PLAYER_OK);
    }
    breaks = true;
    for (int line = 4; line <= 5; line++) {
        char expected[80];

        snprintf(expected, sizeof(expected),
                 "x.raft:%d: core: r->x <= r->y (raft/log.c:12)", line);
        assert_int_equal(player_step(player, &error), PLAYER_FAILED);
        assert_string_equal(error.text, expected);
    }
    assert_true(player_is_done(player));
    player_destroy(player);
    assert_int_equal(player_play(scenario, &error), PLAYER_OK);
    scenario_free(scenario);
}

/* ---- At the limit of CPU time -------------------------------------------- */

/* Runs `check` in a process with raftsim's signal handlers, and returns its
 * wait status, which is 0 if `check` returns true. */
static int status_of(bool (*check)(void))
{
    const pid_t child = fork();
    int status = -1;

    if (child == 0) {
        setrlimit(RLIMIT_CORE, &(struct rlimit){0});
        alarm(60); /* in case a loop is never left */
        raftsim_catch_crashes();
        _exit(check() ? 0 : 1);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    return status;
}

static void reach_limit_in_step(void *self, const struct sim_event *event)
{
    int *finished_steps = self;

    if (event->what == SIM_STEPPED) {
        raise(SIGXCPU);
        ++*finished_steps;
    }
}

static bool scenario_times_out_after_one_step(void)
{
    struct scenario_error error = {""};
    struct player *player =
        player_create(scenario_parse("x.raft", "servers 3\nelect S1", &error));
    int finished_steps = 0;

    player_set_listener(
        player, &(struct player_listener){.self = &finished_steps,
                                          .on_event = reach_limit_in_step});
    while (!player_is_done(player)) {
        (void)player_step(player, &error);
    }
    return finished_steps == 1 && sim_guard_failure_class() == FAILURE_TIMEOUT;
}

TEST(run_at_the_cpu_limit_finishes_its_step_and_then_times_out)
{
    assert_int_equal(status_of(scenario_times_out_after_one_step), 0);
}

static void loop_past_the_limit(void *argument)
{
    (void)argument;
    raise(SIGXCPU);
    for (volatile bool is_endless = true; is_endless;) {
    }
}

static bool endless_loop_times_out(void)
{
    char violation[64];

    return !sim_guard(loop_past_the_limit, NULL, violation,
                      sizeof(violation)) &&
           sim_guard_failure_class() == FAILURE_TIMEOUT &&
           strcmp(violation, "core: it never ends") == 0;
}

TEST(step_that_never_ends_times_out)
{
    assert_int_equal(status_of(endless_loop_times_out), 0);
}

static bool crash_after_endless_loop(void)
{
    return endless_loop_times_out() && raise(SIGABRT) == 0;
}

TEST(crash_while_freeing_a_run_that_timed_out_is_still_a_timeout)
{
    const int status = status_of(crash_after_endless_loop);

    assert_true(WIFSIGNALED(status));
    assert_int_equal(WTERMSIG(status), SIGXCPU);
}
