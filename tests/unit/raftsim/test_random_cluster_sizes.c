/* SPDX-License-Identifier: MIT
 *
 * test_random_cluster_sizes.c - tests the mode of `raftsim --random` that
 * varies the cluster's size.
 *
 * In this mode, successive membership changes produce clusters of 1, 3, 5 and 2
 * servers. Each change removes the current leader, unless the new size needs
 * every server.
 */
#include "tests/t.h"

#include "tests/unit/raftsim/chaos_fixture.h"

static struct chaos *create_run(size_t count)
{
    struct cluster_settings settings = {.server_count = count,
                                        .options = raft_options_default,
                                        .election_ticks_min = 10,
                                        .election_ticks_max = 20,
                                        .heartbeat_ticks = 2};

    settings.options.catch_up_rounds = 0; /* skip the learner phase */
    struct chaos *chaos = chaos_fixture_create(settings);

    chaos->profile.vary_cluster_size = true;
    return chaos;
}

/* Runs without faults until no membership change is in progress, and returns
 * the leader's index. */
static size_t wait_for_leader(struct chaos *chaos)
{
    const driver_server_set all = (1u << chaos->settings.server_count) - 1;

    assert_true(chaos_recovers(chaos, all));
    return (size_t)chaos_leader(chaos, all);
}

/* Starts the next membership change. Asserts that C_new has `size` servers, and
 * that it excludes the current leader exactly if `without_leader` is true. */
static void check_next_change(struct chaos *chaos, size_t size,
                              bool without_leader)
{
    const size_t leader = wait_for_leader(chaos);
    const struct cluster_server *server =
        &chaos->driver.cluster->servers[leader];
    size_t count = 0;
    bool leader_stays = false;

    assert_true(chaos_change_membership_at(chaos, leader));
    const struct raft_config *config = raft_node_config(server->node);

    for (size_t i = 0; i < config->member_count; i++) {
        count += config->members[i].in_new;
        leader_stays = leader_stays || (config->members[i].in_new &&
                                        config->members[i].id == server->id);
    }
    t_u64_eq(count, size);
    assert_int_equal(leader_stays, !without_leader);
}

TEST(membership_changes_cycle_through_clusters_of_1_3_5_and_2_servers)
{
    struct chaos *chaos = create_run(5);

    for (int round = 0; round < 2; round++) {
        check_next_change(chaos, 1, true);
        check_next_change(chaos, 3, true);
        /* Size 5 needs every server, so the leader stays. */
        check_next_change(chaos, 5, false);
        check_next_change(chaos, 2, true);
    }
    (void)wait_for_leader(chaos);
    t_u64_eq(chaos->totals.counts[CHAOS_CHANGES], 8);
    chaos_fixture_destroy(chaos);
}

TEST(random_membership_change_uses_no_more_servers_than_the_simulation_has)
{
    struct chaos *chaos = create_run(3);

    check_next_change(chaos, 1, true);
    check_next_change(chaos, 3, false);
    chaos_fixture_destroy(chaos);
}

/* The first request goes to a follower, which rejects it. The next request must
 * again ask for a cluster of one server. */
TEST(rejected_membership_change_is_retried_with_the_same_cluster_size)
{
    struct chaos *chaos = create_run(5);
    const size_t leader = wait_for_leader(chaos);

    assert_false(chaos_change_membership_at(chaos, (leader + 1) % 5));
    t_u64_eq(chaos->size_changes_begun, 0);
    check_next_change(chaos, 1, true);
    chaos_fixture_destroy(chaos);
}
