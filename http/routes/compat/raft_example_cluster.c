/* SPDX-License-Identifier: MIT
 *
 * raft_example_cluster.c - the routes /raft/stats, /raft/join and /raft/remove,
 * which imitate the third-party program raft-example.
 *
 * The statistics have the format of Stats() in the Go library hashicorp/raft.
 * Every value is a string. A successful join or remove returns the leader's
 * statistics, and a rejected one returns 422. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "http/json/json.h"
#include "http/response/response.h"
#include "http/routes/cluster.h"
#include "http/routes/member_ops.h"
#include "http/routes/routes.h"

enum { MEMBER_BYTES = 64 + RAFT_MAX_ADDRESS_BYTES + 48 };

static bool add_number(cJSON *stats, const char *name, uint64_t number)
{
    char text[24];

    (void)snprintf(text, sizeof(text), "%" PRIu64, number);
    return cJSON_AddStringToObject(stats, name, text) != NULL;
}

/* Formats a duration as Go does: 0s, 67ms, 1.5s, 2m3s, 1h0m5.25s. */
static void format_duration(uint64_t ms, char *text, size_t bytes)
{
    const uint64_t seconds = ms / 1000;
    unsigned fraction = (unsigned)(ms % 1000);
    int digits = 3;
    char part[8] = "";

    if (ms > 0 && ms < 1000) {
        (void)snprintf(text, bytes, "%ums", fraction);
        return;
    }
    if (fraction > 0) {
        for (; fraction % 10 == 0; fraction /= 10) {
            digits--;
        }
        (void)snprintf(part, sizeof(part), ".%0*u", digits, fraction);
    }
    if (seconds < 60) {
        (void)snprintf(text, bytes, "%" PRIu64 "%ss", seconds, part);
    } else if (seconds < 3600) {
        (void)snprintf(text, bytes, "%" PRIu64 "m%" PRIu64 "%ss", seconds / 60,
                       seconds % 60, part);
    } else {
        (void)snprintf(text, bytes, "%" PRIu64 "h%" PRIu64 "m%" PRIu64 "%ss",
                       seconds / 3600, seconds / 60 % 60, seconds % 60, part);
    }
}

static bool add_last_contact(cJSON *stats, const struct server_status *view)
{
    char text[48] = "0";

    if (view->raft.role != RAFT_LEADER) {
        if (view->last_contact_ms == UINT64_MAX) {
            (void)snprintf(text, sizeof(text), "never");
        } else {
            format_duration(view->last_contact_ms, text, sizeof(text));
        }
    }
    return cJSON_AddStringToObject(stats, "last_contact", text) != NULL;
}

static bool is_voter(const struct raft_config *config, size_t slot)
{
    return config->members[slot].in_old ||
           (config->is_joint && config->members[slot].in_new);
}

/* Replaces spaces and braces in a name with '_', because they are delimiters in
 * the "latest_configuration" string. */
static void replace_delimiters(char *name)
{
    for (; *name != 0; name++) {
        *name = strchr(" {}", *name) != NULL ? '_' : *name;
    }
}

/* Adds the "latest_configuration" field, in the format [{Suffrage:Voter
 * ID:node1 Address:127.0.0.1:10001} ...]. */
static bool add_configuration(cJSON *stats, const struct server_status *view)
{
    char text[RAFT_MAX_SLOTS * MEMBER_BYTES + 3] = "[";
    const struct raft_config *config = &view->config;
    size_t at = 1;

    for (size_t i = 0; i < config->member_count && i < RAFT_MAX_SLOTS; i++) {
        const struct raft_member *member = &config->members[i];
        char name[sizeof(view->member_names[0])];

        (void)snprintf(name, sizeof(name), "%s", member_name(view, i));
        if (name[0] == 0) {
            /* The member has not announced its name yet, so show its id. */
            cluster_format_id(member->id, name);
        }
        replace_delimiters(name);
        at += (size_t)snprintf(
            text + at, MEMBER_BYTES, "%s{Suffrage:%s ID:%s Address:%.*s}",
            i == 0 ? "" : " ", is_voter(config, i) ? "Voter" : "Nonvoter", name,
            RAFT_MAX_ADDRESS_BYTES - 1, member->address);
    }
    (void)snprintf(text + at, sizeof(text) - at, "]");
    json_sanitize_utf8(text);
    return cJSON_AddStringToObject(stats, "latest_configuration", text) != NULL;
}

static uint64_t count_peers(const struct server_status *view)
{
    uint64_t count = 0;

    for (size_t i = 0; i < view->config.member_count; i++) {
        count += is_voter(&view->config, i) &&
                 view->config.members[i].id != view->raft.id;
    }
    return count;
}

static const char *state_name(enum raft_role role)
{
    static const char *const names[] = {[RAFT_FOLLOWER] = "Follower",
                                        [RAFT_CANDIDATE] = "Candidate",
                                        [RAFT_LEADER] = "Leader"};

    return names[role];
}

static bool add_stats(cJSON *stats, const struct server_status *view)
{
    const struct raft_status *raft = &view->raft;

    return add_number(stats, "applied_index", raft->last_applied) &&
           add_number(stats, "commit_index", raft->commit_index) &&
           add_number(stats, "fsm_pending",
                      raft->commit_index - raft->last_applied) &&
           add_last_contact(stats, view) &&
           add_number(stats, "last_log_index", raft->last_index) &&
           add_number(stats, "last_log_term", raft->last_term) &&
           add_number(stats, "last_snapshot_index", raft->snapshot_index) &&
           add_number(stats, "last_snapshot_term", view->snapshot_term) &&
           add_configuration(stats, view) &&
           add_number(stats, "latest_configuration_index",
                      view->config.index) &&
           add_number(stats, "num_peers", count_peers(view)) &&
           add_number(stats, "protocol_version", 3) &&
           add_number(stats, "protocol_version_max", 3) &&
           add_number(stats, "protocol_version_min", 0) &&
           add_number(stats, "snapshot_version_max", 1) &&
           add_number(stats, "snapshot_version_min", 0) &&
           cJSON_AddStringToObject(stats, "state", state_name(raft->role)) !=
               NULL &&
           add_number(stats, "term", raft->current_term);
}

/* If disk space is low, adds a "disk" field with a warning for raftctl to show.
 * Only GET /raft/stats has this field. Join and remove responses omit it,
 * because their clients expect a fixed set of fields. */
static bool add_disk(cJSON *stats, const struct server_status *view)
{
    return view->disk_warning == NULL ||
           cJSON_AddStringToObject(stats, "disk", view->disk_warning) != NULL;
}

/* Sends this server's statistics as {"data":{...},"message":"..."}. */
static int respond_with_stats(struct http_request *request, const char *message)
{
    struct server_status view;
    cJSON *json = cJSON_CreateObject();
    cJSON *stats = cJSON_AddObjectToObject(json, "data");

    cluster_copy_view(request, &view);
    if (stats == NULL || !add_stats(stats, &view) ||
        (request->is_read_only && !add_disk(stats, &view)) ||
        cJSON_AddStringToObject(json, "message", message) == NULL) {
        cJSON_Delete(json);
        json = NULL;
    }
    return respond_json(request, 200, CONTENT_TYPE_JSON_UTF8, json);
}

int raft_example_stats_get(struct http_request *request)
{
    return respond_with_stats(request, "Here is the raft status");
}

/* ---- Join and remove ----------------------------------------------------- */

/* Adds a cluster member if `joins` is true, and otherwise removes one. The
 * success message repeats the member's id and address as the client sent
 * them. */
static int change(struct http_request *request, bool joins)
{
    const char *id = json_get_string(request->json, "node_id");
    const char *address =
        joins ? json_get_string(request->json, "raft_address") : "";
    /* Large enough for any valid member name and address. */
    char message[64 + 2 * RAFT_MAX_ADDRESS_BYTES];

    if (id == NULL || id[0] == 0) {
        return respond_error_as(
            request, 422, ERR_INVALID_BODY,
            "error binding: the JSON field node_id must be a "
            "string that is not empty");
    }
    if (joins && (address == NULL || address[0] == 0)) {
        return respond_error_as(
            request, 422, ERR_INVALID_BODY,
            "error binding: the JSON field raft_address must "
            "be a string that is not empty");
    }
    const int status = joins ? membership_add(request, id, address)
                             : membership_remove(request, id);

    if (status != 0) {
        return status;
    }
    (void)snprintf(message, sizeof(message), "node %s%s%s %s successfully", id,
                   joins ? " at " : "", address, joins ? "joined" : "removed");
    return respond_with_stats(request, message);
}

int raft_example_join_post(struct http_request *request)
{
    return change(request, true);
}

int raft_example_remove_post(struct http_request *request)
{
    return change(request, false);
}
