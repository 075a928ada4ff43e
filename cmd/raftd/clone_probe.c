/* SPDX-License-Identifier: MIT
 *
 * clone_probe.c - searches for clones of our cluster. When several servers
 * restore the same data, each creates a separate cluster. These clusters are
 * clones of each other.
 *
 * The search sends GET /cluster to other servers, and treats their responses as
 * untrusted input. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/raftd/join_client.h"
#include "http/client/response_headers.h"
#include "http/json/json.h"
#include "http/routes/cluster.h"
#include "net/server/joining/clone_id.h"

/* ---- State shared by the event loop and the join thread ------------------ */

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct cluster_clone best_clone;
static unsigned round_count;

unsigned clone_probe_result(struct cluster_clone *first)
{
    (void)pthread_mutex_lock(&lock);
    *first = best_clone;
    const unsigned count = round_count;

    (void)pthread_mutex_unlock(&lock);
    return count;
}

/* ---- Probing one server -------------------------------------------------- */

/* Returns the HTTP address of another process that has our server id, according
 * to a response from our own cluster id, or NULL if there is none. Such a
 * process runs on a copy of our data directory.
 *
 * Our own response lists the address that we advertise, whatever proxy it came
 * through. A follower's may list an earlier one, so only a leader, which
 * reports each member's lag, or a lone server that is searching too is
 * believed. */
static const char *find_copy(const struct join_client *self, const cJSON *json)
{
    const bool is_searching = json_get_string(json, "copy") != NULL;
    const cJSON *member;

    cJSON_ArrayForEach(member,
                       cJSON_GetObjectItemCaseSensitive(json, "members"))
    {
        const char *const id = json_get_string(member, "id");
        const char *const http = json_get_string(member, "http");
        uint64_t server_id;

        if (id != NULL && cluster_parse_id(id, &server_id) &&
            server_id == self->server_id && http != NULL && *http != '\0' &&
            strcmp(http, self->http_address) != 0 &&
            (is_searching || json_get_string(member, "lag") != NULL)) {
            return http;
        }
    }
    return NULL;
}

/* Returns true if a response from our own cluster id comes from a copy that is
 * only being tried out: it is alone, does not search, and is not named by our
 * flags. It contacted us because its configuration still has our address, which
 * is `raft` in the response. */
static bool is_trial(const struct join_client *self, const cJSON *json,
                     const char *raft)
{
    const cJSON *members = cJSON_GetObjectItemCaseSensitive(json, "members");

    return cJSON_GetArraySize(members) == 1 &&
           json_get_string(json, "copy") == NULL &&
           !join_client_may_be_listed(self) &&
           endpoint_equal(raft, self->raft_address);
}

/* Parses a peer's response to GET /cluster. Returns true if the peer's cluster
 * is a clone of ours. Returns false for an invalid response. */
static bool read_cluster(struct cluster_clone *cluster_clone,
                         const struct join_client *self, const cJSON *json)
{
    const uint64_t ours = atomic_load(&self->probe_cluster_id);
    const char *const id = json_get_string(json, "cluster");
    const char *const copy = json_get_string(json, "copy");
    const char *const raft = json_get_string(
        cJSON_GetArrayItem(cJSON_GetObjectItemCaseSensitive(json, "members"),
                           0),
        "raft");

    if (id == NULL || raft == NULL ||
        !cluster_parse_id(id, &cluster_clone->cluster_id)) {
        return false;
    }
    cluster_clone->rank = copy == NULL                     ? CLONE_ESTABLISHED
                          : strcmp(copy, "unwritten") == 0 ? CLONE_UNWRITTEN
                                                           : CLONE_WRITTEN;
    snprintf(cluster_clone->raft, sizeof cluster_clone->raft, "%s", raft);
    const char *const twin =
        cluster_clone->cluster_id == ours && !is_trial(self, json, raft)
            ? find_copy(self, json)
            : NULL;

    if (twin != NULL) {
        /* Copies are ranked by this address, so all must see the same one. */
        snprintf(cluster_clone->http, sizeof cluster_clone->http, "%s", twin);
    }
    return twin != NULL || clone_ids_related(ours, cluster_clone->cluster_id);
}

static bool probe_server(struct join_client *join_client,
                         struct cluster_clone *cluster_clone)
{
    char ignored[JOIN_CLIENT_REASON_BYTES];
    size_t byte_count;
    uint8_t *const response =
        join_client_send(join_client, "GET /cluster", "", JOIN_CLIENT_PROBE_MS,
                         &byte_count, ignored);
    struct response_headers head;
    struct json_error error;
    cJSON *json = NULL;

    if (response != NULL &&
        response_headers_parse((const char *)response, byte_count, &head) ==
            HEADERS_COMPLETE &&
        head.status == 200) {
        json =
            json_parse(response + head.bytes, byte_count - head.bytes, &error);
    }
    const bool is_clone =
        json != NULL && read_cluster(cluster_clone, join_client, json);

    cJSON_Delete(json);
    free(response);
    return is_clone;
}

/* ---- Probing all servers ------------------------------------------------- */

void clone_probe_run(struct join_client *join_client)
{
    struct cluster_clone first = {0}, cluster_clone;

    while (join_client_next_address(join_client) &&
           atomic_load(&join_client->keep_running)) {
        memcpy(cluster_clone.http, join_client->address,
               sizeof cluster_clone.http);
        if (probe_server(join_client, &cluster_clone) &&
            (first.cluster_id == 0 || clone_outranks(&cluster_clone, &first))) {
            first = cluster_clone;
        }
    }
    (void)pthread_mutex_lock(&lock);
    best_clone = first;
    round_count++;
    (void)pthread_mutex_unlock(&lock);
}
