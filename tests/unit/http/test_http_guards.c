/* SPDX-License-Identifier: MIT
 *
 * test_http_guards.c - tests the Host and Origin checks that protect against
 * CSRF and DNS rebinding.
 */
#include <string.h>
#include <unistd.h>

#include "tests/t.h"
#include "tests/unit/http/http_raw_requests.h"

#define BODY "{\"key\":\"a\",\"value\":\"1\"}" /* 23 bytes */

static int setup(void **state)
{
    *state = http_fixture_start(&(struct http_settings){
        .advertise = "kv.example:0",
        .names = "b.example:80, app.example, .svc.local, ."});
    return 0;
}

#define GET_WITH_HOST(host) "GET /cluster HTTP/1.1\r\nHost: " host "\r\n\r\n"

/* An attacker cannot register any of these names in DNS: they are IP addresses,
 * local names, or names that the operator has configured. The port is ignored,
 * because a container's port may be mapped to a different one. */
HTTP_TEST_AS(host_header_may_be_an_ip_address_or_a_local_or_configured_name, f,
             setup)
{
    static const struct http_raw_request requests[] = {
        {200, GET_WITH_HOST("127.0.0.1:$P")},
        {200, GET_WITH_HOST("192.168.1.5:9")},
        {200, GET_WITH_HOST("10.1.2.3")},
        {200, GET_WITH_HOST("[::1]:8081")},
        {200, GET_WITH_HOST("[fe80::1:2]")},
        {200, GET_WITH_HOST("localhost:18081")},
        {200, GET_WITH_HOST("LOCALHOST")},
        {200, GET_WITH_HOST("node_1:8081")},
        {200, GET_WITH_HOST("app.localhost:1")},
        {200, GET_WITH_HOST("localhost:$P  ")},
        /* The advertised name, and those listed with --http-name. */
        {200, GET_WITH_HOST("kv.example:1")},
        {200, GET_WITH_HOST("KV.Example")},
        {200, GET_WITH_HOST("b.example:$P")},
        {200, GET_WITH_HOST("app.example")},
        {200, GET_WITH_HOST("app.example.:$P")},
        {200, GET_WITH_HOST("localhost.:$P")},
        {200, GET_WITH_HOST("a.localhost.")},
        {200, GET_WITH_HOST("raftd-0.raftd.SVC.local:$P")},
        {200, "GET /cluster HTTP/1.0\r\n\r\n"},
        {200, "GET http://kv.example:$P/cluster HTTP/1.1\r\n"
              "Host: evil.example:$P\r\n\r\n"},
    };

    HTTP_RAW_REQUESTS(f, requests);
}

HTTP_TEST_AS(host_header_is_rejected_if_it_is_malformed_or_an_unknown_domain, f,
             setup)
{
    static const struct http_raw_request requests[] = {
        {403, GET_WITH_HOST("evil.example:$P")},
        {403, GET_WITH_HOST("kv.exampl:$P")},
        {403, GET_WITH_HOST("example:$P.evil")},
        {403, GET_WITH_HOST("my.app.example")},
        {403, GET_WITH_HOST("svc.local")},
        {403, GET_WITH_HOST("evilsvc.local")},
        {403, GET_WITH_HOST("a.svc.local.evil")},
        {403, GET_WITH_HOST("evil.example.")},
        {403, GET_WITH_HOST("evillocalhost.example")},
        {403, GET_WITH_HOST("1.2.3.evil")},
        {403, GET_WITH_HOST("")},
        {403, GET_WITH_HOST(":$P")},
        {403, GET_WITH_HOST(".localhost")},
        {403, GET_WITH_HOST("localhost:$P.evil")},
        {403, GET_WITH_HOST("a@localhost:$P")},
        {403, GET_WITH_HOST("localhost/evil.example")},
        {403, GET_WITH_HOST("localhost evil.example")},
        {403, GET_WITH_HOST("[::1].evil.example")},
        {403, "GET http://evil.example:$P/cluster HTTP/1.1\r\n"
              "Host: localhost:$P\r\n\r\n"},
        {403, "GET /nothing HTTP/1.1\r\nHost: evil.example\r\n\r\n"},
        {403, "PUT /livez HTTP/1.0\r\nHost: evil.example\r\n"
              "Content-Length: 0\r\n\r\n"},
        {400, "GET /livez HTTP/1.1\r\n\r\n"},
        {400, "GET /livez HTTP/1.1\r\nHost: localhost:$P\r\n"
              "Host: localhost:$P\r\n\r\n"},
    };

    HTTP_RAW_REQUESTS(f, requests);
}

/* Load balancers send arbitrary Host headers, and these responses are not
 * secret. */
HTTP_TEST_AS(health_checks_and_metrics_accept_any_host, f, setup)
{
    static const struct http_raw_request requests[] = {
        {200, "GET /livez HTTP/1.1\r\nHost: raft.evil.example\r\n\r\n"},
        {200, "GET /readyz HTTP/1.1\r\nHost:\r\n\r\n"},
        {200, "GET /leaderz HTTP/1.1\r\nHost: kv.evil.example\r\n\r\n"},
        {200, "GET /metrics HTTP/1.1\r\nHost: raft-0.raft.default.svc\r\n\r\n"},
    };

    HTTP_RAW_REQUESTS(f, requests);
}

HTTP_TEST_AS(origin_header_must_match_the_host_header, f, setup)
{
    static const struct http_raw_request requests[] = {
        {200, "GET /livez HTTP/1.1\r\nHost: localhost:$P\r\n"
              "Origin: http://localhost:$P\r\n\r\n"},
        {200, "GET /livez HTTP/1.1\r\nHost: kv.example\r\n"
              "Origin: https://KV.example\r\n\r\n"}, /* through a TLS proxy */
        {403, "GET /livez HTTP/1.1\r\nHost: localhost:$P\r\n"
              "Origin: http://kv.example:$P\r\n\r\n"},
        {403, "GET /livez HTTP/1.1\r\nHost: localhost:$P\r\n"
              "Origin: localhost:$P\r\n\r\n"},
        {403, "GET /livez HTTP/1.0\r\nOrigin: http://localhost:$P\r\n\r\n"},
        {403, "GET /livez HTTP/1.1\r\nHost: localhost:$P\r\n"
              "Origin: http://evil.example\r\n\r\n"},
        {403, "GET /livez HTTP/1.1\r\nHost: localhost:$P\r\n"
              "Origin: ftp://localhost:$P\r\n\r\n"},
        {403, "GET /livez HTTP/1.1\r\nHost: localhost:$P\r\n"
              "Origin: null\r\n\r\n"},
        {403, "GET /livez HTTP/1.1\r\nHost: localhost:$P\r\n"
              "Origin:\r\n\r\n"},
        {403, "GET /livez HTTP/1.1\r\nHost: localhost:$P\r\n"
              "Origin: http://localhost:$P\r\n"
              "Origin: http://evil.example\r\n\r\n"},
        {403, "GET /livez HTTP/1.1\r\nHost: localhost:$P\r\n"
              "Origin: http://evil.example\r\n"
              "Origin: http://localhost:$P\r\n\r\n"},
        {403, "POST /key HTTP/1.1\r\nHost: localhost:$P\r\n"
              "Origin: http://evil.example\r\n"
              "Content-Length: 23\r\n\r\n" BODY},
    };

    HTTP_RAW_REQUESTS(f, requests);
    t_u64_eq(f->index, 0);
}

/* For an image or a link on another site, a browser sends a GET without an
 * Origin header, and GET /remove removes a member. The Sec-Fetch-Site header
 * reveals that such a request came from another site. */
HTTP_TEST_AS(request_is_rejected_if_the_browser_marks_it_as_cross_origin, f,
             setup)
{
    static const struct http_raw_request requests[] = {
        {200, "GET /livez HTTP/1.1\r\nHost: localhost:$P\r\n"
              "Sec-Fetch-Site: none\r\n\r\n"},
        {200, "GET /livez HTTP/1.1\r\nHost: localhost:$P\r\n"
              "Sec-Fetch-Site: same-origin\r\n\r\n"},
        {403, "GET /remove?id=node2 HTTP/1.1\r\nHost: localhost:$P\r\n"
              "sec-fetch-site: cross-site\r\n\r\n"},
        {403, "GET /remove?id=node2 HTTP/1.1\r\nHost: localhost:$P\r\n"
              "Sec-Fetch-Site: same-site\r\n\r\n"},
        {403, "GET /remove?id=node2 HTTP/1.1\r\nHost: localhost:$P\r\n"
              "Sec-Fetch-Site: cross-site\r\n"
              "Sec-Fetch-Site: none\r\n\r\n"},
    };

    HTTP_RAW_REQUESTS(f, requests);
    t_u64_eq(f->request_count, 0);
}

/* A link to such a route is harmless, because the site that has the link cannot
 * read the response. */
HTTP_TEST_AS(other_sites_may_link_only_to_routes_that_change_nothing, f, setup)
{
#define FROM_A_LINK                                                     \
    " HTTP/1.1\r\nHost: localhost:$P\r\nSec-Fetch-Site: cross-site\r\n" \
    "Sec-Fetch-Mode: navigate\r\n"
    static const struct http_raw_request requests[] = {
        {200, "GET /raft/stats" FROM_A_LINK "\r\n"},
        {200, "GET /livez" FROM_A_LINK "\r\n"},
        {403, "GET /raft/stats HTTP/1.1\r\nHost: localhost:$P\r\n"
              "Sec-Fetch-Site: cross-site\r\n"
              "Sec-Fetch-Mode: no-cors\r\n\r\n"},
        {403, "GET /remove?id=node2" FROM_A_LINK "\r\n"},
        {403, "POST /key" FROM_A_LINK "Content-Length: 23\r\n\r\n" BODY},
    };

    HTTP_RAW_REQUESTS(f, requests);
    t_u64_eq(f->index, 0);
    t_u64_eq(f->request_count, 0);
}

/* Over plain HTTP, browsers send Sec-Fetch-Site only to localhost. So a
 * browser's request with neither that header nor Origin may come from any site.
 * Status 404 below means that the request passed the check, and failed only
 * because node9 is not a member. */
HTTP_TEST_AS(browser_request_of_unknown_origin_cannot_change_the_membership, f,
             setup)
{
    static const struct http_raw_request requests[] = {
        {403, "GET /remove?id=node9 HTTP/1.1\r\nHost: kv.example:$P\r\n"
              "User-Agent: Mozilla/5.0 (X11)\r\n\r\n"},
        {403, "GET /join?id=a&addr=b HTTP/1.1\r\nHost: kv.example:$P\r\n"
              "User-Agent: mozilla/5.0\r\n\r\n"},
        {404, "GET /remove?id=node9 HTTP/1.1\r\nHost: kv.example:$P\r\n"
              "User-Agent: curl/7.88.1\r\n\r\n"},
        {404, "GET /remove?id=node9 HTTP/1.1\r\nHost: localhost:$P\r\n"
              "User-Agent: Mozilla/5.0\r\nSec-Fetch-Site: none\r\n\r\n"},
        {404, "POST /remove?id=node9 HTTP/1.1\r\nHost: kv.example:$P\r\n"
              "User-Agent: Mozilla/5.0\r\nOrigin: http://kv.example:$P\r\n"
              "Content-Length: 0\r\n\r\n"},
        {200, "GET /livez HTTP/1.1\r\nHost: kv.example:$P\r\n"
              "User-Agent: Mozilla/5.0\r\n\r\n"},
    };

    HTTP_RAW_REQUESTS(f, requests);
}

#define POWERSHELL \
    "User-Agent: Mozilla/5.0 (Windows NT 10.0) PowerShell/7.4\r\n"

/* Returns the status of a request to add a server. */
static int join_with(struct http_fixture *f, const char *method,
                     const char *headers)
{
    http_client_extra_header = headers;
    const int status = http_client_status(
        f->port, method, "/join?id=node3&addr=127.0.0.1:10003", NULL);

    http_client_extra_header = NULL;
    return status;
}

HTTP_TEST(browser_like_user_agent_is_ignored_only_for_post_put_and_delete, f)
{
    static const char *const exempt[] = {"POST", "PUT", "DELETE"};
    static const char *const others[] = {"GET", "HEAD", "PATCH", "OPTIONS"};
    static const struct request_result done = {.outcome = REQUEST_DONE};

    http_fixture_script(f, &done, NULL);
    for (size_t i = 0; i < T_COUNT(others); i++) {
        assert_int_equal(join_with(f, others[i], POWERSHELL), 403);
    }
    for (size_t i = 0; i < T_COUNT(exempt); i++) {
        assert_int_equal(
            join_with(f, exempt[i], POWERSHELL "Origin: http://a.example\r\n"),
            403);
        assert_int_equal(join_with(f, exempt[i],
                                   POWERSHELL "Sec-Fetch-Site: cross-site\r\n"),
                         403);
    }
    t_u64_eq(f->request_count, 0);
    for (size_t i = 0; i < T_COUNT(exempt); i++) {
        assert_int_equal(join_with(f, exempt[i], POWERSHELL), 200);
    }
    /* HEAD needs the check, because it executes the request too. */
    assert_int_equal(join_with(f, "HEAD", NULL), 200);
    t_u64_eq(f->request_count, 4);
}
