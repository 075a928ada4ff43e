/* SPDX-License-Identifier: MIT
 *
 * test_random_parts.c - tests two parts of `raftsim --random` in isolation:
 * pausing a server, and reading every key at the end of a run.
 */
#include "tests/t.h"

#include "tests/unit/raftsim/chaos_fixture.h"
#include "tests/unit/raftsim/text_pattern.h"

/* Creates a cluster of `count` servers, and elects S1. */
static struct chaos *create_run(size_t count)
{
    const struct cluster_settings settings = {.server_count = count,
                                              .options = raft_options_paper,
                                              .election_ticks_min = 50,
                                              .election_ticks_max = 50,
                                              .heartbeat_ticks = 1};
    struct chaos *chaos = chaos_fixture_create(settings);

    driver_tick(&chaos->driver, 0, 50);
    while (chaos->driver.cluster->network.count > 0) {
        driver_deliver(&chaos->driver, 0);
    }
    return chaos;
}

static void put(struct chaos *chaos)
{
    const struct sim_put write = {.pair = "k1=1.1"};
    raft_index index;
    raft_term term;

    assert_int_equal(driver_put(&chaos->driver, 0, &write, 1, &index, &term),
                     RAFT_OK);
}

static void run_ticks(struct chaos *chaos, size_t count)
{
    while (count-- > 0) {
        chaos_tick(chaos);
    }
}

/* ---- Pauses -------------------------------------------------------------- */

/* The disk would finish the write after two ticks. The paused server must not
 * learn of that until it resumes. */
TEST(paused_server_handles_no_input)
{
    struct chaos *chaos = create_run(1);
    const struct cluster_server *server = &chaos->driver.cluster->servers[0];

    driver_disk_slow(&chaos->driver, 0, 100);
    put(chaos);
    const uint64_t steps = chaos->driver.cluster->totals.steps;

    chaos->servers[0].slow_ticks = 2;
    chaos->servers[0].paused_ticks = 5;
    run_ticks(chaos, 4);
    t_u64_eq(server->disk.write_count, 1);
    t_u64_eq(chaos->driver.cluster->totals.steps, steps);
    /* The server resumes, and its disk write completes. */
    run_ticks(chaos, 3);
    t_u64_eq(server->disk.write_count, 0);
    chaos_fixture_destroy(chaos);
}

TEST(pause_is_counted_in_the_statistics_only_once_the_server_resumes)
{
    struct chaos *chaos = create_run(1);
    const uint64_t *pauses = &chaos->totals.counts[CHAOS_PAUSES];

    chaos->servers[0].paused_ticks = 1; /* too short to count as a pause */
    run_ticks(chaos, 2);
    t_u64_eq(*pauses, 0);
    chaos->servers[0].paused_ticks = 3;
    run_ticks(chaos, 2);
    t_u64_eq(*pauses, 0);
    run_ticks(chaos, 1);
    t_u64_eq(*pauses, 1);
    chaos->servers[0].paused_ticks = 4;
    run_ticks(chaos, 2);
    driver_crash(&chaos->driver, 0, NULL); /* the server never resumes */
    run_ticks(chaos, 5);
    t_u64_eq(*pauses, 1);
    chaos_fixture_destroy(chaos);
}

/* ---- The final reads ----------------------------------------------------- */

TEST(unanswered_reads_at_the_end_of_a_run_are_a_liveness_violation)
{
    struct chaos *chaos = create_run(2);

    put(chaos);
    while (chaos->driver.cluster->network.count > 0) {
        driver_deliver(&chaos->driver, 0);
    }
    assert_true(chaos_serves_reads(chaos, 3));
    assert_int_equal(chaos->verdict.problem, CHAOS_NO_FAILURE);
    t_u64_eq(history_completed_count(chaos->history), CHAOS_KEYS);
    driver_cut(&chaos->driver, 1, 2);
    assert_false(chaos_serves_reads(chaos, 3));
    assert_int_equal(chaos->verdict.problem, CHAOS_LIVENESS_VIOLATION);
    chaos_fixture_destroy(chaos);
}

/* put() writes a value without recording the write in the clients' history. The
 * read at the end of the run returns that value, so the linearizability checker
 * must report it as never written. */
TEST(reads_at_the_end_of_a_run_are_checked_for_linearizability)
{
    struct chaos *chaos = create_run(1);
    char violation[CHAOS_FAILURE_BYTES];

    put(chaos);
    assert_true(chaos_serves_reads(chaos, 1));
    assert_false(
        history_is_linearizable(chaos->history, violation, sizeof(violation)));
    assert_text_matches(violation,
                        "Linearizable: ...never written (key 1, value 257)");
    chaos_fixture_destroy(chaos);
}
