/* SPDX-License-Identifier: MIT
 *
 * test_net_rejected.c - tests peers that keep reconnecting after being
 * rejected: how often they retry, how often that is logged, and that members
 * are not disturbed.
 */
#include "tests/t.h"

#include <string.h>
#include <unistd.h>

#include "tests/unit/net/net_fixture.h"

TEST_PEER_TIME(net_clock_ns)

enum { CLUSTER = 77 };

static size_t count_of(const char *text, const char *what)
{
    size_t count = 0;

    for (const char *at = strstr(text, what); at != NULL;
         at = strstr(at + 1, what)) {
        count++;
    }
    return count;
}

/* One data directory, copied, and two processes: one id, two addresses. The
 * first stays, undisturbed; when it ends, the other gets in. */
NET_TEST(of_two_processes_with_one_id_the_first_stays)
{
    struct test_peer *a = test_peer_create_open(1, CLUSTER);
    struct test_peer *first = test_peer_create_open(2, CLUSTER);
    struct test_peer *second = test_peer_create_open(2, CLUSTER);

    test_peer_connect_both(a, first);
    const size_t met = a->hello_count;
    for (raft_server_id sought = 0; sought <= 1; sought++) {
        const uint64_t rejected = test_peer_rejected(a);

        test_peer_dial_address(second, sought, a->listen);
        UNTIL(test_peer_rejected(a) >= rejected + 4);
        UNTIL(count_of(second->all_logs,
                       "reports that this server's id is already in use"));
    }
    t_u64_eq(count_of(a->all_logs, "two processes use server id"), 1);
    assert_non_null(strstr(a->all_logs, first->listen));
    assert_non_null(strstr(a->all_logs, second->listen));
    t_u64_eq(a->log_count, 2); /* connected, and that */
    t_u64_eq(second->log_count, 1);
    t_u64_eq(a->hello_count, met);
    assert_string_equal(net_hello_of(a->net, 2)->raft_address, first->listen);
    assert_null(strstr(first->all_logs, "lost"));
    test_peer_heartbeat(first, 1, 8, 0);
    UNTIL(a->received_count == 1);
    test_peer_close(first);
    UNTIL(test_peer_connected(second, 1));
}

/* A member is not kept out by an outsider who took its id, nor by its own
 * earlier connection once that has fallen silent. */
NET_TEST(only_a_living_member_keeps_its_double_out)
{
    struct test_peer *a = test_peer_create_open(1, CLUSTER);
    struct test_peer *b = test_peer_create_open(2, CLUSTER);
    struct mock_peer others[2];

    for (size_t i = 0; i < 2; i++) {
        mock_peer_connect(&others[i], a);
        mock_peer_send_hello(&others[i], 2, i == 0 ? 0 : CLUSTER, 1);
        UNTIL(mock_peer_got_hello(&others[i], NULL));
        test_peer_dial(b, a, NULL, true);
        UNTIL(test_peer_connected(b, 1)); /* the second one says nothing */
        UNTIL(mock_peer_closed(&others[i]));
        assert_int_equal(
            count_of(b->all_logs, "this server's id is already in use") > 0,
            i > 0);
        test_peer_dial(b, NULL, NULL, true);
        mock_peer_close(&others[i]);
    }
}

static void meet_briefly(struct test_peer *test_peer, int listen_fd,
                         size_t times)
{
    for (size_t i = 0; i < times; i++) {
        const size_t count = test_peer->hello_count;
        struct mock_peer brief;

        UNTIL(mock_peer_accept(&brief, listen_fd));
        mock_peer_send_hello(&brief, 2, CLUSTER, 1);
        UNTIL(test_peer->hello_count > count);
        mock_peer_close(&brief);
    }
}

/* One that holds: a PING is answered, then it is closed. */
static void last_until_it_answers(struct test_peer *a, int listen_fd)
{
    struct mock_peer lasting;
    struct net_stats stats = {0};

    UNTIL(mock_peer_accept(&lasting, listen_fd));
    mock_peer_send_hello(&lasting, 2, CLUSTER, 1);
    UNTIL(test_peer_connected(a, 2));
    net_stats(a->net, &stats);
    const uint64_t before = stats.frames_sent;
    UNTIL((net_stats(a->net, &stats), stats.frames_sent > before)); /* PING */
    mock_peer_send_empty(&lasting, FRAME_PONG, 2, 1, CLUSTER);
    const uint64_t seen = stats.frames_received;
    UNTIL((net_stats(a->net, &stats), stats.frames_received > seen));
    mock_peer_close(&lasting);
}

/* The wait between two attempts grows until a connection holds. */
NET_TEST(a_connection_that_does_not_last_is_no_success)
{
    struct test_peer *a = test_peer_create_open(1, CLUSTER);
    char address[RAFT_MAX_ADDRESS_BYTES];

    const int listen_fd = mock_peer_listen(address);
    test_peer_dial_address(a, 2, address);
    uint64_t start_ns = test_peer_time_ns();
    meet_briefly(a, listen_fd, 6);
    assert_true(test_peer_time_ns() - start_ns >=
                (25 + 50 + 100 + 200 + 400) * NS_PER_MS);
    last_until_it_answers(a, listen_fd);
    start_ns = test_peer_time_ns();
    meet_briefly(a, listen_fd, 3);
    /* 350 ms at most; without a success before, 1500 at least. */
    assert_true(test_peer_time_ns() - start_ns < 1400 * NS_PER_MS);
    close(listen_fd);
}

/* A wiped server that its cluster still looks for under its old id. */
NET_TEST(who_looks_for_somebody_else_is_logged_once)
{
    struct test_peer *a = test_peer_create_open(1, CLUSTER);
    struct test_peer *b = test_peer_create_open(3, CLUSTER);
    struct test_peer *wiped = test_peer_create_open(22, 0);

    test_peer_dial_address(a, 2, wiped->listen);
    test_peer_dial_address(b, 2, wiped->listen);
    UNTIL(test_peer_rejected(wiped) >= 8);
    UNTIL(wiped->log_count >= 2);
    t_u64_eq(wiped->log_count, 2);
    t_u64_eq(
        count_of(
            wiped->all_logs,
            "server 0000000000000001 tried to reach server 0000000000000002"),
        1);
    t_u64_eq(
        count_of(wiped->all_logs, "server 0000000000000003 tried to reach "),
        1);
    test_peer_dial_address(a, 4, wiped->listen); /* another reason */
    UNTIL(wiped->log_count == 3);
}
