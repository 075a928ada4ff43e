/* SPDX-License-Identifier: MIT
 *
 * test_net_switch.c - tests the sending side of a request that asks a server to
 * leave its cluster and join ours.
 */
#include "tests/t.h"

#include <string.h>

#include "raft/base/bytes.h"
#include "tests/unit/net/net_switch_fixture.h"

/* At once or later; with somebody there to say it, or nobody. */
TEST_AROUND(who_declines_is_not_asked_again, switch_fixture_setup,
            switch_fixture_teardown)
{
    for (int how = 0; how < 3; how++) {
        struct test_peer *b = test_peer_create();

        b->declines = how == 0;
        b->ignores_switch_requests = how == 1;
        test_peer_open(b, OTHER, OTHER_CLUSTER);
        switch_fixture_set_target(OTHER, b->listen, true);
        if (how == 2) {
            UNTIL(b->switch_requested_count > 0);
            net_decline(b->net, SELF + 8);
            assert_false(switch_fixture_peer().declined);
            net_decline(b->net, SELF);
        }
        UNTIL(switch_fixture_peer().declined);
        assert_non_null(
            strstr(switch_fixture.server->log,
                   "belongs to another cluster and refused to join this one"));
        const size_t met = b->hello_count;
        UNTIL(b->hello_count >= met + 2); /* he is still dialled */
        assert_true(switch_fixture_peer().declined &&
                    switch_fixture_peer().foreign);
        assert_non_null(
            strstr(switch_fixture.server->log, "member of another cluster"));
        t_u64_eq(b->switch_requested_count, how == 1 ? 0 : 1);
        t_u64_eq(test_peer_rejected(switch_fixture.server), 0);
        test_peer_close(b);
    }
}

/* Another server at his address, or whoever is there: not meant. */
TEST_AROUND(nobody_else_is_asked, switch_fixture_setup, switch_fixture_teardown)
{
    static const raft_server_id sought[] = {9, 0};

    for (size_t i = 0; i < 2; i++) {
        switch_fixture_set_target(sought[i], switch_fixture.address, true);
        for (int times = 0; times < 2; times++) {
            switch_fixture_accept(NOW);
            UNTIL(mock_peer_closed(&switch_fixture.other));
            t_u64_eq(
                mock_peer_count_frames(&switch_fixture.other, FRAME_HELLO, NOW),
                1);
            t_u64_eq(mock_peer_count_frames(&switch_fixture.other,
                                            FRAME_SWITCH_CLUSTER, NOW),
                     0);
            assert_false(switch_fixture_peer().declined);
            mock_peer_close(&switch_fixture.other);
        }
    }
}

TEST_AROUND(who_is_only_dialled_is_not_asked, switch_fixture_setup,
            switch_fixture_teardown)
{
    switch_fixture_set_target(OTHER, switch_fixture.address, false);
    switch_fixture_accept(NOW);
    UNTIL(mock_peer_closed(&switch_fixture.other));
    t_u64_eq(mock_peer_count_frames(&switch_fixture.other, FRAME_SWITCH_CLUSTER,
                                    NOW),
             0);
    assert_true(switch_fixture_peer().foreign &&
                !switch_fixture_peer().declined);
}

TEST_AROUND(an_older_version_cannot_be_asked, switch_fixture_setup,
            switch_fixture_teardown)
{
    for (unsigned speaks = 1; speaks < NOW; speaks++) {
        switch_fixture_set_target(OTHER, switch_fixture.address, true);
        switch_fixture_accept(speaks);
        UNTIL(switch_fixture_peer().declined);
        UNTIL(mock_peer_closed(&switch_fixture.other));
        t_u64_eq(
            mock_peer_count_frames(&switch_fixture.other, FRAME_HELLO, speaks),
            1);
        t_u64_eq(mock_peer_count_frames(&switch_fixture.other,
                                        FRAME_SWITCH_CLUSTER, NOW),
                 0);
        assert_non_null(
            strstr(switch_fixture.server->log, "member of another cluster"));
        mock_peer_close(&switch_fixture.other);
        switch_fixture_clear_targets();
    }
}

TEST_AROUND(the_question_says_who_asks_whom, switch_fixture_setup,
            switch_fixture_teardown)
{
    switch_fixture_set_target(OTHER, switch_fixture.address, true);
    switch_fixture_expect_request();
    const uint8_t *frame = switch_fixture.other.bytes +
                           switch_fixture.other.count - FRAME_HEADER_BYTES;
    t_u64_eq(get_u16(frame + 4), 3);
    t_u64_eq(frame[6], FRAME_SWITCH_CLUSTER);
    t_u64_eq(get_u64(frame + 8), CLUSTER);
    t_u64_eq(get_u64(frame + 16), SELF);
    t_u64_eq(get_u64(frame + 24), OTHER);
    t_u64_eq(frame_sender_version(get_u64(frame + 32)), FRAME_VERSION);
}

/* Gone, or silent until the deadline: that is no answer. */
TEST_AROUND(without_an_answer_he_is_asked_again, switch_fixture_setup,
            switch_fixture_teardown)
{
    switch_fixture_set_target(OTHER, switch_fixture.address, true);
    switch_fixture_expect_request();
    switch_fixture_expect_retry();
    assert_false(switch_fixture_peer().declined);
    UNTIL(mock_peer_closed(&switch_fixture.other));
    assert_non_null(
        strstr(switch_fixture.server->log, "timed out while connecting"));
    switch_fixture_expect_retry();
    assert_false(switch_fixture_peer().declined);
    t_u64_eq(test_peer_rejected(switch_fixture.server), 0);
}

/* A new HELLO: of our cluster by now, or not, which is no reason to repeat. */
TEST_AROUND(he_may_agree_on_the_same_connection, switch_fixture_setup,
            switch_fixture_teardown)
{
    switch_fixture_set_target(OTHER, switch_fixture.address, true);
    switch_fixture_expect_request();
    const size_t met = switch_fixture.server->hello_count;
    mock_peer_send_hello(&switch_fixture.other, OTHER, OTHER_CLUSTER, SELF);
    UNTIL(switch_fixture.server->hello_count > met);
    assert_false(test_peer_open_to(switch_fixture.server, OTHER));
    mock_peer_send_hello(&switch_fixture.other, OTHER, CLUSTER, SELF);
    UNTIL(test_peer_connected(switch_fixture.server, OTHER));
    test_peer_heartbeat(switch_fixture.server, OTHER, 4, 0);
    UNTIL(mock_peer_count_frames(&switch_fixture.other, RAFT_APPEND_ENTRIES,
                                 NOW) == 1);
    t_u64_eq(mock_peer_count_frames(&switch_fixture.other, FRAME_SWITCH_CLUSTER,
                                    NOW),
             1);
    t_u64_eq(mock_peer_count_frames(&switch_fixture.other, FRAME_HELLO, NOW),
             1);
}

/* He was a member, and is another cluster's: that is no connection of ours. */
TEST_AROUND(a_member_that_left_is_asked_on_a_new_connection,
            switch_fixture_setup, switch_fixture_teardown)
{
    switch_fixture_set_target(OTHER, switch_fixture.address, true);
    UNTIL(mock_peer_accept(&switch_fixture.other, switch_fixture.listen_fd));
    mock_peer_send_hello(&switch_fixture.other, OTHER, CLUSTER, SELF);
    UNTIL(test_peer_connected(switch_fixture.server, OTHER));
    switch_fixture.other.sequence = mock_peer_sequence(NOW);
    mock_peer_send_hello(&switch_fixture.other, OTHER, OTHER_CLUSTER, SELF);
    UNTIL(mock_peer_closed(&switch_fixture.other));
    t_u64_eq(mock_peer_count_frames(&switch_fixture.other, FRAME_SWITCH_CLUSTER,
                                    NOW),
             0);
    assert_false(switch_fixture_peer().declined);
    switch_fixture_expect_retry();
}

/* Unasked, before his HELLO, in another's name, to another, and when he is a
 * member already. Nor does the one who accepted ask. */
TEST_AROUND(an_answer_to_no_question_ends_the_connection, switch_fixture_setup,
            switch_fixture_teardown)
{
    for (int how = 0; how < 6; how++) {
        const uint64_t rejected = test_peer_rejected(switch_fixture.server);

        switch_fixture_set_target(OTHER, switch_fixture.address, true);
        if (how == 0) {
            switch_fixture_expect_request(); /* known by an earlier connection
                                              */
            mock_peer_close(&switch_fixture.other);
            UNTIL(mock_peer_accept(&switch_fixture.other,
                                   switch_fixture.listen_fd));
        } else {
            switch_fixture_expect_request();
        }
        if (how >= 3) {
            mock_peer_send_hello(&switch_fixture.other, OTHER, CLUSTER, SELF);
            UNTIL(test_peer_connected(switch_fixture.server, OTHER));
        }
        mock_peer_send_empty(&switch_fixture.other,
                             how >= 4 ? FRAME_SWITCH_CLUSTER : FRAME_DECLINED,
                             how == 1 ? 9 : OTHER, how == 2 ? 9 : SELF,
                             how == 5 ? OTHER_CLUSTER : CLUSTER);
        UNTIL(mock_peer_closed(&switch_fixture.other));
        t_u64_eq(test_peer_rejected(switch_fixture.server), rejected + 1);
        assert_non_null(strstr(switch_fixture.server->log, "unexpected frame"));
        assert_false(switch_fixture_peer().declined);
        mock_peer_close(&switch_fixture.other);
        switch_fixture_clear_targets();
    }
}
