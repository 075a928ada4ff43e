/* SPDX-License-Identifier: MIT
 *
 * status_check.c - the tests that `raftctl status` runs only with --check,
 * because they can take seconds. They only read. */
#include "cmd/raftctl/status_check.h"

#include <poll.h>
#include <string.h>

#include "net/clock.h"

enum { CATCH_UP_SECONDS = 5, POLL_MS = 100 };

static bool is_null(const cJSON *object, const char *name)
{
    return cJSON_IsNull(cJSON_GetObjectItemCaseSensitive(object, name));
}

struct progress_goal status_check_goal(const cJSON *cluster)
{
    return (struct progress_goal){.index = ctl_number(cluster, "commit"),
                                  .deadline_ns = net_clock_ns() +
                                                 CATCH_UP_SECONDS * NS_PER_S};
}

/* Judges a member by its entry in its own response to GET /cluster. A follower
 * forwards that request to the leader. If it cannot, it responds itself, with
 * its own "match" and with null for "lag". */
static const char *problem_of(const cJSON *member, raft_index index,
                              bool must_forward)
{
    if (member == NULL) {
        return "GET /cluster failed, or does not list this member";
    }
    if (must_forward && is_null(member, "lag")) {
        return "cannot forward requests to the leader";
    }
    if (!is_null(member, "match") && ctl_number(member, "match") < index) {
        return "lags behind: it has not stored the committed entries in time";
    }
    return NULL;
}

const char *status_check_progress(const char *address, const char *id,
                                  const struct progress_goal *goal,
                                  bool must_forward)
{
    for (;;) {
        struct ctl client = {.servers = address};

        (void)ctl_fetch(&client, "GET /cluster");
        const char *problem = problem_of(ctl_member_with_id(client.json, id),
                                         goal->index, must_forward);

        cJSON_Delete(client.json);
        if (problem == NULL || net_clock_ns() >= goal->deadline_ns) {
            return problem;
        }
        (void)poll(NULL, 0, POLL_MS);
    }
}

int status_check_one_cluster(const struct ctl *c)
{
    const char *ours = ctl_display_string(c->json, "cluster");
    const char *list = c->all_servers;
    char address[CTL_ADDRESS_BYTES];
    int status = CTL_OK;

    while (ctl_next_address(&list, address)) {
        struct ctl client = {.servers = address};

        (void)ctl_fetch(&client, "GET /cluster");
        const char *theirs = ctl_display_string(client.json, "cluster");

        if (strcmp(theirs, "-") != 0 && strcmp(theirs, ours) != 0) {
            status = ctl_fail(c, CTL_FAILED,
                              "%s belongs to another cluster: its cluster ID "
                              "is %s, but the table shows cluster %s",
                              address, theirs, ours);
        }
        cJSON_Delete(client.json);
    }
    return status;
}
