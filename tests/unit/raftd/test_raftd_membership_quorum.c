/* SPDX-License-Identifier: MIT
 *
 * test_raftd_membership_quorum.c - tests that a leader rejects a membership
 * change if the responsive servers would not be a majority of C_new (section
 * 6).
 */
#include "tests/t.h"

#include <string.h>

#include "tests/unit/net/net_fixture.h"
#include "tests/unit/raftd/session_fixture.h"
#include "tests/unit/storage/storage_temp_dir.h"

TEST_PEER_TIME(net_clock_ns)

enum { CLUSTER = 77, AWAY = 2, HEARD = 3 };

static struct test_peer *self, *away;
static struct session_request asked;

/* Server 1 leads, and may change the members: an entry of its term is
 * committed. It hears server 3, and no longer server 2. */
static int set_up(void **state)
{
    const int result = temp_dir_create(state);
    const struct temp_dir *temp_dir = *state;
    struct server *server = &session_fixture.raftd.server;
    struct raft_message stored = {
        .type = RAFT_APPEND_ENTRIES_RESULT,
        .from = OTHER,
        .to = 1,
        .append_entries_result = {.success = true, .match_index = 1}};
    raft_index first_index;

    (void)session_set_up(state);
    *state = (void *)temp_dir;
    assert_int_equal(node_fixture_propose(&session_fixture.node_fixture, 1,
                                          &first_index, &stored.term),
                     RAFT_OK);
    assert_int_equal(node_fixture_persist(&session_fixture.node_fixture),
                     RAFT_OK);
    assert_int_equal(raft_node_receive(server->node, &stored), RAFT_OK);
    server->storage = temp_dir_open(temp_dir->path);
    self = test_peer_create_open(1, CLUSTER);
    away = test_peer_create_open(AWAY, CLUSTER);
    test_peer_dial(self, away, test_peer_create_open(HEARD, CLUSTER), true);
    UNTIL(test_peer_connected(self, AWAY) && test_peer_connected(self, HEARD));
    test_peer_close(away);
    UNTIL(!test_peer_connected(self, AWAY));
    server->net = self->net;
    return result;
}

static int tear_down(void **state)
{
    storage_close(session_fixture.raftd.server.storage);
    return session_tear_down(state) + temp_dir_remove(state);
}

static void ask(enum request_change_kind change,
                const struct request_member *members, size_t count, bool force)
{
    asked.request = (struct request_params){.type = REQUEST_CHANGE_MEMBERS,
                                            .change = change,
                                            .members = members,
                                            .member_count = count,
                                            .force = force};
    changes_submit(&session_fixture.raftd.server,
                   session_begin_request(&asked));
}

static void is_begun(void)
{
    struct changes *const c = &session_fixture.raftd.server.changes;
    struct raft_status status;

    assert_true(c->request != NULL && c->submitted);
    raft_node_status(session_fixture.node_fixture.node, &status);
    assert_true(status.changing);
    changes_on_finished(&session_fixture.raftd.server, c->wanted.change_id,
                        RAFT_CHANGE_DONE);
    session_end_write(&asked);
    assert_int_equal(asked.answer.outcome, REQUEST_DONE);
}

/* Not at once: the server that is away may start again just now. */
static void is_refused(const char *why)
{
    struct changes *const c = &session_fixture.raftd.server.changes;
    struct raft_status status;

    assert_true(c->request != NULL && !c->submitted);
    c->quorum_deadline_ns = 0;
    changes_poll(&session_fixture.raftd.server);
    assert_null(c->request);
    session_end_write(&asked);
    assert_int_equal(asked.answer.outcome, REQUEST_CONFLICT);
    assert_string_equal(asked.answer.reason, why);
    raft_node_status(session_fixture.node_fixture.node, &status);
    assert_false(status.changing);
}

#define REFUSED                                                                \
    "not heard: the leader cannot reach party. After the change, only 1 of 2 " \
    "members "                                                                 \
    "would be up, but writes need 2: nothing was changed. ?force forces it, "  \
    "but writes then fail until a majority is up"

static const struct request_member one = {.id = 1}, two = {.id = AWAY},
                                   three = {.id = HEARD};

TEST_AROUND(nobody_is_taken_out_who_is_needed, set_up, tear_down)
{
    ask(REQUEST_MEMBERS_REMOVE, &three, 1, false);
    is_refused(REFUSED);
}

TEST_AROUND(a_leader_that_is_needed_stays, set_up, tear_down)
{
    ask(REQUEST_MEMBERS_REMOVE, &one, 1, false);
    is_refused(REFUSED);
}

TEST_AROUND(a_list_without_a_majority_is_refused, set_up, tear_down)
{
    const struct request_member left[] = {one, two};

    ask(REQUEST_MEMBERS_SET, left, T_COUNT(left), false);
    is_refused(REFUSED);
}

TEST_AROUND(who_is_away_can_be_taken_out, set_up, tear_down)
{
    ask(REQUEST_MEMBERS_REMOVE, &two, 1, false);
    is_begun();
}

TEST_AROUND(a_change_waits_for_a_server_that_starts_again, set_up, tear_down)
{
    ask(REQUEST_MEMBERS_REMOVE, &three, 1, false);
    session_fixture.raftd.server.changes.quorum_deadline_ns = UINT64_MAX;
    test_peer_open(away, AWAY, CLUSTER);
    UNTIL(test_peer_connected(self, AWAY));
    changes_poll(&session_fixture.raftd.server);
    is_begun();
}

TEST_AROUND(an_operator_can_force_it, set_up, tear_down)
{
    ask(REQUEST_MEMBERS_REMOVE, &three, 1, true);
    is_begun();
}
