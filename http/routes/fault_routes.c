/* SPDX-License-Identifier: MIT
 *
 * fault_routes.c - the routes that inject faults into a server started with
 * `raftd --lab`.
 *
 * GET /lab returns this server's internal state. PUT /lab sets the faults to
 * inject, and the body {} clears them. POST /lab/key submits a client write to
 * this server.
 *
 * With ?at=ID, a request is forwarded to the member with that id. The web UI
 * needs this, because a web page may contact only the server that it came
 * from. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "http/encoding/url.h"
#include "http/forwarding/forward.h"
#include "http/injected_faults.h"
#include "http/json/json.h"
#include "http/response/response.h"
#include "http/routes/cluster.h"
#include "http/routes/member_ops.h"
#include "http/routes/routes.h"

/* Forwards the request if ?at= names another member. Returns 0 if this server
 * should handle it, or else the status of the response that was sent. */
static int forward_if_for_other(struct http_request *request)
{
    char id[CLUSTER_ID_BYTES];
    const char *value = "";
    size_t bytes = 0, slot = 0;
    struct server_status view;
    int status = 0;

    if (request->http->settings.lab == NULL && !request->is_read_only) {
        return respond_error(request, ERR_LAB_DISABLED);
    }
    if (url_find_parameter(request->query, "at", &value, &bytes) == 0 ||
        mg_get_header(request->connection, "Raft-Forwarded") != NULL) {
        return 0;
    }
    (void)snprintf(id, sizeof(id), "%.*s", (int)bytes, value);
    cluster_copy_view(request, &view);
    if (member_find(&view, id, &slot) != MEMBER_FOUND) {
        return respond_error(request, ERR_UNKNOWN_LAB_MEMBER);
    }
    if (view.config.members[slot].id == view.raft.id) {
        return 0;
    }
    status = request->is_read_only ? 0 : body_read(request, BODY_BYTES);
    return status != 0 ? status
                       : forward_to_server(request, view.member_http[slot]);
}

static void write_lab(struct http_request *request, FILE *out,
                      struct http_response *response, void *context)
{
    struct injected_faults *lab = context;
    const char *comma = "";

    (void)request;
    (void)response;
    if (lab == NULL) {
        (void)fputs("{}", out);
        /* The server was started without --lab. */
        return;
    }
    atomic_store(&lab->state_requested, true);
    for (int ms = 0; ms < 100 && atomic_load(&lab->state_requested); ms++) {
        nanosleep(&(struct timespec){.tv_nsec = 1000000}, NULL);
    }
    (void)fprintf(out, "{\"paused\":%s,\"disk_ms\":%u,\"cut\":[",
                  atomic_load(&lab->paused) ? "true" : "false",
                  atomic_load(&lab->disk_delay_ms));
    for (size_t i = 0; i < RAFT_MAX_SLOTS; i++) {
        const raft_server_id id = atomic_load(&lab->blocked_peers[i]);

        if (id != RAFT_NO_SERVER) {
            (void)fprintf(out, "%s\"%016" PRIx64 "\"", comma, id);
            comma = ",";
        }
    }
    (void)pthread_mutex_lock(&lab->lock);
    (void)fprintf(out, "]%s}", lab->state_json != NULL ? lab->state_json : "");
    (void)pthread_mutex_unlock(&lab->lock);
}

int lab_get(struct http_request *request)
{
    const int status = forward_if_for_other(request);

    return status != 0 ? status
                       : respond_with_writer(request, write_lab,
                                             request->http->settings.lab);
}

/* Reads an integer field from 0 to `max`, or a boolean if `max` is 1. A missing
 * field yields 0. Returns false if the field is invalid. */
static bool read_number(const cJSON *json, const char *name, int max,
                        unsigned *value)
{
    const cJSON *item = cJSON_GetObjectItemCaseSensitive(json, name);
    const int number =
        cJSON_IsNumber(item) ? item->valueint : (int)cJSON_IsTrue(item);

    *value = (unsigned)number;
    return item == NULL ||
           ((cJSON_IsNumber(item) || (max == 1 && cJSON_IsBool(item))) &&
            number >= 0 && number <= max);
}

/* Parses the request's "cut" field into `blocked_peers`. The field lists
 * members by name or id. This server simulates a network partition between
 * itself and those members. Returns false if the list is invalid. */
static bool read_cut(struct http_request *request,
                     raft_server_id blocked_peers[])
{
    const cJSON *list = cJSON_GetObjectItemCaseSensitive(request->json, "cut");
    const cJSON *name;
    struct server_status view;
    size_t count = 0, slot = 0;

    cluster_copy_view(request, &view);
    cJSON_ArrayForEach(name, list)
    {
        if (count == RAFT_MAX_SLOTS || !cJSON_IsString(name) ||
            member_find(&view, name->valuestring, &slot) != MEMBER_FOUND) {
            return false;
        }
        blocked_peers[count++] = view.config.members[slot].id;
    }
    return list == NULL || cJSON_IsArray(list);
}

int lab_put(struct http_request *request)
{
    static const char *const names[] = {"cut", "disk_ms", "paused", "crash",
                                        NULL};
    struct injected_faults *lab = request->http->settings.lab;
    raft_server_id blocked_peers[RAFT_MAX_SLOTS] = {0};
    unsigned disk_delay_ms, paused, crash;
    int status = forward_if_for_other(request);

    status = status != 0 ? status : body_read(request, BODY_JSON);
    if (status != 0) {
        return status;
    }
    const cJSON *json = request->json;

    if (!cJSON_IsObject(json) ||
        cluster_find_unknown_field(json, names) != NULL ||
        !read_number(json, "disk_ms", FAULT_MAX_DELAY_MS, &disk_delay_ms) ||
        !read_number(json, "paused", 1, &paused) ||
        !read_number(json, "crash", 1, &crash) ||
        !read_cut(request, blocked_peers)) {
        return respond_error_with(
            request, ERR_INVALID_BODY,
            "the body must be like "
            "{\"cut\":[\"node2\"],\"disk_ms\":200,\"paused\":false}. In that "
            "example, this server is disconnected from node2, has a disk delay "
            "of 200 ms (at most 60000), and is not paused");
    }
    (void)pthread_mutex_lock(&lab->lock);
    for (size_t i = 0; i < RAFT_MAX_SLOTS; i++) {
        atomic_store(&lab->blocked_peers[i], blocked_peers[i]);
    }
    (void)pthread_mutex_unlock(&lab->lock);
    atomic_store(&lab->disk_delay_ms, disk_delay_ms);
    atomic_store(&lab->paused, paused != 0);
    status = respond_with_writer(request, write_lab, lab);
    atomic_store(&lab->crash_requested, crash != 0);
    return status;
}

int lab_key_post(struct http_request *request)
{
    const int status = forward_if_for_other(request);

    return status != 0 ? status : key_post(request);
}
