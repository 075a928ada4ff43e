/* SPDX-License-Identifier: MIT
 *
 * test_raftctl_proxy.c - tests raftctl behind a reverse proxy that gets no
 * response from its server.
 */
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/raftctl/ctl.h"
#include "tests/t.h"
#include "tests/unit/common/patient_clock.h"
#include "tests/unit/http/callback_server.h"
#include "tests/unit/http/http_fixture.h"

DEFINE_PATIENT_CLOCK(net_clock_ns)

static atomic_int gateway_status;

static int fail_as_proxy(struct mg_connection *connection)
{
    callback_server_send(connection, gateway_status, "<html>Gateway</html>");
    return 1;
}

static int status_of(const char *servers, const struct ctl_request *request)
{
    struct ctl c = {.servers = servers, .all_servers = servers};
    const int status = ctl_request(&c, request);

    cJSON_Delete(c.json);
    return status;
}

HTTP_TEST(gateway_error_of_a_proxy_is_not_taken_for_a_refusal, f)
{
    const struct ctl_request query = {.line = "GET /cluster"};
    const struct ctl_request change = {
        .line = "PUT /cluster", .is_write = true, .retry = CTL_NEVER_RESEND};
    int port;
    struct mg_context *proxy = callback_server_start(fail_as_proxy, &port);
    char alone[32], both[64];

    (void)snprintf(alone, sizeof(alone), ":%d", port);
    (void)snprintf(both, sizeof(both), ":%d,:%d", port, f->port);
    for (int status = 502; status <= 504; status += 2) {
        gateway_status = status;
        assert_int_equal(status_of(both, &query), CTL_OK);
        assert_int_equal(status_of(alone, &query), CTL_NO_LEADER);
        assert_int_equal(status_of(both, &change), CTL_OUTCOME_UNKNOWN);
    }
    /* The proxy's page is not shown, even if the command prints text. */
    const struct ctl_request get = {.line = "GET /key/k", .format = CTL_TEXT};
    char error[CTL_ERROR_BYTES];
    struct ctl lone = {
        .servers = alone, .all_servers = alone, .error_text = error};

    assert_int_equal(ctl_request(&lone, &get), CTL_NO_LEADER);
    assert_non_null(strstr(error, "504: a proxy got no response"));
    free(lone.text);

    /* The proxy's error must not hide a server's reason. */
    const struct ctl_request read = {.line = "GET /key/k"};
    struct ctl c = {.servers = both, .all_servers = both};

    http_fixture_set_mode(f, MOCK_BUSY);
    (void)snprintf(both, sizeof(both), ":%d,:%d", f->port, port);
    assert_int_equal(ctl_request(&c, &read), CTL_NO_LEADER);
    assert_int_equal(c.http_status, 503);
    cJSON_Delete(c.json);
    mg_stop(proxy);
}
