/* SPDX-License-Identifier: MIT
 *
 * test_cluster_wiped.c - tests that a member whose disk was wiped counts as a
 * different server.
 *
 * Entry x is committed on S1 and S2. Then S1 goes down, and S2 restarts with an
 * empty directory. If S2's vote could elect S3, which lacks x, then x would be
 * lost.
 */
#include "tests/t.h"

#include <string.h>

#include "cmd/raftsim/cluster/cluster.h"
#include "tests/unit/common/rule_coverage.h"
#include "tests/unit/kv/kv_fixture.h"

enum { NEW_ID = 10, MANY_TICKS = 1000 };

static void deliver_all(struct cluster *cluster)
{
    while (cluster->network.count > 0) {
        cluster_deliver(cluster, 0);
    }
}

static void run(struct cluster *cluster, int ticks)
{
    for (int i = 0; i < ticks; i++) {
        for (size_t server_index = 0; server_index < 3; server_index++) {
            if (cluster_is_running(cluster, server_index)) {
                cluster_tick(cluster, server_index, 1);
            }
        }
        deliver_all(cluster);
        assert_null(checker_violation(cluster->checker));
    }
}

static enum raft_role role_of(const struct cluster *cluster,
                              size_t server_index)
{
    struct raft_status status;

    cluster_status(cluster, server_index, &status);
    return status.role;
}

static void put_x(struct cluster *cluster, size_t server_index)
{
    const struct kv_operation put = {.type = KV_PUT,
                                     .key = (const uint8_t *)"x",
                                     .key_bytes = 1,
                                     .value = (const uint8_t *)"1",
                                     .value_bytes = 1};
    const struct kv_command command = {.operations = &put, .count = 1};
    uint8_t bytes[64];
    const struct raft_entry entry =
        kv_fixture_entry(RAFT_ENTRY_COMMAND, &command, bytes, sizeof(bytes));
    raft_index index;
    raft_term term;

    assert_int_equal(
        cluster_propose(cluster, server_index, &entry, 1, &index, &term),
        RAFT_OK);
}

static bool has_x(const struct cluster *cluster, size_t server_index)
{
    struct kv_value value;

    if (kv_get(cluster->servers[server_index].kv, (const uint8_t *)"x", 1,
               &value) != KV_FOUND) {
        return false;
    }
    kv_value_free(&value);
    return true;
}

/* Creates a cluster in which S1 is the leader, and x is committed on S1 and S2
 * but missing from S3. */
static struct cluster *
cluster_with_x_on_s1_and_s2(const struct raft_options *options)
{
    const struct cluster_settings settings = {.server_count = 3,
                                              .seed = 3,
                                              .options = *options,
                                              .election_ticks_min = 10,
                                              .election_ticks_max = 20,
                                              .heartbeat_ticks = 3,
                                              .config_in_log = true};
    struct cluster *cluster = cluster_create(&settings);

    /* Only S1 knows the configuration, so it becomes the first leader. */
    cluster_bootstrap(cluster, 0);
    for (size_t server_index = 0; server_index < 3; server_index++) {
        cluster_start(cluster, server_index);
    }
    for (int i = 0; i < MANY_TICKS && role_of(cluster, 0) != RAFT_LEADER; i++) {
        run(cluster, 1);
    }
    assert_int_equal(role_of(cluster, 0), RAFT_LEADER);
    run(cluster, 10); /* replicate the configuration to every server */
    sim_network_cut(&cluster->network, 1, 3);
    put_x(cluster, 0);
    deliver_all(cluster);
    assert_true(has_x(cluster, 0));
    return cluster;
}

static void wipe_s2_while_s1_is_down(struct cluster *cluster)
{
    cluster_crash(cluster, 0, NULL);
    cluster_crash(cluster, 1, NULL);
    cluster_wipe(cluster, 1, NEW_ID);
    sim_network_heal_all(&cluster->network);
    cluster_start(cluster, 1);
}

static void assert_no_leader_is_elected(struct cluster *cluster)
{
    for (int i = 0; i < MANY_TICKS; i++) {
        run(cluster, 1);
        assert_int_not_equal(role_of(cluster, 1), RAFT_LEADER);
        assert_int_not_equal(role_of(cluster, 2), RAFT_LEADER);
    }
}

static void record_coverage_and_destroy(struct cluster *cluster)
{
    struct cluster_totals totals;

    cluster_count_rules(cluster, &totals);
    for (int i = 0; i < RAFT_RULE_COUNT; i++) {
        coverage_add((enum raft_rule)i, true, totals.rules[i].taken);
        coverage_add((enum raft_rule)i, false, totals.rules[i].declined);
    }
    cluster_destroy(cluster);
}

static void check_wiped_server_cannot_elect(const struct raft_options *options)
{
    struct cluster *cluster = cluster_with_x_on_s1_and_s2(options);

    wipe_s2_while_s1_is_down(cluster);
    assert_no_leader_is_elected(cluster);

    cluster_start(cluster, 0); /* S1 still has x */
    run(cluster, MANY_TICKS);
    assert_true((role_of(cluster, 0) == RAFT_LEADER) !=
                (role_of(cluster, 2) == RAFT_LEADER));
    /* In basic Raft, a new leader appends no no-op entry, so it can commit
     * older entries only after a client writes in its own term. */
    if (role_of(cluster, 0) == RAFT_LEADER) {
        put_x(cluster, 0);
    } else {
        put_x(cluster, 2);
    }
    run(cluster, 10);
    assert_true(has_x(cluster, 0));
    assert_true(has_x(cluster, 2));
    record_coverage_and_destroy(cluster);
}

TEST(wiped_server_cannot_help_to_elect_a_leader)
{
    check_wiped_server_cannot_elect(&raft_options_default);
}

TEST(wiped_server_cannot_help_to_elect_a_leader_in_basic_raft)
{
    check_wiped_server_cannot_elect(&raft_options_paper);
}

static raft_term tick_until_candidate(struct cluster *cluster,
                                      size_t server_index)
{
    struct raft_status status;

    for (int i = 0; i < MANY_TICKS; i++) {
        cluster_status(cluster, server_index, &status);
        if (status.role == RAFT_CANDIDATE) {
            return status.current_term;
        }
        cluster_tick(cluster, server_index, 1);
    }
    fail_msg("S%zu did not become a candidate", server_index + 1);
    return 0;
}

/* The wiped server's new ID is not in the configuration, so a candidate must
 * ignore its vote. */
TEST(vote_from_a_wiped_server_does_not_count)
{
    struct cluster *cluster = cluster_with_x_on_s1_and_s2(&raft_options_paper);
    raft_term term;

    wipe_s2_while_s1_is_down(cluster);
    term = tick_until_candidate(cluster, 2);

    const struct raft_message vote = {
        .type = RAFT_REQUEST_VOTE_RESULT,
        .from = NEW_ID,
        .to = 3,
        .term = term,
        .request_vote_result = {.vote_granted = true, .asked_term = term}};
    /* The wiped server must also reject a request that is addressed to its old
     * ID. */
    const struct raft_message request = {
        .type = RAFT_REQUEST_VOTE,
        .from = 3,
        .to = 2,
        .term = term,
        .request_vote = {.candidate_id = 3, .asked_term = term}};

    raft_node_receive(cluster->servers[2].node, &vote);
    assert_int_equal(role_of(cluster, 2), RAFT_CANDIDATE);
    cluster->network.sent_count = 0;
    assert_int_equal(raft_node_receive(cluster->servers[1].node, &request),
                     RAFT_EINVALID);
    t_u64_eq(cluster->network.sent_count, 0);
    record_coverage_and_destroy(cluster);
}
