/* SPDX-License-Identifier: MIT
 *
 * test_http_consul_blocking.c - tests blocking queries on the Consul-compatible
 * /v1 routes, and requests there that wait for a leader.
 */
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "http/blocking_query.h"
#include "tests/t.h"
#include "tests/unit/http/http_pair.h"

static int ask(const struct http_fixture *f, const char *target)
{
    const int fd = http_client_connect(f->port);
    char text[256];
    const int bytes =
        snprintf(text, sizeof(text),
                 "GET /v1/kv/%s HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n", target);

    assert_true(http_client_send(fd, text, (size_t)bytes));
    return fd;
}

static unsigned count_waits(const struct http_fixture *f)
{
    unsigned count = 0;

    (void)pthread_mutex_lock(&f->http->blocking_queries.lock);
    count = f->http->blocking_queries.waiting.count;
    (void)pthread_mutex_unlock(&f->http->blocking_queries.lock);
    return count;
}

/* Ask, and come back once the request waits. */
static int begin(const struct http_fixture *f, const char *target)
{
    const uint64_t until = net_clock_ns() + HTTP_TEST_TIMEOUT_MS * NS_PER_MS;
    const unsigned before = count_waits(f);
    const int fd = ask(f, target);

    while (count_waits(f) <= before) {
        assert_true(net_clock_ns() < until);
        (void)sched_yield();
    }
    return fd;
}

/* The answer: its status, its body and X-Consul-Index (NULL: any). */
static void expect(int fd, int status, const char *body, const char *index)
{
    struct http_client_response reply =
        http_client_receive(fd, true, HTTP_TEST_TIMEOUT_MS);
    char value[24] = "";

    assert_int_equal(reply.status, status);
    if (body != NULL) {
        assert_string_equal((char *)reply.body, body);
    }
    (void)http_client_response_header(&reply, "X-Consul-Index", value,
                                      sizeof(value));
    if (index != NULL) {
        assert_string_equal(value, index);
    }
    http_client_response_free(&reply);
    (void)close(fd);
}

static void put(struct http_fixture *f, const char *key, const char *value)
{
    http_fixture_put(f, key, value, strlen(value), KV_TEXT);
}

static void erase(struct http_fixture *f, const char *target)
{
    assert_int_equal(http_client_status(f->port, "DELETE", target, NULL), 200);
}

HTTP_TEST(a_wait_ends_when_its_key_changes, f)
{
    put(f, "w", "1");
    put(f, "v", "1");
    expect(ask(f, "w?raw&index=0&wait=300s"), 200, "1", "1");
    expect(ask(f, "v?raw&index=1"), 200, "1", "2"); /* it has changed since */
    expect(ask(f, "w?raw&index=1&wait=20ms"), 200, "1", "1");
    expect(ask(f, "w?raw&index=9"), 200, "1", "1"); /* it outlived the data */
    const int fd = begin(f, "w?raw&index=1");

    put(f, "other", "1");
    put(f, "w2", "1");
    t_u64_eq(count_waits(f), 1);
    put(f, "w", "2");
    expect(fd, 200, "2", "5");
}

HTTP_TEST(a_wait_for_a_key_that_is_missing, f)
{
    int fd;

    put(f, "t/a", "1");
    erase(f, "/v1/kv/none?cas=1"); /* of version 2: deletions are kept */
    fd = begin(f, "new?raw&index=2");
    put(f, "new", "1");
    expect(fd, 200, "1", "3");
    fd = begin(f, "new?index=3");
    erase(f, "/v1/kv/new");
    expect(fd, 404, "", "4");
    put(f, "t/b", "1");
    fd = begin(f, "t/?keys&index=5");
    erase(f, "/v1/kv/t/a");
    expect(fd, 200, "[\"t/b\"]", "6");
    fd = begin(f, "t/?keys&index=6");
    erase(f, "/v1/kv/t/?recurse");
    expect(fd, 404, "", "7");
}

/* Each of these queries returns its data only if it waited for the last write.
 * X-Consul-Index still counts the deletions that they ignored. */
HTTP_TEST(a_query_keeps_waiting_after_other_keys_were_deleted, f)
{
    erase(f, "/v1/kv/none?cas=1");
    put(f, "jobs/1", "1");
    put(f, "config/a", "1");
    erase(f, "/v1/kv/jobs/1");
    expect(ask(f, "config/?keys"), 200, "[\"config/a\"]", "4");
    const int prefix = begin(f, "config/?keys&index=3");
    const int missing = begin(f, "config/b?raw&index=3");

    put(f, "config/b", "2");
    expect(prefix, 200, "[\"config/a\",\"config/b\"]", "5");
    expect(missing, 200, "2", "5");
}

static void await_waits(const struct http_fixture *f, unsigned count)
{
    const uint64_t until = net_clock_ns() + HTTP_TEST_TIMEOUT_MS * NS_PER_MS;

    while (count_waits(f) != count) {
        assert_true(net_clock_ns() < until);
        (void)sched_yield();
    }
}

HTTP_TEST(a_query_keeps_waiting_after_a_transaction_was_rolled_back, f)
{
    erase(f, "/v1/kv/none?cas=1");
    put(f, "w", "1");
    const int fd = begin(f, "w?raw&index=2");

    assert_int_equal(
        http_client_status(f->port, "PUT", "/v1/txn",
                           "[{\"KV\":{\"Verb\":\"delete\",\"Key\":\"w\"}},"
                           "{\"KV\":{\"Verb\":\"get\",\"Key\":\"none\"}}]"),
        409);
    await_waits(f, 1);
    put(f, "w", "2");
    expect(fd, 200, "2", "4");
}

/* Answers the read barriers that MOCK_NEVER_COMPLETES has held back. */
static void complete_held(struct http_fixture *f, enum request_outcome outcome)
{
    (void)pthread_mutex_lock(&f->lock);
    while (f->held != NULL) {
        struct request *held = f->held;

        f->held = request_next(held);
        request_complete(held, &(struct request_result){.outcome = outcome});
    }
    (void)pthread_mutex_unlock(&f->lock);
}

enum { HERD = 5 * BLOCKING_QUERY_MAX_TURNS };

/* Wakes HERD queries, and returns once the first few are waiting for their read
 * barriers. */
static struct http_fixture *wake_herd(int fds[HERD])
{
    struct http_fixture *f = http_fixture_start(&(struct http_settings){
        .worker_count = 2 * HERD, .request_timeout_ms = HTTP_TEST_TIMEOUT_MS});

    put(f, "w", "1");
    for (size_t i = 0; i < HERD; i++) {
        fds[i] = begin(f, "w?raw&index=1");
    }
    http_fixture_set_mode(f, MOCK_NEVER_COMPLETES);
    put(f, "w", "2");
    http_fixture_await_requests(f, BLOCKING_QUERY_MAX_TURNS);
    return f;
}

static uint64_t count_barriers(struct http_fixture *f)
{
    (void)pthread_mutex_lock(&f->lock);
    const uint64_t count = f->call_count;

    (void)pthread_mutex_unlock(&f->lock);
    return count;
}

TEST(queries_that_one_write_wakes_share_a_few_read_barriers)
{
    int fds[HERD];
    struct http_fixture *f = wake_herd(fds);

    http_fixture_set_mode(f, MOCK_LEADER);
    complete_held(f, REQUEST_DONE);
    for (size_t i = 0; i < HERD; i++) {
        expect(fds[i], 200, "2", NULL);
    }
    t_u64_eq(count_barriers(f), BLOCKING_QUERY_MAX_TURNS);
    const int later = begin(f, "w?raw&index=2");

    put(f, "w", "3");
    expect(later, 200, "3", NULL);
    t_u64_eq(count_barriers(f), BLOCKING_QUERY_MAX_TURNS + 1);
    http_fixture_stop(f);
}

TEST(a_read_barrier_that_failed_vouches_for_no_other_query)
{
    int fds[HERD];
    struct http_fixture *f = wake_herd(fds);

    http_fixture_set_mode(f, MOCK_BUSY);
    complete_held(f, REQUEST_BUSY);
    for (size_t i = 0; i < HERD; i++) {
        expect(fds[i], 500, NULL, NULL);
    }
    http_fixture_stop(f);
}

/* It is read where somebody leads, and waits where it was asked. */
PAIR_TEST(a_follower_waits_itself, pair)
{
    put(pair->leader, "w", "1");
    put(pair->follower, "w", "1");
    const int fd = begin(pair->follower, "w?raw&index=1");

    t_u64_eq(count_waits(pair->leader), 0);
    put(pair->leader, "w", "2");
    put(pair->follower, "w", "only here");
    expect(fd, 200, "2", "2");
}

/* The last worker is taken by a client that sends nothing yet: the two oldest
 * waits, of 8 workers, make room for others at once. */
HTTP_TEST(waits_end_early_when_workers_run_short, f)
{
    int fds[8];

    put(f, "w", "1");
    for (size_t i = 0; i < 7; i++) {
        fds[i] = begin(f, "w?raw&index=1");
    }
    fds[7] = http_client_connect(f->port);
    expect(fds[0], 200, "1", "1"); /* unchanged */
    expect(fds[1], 200, "1", "1");
    t_u64_eq(count_waits(f), 5);
    http_fixture_await_idle(f, 6);
    assert_int_equal(http_client_status(f->port, "PUT", "/v1/kv/w", "2"), 200);
    for (size_t i = 2; i < 7; i++) {
        expect(fds[i], 200, "2", NULL);
    }
    (void)close(fds[7]);
}

/* After a restart all of them come before the first one waits. */
HTTP_TEST(waits_never_take_all_workers, f)
{
    static const char get[] =
        "GET /v1/kv/w?raw&index=1 HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n";
    int fds[8];

    put(f, "w", "1");
    for (size_t i = 0; i < T_COUNT(fds); i++) {
        fds[i] = http_client_connect(f->port);
    }
    while (atomic_load(&f->http->connections) < T_COUNT(fds)) {
        (void)sched_yield();
    }
    for (size_t i = 0; i < T_COUNT(fds); i++) {
        assert_true(http_client_send(fds[i], get, sizeof(get) - 1));
    }
    assert_int_equal(http_client_status(f->port, "PUT", "/v1/kv/w", "2"), 200);
    for (size_t i = 0; i < T_COUNT(fds); i++) {
        expect(fds[i], 200, NULL, NULL);
    }
}

TEST(waits_end_when_the_server_stops)
{
    struct http_fixture *f = http_fixture_start(&(struct http_settings){0});
    const int fd = begin(f, "w?stale&index=1");

    http_fixture_stop(f);
    expect(fd, 404, "", "1");
}

/* ---- A server that is cut off -------------------------------------------- */

/* Publishes a follower's status, dated `at_ms`. */
static void publish(struct http_fixture *f, uint64_t at_ms,
                    uint64_t last_contact_ms, raft_index applied,
                    raft_index leader_commit)
{
    struct server_status view = http_fixture_view();

    view.raft.role = RAFT_FOLLOWER;
    view.updated_ns = at_ms * NS_PER_MS;
    view.last_contact_ms = last_contact_ms;
    view.raft.last_applied = applied;
    view.leader_commit = leader_commit;
    http_publish_status(f->http, &view);
}

static void assert_cut_off_from(const struct http_fixture *f, uint64_t at_ms)
{
    assert_false(blocking_query_is_cut_off(f->http, at_ms * NS_PER_MS - 1));
    assert_true(blocking_query_is_cut_off(f->http, at_ms * NS_PER_MS));
}

HTTP_TEST(a_server_is_cut_off_three_seconds_after_it_last_kept_up, f)
{
    publish(f, 1000, UINT64_MAX, 0, 0); /* it has just started */
    publish(f, 2000, UINT64_MAX, 0, 0);
    assert_cut_off_from(f, 4000);
    publish(f, 5000, 0, 7, 7);
    assert_cut_off_from(f, 8000);
    publish(f, 7000, 1500, 7, 7); /* the leader is silent */
    assert_cut_off_from(f, 8500);
    publish(f, 8000, 0, 7, 9); /* heartbeats arrive, but no entries */
    assert_cut_off_from(f, 8500);
    publish(f, 9000, 0, 8, 20); /* it lags, but makes progress */
    assert_cut_off_from(f, 12000);
}

TEST(a_server_is_not_cut_off_before_ten_election_timeouts)
{
    struct http_fixture *f = http_fixture_start(
        &(struct http_settings){.election_timeout_ms = 2000});

    publish(f, 1000, 0, 7, 7);
    assert_cut_off_from(f, 21000);
    http_fixture_stop(f);
}

static void expect_no_leader(int fd)
{
    struct http_client_response reply =
        http_client_receive(fd, true, HTTP_TEST_TIMEOUT_MS);

    assert_int_equal(reply.status, 500);
    assert_memory_equal(reply.body, "no leader", strlen("no leader"));
    http_client_response_free(&reply);
    (void)close(fd);
}

/* The mock event loop would confirm any read, so a query that merely stopped
 * waiting would get a 200. */
HTTP_TEST(only_stale_queries_keep_waiting_at_a_server_that_is_cut_off, f)
{
    put(f, "w", "1");
    const int waiting = begin(f, "w?raw&index=1");
    const int leased = begin(f, "w?raw&index=1&level=default");
    const int stale = begin(f, "w?raw&index=1&stale");

    publish(f, 1, 0, 1, 1); /* long ago */
    expect_no_leader(waiting);
    expect_no_leader(leased);
    expect_no_leader(ask(f, "w?raw&index=1&consistent"));
    expect_no_leader(ask(f, "w?raw&index=99"));
    const int new_stale = begin(f, "w?raw&index=1&level=stale");

    put(f, "w", "2");
    expect(stale, 200, "2", NULL);
    expect(new_stale, 200, "2", NULL);

    /* Contact returns. The date is in the future, so that it stays recent. */
    publish(f, net_clock_ns() / NS_PER_MS + HTTP_TEST_TIMEOUT_MS, 0, 2, 2);
    const int again = begin(f, "w?raw&index=2");

    put(f, "w", "3");
    expect(again, 200, "3", NULL);
}

/* The request timeout is longer than this test waits for the response. */
TEST(a_read_at_a_hung_server_that_is_cut_off_fails_before_its_timeout)
{
    struct http_fixture *f = http_fixture_start(&(struct http_settings){
        .request_timeout_ms = 4 * HTTP_TEST_TIMEOUT_MS});

    put(f, "w", "1");
    f->http->leader_wait_ms = 10;
    http_fixture_set_mode(f, MOCK_NEVER_DEQUEUES);
    publish(f, 1, 0, 1, 1); /* long ago */
    expect(ask(f, "w?raw"), 500, NULL, NULL);
    http_fixture_stop(f);
}

/* Its event loop still runs, and can pass the read on to the leader. */
HTTP_TEST(a_server_that_is_cut_off_still_attempts_an_ordinary_read, f)
{
    put(f, "w", "1");
    f->http->leader_wait_ms = HTTP_TEST_TIMEOUT_MS;
    publish(f, 1, 0, 1, 1); /* long ago */
    expect(ask(f, "w?raw"), 200, "1", NULL);
}

/* ---- For a leader -------------------------------------------------------- */

/* Nobody leads, another takes over, or the one that leads is gone. */
HTTP_TEST(a_request_waits_for_a_leader, f)
{
    static const enum mock_mode parts[] = {MOCK_NO_LEADER, MOCK_REJECTS,
                                           MOCK_FOLLOWER};

    put(f, "w", "1");
    f->http->leader_wait_ms = HTTP_TEST_TIMEOUT_MS;
    for (size_t i = 0; i < T_COUNT(parts); i++) {
        http_fixture_set_mode(f, parts[i]);
        const int fd = ask(f, "w?raw");

        http_fixture_await_requests(f, 3 * i + 2);
        http_fixture_set_mode(f, MOCK_LEADER);
        expect(fd, 200, "1", "1");
    }
}

/* When it has waited long enough the client is told what the last one said. */
HTTP_TEST(a_request_that_found_no_leader_says_why, f)
{
    http_fixture_set_mode(f, MOCK_FOLLOWER);
    f->http->leader_wait_ms = 0;
    expect(ask(f, "w?raw"), 500,
           "the leader cannot be reached at " OTHER_LEADER
           ": Connection refused: the request was not forwarded, so nothing "
           "was done; try again. If this persists, check the leader's HTTP "
           "address (--http-advertise)",
           "");
}

/* A server that another one has asked leaves the waiting to it. */
HTTP_TEST(a_request_that_was_sent_on_does_not_wait, f)
{
#define SENT_ON " HTTP/1.1\r\nHost: 127.0.0.1\r\nRaft-Forwarded: 1\r\n\r\n"
    static const char get[] = "GET /v1/kv/w?raw&index=1" SENT_ON;
    int fd = http_client_connect(f->port);

    put(f, "w", "1");
    assert_true(http_client_send(fd, get, sizeof(get) - 1));
    expect(fd, 200, "1", "1");
    fd = http_client_connect(f->port);
    http_fixture_set_mode(f, MOCK_NO_LEADER);
    assert_true(http_client_send(fd, get, sizeof(get) - 1));
    expect(fd, 503, "node is not the leader: nothing was done", "");
    t_u64_eq(f->call_count, 2);
}
