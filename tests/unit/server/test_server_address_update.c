/* SPDX-License-Identifier: MIT
 *
 * test_server_address_update.c - tests the new member list that a server
 * builds when members restart at different addresses, and that it would propose
 * as the leader. The list must never contain an address twice.
 */
#include "tests/t.h"

#include <string.h>

#include "net/server/server.h"
#include "tests/unit/core/node_fixture.h"
#include "tests/unit/net/net_fixture.h"

DEFINE_CLOCK_THAT_SKIPS_PAUSES(net_clock_ns)

enum { CLUSTER = 77, COUNT = 3 };

static const char unused_address[] = "127.0.0.1:1";

static struct node_fixture node_fixture;
static struct server server;
static struct test_peer *peers[COUNT];

static void configure(struct test_peer *test_peer)
{
    test_peer_configure(test_peer, raft_node_config(node_fixture.node));
}

/* Starts server 1 with a configuration that lists servers 1, 2 and 3 at the
 * given addresses, which may be wrong. The true address of server N is peers[N
 * - 1]->listen. */
static void given_listed_addresses(const char *first, const char *second,
                                   const char *third)
{
    const char *const listed[COUNT] = {first, second, third};
    struct raft_config config = {.member_count = COUNT};

    for (size_t i = 0; i < COUNT; i++) {
        config.members[i].id = i + 1;
        config.members[i].in_old = true;
        strcpy(config.members[i].address, listed[i]);
    }
    node_fixture_create(&node_fixture, &raft_options_default);
    assert_int_equal(
        raft_node_start(node_fixture.node,
                        &(struct raft_start){.initial_config = &config}),
        RAFT_OK);
    server = (struct server){.node = node_fixture.node, .net = peers[0]->net};
    strcpy(server.raft_advertise, peers[0]->listen);
}

static int set_up(void **state)
{
    (void)state;
    for (size_t i = 0; i < COUNT; i++) {
        peers[i] = test_peer_create_open(i + 1, CLUSTER);
    }
    return 0;
}

static int tear_down(void **state)
{
    node_fixture_destroy(&node_fixture);
    return test_peer_teardown(state);
}

#define ADDRESS_TEST(name) TEST_AROUND(name, set_up, tear_down)

/* Returns the member list that server 1 would propose, and asserts that it has
 * no duplicate address. */
static struct raft_change build_update(void)
{
    struct raft_change wanted = {0};

    (void)address_update_build(&server, &wanted);
    t_u64_eq(wanted.member_count, COUNT);
    for (size_t i = 0; i < COUNT; i++) {
        for (size_t j = 0; j < i; j++) {
            assert_string_not_equal(wanted.members[i].address,
                                    wanted.members[j].address);
        }
    }
    return wanted;
}

static bool is_corrected(void)
{
    const struct raft_change wanted = build_update();

    for (size_t i = 0; i < COUNT; i++) {
        if (strcmp(wanted.members[i].address, peers[i]->listen) != 0) {
            return false;
        }
    }
    return true;
}

static void await_all_corrected(void)
{
    for (size_t i = 0; i < COUNT; i++) {
        configure(peers[i]);
    }
    UNTIL(is_corrected());
}

ADDRESS_TEST(new_member_list_is_correct_after_two_peers_swap_addresses)
{
    given_listed_addresses(peers[0]->listen, peers[2]->listen,
                           peers[1]->listen);
    await_all_corrected();
}

/* Server 1 now listens at the listed address of server 2, so dialing server 2
 * only reaches itself. It must discover that server 2 has moved to the old
 * address of server 1. */
ADDRESS_TEST(new_member_list_is_correct_after_swapping_addresses_with_a_peer)
{
    struct net_peer_stats peer;

    given_listed_addresses(peers[1]->listen, peers[0]->listen,
                           peers[2]->listen);
    await_all_corrected();
    for (size_t i = 0; net_peer_at(server.net, i, &peer); i++) {
        assert_string_equal(peer.moved_to, "");
    }
}

/*
 * The addresses are rotated, and server 1 now has the listed address of server
 * 3. It cannot dial server 3, so it must rely on the address that server 3
 * advertises.
 */
ADDRESS_TEST(new_member_list_is_correct_after_all_members_rotate_addresses)
{
    given_listed_addresses(peers[1]->listen, peers[2]->listen,
                           peers[0]->listen);
    await_all_corrected();
    assert_false(test_peer_connected(peers[0], 3));
}

/* Server 1 dials the listed address of server 2, and server 3 responds. Server
 * 3 is a member too, so this does not mean that a new server has replaced
 * server 2. */
ADDRESS_TEST(member_is_not_treated_as_replaced_if_a_peer_takes_its_address)
{
    struct net_peer_stats peer = {0};

    given_listed_addresses(peers[0]->listen, peers[2]->listen,
                           peers[1]->listen);
    configure(peers[0]);
    UNTIL(net_peer_at(server.net, 0, &peer) && peer.responder_id == 3);
    t_u64_eq(peer.server_id, 2);
    assert_false(target_config_is_replaced(
        &server, &raft_node_config(server.node)->members[1]));
}

/* Server 3 is down, and server 2 now listens at the listed address of server 3.
 * Recording that would list the address twice, so only the address of server 1
 * can be corrected. */
ADDRESS_TEST(address_is_not_updated_if_two_members_would_then_share_it)
{
    struct raft_change wanted;

    test_peer_close(peers[2]);
    given_listed_addresses(unused_address, "127.0.0.1:2", peers[1]->listen);
    net_add_hint(peers[1]->net, peers[0]->listen);
    configure(peers[0]);
    configure(peers[1]);
    UNTIL(test_peer_connected(peers[0], 2));
    UNTIL(strcmp(build_update().members[0].address, peers[0]->listen) == 0);
    wanted = build_update();
    assert_string_equal(wanted.members[1].address, "127.0.0.1:2");
    assert_string_equal(wanted.members[2].address, peers[1]->listen);
}

/* Server 2 has left the cluster but kept its ID, so its new address must not
 * enter the configuration. */
ADDRESS_TEST(address_of_a_server_that_left_the_cluster_is_not_updated)
{
    static const char old[] = "127.0.0.1:2";

    test_peer_close(peers[1]);
    test_peer_open(peers[1], 2, 0);
    given_listed_addresses(unused_address, old, peers[2]->listen);
    net_add_hint(peers[0]->net, peers[1]->listen);
    configure(peers[0]);
    UNTIL(test_peer_open_to(peers[0], 2));
    assert_false(test_peer_connected(peers[0], 2));
    assert_string_equal(build_update().members[1].address, old);
}

ADDRESS_TEST(no_update_is_needed_if_all_member_addresses_are_correct)
{
    struct raft_change wanted = {0};

    given_listed_addresses(peers[0]->listen, peers[1]->listen,
                           peers[2]->listen);
    await_all_corrected();
    UNTIL(test_peer_connected(peers[0], 2) && test_peer_connected(peers[0], 3));
    assert_false(address_update_build(&server, &wanted));
}
