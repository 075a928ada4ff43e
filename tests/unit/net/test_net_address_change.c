/* SPDX-License-Identifier: MIT
 *
 * test_net_address_change.c - tests how the transport finds members that
 * restarted at a different address than the configuration lists.
 */
#include "tests/t.h"

#include <stdio.h>
#include <string.h>

#include "tests/unit/net/net_fixture.h"

TEST_PEER_TIME(net_clock_ns)

enum { CLUSTER = 77, OTHER_CLUSTER = 78 };

static const char nowhere[] = "127.0.0.1:1";

static void add(struct raft_config *config, raft_server_id id,
                const char *address)
{
    struct raft_member *member = &config->members[config->member_count++];

    *member = (struct raft_member){.id = id, .in_old = true};
    snprintf(member->address, sizeof(member->address), "%s", address);
}

static void configure(struct test_peer *test_peer,
                      const struct raft_config *config)
{
    const struct raft_transport transport = net_transport(test_peer->net);

    transport.configure(transport.self, config);
}

static struct net_peer_stats peer_of(const struct test_peer *test_peer)
{
    struct net_peer_stats peer = {0};

    assert_true(test_peer_peers(test_peer->net, &peer, 1) > 0);
    return peer;
}

/* Only the one that moved knows where the other is: that is enough. */
NET_TEST(a_member_is_found_where_it_says_it_is)
{
    struct test_peer *stays = test_peer_create_open(1, CLUSTER);
    struct test_peer *moves = test_peer_create_open(2, CLUSTER);
    struct raft_config config = {0};

    add(&config, 1, stays->listen);
    add(&config, 2, nowhere);
    configure(stays, &config);
    configure(moves, &config);
    UNTIL(test_peer_connected(stays, 2) && test_peer_connected(moves, 1));
    assert_string_equal(peer_of(stays).address, nowhere);
    assert_string_equal(peer_of(stays).moved_to, moves->listen);
    assert_string_equal(peer_of(moves).moved_to, "");

    /* The log has the new address: the connection stays. */
    const size_t greetings = moves->hello_count;
    strcpy(config.members[1].address, moves->listen);
    configure(stays, &config);
    assert_true(test_peer_connected(stays, 2));
    assert_string_equal(peer_of(stays).moved_to, "");
    t_u64_eq(moves->hello_count, greetings);
}

/* Each was started at the address that the other had. */
NET_TEST(when_all_have_moved_hints_say_where)
{
    struct test_peer *a = test_peer_create_open(1, CLUSTER);
    struct test_peer *b = test_peer_create_open(2, CLUSTER);
    struct raft_config config = {0};

    add(&config, 1, b->listen);
    add(&config, 2, a->listen);
    net_add_hint(a->net, a->listen);
    net_add_hint(a->net, b->listen);
    net_add_hint(b->net, a->listen);
    net_add_hint(b->net, b->listen);
    configure(a, &config);
    configure(b, &config);
    UNTIL(test_peer_connected(a, 2) && test_peer_connected(b, 1));
}

/* The configuration may have a name, and the server announces a number. It is
 * found by its name when it comes back, however long it was away. */
NET_TEST(who_comes_back_to_its_old_address_has_not_moved)
{
    struct test_peer *stays = test_peer_create_open(1, CLUSTER);
    struct test_peer *comes = test_peer_create_open(2, CLUSTER);
    struct raft_config config = {0};
    unsigned host[4], port;
    char other_name[RAFT_MAX_ADDRESS_BYTES];

    assert_int_equal(sscanf(comes->listen, "%u.%u.%u.%u:%u", &host[0], &host[1],
                            &host[2], &host[3], &port),
                     5);
    snprintf(other_name, sizeof(other_name), "%u.%u.%u:%u", host[0], host[1],
             256 * host[2] + host[3], port);
    add(&config, 1, stays->listen);
    add(&config, 2, other_name);
    for (unsigned times = 0; times < 2; times++) {
        test_peer_close(comes);
        configure(stays, &config);
        UNTIL(strstr(stays->log, "unreachable") != NULL);
        test_peer_open(comes, 2, CLUSTER);
        configure(comes, &config);
        UNTIL(test_peer_connected(stays, 2) && test_peer_connected(comes, 1));
        assert_string_equal(peer_of(stays).moved_to, "");
    }
}

/* Another server at a hint is not taken for a new one at the old address. */
NET_TEST(who_answers_at_a_hint_says_nothing_of_the_old_address)
{
    struct test_peer *a = test_peer_create_open(1, CLUSTER);
    struct test_peer *c = test_peer_create_open(3, CLUSTER);
    struct raft_config config = {0};

    add(&config, 2, nowhere);
    add(&config, 1, "127.0.0.1:2"); /* it has moved itself */
    net_add_hint(a->net, c->listen);
    configure(a, &config);
    UNTIL(strstr(c->all_logs, "tried to reach server") != NULL);
    const uint64_t dialled = test_peer_rejected(c);
    UNTIL(test_peer_rejected(c) > dialled);
    t_u64_eq(peer_of(a).responder_id, RAFT_NO_SERVER);
    assert_null(strstr(a->all_logs, "the expected id"));
}

/* The configuration may have a name, and the server announces a number. */
NET_TEST(a_server_sees_whether_its_old_address_leads_to_it)
{
    struct test_peer *a = test_peer_create_open(1, CLUSTER);
    struct raft_config config = {0};

    add(&config, 1, a->listen);
    net_set_addresses(a->net, nowhere, "127.0.0.1:80");
    configure(a, &config);
    UNTIL(peer_of(a).responder_id == 1);
}

NET_TEST(hints_are_for_those_that_have_moved)
{
    struct test_peer *a = test_peer_create_open(1, CLUSTER);
    struct test_peer *b = test_peer_create_open(2, CLUSTER);
    struct test_peer *c = test_peer_create_open(3, CLUSTER);
    struct raft_config config = {0};

    add(&config, 1, a->listen);
    add(&config, 2, c->listen);
    net_add_hint(a->net, b->listen);
    configure(a, &config);
    UNTIL(test_peer_rejected(c) >= 4);
    t_u64_eq(b->hello_count, 0);
}

/* A server in the place of another one is told, if another cluster looks for
 * that one. */
NET_TEST(a_server_hears_who_looks_for_its_predecessor)
{
    struct test_peer *mine = test_peer_create_open(1, CLUSTER);
    struct test_peer *new_one = test_peer_create_open(3, OTHER_CLUSTER);
    struct test_peer *blank = test_peer_create_open(4, 0);
    struct test_peer *wiped = test_peer_create_open(5, CLUSTER);

    test_peer_dial_address(mine, 2, new_one->listen);
    UNTIL(new_one->expected_count > 0);
    t_u64_eq(new_one->expected_by.server_id, 1);
    t_u64_eq(new_one->expected_by.cluster_id, CLUSTER);
    test_peer_dial_address(mine, 2, blank->listen);
    UNTIL(blank->expected_count > 0);
    test_peer_dial_address(mine, 2, wiped->listen);
    UNTIL(test_peer_rejected(wiped) > 0);
    t_u64_eq(wiped->expected_count, 0); /* one cluster */
    test_peer_dial_address(mine, 0, new_one->listen);
    const size_t sought = new_one->expected_count;
    const size_t greetings = new_one->hello_count;
    UNTIL(new_one->hello_count > greetings);
    t_u64_eq(new_one->expected_count, sought); /* it only asks who is there */
}
