/* SPDX-License-Identifier: MIT
 *
 * test_raftd_process_pause.c - tests how a server that was paused accounts for
 * the elapsed time when it handles its queued messages.
 */
#include "cmd/raftd/raftd.h"
#include "tests/t.h"
#include "tests/unit/common/log_capture.h"
#include "tests/unit/core/node_fixture.h"

enum { STOOD_STILL_MS = 250 };

static struct server server;
static struct server_options options;
static struct node_fixture node_fixture;

/* Server 1 follows 2 in term 1, and has not run for a while. */
static uint64_t given_a_stop(void)
{
    options.election_ms_max = 1000;
    node_fixture_create(&node_fixture, &raft_options_default);
    node_fixture_start(&node_fixture, 3);
    server = (struct server){.options = &options, .node = node_fixture.node};
    server.ticked_until_ns = net_clock_ns() - STOOD_STILL_MS * NS_PER_MS;
    return server.ticked_until_ns;
}

static const struct raft_message heartbeat = {
    .type = RAFT_APPEND_ENTRIES,
    .from = 2,
    .to = 1,
    .term = 1,
    .append_entries = {.leader_id = 2}};

/*
 * With its answer a follower promises a leader not to vote for a while. Time
 * that passed before must not be taken off that promise: the leader would
 * read under a lease while another is elected.
 */
TEST(d64_ls1_promise_counts_from_when_a_request_is_handled)
{
    const uint64_t before = given_a_stop();
    struct raft_status status;

    server_on_message(&server, &heartbeat);
    raft_node_status(node_fixture.node, &status);
    t_u64_eq(status.leader_id, 2);
    t_u64_eq(status.leader_contact_ticks, 0);
    assert_true(server.ticked_until_ns - before >=
                (STOOD_STILL_MS - 10) * NS_PER_MS);
    node_fixture_destroy(&node_fixture);
}

/* An answer that is here already makes nobody silent. */
TEST(d62_cq1_answers_count_before_time_does)
{
    const uint64_t before = given_a_stop();
    const struct raft_message answer = {
        .type = RAFT_APPEND_ENTRIES_RESULT, .from = 2, .to = 1, .term = 1};

    server_on_message(&server, &answer);
    t_u64_eq(server.ticked_until_ns, before);
    node_fixture_destroy(&node_fixture);
}

TEST(a_long_pause_is_told)
{
    (void)given_a_stop();
    server.ticked_until_ns -= 60 * NS_PER_S;
    log_capture_start();
    server_on_message(&server, &heartbeat);
    assert_logged("this process was paused or overloaded for longer than an "
                  "election timeout\" ms=60");
    node_fixture_destroy(&node_fixture);
}
