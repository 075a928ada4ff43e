/* SPDX-License-Identifier: MIT
 *
 * test_raftd_bootstrap.c - tests which server in --peers bootstraps the
 * cluster. All servers must pick the same one, regardless of the list's order
 * and spelling.
 */
#include "tests/t.h"

#include <string.h>
#include <unistd.h>

#include "cmd/raftd/raftd.h"
#include "tests/unit/net/net_fixture.h"

enum { SELF = 1, OTHER = 2, CLUSTER = 77 };

static struct server server;
static struct server_options options;
static char why[256];

/* A blank server with two --peers: itself and this address. */
static struct test_peer *given_peers(size_t self_peer_index, const char *other)
{
    struct test_peer *self = test_peer_create_open(SELF, 0);

    options = (struct server_options){.peer_count = 2,
                                      .self_peer_index = self_peer_index,
                                      .advice = &raftd_advice};
    strcpy(options.peers[self_peer_index], "own:1");
    strcpy(options.peers[1 - self_peer_index], other);
    server = (struct server){.options = &options, .net = self->net};
    test_peer_dial_address(self, 0, other);
    return self;
}

static const char *waits_for(void)
{
    bootstrap_wait_reason(&server, why, sizeof(why));
    return why;
}

static void announce(struct test_peer *test_peer, const char *address)
{
    const struct net_hello *hello;

    net_set_addresses(test_peer->net, address, "");
    do {
        test_peer_poll_all();
        hello = net_hello_of(server.net, OTHER);
    } while (hello == NULL || strcmp(hello->raft_address, address) != 0);
}

NET_TEST(the_first_address_that_is_announced_founds)
{
    static const struct {
        const char *own, *other;
        bool founds;
    } rows[] = {{"a:1", "b:1", true},
                {"b:1", "a:1", false},
                {"127.0.0.1:7", "localhost:6", true},
                {"a:1", "a:1", false}}; /* or both would */
    struct test_peer *other = test_peer_create_open(OTHER, 0);

    for (size_t self_peer_index = 0; self_peer_index < 2; self_peer_index++) {
        const struct test_peer *self =
            given_peers(self_peer_index, other->listen);

        assert_string_equal(strstr(waits_for(), " is not up yet"),
                            " is not up yet");
        UNTIL(test_peer_open_to(self, OTHER));
        for (size_t i = 0; i < T_COUNT(rows); i++) {
            strcpy(server.raft_advertise, rows[i].own);
            announce(other, rows[i].other);
            assert_int_equal(*waits_for() == '\0', rows[i].founds);
        }
        assert_non_null(strstr(why, other->listen)); /* as it is listed */
        test_peer_close((struct test_peer *)self);
    }
}

/* It may belong to the cluster that this server was in before it was wiped. */
NET_TEST(nobody_founds_beside_a_cluster)
{
    const struct test_peer *other = test_peer_create_open(OTHER, CLUSTER);
    const struct test_peer *self = given_peers(0, other->listen);

    strcpy(server.raft_advertise, "0:1"); /* before all others */
    UNTIL(test_peer_open_to(self, OTHER));
    assert_non_null(strstr(waits_for(), "already belongs to a cluster"));
}

/* Versions up to 4 found if they are the first of their own list. */
NET_TEST(nobody_founds_beside_an_older_version)
{
    char address[RAFT_MAX_ADDRESS_BYTES];
    const int listen_fd = mock_peer_listen(address);
    const struct test_peer *self = given_peers(0, address);
    struct mock_peer old;

    strcpy(server.raft_advertise, "0:1");
    UNTIL(mock_peer_accept(&old, listen_fd));
    old.sequence = mock_peer_sequence(NET_BOOTSTRAP_VERSION - 1);
    mock_peer_send_hello(&old, OTHER, 0, SELF);
    UNTIL(test_peer_open_to(self, OTHER));
    assert_non_null(strstr(
        waits_for(), " runs an older version and has not created the cluster. "
                     "Upgrade that server, or make it create the cluster by "
                     "listing its address first in its peer list"));
    mock_peer_close(&old);
    close(listen_fd);
}

/* The founder may call itself by a name where this list has a number. */
NET_TEST(who_answers_at_a_listed_address_is_listed)
{
    const struct test_peer *other = test_peer_create_open(OTHER, CLUSTER);
    const struct test_peer *self = given_peers(1, other->listen);
    struct net_hello by = {.server_id = OTHER, .raft_address = "a.name:1"};

    assert_false(bootstrap_is_listed_peer(&server, &by));
    UNTIL(test_peer_open_to(self, OTHER));
    assert_true(bootstrap_is_listed_peer(&server, &by));
    by.server_id++;
    assert_false(bootstrap_is_listed_peer(&server, &by));
    strcpy(by.raft_address, "own:1"); /* somebody else in our place */
    assert_false(bootstrap_is_listed_peer(&server, &by));
}
