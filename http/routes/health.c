/* SPDX-License-Identifier: MIT
 *
 * health.c - the health checks /livez, /readyz and /leaderz. It also has POST
 * /info, which reports the leader's address to clients of the third-party
 * program hraftd. */
#include <stdio.h>

#include "http/json/json.h"
#include "http/response/response.h"
#include "http/routes/cluster.h"
#include "http/routes/routes.h"

int hraftd_info_post(struct http_request *request)
{
    struct server_status view;

    cluster_copy_view(request, &view);
    return respond_json(
        request, 200, CONTENT_TYPE_JSON,
        json_object_of_strings("leaderAddr", view.leader_raft, NULL));
}

int livez_get(struct http_request *request)
{
    return respond_text(request, 200, "ok\n");
}

static int respond_to_probe(struct http_request *request, enum http_error error,
                            const char *reason, const char *text)
{
    if (reason[0] == 0) {
        return respond_text(request, 200, text);
    }
    request->error_format = ERROR_TEXT;
    return respond_error_with(request, error, reason);
}

int readyz_get(struct http_request *request)
{
    char reason[STATUS_REASON_BYTES];

    http_not_ready_reason(request->http, reason);
    return respond_to_probe(request, ERR_NOT_READY, reason, "ready\n");
}

int leaderz_get(struct http_request *request)
{
    char reason[STATUS_REASON_BYTES];
    struct server_status view;

    http_not_ready_reason(request->http, reason);
    cluster_copy_view(request, &view);
    const enum http_error error =
        reason[0] == 0 ? ERR_NOT_LEADER : ERR_NOT_READY;

    if (reason[0] == 0 && view.raft.role != RAFT_LEADER) {
        (void)snprintf(reason, sizeof(reason), "%s leads",
                       http_is_valid_address(view.leader_http)
                           ? view.leader_http
                           : "another server");
    }
    return respond_to_probe(request, error, reason, "leads\n");
}
