/* SPDX-License-Identifier: MIT
 *
 * test_http_forward_hung_leader.c - tests forwarded requests when the leader
 * hangs with its connections open, and another server is then elected.
 */
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "http/forward.h"
#include "tests/t.h"
#include "tests/unit/http/http_pair.h"

/* A client's connection, and the leader that has its request. */
struct frozen {
    int client;
    struct http_fixture *leader;
};

static void follow(const struct http_pair *pair,
                   const struct http_fixture *leader)
{
    char address[64];

    (void)snprintf(address, sizeof(address), "127.0.0.1:%u", leader->port);
    http_pair_follow(pair->follower, address);
}

static struct frozen freeze(const struct http_pair *pair, const char *request)
{
    const struct http_settings settings = {.request_timeout_ms =
                                               2 * HTTP_TEST_TIMEOUT_MS};
    const struct frozen frozen = {http_client_connect(pair->follower->port),
                                  http_fixture_start(&settings)};

    /* Only the next leader ends the wait. */
    pair->follower->http->settings.request_timeout_ms =
        2 * HTTP_TEST_TIMEOUT_MS;
    http_fixture_set_mode(frozen.leader, MOCK_NEVER_COMPLETES);
    follow(pair, frozen.leader);
    assert_true(http_client_send(frozen.client, request, strlen(request)));
    http_fixture_await_requests(frozen.leader, 1);
    return frozen;
}

static void expect(const struct frozen *frozen, int status, const char *says)
{
    struct http_client_response reply =
        http_client_receive(frozen->client, true, HTTP_TEST_TIMEOUT_MS);

    assert_int_equal(reply.status, status);
    assert_non_null(strstr((char *)reply.body, says));
    http_client_response_free(&reply);
    (void)close(frozen->client);
    http_fixture_stop(frozen->leader);
}

PAIR_TEST(a_read_is_asked_again_at_the_next_leader, pair)
{
    static const char *const targets[] = {"/v1/kv/k?raw", "/v1/kv/k?consistent",
                                          "/store/k?level=default"};

    http_fixture_put(pair->leader, "k", "new", 3, KV_TEXT);
    for (size_t i = 0; i < T_COUNT(targets); i++) {
        char request[128];

        (void)snprintf(request, sizeof(request),
                       "GET %s HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n",
                       targets[i]);
        const struct frozen frozen = freeze(pair, request);

        follow(pair, pair->leader);
        expect(&frozen, 200, i == 1 ? "bmV3" : "new");
    }
}

PAIR_TEST(a_read_is_answered_here_if_this_server_leads_next, pair)
{
    const struct frozen frozen =
        freeze(pair, "GET /v1/kv/k?raw HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n");
    const struct server_status leads = http_fixture_view();

    http_fixture_put(pair->follower, "k", "here", 4, KV_TEXT);
    http_fixture_set_mode(pair->follower, MOCK_LEADER);
    http_publish_status(pair->follower->http, &leads);
    expect(&frozen, 200, "here");
}

/* The old leader may have done it, and the next one may know of it. */
PAIR_TEST(a_write_is_not_asked_again, pair)
{
    const struct frozen frozen =
        freeze(pair, "PUT /v1/kv/k HTTP/1.1\r\nHost: 127.0.0.1\r\n"
                     "Content-Length: 1\r\n\r\n1");

    follow(pair, pair->leader);
    expect(&frozen, 500, "it may or may not happen");
    t_u64_eq(pair->leader->call_count, 0);
}

/* It is sent again if the first leader did not answer. Nobody is at the second
 * one: still the first may have done it. */
static void write_numbered(struct http_pair *pair, bool is_second_there)
{
    char request[256], id[64] = "";
    struct http_client_response made = http_client_request(
        pair->leader->port, "PUT", "/v1/session/create", NULL);

    assert_int_equal(sscanf((char *)made.body, "{\"ID\":\"%63[^\"]", id), 1);
    http_client_response_free(&made);
    (void)snprintf(request, sizeof(request),
                   "PUT /v1/kv/k?cas=0 HTTP/1.1\r\nHost: 127.0.0.1\r\n"
                   "Idempotency-Key: %s:1\r\nContent-Length: 1\r\n\r\n1",
                   id);
    const struct frozen frozen = freeze(pair, request);

    if (is_second_there) {
        follow(pair, pair->leader);
        expect(&frozen, 200, "true");
    } else {
        http_pair_follow(pair->follower, "127.0.0.1:1");
        expect(&frozen, 500, "it may or may not happen");
    }
}

PAIR_TEST(a_numbered_write_is_asked_again, pair)
{
    write_numbered(pair, true);
}

PAIR_TEST(a_numbered_write_that_may_be_done_is_not_called_undone, pair)
{
    write_numbered(pair, false);
}

/* The first leader may have applied the write, and then ended its session. */
PAIR_TEST(the_next_leaders_rejection_of_a_resent_write_is_not_relayed, pair)
{
    const struct frozen frozen = freeze(
        pair, "PUT /v1/kv/k HTTP/1.1\r\nHost: 127.0.0.1\r\nIdempotency-Key: "
              "00000000-0000-8000-8000-000000000001:1\r\n"
              "Content-Length: 1\r\n\r\n1");

    follow(pair, pair->leader);
    expect(&frozen, 500, "it may or may not happen");
    http_fixture_await_requests(pair->leader, 1);
}

/* Each has two descriptors: the log and the other servers need some, too. */
PAIR_TEST(so_many_wait_for_a_leader_and_no_more, pair)
{
    static const struct http_exchange write[] = {
        {"POST", "/store", "{\"key\":\"a\",\"value\":\"1\"}", 503,
         "{\"error\":\"too many requests wait for the leader: nothing was "
         "done\"}"}};

    forward_set_max_in_flight(1);
    const struct frozen frozen =
        freeze(pair, "GET /v1/kv/k?raw HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n");

    HTTP_RUN(pair->follower, write);
    http_fixture_put(pair->leader, "k", "new", 3, KV_TEXT);
    follow(pair, pair->leader);
    expect(&frozen, 200, "new");
    forward_set_max_in_flight(INT_MAX);
}
