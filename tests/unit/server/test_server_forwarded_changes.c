/* SPDX-License-Identifier: MIT
 *
 * test_server_forwarded_changes.c - tests which outcome a follower reports for
 * a forwarded membership change that fails, and that only it resends one.
 */
#include "tests/unit/server/forwarding_fixture.h"

/* The follower has become the leader, and cannot reach the new server. */
#define changes_submit(server, request) \
    results_add_reason(server, request, REQUEST_UNREACHABLE, "%s", "")
/* forwarding.c, which the fixture includes, uses the same names. */
#define release_slot   release_change_slot
#define send_to_leader send_change_to_leader
#define handle_reply   handle_reply_to_change
/* NOLINTNEXTLINE(bugprone-suspicious-include) */
#include "net/server/membership/forwarded_changes.c"

static void poll_in_term(raft_term term, raft_server_id leader_id)
{
    world.status.current_term = term;
    world.status.leader_id = leader_id;
    world.status.role = leader_id == FOLLOWER ? RAFT_LEADER : RAFT_FOLLOWER;
    forwarded_changes_poll(&follower);
    pass(0);
}

static void add_a_server(void)
{
    const struct request_params params = {
        .type = REQUEST_CHANGE_MEMBERS,
        .forwarding = FORWARD_UNTIL_DEADLINE,
        .until_ns = world.now_ns + TIMEOUT_MS * NS_PER_MS,
        .change = REQUEST_MEMBERS_ADD,
        .members = &(struct request_member){.raft = "h:1"},
        .member_count = 1};

    world.request =
        request_create(follower.request_queue, &params, record_result, NULL);
    t_u64_eq(request_submit(world.request), REQUEST_DONE);
    assert_true(forwarded_changes_submit(
        &follower, request_queue_take_all(follower.request_queue)));
}

static void leader_cannot_reach_the_server(void)
{
    world.message[REPLY_OUTCOME_AT] = REQUEST_UNREACHABLE;
    handle_reply_to_change(&follower, world.message, REPLY_REASON_AT);
    pass(0);
}

FORWARDING_TEST(change_that_only_one_leader_has_seen_fails_without_effect)
{
    add_a_server();
    poll_in_term(1, RAFT_NO_SERVER);
    poll_in_term(2, LEADER);
    poll_in_term(2, LEADER);
    leader_cannot_reach_the_server();
    expect_outcome(REQUEST_UNREACHABLE);
}

FORWARDING_TEST(failure_at_a_second_leader_gives_an_unknown_outcome)
{
    add_a_server();
    poll_in_term(1, LEADER);
    poll_in_term(2, NEXT_LEADER);
    leader_cannot_reach_the_server();
    expect_outcome(REQUEST_UNKNOWN);
}

FORWARDING_TEST(failure_after_the_follower_is_elected_gives_an_unknown_outcome)
{
    add_a_server();
    poll_in_term(1, LEADER);
    poll_in_term(2, FOLLOWER);
    expect_outcome(REQUEST_UNKNOWN);
}

/* A second copy could run after a later change, and undo it. */
FORWARDING_TEST(
    deposed_leader_does_not_pass_on_a_change_that_a_follower_resends)
{
    add_a_server();
    poll_in_term(1, LEADER);
    world.leader_role = RAFT_LEADER;
    handle_change(&leader, FOLLOWER, world.message, world.message_bytes);
    struct request *copy = request_queue_take_all(leader.request_queue);

    world.leader_role = RAFT_FOLLOWER;
    assert_false(forwarded_changes_submit(&leader, copy));
    request_complete(copy,
                     &(struct request_result){.outcome = REQUEST_NOT_LEADER});
    handle_reply_to_change(&follower, world.message, world.message_bytes);
    poll_in_term(2, NEXT_LEADER);
    t_u64_eq(world.to, NEXT_LEADER);
    leader_cannot_reach_the_server();
    expect_outcome(REQUEST_UNKNOWN);
}
