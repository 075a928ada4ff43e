/* SPDX-License-Identifier: MIT
 *
 * test_random_seeds.c - replays seeds of `raftsim --random` that reach rare
 * situations. */
#include "cmd/raftsim/random/chaos.h"
#include "tests/t.h"

/* The run has PreVote but no stickiness. A removed server restarts with a
 * damaged disk, which raises its term above the leader's. */
TEST(removed_server_with_a_higher_term_may_depose_a_leader_without_stickiness)
{
    static struct chaos_totals totals;
    const struct chaos_plan plan = {
        .seed = 506439, .input_count = 5000, .up_to = UP_TO_ALL};

    assert_int_equal(chaos_run(&plan, &totals).problem, CHAOS_NO_FAILURE);
}
