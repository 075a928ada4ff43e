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

    (void)pthread_mutex_lock(&f->http->blocking_queries_lock);
    count = f->http->blocking_query_count;
    (void)pthread_mutex_unlock(&f->http->blocking_queries_lock);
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
           ": the request was not forwarded, so nothing was done; try again",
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
