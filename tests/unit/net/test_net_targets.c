/* SPDX-License-Identifier: MIT
 *
 * test_net_targets.c - tests changes to the list of servers to connect to, and
 * addresses at which an unexpected server responds.
 */
#include "tests/t.h"

#include <stdio.h>
#include <string.h>

#include "tests/unit/net/net_fixture.h"

DEFINE_CLOCK_THAT_SKIPS_PAUSES(net_clock_ns)

enum { CLUSTER = 77, OTHER_CLUSTER = 78 };

NET_TEST(server_dials_every_member_of_its_configuration_except_itself)
{
    struct test_peer *a = test_peer_create();
    struct test_peer *b = test_peer_create();
    struct raft_config config = {.index = 1, .member_count = 2};
    struct net_peer_stats peers[4];

    test_peer_open(a, 1, CLUSTER);
    test_peer_open(b, 2, CLUSTER);
    config.members[0].id = 1;
    config.members[1].id = 2;
    memcpy(config.members[0].address, a->listen, sizeof(a->listen));
    memcpy(config.members[1].address, b->listen, sizeof(b->listen));
    test_peer_configure(a, &config);
    UNTIL(test_peer_connected(a, 2));
    t_u64_eq(test_peer_peers(a->net, peers, 4), 1);
    t_u64_eq(peers[0].server_id, 2);
    assert_string_equal(peers[0].address, b->listen);
    config.member_count = 1;
    test_peer_configure(a, &config);
    t_u64_eq(test_peer_peers(a->net, peers, 4), 0);
    test_peer_heartbeat(a, 2, 1, 0);
    t_u64_eq(test_peer_dropped(a), 1);
}

/* The transport frees a removed peer only at the next poll. Until then, that
 * peer must not count toward the limit on the number of peers. */
NET_TEST(peer_list_can_be_replaced_many_times_between_two_polls)
{
    struct test_peer *a = test_peer_create();
    struct test_peer *b = test_peer_create();
    struct net_peer_stats peers[60];
    struct net_target targets[40] = {{0}};

    test_peer_open(a, 1, CLUSTER);
    test_peer_open(b, 2, CLUSTER);
    for (unsigned round = 0; round < 3; round++) {
        for (unsigned i = 0; i < 40; i++) {
            targets[i].server_id = 100 + i;
            snprintf(targets[i].address, sizeof(targets[i].address),
                     "127.0.0.1:%u", 1 + round * 40 + i);
        }
        net_set_targets(a->net, targets, 40);
    }
    t_u64_eq(test_peer_peers(a->net, peers, 60), 40);
    t_u64_eq(peers[39].server_id, 139);
    test_peer_dial(a, b, NULL, true);
    assert_null(strstr(a->all_logs, "not connecting to"));
    UNTIL(test_peer_connected(a, 2));
}

/* Before a server bootstraps a cluster, it waits until its connections to the
 * other servers are open. It must therefore know about them while it has no
 * cluster. */
NET_TEST(uninitialized_server_reports_which_connections_are_open)
{
    static const uint64_t clusters[] = {0, CLUSTER};
    struct test_peer *a = test_peer_create_open(1, 0);
    struct test_peer *b = test_peer_create();

    for (size_t i = 0; i < 2; i++) {
        test_peer_open(b, 2, clusters[i]);
        test_peer_dial(a, b, NULL, false);
        UNTIL(test_peer_open_to(a, 2));
        assert_false(test_peer_connected(a, 2));
        test_peer_close(b);
        UNTIL(!test_peer_open_to(a, 2));
    }
    test_peer_open(b, 22, OTHER_CLUSTER); /* not the expected ID */
    test_peer_dial_address(a, 2, b->listen);
    UNTIL(a->hello_received.server_id == 22);
    assert_false(test_peer_open_to(a, 2) || test_peer_open_to(a, 22));
}

static void move_to(struct test_peer *test_peer, const char *listen)
{
    snprintf(test_peer->listen, sizeof(test_peer->listen), "%s", listen);
}

/* Server 3 dials both other servers. Server 2 first runs at server 1's address,
 * and then moves to its own. Afterwards server 3 must connect to both, although
 * it once saw server 2 at the wrong address. */
NET_TEST(peer_first_seen_at_a_wrong_address_can_connect_at_the_right_address)
{
    struct test_peer *a = test_peer_create();
    struct test_peer *b = test_peer_create();
    struct test_peer *c = test_peer_create_open(3, CLUSTER);

    for (raft_server_id expected_id = 0; expected_id <= 1; expected_id++) {
        struct net_target targets[2] = {{.server_id = expected_id},
                                        {.server_id = 2}};
        /* Open both at once, so that the system gives them different ports. */
        test_peer_open(a, 1, CLUSTER);
        move_to(b, "");
        test_peer_open(b, 2, CLUSTER);
        test_peer_close(a);
        a->hello_count = 0;
        memcpy(targets[0].address, a->listen, sizeof(a->listen));
        memcpy(targets[1].address, b->listen, sizeof(b->listen));
        test_peer_close(b);
        move_to(b, a->listen);
        test_peer_open(b, 2, CLUSTER);
        const size_t hellos = c->hello_count;
        net_set_targets(c->net, targets, 2);
        UNTIL(c->hello_count > hellos);
        test_peer_close(b);
        move_to(b, targets[1].address);
        test_peer_open(b, 2, CLUSTER);
        UNTIL(test_peer_connected(c, 2));
        test_peer_open(a, 1, CLUSTER);
        UNTIL(test_peer_connected(c, 1));
        net_set_targets(c->net, NULL, 0);
        test_peer_close(a);
        test_peer_close(b);
    }
}

/* net_redial() checks which server runs at an address now. It sets
 * awaiting_hello to show that responder_id is out of date until a new HELLO
 * arrives. */
NET_TEST(redialed_peer_is_reported_as_pending_until_a_hello_arrives)
{
    struct test_peer *a = test_peer_create_open(1, CLUSTER);
    struct test_peer *b = test_peer_create_open(2, CLUSTER);
    struct net_peer_stats peer;

    test_peer_dial(a, b, NULL, true);
    UNTIL(test_peer_connected(a, 2));
    assert_false(net_redial(a->net, 2)); /* already connected */
    assert_false(net_redial(a->net, 3)); /* not a target */
    test_peer_close(b);
    UNTIL(!test_peer_open_to(a, 2));
    t_u64_eq(test_peer_peers(a->net, &peer, 1), 1);
    assert_false(peer.awaiting_hello);
    assert_true(net_redial(a->net, 2));
    t_u64_eq(test_peer_peers(a->net, &peer, 1), 1);
    assert_true(peer.awaiting_hello);
    t_u64_eq(peer.responder_id, 2);
    test_peer_open(b, 22, CLUSTER);
    UNTIL(test_peer_peers(a->net, &peer, 1) == 1 && !peer.awaiting_hello);
    t_u64_eq(peer.responder_id, 22);
    assert_false(peer.open);
    test_peer_close(b);
    assert_true(net_redial(a->net, 2));
    test_peer_open(b, 2, CLUSTER);
    UNTIL(test_peer_connected(a, 2));
    t_u64_eq(test_peer_peers(a->net, &peer, 1), 1);
    assert_false(peer.awaiting_hello);
}

/* Without this report, a server that is about to bootstrap a cluster would wait
 * forever for another server to appear at that address. */
NET_TEST(peer_status_shows_that_an_address_leads_back_to_the_server_itself)
{
    struct test_peer *a = test_peer_create_open(1, CLUSTER);
    struct test_peer *b = test_peer_create_open(2, CLUSTER);
    struct net_peer_stats peer;

    test_peer_dial_address(a, 0, a->listen);
    UNTIL(test_peer_peers(a->net, &peer, 1) == 1 && peer.responder_id == 1);
    assert_false(peer.open);
    test_peer_dial(a, b, NULL, true);
    UNTIL(test_peer_peers(a->net, &peer, 1) == 1 && peer.responder_id == 2);
}
