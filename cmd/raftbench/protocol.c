/* SPDX-License-Identifier: MIT
 *
 * protocol.c - builds requests and interprets responses for raftd, etcd's HTTP
 * gateway, and Redis. */
#include "cmd/raftbench/protocol.h"

#include <cjson/cJSON.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "http/encoding/base64.h"

/* The space reserved in a request body for JSON field names and punctuation. */
enum { FRAME_BYTES = 256 };

size_t protocol_body_capacity(size_t value_bytes)
{
    return FRAME_BYTES + (KEY_BYTES + value_bytes + 8) / 3 * 4;
}

static void add(struct client_request *r, const void *bytes, size_t byte_count)
{
    memcpy(r->body + r->body_bytes, bytes, byte_count);
    r->body_bytes += byte_count;
}

static void add_text(struct client_request *r, const char *text)
{
    add(r, text, strlen(text));
}

/* Appends a value: the sequence number as 16 hexadecimal digits, padded with
 * dots. */
static void add_value(struct client_request *r, uint64_t sequence,
                      size_t value_bytes)
{
    char digits[VALUE_MIN_BYTES + 1];

    snprintf(digits, sizeof(digits), "%016" PRIx64, sequence);
    add(r, digits, VALUE_MIN_BYTES);
    memset(r->body + r->body_bytes, '.', value_bytes - VALUE_MIN_BYTES);
    r->body_bytes += value_bytes - VALUE_MIN_BYTES;
}

static void add_base64(struct client_request *r, const void *bytes,
                       size_t byte_count)
{
    r->body_bytes += base64_encode(bytes, byte_count, r->body + r->body_bytes);
}

static void post(struct client_request *r, const char *path)
{
    r->method = "POST";
    snprintf(r->path, sizeof(r->path), "%s", path);
    r->body_bytes = 0;
}

static void get(struct client_request *r, const char *path)
{
    post(r, path);
    r->method = "GET";
}

/* Builds a put request for etcd, which needs the value in base64. The unused
 * end of the body buffer serves as scratch space for the value before it is
 * encoded. */
static void etcd_put(const char *key, uint64_t sequence, size_t value_bytes,
                     struct client_request *r)
{
    const size_t far = r->body_capacity - value_bytes;
    struct client_request value = {.body = r->body + far};

    post(r, "/v3/kv/put");
    add_text(r, "{\"key\":\"");
    add_base64(r, key, strlen(key));
    add_text(r, "\",\"value\":\"");
    add_value(&value, sequence, value_bytes);
    add_base64(r, value.body, value_bytes);
    add_text(r, "\"}");
}

static void redis_set(const char *key, uint64_t sequence, size_t value_bytes,
                      struct client_request *r)
{
    r->method = NULL;
    r->body_bytes = (size_t)snprintf(
        r->body, r->body_capacity, "*3\r\n$3\r\nSET\r\n$%zu\r\n%s\r\n$%zu\r\n",
        strlen(key), key, value_bytes);
    add_value(r, sequence, value_bytes);
    add_text(r, "\r\n");
}

static void redis_get(const char *key, struct client_request *r)
{
    r->method = NULL;
    r->body_bytes =
        (size_t)snprintf(r->body, r->body_capacity,
                         "*2\r\n$3\r\nGET\r\n$%zu\r\n%s\r\n", strlen(key), key);
}

static void redis_ping(struct client_request *r)
{
    r->method = NULL;
    r->body_bytes = 0;
    add_text(r, "*1\r\n$4\r\nPING\r\n");
}

void protocol_write_request(enum protocol protocol, const char *key,
                            uint64_t sequence, size_t value_bytes,
                            struct client_request *r)
{
    if (protocol == PROTOCOL_ETCD) {
        etcd_put(key, sequence, value_bytes, r);
        return;
    }
    if (protocol == PROTOCOL_REDIS) {
        redis_set(key, sequence, value_bytes, r);
        return;
    }
    post(r, "/key");
    add_text(r, "{\"key\":\"");
    add_text(r, key);
    add_text(r, "\",\"value\":\"");
    add_value(r, sequence, value_bytes);
    add_text(r, "\"}");
}

void protocol_read_request(enum protocol protocol, const char *key,
                           enum level level, struct client_request *r)
{
    static const char *const names[] = {[LEVEL_STALE] = "stale",
                                        [LEVEL_DEFAULT] = "default",
                                        [LEVEL_CONSISTENT] = "consistent"};

    if (protocol == PROTOCOL_RAFT) {
        get(r, "");
        snprintf(r->path, sizeof(r->path), "/key?key=%s&level=%s", key,
                 names[level]);
        return;
    }
    if (protocol == PROTOCOL_REDIS) {
        redis_get(key, r);
        return;
    }
    post(r, "/v3/kv/range");
    add_text(r, "{\"key\":\"");
    add_base64(r, key, strlen(key));
    add_text(r, level == LEVEL_STALE ? "\",\"serializable\":true}" : "\"}");
}

void protocol_role_request(enum protocol protocol, struct client_request *r)
{
    if (protocol == PROTOCOL_RAFT) {
        get(r, "/raft/stats");
        return;
    }
    if (protocol == PROTOCOL_REDIS) {
        redis_ping(r);
        return;
    }
    post(r, "/v3/maintenance/status");
    add_text(r, "{}");
}

void protocol_ready_request(enum protocol protocol, struct client_request *r)
{
    if (protocol == PROTOCOL_REDIS) {
        redis_ping(r);
        return;
    }
    get(r, protocol == PROTOCOL_RAFT ? "/readyz" : "/health");
}

static const cJSON *member(const cJSON *object, const char *name)
{
    return cJSON_GetObjectItemCaseSensitive(object, name);
}

static bool is_text(const cJSON *item, const char *text)
{
    const char *value = cJSON_GetStringValue(item);

    return value != NULL && strcmp(value, text) == 0;
}

bool protocol_is_leader(enum protocol protocol, const char *body,
                        size_t body_bytes)
{
    if (protocol == PROTOCOL_REDIS) {
        /* Redis runs as a single server, which counts as the leader if it
         * responds. */
        return true;
    }
    cJSON *json = cJSON_ParseWithLength(body, body_bytes);
    bool is_leader = false;

    if (protocol == PROTOCOL_RAFT) {
        is_leader = is_text(member(member(json, "data"), "state"), "Leader");
    } else {
        const char *self =
            cJSON_GetStringValue(member(member(json, "header"), "member_id"));

        is_leader = self != NULL && is_text(member(json, "leader"), self);
    }
    cJSON_Delete(json);
    return is_leader;
}

bool protocol_is_ready(enum protocol protocol, int status, const char *body,
                       size_t body_bytes)
{
    if (protocol != PROTOCOL_ETCD || status != 200) {
        return status == 200;
    }
    cJSON *json = cJSON_ParseWithLength(body, body_bytes);
    const bool is_ready = is_text(member(json, "health"), "true");
    cJSON_Delete(json);
    return is_ready;
}

/* Extracts the sequence number from a value. Returns false if the value is not
 * in the format that protocol_write_request() writes. */
static bool read_sequence(const char *value, size_t value_bytes,
                          uint64_t *sequence)
{
    *sequence = 0;
    return value_bytes >= VALUE_MIN_BYTES &&
           response_headers_parse_number(value, VALUE_MIN_BYTES, 16, sequence);
}

static enum read_result etcd_read_answer(const char *body, size_t body_bytes,
                                         uint64_t *sequence)
{
    char value[VALUE_MIN_BYTES] = {0};
    enum read_result answer = READ_UNREADABLE;
    cJSON *json = cJSON_ParseWithLength(body, body_bytes);
    const cJSON *pairs = member(json, "kvs");
    const char *text =
        cJSON_GetStringValue(member(cJSON_GetArrayItem(pairs, 0), "value"));

    if (json != NULL && pairs == NULL) {
        answer = READ_MISSING;
    } else if (text != NULL) {
        const size_t n =
            base64_decode(text, strlen(text), value, sizeof(value));

        if (read_sequence(value, n, sequence)) {
            answer = READ_FOUND;
        }
    }
    cJSON_Delete(json);
    return answer;
}

enum read_result protocol_parse_read_response(enum protocol protocol,
                                              int status, const char *body,
                                              size_t body_bytes,
                                              uint64_t *sequence)
{
    if (status == 200 && protocol == PROTOCOL_ETCD) {
        return etcd_read_answer(body, body_bytes, sequence);
    }
    if (status == 200) {
        return read_sequence(body, body_bytes, sequence) ? READ_FOUND
                                                         : READ_UNREADABLE;
    }
    return status == 404 && protocol != PROTOCOL_ETCD ? READ_MISSING
                                                      : READ_UNREADABLE;
}
