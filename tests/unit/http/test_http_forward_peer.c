/* SPDX-License-Identifier: MIT
 *
 * test_http_forward_peer.c - tests which requests the event loop may forward
 * over the peer (Raft) connection instead of HTTP, and what a client is told if
 * the leader is lost meanwhile.
 */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "tests/t.h"
#include "tests/unit/common/patient_clock.h"
#include "tests/unit/http/http_fixture.h"

DEFINE_PATIENT_CLOCK(net_clock_ns)

#define TOKEN "0123456789admin0"

static const struct acl_entry admin = {HTTP_ROLE_ADMIN, TOKEN, ""};

static void create_session(const struct http_fixture *f, char id[64])
{
    struct http_client_response created =
        http_client_request(f->port, "PUT", "/v1/session/create", NULL);

    assert_int_equal(sscanf((char *)created.body, "{\"ID\":\"%63[^\"]", id), 1);
    http_client_response_free(&created);
}

/* ---- Which requests may be forwarded ------------------------------------- */

/* Sends a request with an optional extra header, and returns true if the event
 * loop was allowed to forward it. */
static bool may_forward(struct http_fixture *f, const char *header,
                        const char *method, const char *target,
                        const char *body)
{
    (void)pthread_mutex_lock(&f->lock);
    f->last_request = (struct request_params){0};
    (void)pthread_mutex_unlock(&f->lock);
    http_client_extra_header = header;
    (void)http_client_status(f->port, method, target, body);
    http_client_extra_header = NULL;

    (void)pthread_mutex_lock(&f->lock);
    const struct request_params params = f->last_request;

    (void)pthread_mutex_unlock(&f->lock);
    assert_int_not_equal(params.type, 0);
    if (params.forwarding == FORWARD_NEVER) {
        return false;
    }
    t_u64_eq(params.forwarding, FORWARD_ONCE);
    t_u64_eq(params.policy, http_policy(f->http));
    assert_true(params.until_ns != 0);
    return true;
}

HTTP_TEST(reads_and_writes_of_keys_may_be_forwarded_over_the_raft_connection, f)
{
    assert_true(may_forward(f, NULL, "PUT", "/v1/kv/k", "1"));
    assert_true(may_forward(f, NULL, "GET", "/v1/kv/k", NULL));
    assert_true(may_forward(f, NULL, "DELETE", "/keys/k/", NULL));
    assert_true(may_forward(f, NULL, "GET", "/store/k?level=default", NULL));
}

/* A follower redirects requests for /key to the leader. It forwards them
 * instead if the client has presented a token. */
HTTP_TEST(follower_does_not_forward_a_request_that_it_should_redirect, f)
{
    assert_false(may_forward(f, NULL, "DELETE", "/key/k", NULL));
    assert_false(may_forward(f, NULL, "GET", "/key/k", NULL));
    http_set_acl(f->http, &admin, 1);
    assert_true(
        may_forward(f, "X-Consul-Token: " TOKEN "\r\n", "GET", "/key/k", NULL));
}

HTTP_TEST(forwarded_request_is_not_forwarded_again_over_the_raft_connection, f)
{
    assert_false(
        may_forward(f, "Raft-Forwarded: 1\r\n", "PUT", "/v1/kv/k", "1"));
}

HTTP_TEST(large_write_is_not_forwarded_over_the_raft_connection, f)
{
    static char value[20000];

    memset(value, 'v', sizeof(value) - 1);
    assert_false(may_forward(f, NULL, "PUT", "/v1/kv/k", value));
}

HTTP_TEST(transactions_and_session_renewals_are_forwarded_only_over_http, f)
{
    char id[64] = "", target[128];

    create_session(f, id);
    (void)snprintf(target, sizeof(target), "/v1/session/renew/%s", id);
    assert_false(may_forward(f, NULL, "PUT", target, NULL));
    (void)snprintf(target, sizeof(target), "/v1/session/destroy/%s", id);
    assert_false(may_forward(f, NULL, "PUT", target, NULL));
    assert_false(may_forward(f, NULL, "PUT", "/v1/txn",
                             "[{\"KV\":{\"Verb\":\"set\",\"Key\":\"k\"}}]"));
}

/* ---- The hash of the settings that decide which requests are accepted ---- */

static uint64_t policy_of(struct http_settings settings)
{
    settings.worker_count = 1;
    struct http_fixture *f = http_fixture_start(&settings);
    const uint64_t policy = http_policy(f->http);

    http_fixture_stop(f);
    return policy;
}

TEST(changing_a_limit_read_level_or_token_changes_the_hash_of_the_settings)
{
    static const struct acl_entry other_token = {HTTP_ROLE_ADMIN, TOKEN "x",
                                                 ""};
    static const struct acl_entry other_role = {HTTP_ROLE_WRITE, TOKEN, ""};
    static const struct acl_entry other_prefix = {HTTP_ROLE_ADMIN, TOKEN, "x"};
    const uint64_t policies[] = {
        policy_of((struct http_settings){.acl_count = 0}),
        policy_of((struct http_settings){.max_value_bytes = 100}),
        policy_of((struct http_settings){.max_body_bytes = 100}),
        policy_of((struct http_settings){.default_level = READ_LEVEL_LEASE}),
        policy_of((struct http_settings){.acl = &admin, .acl_count = 1}),
        policy_of((struct http_settings){.acl = &other_token, .acl_count = 1}),
        policy_of((struct http_settings){.acl = &other_role, .acl_count = 1}),
        policy_of(
            (struct http_settings){.acl = &other_prefix, .acl_count = 1})};

    for (size_t i = 0; i < T_COUNT(policies); i++) {
        for (size_t k = 0; k < i; k++) {
            assert_true(policies[i] != policies[k]);
        }
    }
    t_u64_eq(policy_of((struct http_settings){.request_timeout_ms = 1}),
             policies[0]);
}

/* ---- The leader is lost with a write in flight --------------------------- */

/* Sends a write. The event loop reports that its outcome is unknown, and then
 * treats any retry according to `next_mode`. The client must get `expected`, or
 * success if that is ERR_NONE. */
static void lose_leader(struct http_fixture *f, const char *header,
                        enum mock_mode next_mode, enum http_error expected)
{
    const int client = http_client_connect(f->port);
    char text[256];

    (void)snprintf(text, sizeof(text),
                   "PUT /v1/kv/k HTTP/1.1\r\nHost: 127.0.0.1\r\n%s"
                   "Content-Length: 1\r\n\r\n1",
                   header);
    (void)pthread_mutex_lock(&f->lock);
    f->mode = MOCK_NEVER_COMPLETES;
    f->request_count = 0;
    (void)pthread_mutex_unlock(&f->lock);
    assert_true(http_client_send(client, text, strlen(text)));
    http_fixture_await_requests(f, 1);

    (void)pthread_mutex_lock(&f->lock);
    f->mode = next_mode;
    request_complete(f->held_requests,
                     &(struct request_result){.outcome = REQUEST_UNKNOWN});
    f->held_requests = NULL;
    (void)pthread_mutex_unlock(&f->lock);

    struct http_client_response response =
        http_client_receive(client, true, HTTP_TEST_TIMEOUT_MS);

    if (expected == ERR_NONE) {
        assert_string_equal((char *)response.body, "true");
    } else {
        assert_http_error(&response, expected);
    }
    http_client_response_free(&response);
    (void)close(client);
}

/* Creates a session, and stores in `header` the Idempotency-Key line for the
 * session's first write. */
static void idempotency_header(struct http_fixture *f, char header[128])
{
    char id[64] = "";

    create_session(f, id);
    (void)snprintf(header, 128, "Idempotency-Key: %s:1\r\n", id);
}

HTTP_TEST(non_idempotent_write_with_unknown_outcome_is_not_retried, f)
{
    const uint64_t hash = http_fixture_hash(f);

    lose_leader(f, "", MOCK_LEADER, ERR_WRITE_UNCONFIRMED);
    t_u64_eq(http_fixture_hash(f), hash);
}

HTTP_TEST(idempotent_write_with_unknown_outcome_is_retried, f)
{
    char header[128];

    idempotency_header(f, header);
    lose_leader(f, header, MOCK_LEADER, ERR_NONE);
}

HTTP_TEST(write_outcome_stays_unknown_if_the_retry_finds_the_server_busy, f)
{
    char header[128];

    idempotency_header(f, header);
    lose_leader(f, header, MOCK_BUSY, ERR_WRITE_UNCONFIRMED);
}

/* The first attempt may have been applied before its session ended. */
HTTP_TEST(write_outcome_stays_unknown_if_the_session_ends_before_the_retry, f)
{
    char header[128], target[128];

    idempotency_header(f, header);
    (void)snprintf(target, sizeof(target), "/v1/session/destroy/%.36s",
                   header + strlen("Idempotency-Key: "));
    assert_int_equal(http_client_status(f->port, "PUT", target, NULL), 200);
    lose_leader(f, header, MOCK_LEADER, ERR_WRITE_UNCONFIRMED);
}

HTTP_TEST(write_outcome_stays_unknown_if_a_later_write_overtakes_the_retry, f)
{
    char header[128], later[128];

    idempotency_header(f, header);
    memcpy(later, header, sizeof(later));
    strrchr(later, ':')[1] = '2';
    http_client_extra_header = later;
    assert_int_equal(http_client_status(f->port, "PUT", "/v1/kv/k", "2"), 200);
    http_client_extra_header = NULL;
    lose_leader(f, header, MOCK_LEADER, ERR_WRITE_UNCONFIRMED);
}
