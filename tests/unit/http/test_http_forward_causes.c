/* SPDX-License-Identifier: MIT
 *
 * test_http_forward_causes.c - tests that a follower that cannot reach a leader
 * tells its client why.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "tests/t.h"
#include "tests/unit/common/patient_clock.h"
#include "tests/unit/http/http_pair.h"

DEFINE_PATIENT_CLOCK(net_clock_ns)

/* One write for each family of routes. */
static const struct {
    const char *method, *target, *body;
} writes[] = {
    {"PUT", "/v1/kv/k", "1"},
    {"POST", "/store", "{\"key\":\"k\",\"value\":\"1\"}"},
    {"POST", "/keys/k/", "{\"value\":\"1\"}"},
    {"POST", "/key", "{\"k\":\"1\"}"},
};
/* A follower forwards the first three of these writes. For the last, /key, it
 * redirects the client instead. */
enum { FORWARDING_ROUTES = 3 };

/* Sends the first `count` writes. Each must fail with the error `code`, and
 * with `cause` in its message. */
static void expect_errors(struct http_fixture *f, size_t count,
                          const char *code, const char *cause)
{
    f->http->leader_wait_ms = 0;
    for (size_t i = 0; i < count; i++) {
        struct http_client_response response = http_client_request(
            f->port, writes[i].method, writes[i].target, writes[i].body);
        char header[64] = "";

        (void)http_client_response_header(&response, "Raft-Error", header,
                                          sizeof(header));
        if (strcmp(header, code) != 0 ||
            strstr((char *)response.body, cause) == NULL) {
            fail_msg("%s: %s: %s", writes[i].target, header, response.body);
        }
        http_client_response_free(&response);
    }
}

HTTP_TEST(error_says_that_the_leader_and_follower_advertise_the_same_address, f)
{
    char own[64];

    (void)snprintf(own, sizeof(own), "127.0.0.1:%u", f->port);
    http_pair_follow(f, own);
    expect_errors(f, T_COUNT(writes), "no_leader", "--http-advertise");
    expect_errors(f, T_COUNT(writes), "no_leader", own);
}

HTTP_TEST(error_says_that_the_leaders_http_address_is_unknown, f)
{
    http_pair_follow(f, "");
    expect_errors(f, T_COUNT(writes), "no_leader", "HTTP address");
}

HTTP_TEST(error_says_that_the_leader_refused_the_connection, f)
{
    http_pair_follow(f, "127.0.0.1:1");
    expect_errors(f, FORWARDING_ROUTES, "no_leader", strerror(ECONNREFUSED));
}

static void publish_no_leader(struct http_fixture *f)
{
    struct server_status view = http_fixture_view();

    view.raft.role = RAFT_CANDIDATE;
    view.raft.leader_id = RAFT_NO_SERVER;
    view.ready = false;
    (void)snprintf(view.not_ready_reason, sizeof(view.not_ready_reason),
                   "no leader is known");
    http_publish_status(f->http, &view);
}

HTTP_TEST(server_that_is_both_busy_and_leaderless_reports_the_missing_leader, f)
{
    http_fixture_set_mode(f, MOCK_BUSY);
    expect_errors(f, T_COUNT(writes), "busy", "too busy");
    publish_no_leader(f);
    expect_errors(f, T_COUNT(writes), "no_leader", "no leader is known");
}
