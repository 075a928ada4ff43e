/* SPDX-License-Identifier: MIT
 *
 * test_raftctl_why.c - tests that `raftctl why` says whose view it prints.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/raftctl/ctl.h"
#include "tests/t.h"
#include "tests/unit/common/patient_clock.h"
#include "tests/unit/common/temp_file.h"
#include "tests/unit/http/http_fixture.h"

DEFINE_PATIENT_CLOCK(net_clock_ns)

static bool why_prints(char *servers, const char *wanted)
{
    char *argv[] = {"raftctl", "--server", servers, "why", NULL};
    char *text = NULL;
    FILE *out = text_stream_open(&text);

    assert_int_equal(ctl_main(4, argv, out, NULL), CTL_OK);
    assert_int_equal(fclose(out), 0);
    const bool is_printed = strstr(text, wanted) != NULL;

    free(text);
    return is_printed;
}

HTTP_TEST(why_names_the_server_that_it_describes_if_there_is_no_leader, f)
{
    struct server_status view = http_fixture_view();
    char servers[64], heading[64];

    view.raft.leader_id = RAFT_NO_SERVER;
    view.raft.role = RAFT_FOLLOWER;
    view.leader_http[0] = '\0';
    http_publish_status(f->http, &view);
    (void)snprintf(heading, sizeof(heading), "as seen by :%d:\n", f->port);
    (void)snprintf(servers, sizeof(servers), "127.0.0.1:%d, :%d", f->port,
                   f->port);
    assert_true(why_prints(servers, heading));

    /* The last server does not respond, so the view is the first one's. */
    (void)snprintf(servers, sizeof(servers), ":%d,:1", f->port);
    assert_true(why_prints(servers, heading));

    /* A single server needs no name. */
    (void)snprintf(servers, sizeof(servers), ":%d", f->port);
    assert_false(why_prints(servers, "as seen by"));
}
