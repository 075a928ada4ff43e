/* SPDX-License-Identifier: MIT
 *
 * test_https_server.c - tests which clients an HTTPS server accepts, and how it
 * treats slow clients. These tests are in C because they need TLS, and control
 * over each connection.
 *
 * A TLS proxy inside the server, the "relay" (http/https/relay.h), decrypts
 * each connection and passes it on to civetweb at a private socket. Before the
 * client's bytes, the relay sends civetweb a "greeting", which contains a
 * secret, the client's address, and whether the client has a certificate. */
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "http/https/relay.h"
#include "tests/unit/common/patient_clock.h"
#include "tests/unit/https/https_fixture.h"

DEFINE_PATIENT_CLOCK(net_clock_ns)

#define HEADERS " HTTP/1.1\r\nHost: localhost\r\n\r\n"
#define PUT_A(target)                                                     \
    "PUT " target " HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1\r\n" \
    "Connection: close\r\n\r\n1"

static const struct http_settings https_only = {.listen = NULL};
static const struct http_settings mutual_tls = {.requires_client_certificate =
                                                    true};

static size_t count_of(const char *text, const char *part)
{
    size_t count = 0;

    while ((text = strstr(text, part)) != NULL) {
        text++;
        count++;
    }
    return count;
}

/* ---- Access control ------------------------------------------------------ */

HTTPS_TEST(https_server_rejects_plain_http_by_default)
{
    struct http_fixture *strict = https_start("server", https_only);
    struct http_fixture *permissive = https_start(
        "server", (struct http_settings){.allows_plain_http = true});
    const uint64_t hash = http_fixture_hash(strict);

    assert_like(https_exchange(strict->port, NULL, PUT_A("/v1/kv/a")),
                "HTTP/1.1 400 *Raft-Error: https_required*");
    t_u64_eq(http_fixture_hash(strict), hash);
    assert_like(https_exchange(permissive->port, NULL, PUT_A("/v1/kv/a")),
                "HTTP/1.1 200 *true*");
    assert_like(
        https_exchange(permissive->port, https_client(NULL), PUT_A("/v1/kv/a")),
        "HTTP/1.1 200 *true*");
}

HTTPS_TEST(without_a_client_certificate_only_health_checks_are_served)
{
    static const char *const rejected[] = {PUT_A("/v1/kv/a"),
                                           PUT_A("https://localhost/v1/kv/a"),
                                           PUT_A("https://[::1]:1/v1/kv/a"),
                                           "GET /metrics" HEADERS,
                                           "GET /livez/../cluster" HEADERS,
                                           "GET /cluster?/livez" HEADERS,
                                           "NOT HTTP\r\n\r\n",
                                           "\x01\r\n\r\n"};
    struct http_fixture *f = https_start("server", mutual_tls);
    struct https *anonymous = https_client(NULL);
    const uint64_t hash = http_fixture_hash(f);

    for (size_t i = 0; i < T_COUNT(rejected); i++) {
        const char *response = https_exchange(f->port, anonymous, rejected[i]);

        assert_like(response,
                    "HTTP/1.1 403 *Raft-Error: certificate_required*");
        assert_null(strstr(response, "Raft-Term"));
    }
    const char *response = https_exchange(
        f->port, anonymous, "GET /livez" HEADERS PUT_A("/v1/kv/a"));

    assert_like(response, "HTTP/1.1 200 *Connection: close\r\n*\r\nok\n");
    assert_null(strstr(response, "Raft-Term"));
    t_u64_eq(http_fixture_hash(f), hash);
    assert_like(
        https_exchange(f->port, https_client("client"), PUT_A("/v1/kv/a")),
        "HTTP/1.1 200 *Raft-Term*true*");
}

HTTPS_TEST(an_untrusted_client_certificate_fails_the_handshake)
{
    struct http_fixture *f = https_start("server", mutual_tls);

    assert_string_equal(https_exchange(f->port, https_client("stranger"),
                                       "GET /livez" LAST_HEADERS),
                        "");
    /* The relay logs the warning before it serves another client, so the
     * warning exists once this second request has returned. */
    (void)https_exchange(f->port, https_client(NULL), "GET /livez" HEADERS);
    assert_like(https_last_warning(), "*127.0.0.1: certificate rejected*");
}

/* Returns the greeting for a client with a certificate, followed by `request`.
 */
static const char *after_greeting(const struct greeting_secret *secret,
                                  const char *request)
{
    static const struct greeting certified = {
        .security = CLIENT_CERTIFIED, .host = "2001:db8::7", .client_fd = -1};
    static char text[GREETING_BYTES + 256];
    const size_t length = greeting_format(&certified, secret, text);

    (void)snprintf(text + length, sizeof(text) - length, "%s", request);
    return text;
}

static const char *exchange_privately(const struct http_fixture *f,
                                      const char *text)
{
    struct http_conn conn = https_connect_privately(f);

    https_send(&conn, text);
    return https_read_all(&conn);
}

#ifdef __linux__
HTTPS_TEST(tls_proxy_reaches_civetweb_over_a_unix_domain_socket)
{
    const struct http_fixture *f = https_start("server", https_only);

    assert_int_equal(f->http->library_address.any.sa_family, AF_UNIX);
}
#endif

HTTPS_TEST(private_socket_behind_the_tls_proxy_rejects_direct_connections)
{
    struct http_fixture *f = https_start("server", https_only);
    const uint64_t hash = http_fixture_hash(f);
    struct greeting_secret wrong = *relay_secret(f->http->relay);

    wrong.text[GREETING_SECRET_LENGTH - 1] = 'x';
    const char *const requests[] = {"GET /livez" HEADERS PUT_A("/v1/kv/a"),
                                    PUT_A("/v1/kv/a"),
                                    PUT_A("http://localhost:1/v1/kv/a"),
                                    "NOT HTTP\r\n\r\n",
                                    "\x01\r\n\r\n",
                                    after_greeting(&wrong, PUT_A("/v1/kv/a"))};

    /* First send the workers proper requests through the relay. A worker that
     * has seen a valid greeting must not trust its later connections because of
     * it. */
    for (size_t i = 0; i < f->http->settings.worker_count; i++) {
        (void)https_exchange(f->port, https_client(NULL),
                             "GET /livez" LAST_HEADERS);
    }
    for (size_t i = 0; i < T_COUNT(requests); i++) {
        const char *response = exchange_privately(f, requests[i]);

        assert_like(response, "HTTP/1.1 403 *Raft-Error: private_port*");
        assert_int_equal(count_of(response, "HTTP/1.1"), 1);
        assert_null(strstr(response, "Raft-Term"));
    }
    t_u64_eq(http_fixture_hash(f), hash);
}

HTTPS_TEST(client_cannot_skip_the_certificate_check_by_posing_as_the_tls_proxy)
{
    struct http_fixture *f = https_start("server", mutual_tls);

    assert_like(https_exchange(f->port, https_client(NULL),
                               after_greeting(relay_secret(f->http->relay),
                                              PUT_A("/v1/kv/a"))),
                "HTTP/1.1 403 *Raft-Error: certificate_required*");
}

static struct http_fixture *start_with_token(struct http_settings settings)
{
    static const struct acl_entry acl = {.role = HTTP_ROLE_ADMIN,
                                         .token = "0123456789abcdef"};

    settings.acl = &acl;
    settings.acl_count = 1;
    return https_start("server", settings);
}

HTTPS_TEST(warning_about_a_token_names_the_client_and_not_the_tls_proxy)
{
    struct http_fixture *f = start_with_token(https_only);

    assert_like(
        exchange_privately(f, after_greeting(relay_secret(f->http->relay),
                                             "GET /cluster" LAST_HEADERS)),
        "HTTP/1.1 401 *");
    assert_like(https_last_warning(), "*token* 2001:db8::7");
}

#define TOKEN_HEADER "X-Consul-Token: 0123456789abcdef\r\n"

HTTPS_TEST(raft_term_header_is_hidden_from_a_client_without_a_certificate)
{
    const char *response =
        https_exchange(start_with_token(mutual_tls)->port, https_client(NULL),
                       "GET /livez HTTP/1.0\r\n" TOKEN_HEADER "\r\n");

    assert_like(response, "HTTP/1.1 200 *");
    assert_null(strstr(response, "Raft-Term"));
}

/* If a request begins with two empty lines, civetweb parses whatever the
 * worker's buffer holds, even beyond the bytes that it has received. The buffer
 * may still hold an earlier client's headers. */
HTTPS_TEST(incomplete_request_cannot_inherit_an_earlier_clients_token)
{
    /* This has the same length as the relay's greeting, because the numbers in
     * a greeting have a fixed width. */
    static const struct greeting greeting = {.security = CLIENT_TLS,
                                             .host = "127.0.0.1"};
    struct http_fixture *f =
        start_with_token((struct http_settings){.worker_count = 1});
    struct https *client = https_client(NULL);
    char earlier[512], unfinished[512], text[GREETING_BYTES];
    const size_t greeting_bytes =
        greeting_format(&greeting, relay_secret(f->http->relay), text);

    (void)snprintf(
        earlier, sizeof(earlier),
        "GET /cluster HTTP/1.0\r\nPadding: %0300d\r\n" TOKEN_HEADER "\r\n", 0);
    assert_like(https_exchange(f->port, client, earlier), "HTTP/1.1 200 *");
    /* The worker's buffer still holds the earlier greeting and request. Choose
     * the new request's length so that it overwrites them exactly up to the
     * line break before the token header. */
    const size_t length =
        greeting_bytes + (size_t)(strstr(earlier, "\r\nX-Consul") - earlier);
    struct http_conn conn = https_connect(f->port, client);

    (void)snprintf(unfinished, length + 1,
                   "\r\n\r\nGET /cluster HTTP/1.0\r\nPadding: %0400d", 0);
    /* Pause while the worker reads the greeting, so that the rest of the
     * request lands at the start of its buffer. A pause that is too short makes
     * the test weaker, but cannot make it fail. */
    https_send(&conn, "\r");
    (void)poll(NULL, 0, 50);
    https_send(&conn, unfinished + 1);
    assert_like(https_read_all(&conn), "HTTP/1.1 400 *");
}

/* ---- Requests ------------------------------------------------------------ */

HTTPS_TEST(write_after_two_or_more_empty_lines_is_rejected)
{
    static const char *const requests[] = {
        "\r\n\r\n\r\n\r\n\r\n\r\n\r\n\r\n" PUT_A("/v1/kv/a"),
        "\r\n\r\n" PUT_A("/v1/kv/a"), "\n\n" PUT_A("/v1/kv/a"),
        "\r\n\r\n" PUT_A("https://localhost:1/v1/kv/a")};
    struct http_fixture *f = https_start("server", https_only);
    struct https *client = https_client(NULL);
    const uint64_t hash = http_fixture_hash(f);

    for (size_t i = 0; i < T_COUNT(requests); i++) {
        assert_like(https_exchange(f->port, client, requests[i]),
                    "HTTP/1.1 400 *Raft-Error: malformed_request*");
    }
    t_u64_eq(http_fixture_hash(f), hash);
    assert_like(https_exchange(f->port, client, "\r\n" PUT_A("/v1/kv/a")),
                "HTTP/1.1 200 *");
}

HTTPS_TEST(request_with_an_absolute_url_gets_exactly_one_response)
{
    static const char *const rows[][2] = {
        {PUT_A("https://localhost:8443/v1/kv/a"), "* 200 *\r\n\r\ntrue*"},
        {"GET HTTPS://localhost/v1/kv/a?raw" HEADERS,
         "* 200 *Connection: close*\r\n\r\n1"},
        {"GET http://[::1]:8081/v1/kv/a?raw" HEADERS, "* 200 *\r\n\r\n1"},
        {"GET https://evil.example/v1/kv/a" HEADERS,
         "* 403 *Raft-Error: unknown_host*"},
        {"GET https://[::1]:1/\xc3\xb6" HEADERS, "* 400 *"},
        {"GET https://localhost/livez HTTP/3.0\r\n\r\n", "* 505 *"}};
    struct http_fixture *f = https_start("server", https_only);
    struct https *client = https_client(NULL);

    for (size_t i = 0; i < T_COUNT(rows); i++) {
        const char *response = https_exchange(f->port, client, rows[i][0]);

        assert_like(response, rows[i][1]);
        assert_int_equal(count_of(response, "HTTP/1.1 "), 1);
    }
}

HTTPS_TEST(pipelined_requests_are_all_answered)
{
    struct http_conn conn = https_connect(
        https_start("server", https_only)->port, https_client(NULL));

    /* Each request is a separate TLS record, and the relay reads many at once.
     */
    for (int i = 0; i < 199; i++) {
        https_send(&conn, "GET /livez" HEADERS);
    }
    https_send(&conn, "GET /livez" LAST_HEADERS);
    assert_int_equal(count_of(https_read_all(&conn), "HTTP/1.1 200"), 200);
}

HTTPS_TEST(client_gets_a_large_value_in_full_after_it_stops_sending)
{
    static char value[1000000 + 1];
    struct http_conn conn = https_connect(
        https_start("server", https_only)->port, https_client(NULL));

    for (size_t i = 0; i < sizeof(value) - 1; i++) {
        value[i] = (char)('a' + i % 23);
    }
    https_send(&conn, "PUT /v1/kv/a HTTP/1.1\r\nHost: localhost\r\n"
                      "Content-Length: 1000000\r\n\r\n");
    https_send(&conn, value);
    https_send(&conn, "GET /v1/kv/a?raw" HEADERS);
    assert_int_equal(shutdown(conn.stream.fd, SHUT_WR), 0);
    assert_int_equal(strcmp(strrchr(https_read_all(&conn), '\n') + 1, value),
                     0);
}

static void await_waiting_queries(const struct http_fixture *f, unsigned count)
{
    const uint64_t until = net_clock_ns() + HTTP_TEST_TIMEOUT_MS * NS_PER_MS;
    struct blocking_queries *all = &f->http->blocking_queries;

    for (bool is_reached = false; !is_reached; (void)poll(NULL, 0, 1)) {
        assert_true(net_clock_ns() < until);
        (void)pthread_mutex_lock(&all->lock);
        is_reached = all->waiting.count == count;
        (void)pthread_mutex_unlock(&all->lock);
    }
}

HTTPS_TEST(blocking_query_behind_the_relay_ends_only_if_its_client_hangs_up)
{
    struct http_fixture *f = https_start("server", https_only);
    struct https *client = https_client(NULL);
    struct http_conn conns[2];

    http_fixture_put(f, "a", "old", 3, KV_TEXT);
    for (size_t i = 0; i < T_COUNT(conns); i++) {
        conns[i] = https_connect(f->port, client);
        https_send(&conns[i], "GET /v1/kv/a?raw&index=1" LAST_HEADERS);
    }
    await_waiting_queries(f, 2);
    http_conn_close(&conns[0]);
    await_waiting_queries(f, 1);
    http_fixture_put(f, "a", "new", 3, KV_TEXT);
    assert_like(https_read_all(&conns[1]), "HTTP/1.1 200 *new");
}

HTTPS_TEST(metrics_include_the_certificates_expiry_time)
{
    pki_issue("dated", &(struct pki_certificate){.issuer = "ca",
                                                 .names = "IP:127.0.0.1",
                                                 .not_after_s = 4000000000});
    assert_like(https_exchange(https_start("dated", https_only)->port,
                               https_client(NULL), "GET /metrics" LAST_HEADERS),
                "*\nhttp_certificate_expiry_timestamp_seconds 4000000000\n*");
}

/* ---- Slow clients -------------------------------------------------------- */

HTTPS_TEST(a_client_that_never_finishes_its_first_request_is_dropped)
{
    /* What each client sends before it falls silent: nothing, the start of a
     * TLS handshake, or the start of a plain request. */
    static const char *const beginnings[] = {"", "\x16\x03\x01", "GET /li"};
    struct http_fixture *f = https_start(
        "server", (struct http_settings){.request_timeout_ms = 50,
                                         .allows_plain_http = true});
    struct http_conn conns[T_COUNT(beginnings)];

    for (size_t i = 0; i < T_COUNT(conns); i++) {
        conns[i] = https_connect(f->port, NULL);
        (void)http_conn_send(&conns[i], beginnings[i], strlen(beginnings[i]));
    }
    for (size_t i = 0; i < T_COUNT(conns); i++) {
        assert_null(strstr(https_read_all(&conns[i]), " 200 "));
    }
}

HTTPS_TEST(many_silent_connections_do_not_lock_out_other_clients)
{
    struct http_fixture *f = https_start("server", https_only);
    struct http_conn busy = https_connect(f->port, https_client(NULL));
    int silent[80]; /* more than the relay's 72 connections */
    char byte;

    https_send(&busy, "GET /livez" HEADERS);
    assert_int_equal(http_conn_read(&busy, &byte, 1), 1);
    for (size_t i = 0; i < T_COUNT(silent); i++) {
        silent[i] = http_client_connect(f->port);
    }
    assert_like(
        https_exchange(f->port, https_client(NULL), "GET /livez" LAST_HEADERS),
        "HTTP/1.1 200 *");
    http_fixture_await_idle(f, 1);
    https_send(&busy, "GET /livez" LAST_HEADERS);
    assert_like(https_read_all(&busy), "*ok\nHTTP/1.1 200 *");
    for (size_t i = 0; i < T_COUNT(silent); i++) {
        assert_int_equal(close(silent[i]), 0);
    }
}
