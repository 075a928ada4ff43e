/* SPDX-License-Identifier: MIT
 *
 * test_raftctl_proxy.c - tests raftctl behind a reverse proxy that gets no
 * response from its server.
 */
#include <stdatomic.h>
#include <stdio.h>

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

HTTP_TEST(gateway_error_of_a_proxy_counts_as_no_response, f)
{
    const struct ctl_request query = {.line = "GET /cluster"};
    const struct ctl_request change = {
        .line = "PUT /cluster", .is_write = true, .retry = CTL_NEVER_RESEND};
    int port;
    struct mg_context *proxy = callback_server_start(fail_as_proxy, &port);
    char alone[32], both[64];

    (void)snprintf(alone, sizeof(alone), ":%d", port);
    (void)snprintf(both, sizeof(both), ":%d,:%d", port, f->port);
    for (gateway_status = 502; gateway_status <= 504; gateway_status += 2) {
        assert_int_equal(status_of(both, &query), CTL_OK);
        assert_int_equal(status_of(alone, &query), CTL_NO_LEADER);
        assert_int_equal(status_of(both, &change), CTL_OUTCOME_UNKNOWN);
    }
    mg_stop(proxy);
}
