/* SPDX-License-Identifier: MIT
 *
 * consul_agent.c - Consul's /v1/status, /v1/agent/self and /v1/catalog/register
 * routes. Clients use them to find the leader and to learn about this
 * server. */
#include "http/response/response.h"
#include "http/routes/cluster.h"
#include "http/routes/consul/consul.h"
#include "http/routes/member_ops.h"
#include "http/routes/routes.h"
#include "net/address.h"

int consul_leader_get(struct http_request *request)
{
    struct server_status view;

    cluster_copy_view(request, &view);
    return respond_json(request, 200, CONTENT_TYPE_JSON,
                        cJSON_CreateString(view.leader_raft));
}

int consul_peers_get(struct http_request *request)
{
    cJSON *json = cJSON_CreateArray();
    struct server_status view;

    cluster_copy_view(request, &view);
    for (size_t slot = 0; slot < view.config.member_count; slot++) {
        const struct raft_member *member = &view.config.members[slot];

        if (raft_config_will_vote(&view.config, member->id) &&
            !cJSON_AddItemToArray(json, cJSON_CreateString(member->address))) {
            cJSON_Delete(json);
            json = NULL;
            break;
        }
    }
    return respond_json(request, 200, CONTENT_TYPE_JSON, json);
}

/* Builds the body of /v1/agent/self. Some Consul clients read these fields at
 * startup, and exit if they are missing. Returns NULL if out of memory. */
static cJSON *describe(const struct server_status *view, const char *version)
{
    static const char same_everywhere[] =
        "{\"Config\":{\"Datacenter\":\"dc1\",\"PrimaryDatacenter\":\"dc1\","
        "\"NodeID\":\"\",\"Server\":true,\"SessionTTLMin\":10000000000,"
        "\"Ports\":{}},\"Member\":{\"Status\":1,\"Tags\":{}},"
        "\"Coord\":null,\"Stats\":{},\"Meta\":{}}";
    cJSON *json = cJSON_Parse(same_everywhere);
    cJSON *config = cJSON_GetObjectItem(json, "Config");
    cJSON *member = cJSON_GetObjectItem(json, "Member");
    cJSON *ports = cJSON_GetObjectItem(config, "Ports");
    struct endpoint raft = {.port = 0};

    (void)address_parse(view->node_raft, &raft);
    if (cJSON_AddStringToObject(config, "NodeName", view->name) == NULL ||
        cJSON_AddStringToObject(config, "Version", version) == NULL ||
        cJSON_AddStringToObject(config, "AdvertiseAddr", raft.host) == NULL ||
        cJSON_AddNumberToObject(ports, "Server", raft.port) == NULL ||
        cJSON_AddStringToObject(member, "Name", view->name) == NULL ||
        cJSON_AddStringToObject(member, "Addr", raft.host) == NULL ||
        cJSON_AddNumberToObject(member, "Port", raft.port) == NULL) {
        cJSON_Delete(json);
        return NULL;
    }
    return json;
}

int consul_agent_self_get(struct http_request *request)
{
    struct server_status view;

    cluster_copy_view(request, &view);
    return respond_json(request, 200, CONTENT_TYPE_JSON,
                        describe(&view, request->http->settings.version));
}

/* ---- PUT /v1/catalog/register -------------------------------------------- */

static bool is_missing(const cJSON *json, const char *name)
{
    const cJSON *member = cJSON_GetObjectItem(json, name);

    return member == NULL || cJSON_IsNull(member);
}

/* Returns true if a PUT /v1/catalog/register would register only an existing
 * cluster member. "Node" and "Address" in the body `json` must be that member's
 * name and host. The body must not list any services or health checks. */
static bool is_member_alone(const struct server_status *view, const cJSON *json)
{
    const char *node = cJSON_GetStringValue(cJSON_GetObjectItem(json, "Node"));
    const char *address =
        cJSON_GetStringValue(cJSON_GetObjectItem(json, "Address"));
    const char *raft = view->node_raft;
    struct endpoint known = {.port = 0};
    size_t slot;

    if (node == NULL || address == NULL || !is_missing(json, "Service") ||
        !is_missing(json, "Check") || !is_missing(json, "Checks")) {
        return false;
    }
    if (strcmp(node, view->name) != 0) {
        if (member_find(view, node, &slot) != MEMBER_FOUND) {
            return false;
        }
        raft = view->config.members[slot].address;
    }
    (void)address_parse(raft, &known);
    return strcmp(address, known.host) == 0;
}

/* Handles PUT /v1/catalog/register. Some Consul clients register their server
 * this way before they create a session. If that server is a cluster member, we
 * report success without writing anything. Registering anything else is
 * unsupported. */
int consul_catalog_register(struct http_request *request)
{
    struct server_status view;

    cluster_copy_view(request, &view);
    return is_member_alone(&view, request->json)
               ? consul_respond_bool(request, true, 0)
               : consul_unknown_route(request);
}
