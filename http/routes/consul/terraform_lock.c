/* SPDX-License-Identifier: MIT
 *
 * terraform_lock.c - the HTTP methods LOCK and UNLOCK on /v1/kv/KEY.
 * Terraform's "http" backend uses them to lock its state file.
 *
 * The lock is held while the key exists. The key's value is JSON that describes
 * the holder. The lock is not tied to a session, so it never expires. */
#include <string.h>

#include "http/json/json.h"
#include "http/response/response_memory.h"
#include "http/routes/consul/consul.h"
#include "http/routes/read_barrier.h"
#include "http/routes/routes.h"

/* A key that represents a lock has this number ("LOCK" in ASCII) in its flags
 * field. UNLOCK checks for it, so that it never deletes ordinary data. */
enum { IS_A_LOCK = 0x4c4f434b };

/* Returns true if the client already holds the Terraform lock. It compares the
 * "ID" field of the request body with the "ID" field stored in the lock. */
static bool is_holder(const struct body *body, const struct kv_value *held)
{
    struct json_error error;
    cJSON *const one = json_parse(body->bytes, body->byte_count, &error);
    cJSON *const other = json_parse(held->bytes, held->byte_count, &error);
    const char *const id = json_get_string(one, "ID");
    const char *const holder = json_get_string(other, "ID");
    const bool is_same =
        id != NULL && holder != NULL && *id != '\0' && strcmp(id, holder) == 0;

    cJSON_Delete(one);
    cJSON_Delete(other);
    return is_same;
}

/* Refuses a LOCK or UNLOCK because the key is taken. If another client holds
 * the lock, the response is a 423 with the holder's JSON. If the key holds
 * ordinary data, the response is a 409. Its "Info" field has an explanation,
 * which Terraform shows to the user. */
static int respond_locked(struct http_request *request,
                          const struct kv_value *held)
{
    static const char data[] =
        "{\"Info\":\"this key holds data, and no lock: locking this key would "
        "overwrite its value; choose an unused key\"}";
    const bool is_lock = held->flags == IS_A_LOCK;
    struct http_response response =
        error_response(is_lock ? ERR_LOCKED : ERR_NOT_A_LOCK);

    response.content_type = CONTENT_TYPE_JSON;
    response.body = is_lock ? (const void *)held->bytes : data;
    response.body_bytes = is_lock ? held->byte_count : sizeof data - 1;
    return response_send(request, &response);
}

/* Makes one attempt to lock or unlock. Returns the status of the response that
 * was sent, or 0 if the key changed concurrently and the caller should retry.
 * Repeating a successful request succeeds again, so that clients can retry
 * safely. */
static int try_once(struct http_request *request, struct kv_operation op,
                    bool locks)
{
    const struct body *const body = &request->body;
    struct kv_outcome outcome = {KV_DONE, 0};
    struct kv_value held;
    int status = read_barrier(request, READ_LEVEL_LINEARIZABLE);

    if (status != 0) {
        return status;
    }
    const enum kv_found found =
        response_memory_get_value(request, op.key, op.key_bytes, &held);
    /* A client may unlock by sending exactly the body that took the lock. An
     * empty body also unlocks, because that is what `terraform force-unlock`
     * sends. */
    const bool may_unlock =
        body->byte_count == 0 ||
        (found == KV_FOUND && body->byte_count == held.byte_count &&
         memcmp(body->bytes, held.bytes, held.byte_count) == 0);

    if (found == KV_NO_MEMORY) {
        status = respond_error(request, ERR_OUT_OF_MEMORY);
    } else if (found == KV_FOUND &&
               (held.flags != IS_A_LOCK ||
                !(is_holder(body, &held) || (!locks && may_unlock)))) {
        request->is_read_only = true;
        status = respond_locked(request, &held);
    } else if (locks != (found == KV_FOUND)) {
        op.index = held.changed_index;
        status = submit_conditional_write(request, &op, &outcome);
    }
    kv_value_free(&held);
    return status != 0 || outcome.result != KV_DONE
               ? status
               : consul_respond_bool(request, true, outcome.index);
}

int terraform_lock(struct http_request *request)
{
    const bool locks = strcmp(request->info->request_method, "LOCK") == 0;
    struct key key;
    int status = consul_key_from_path(request, &key, false);
    struct kv_operation op = {.type = locks ? KV_CAS : KV_DELETE_CAS,
                              .key = key.bytes,
                              .key_bytes = key.byte_count,
                              .value = request->body.bytes,
                              .value_bytes = request->body.byte_count,
                              .flags = IS_A_LOCK};

    /* Ignore any Idempotency-Key header. This request may submit several
     * different writes. If they shared that header, all but the first would be
     * skipped as duplicates. */
    request->idempotency_key = NULL;
    kv_operation_trim(&op);
    if (status == 0 && !acl_allows_key(request, key.bytes, key.byte_count)) {
        status = acl_reject_key(request);
    }
    status = status == 0 ? key_check_limits(request, &op) : status;
    while (status == 0) {
        /* Retry while other clients keep changing the key. This cannot loop
         * forever, because try_once() sends an error once the request's
         * deadline has passed. */
        status = try_once(request, op, locks);
    }
    return status;
}
