/* SPDX-License-Identifier: MIT
 *
 * submit.c - submits a request to the event loop and waits for its result.
 */
#include "http/routes/submit.h"

#include <stdlib.h>

#include "http/forward.h"
#include "http/response.h"
#include "http/session_id.h"
#include "http/url.h"

/* Returns true if the leader was lost while it was handling this write. An
 * unknown outcome has two possible causes: a timeout or a lost leader. Before
 * the request's deadline, it must be a lost leader. */
static bool lost_its_leader(const struct http_request *request,
                            const struct request_params *params,
                            const struct request_result *result)
{
    return result->outcome == REQUEST_UNKNOWN &&
           params->type == REQUEST_WRITE &&
           params->forwarding == FORWARD_ONCE &&
           net_clock_ns() < request->deadline_ns;
}

static int respond_not_done(struct http_request *request,
                            const struct request_params *params,
                            const struct request_result *result)
{
    if (request->outcome_unknown || (lost_its_leader(request, params, result) &&
                                     !atomic_load(&request->http->is_leader))) {
        return respond_outcome_unknown(request, "no answer from the leader");
    }
    if (result->outcome == REQUEST_UNKNOWN && params->type != REQUEST_WRITE) {
        return respond_error_with(request,
                                  params->type == REQUEST_RENEW_SESSION
                                      ? ERR_UNCONFIRMED
                                      : ERR_READ_TIMEOUT,
                                  "no answer in time");
    }
    return result->outcome == REQUEST_NOT_LEADER &&
                   request->error_format == ERROR_CONSUL
               ? respond_no_leader(request)
               : respond_failure(request, result);
}

/* Returns true if this server should wait for a new leader and then retry the
 * request. This applies only if a leader change made the request fail without
 * any effect.
 *
 * We retry only for Consul clients, which do not retry by themselves. A
 * forwarded request is retried by the follower that forwarded it. */
static bool may_wait(const struct http_request *request,
                     const struct request_result *result)
{
    return request->error_format == ERROR_CONSUL &&
           !request_was_forwarded(request) &&
           (result->outcome == REQUEST_NOT_LEADER ||
            result->outcome == REQUEST_SUPERSEDED);
}

int submit_and_wait(struct http_request *request,
                    const struct request_params *params,
                    struct request_result *result)
{
    struct http *http = request->http;
    int status = 0;

    request->leader_wait_until_ns =
        request_deadline_within(request, http->leader_wait_ms);
    do {
        request_submit_and_wait(http->request_queue, params,
                                request->deadline_ns, result);
        if (lost_its_leader(request, params, result) &&
            request_is_repeatable(request)) {
            request->outcome_unknown = true;
            /* Restart the time limit for finding a new leader, because waiting
             * for the old leader's response may have used it up. */
            request->leader_wait_until_ns =
                request_deadline_within(request, http->leader_wait_ms);
        } else if (may_wait(request, result)) {
            status = forward_to_leader(request, result->leader_http);
        } else {
            break;
        }
    } while (status == 0 &&
             http_sleep_before_retry(http, request->leader_wait_until_ns));
    return status != 0 || result->outcome == REQUEST_DONE
               ? status
               : respond_not_done(request, params, result);
}

/* Returns true if a follower must forward this write to the leader as a whole
 * HTTP request. There are two cases.
 *
 * The first is a transaction. Its results are computed when its entry is
 * applied. A follower might skip that entry by installing a snapshot.
 *
 * The second is ending a session. The client needs access to all keys that the
 * session has locked. A lagging follower might not know all of those keys. */
static bool needs_leaders_map(const struct kv_command *command)
{
    return command->ticket != 0 ||
           command->operations[0].type == KV_SESSION_END;
}

/* Encodes a command, submits it as one log entry, and waits for the result. */
static int encode_and_submit(struct http_request *request,
                             const struct kv_command *write,
                             struct request_result *result)
{
    const size_t bytes = kv_command_size(write);
    uint8_t *command = malloc(bytes);

    if (command == NULL) {
        return respond_error(request, ERR_OUT_OF_MEMORY);
    }
    struct request_params params = {
        .type = REQUEST_WRITE, .command = command, .command_bytes = bytes};

    kv_command_encode(write, command);
    if (!needs_leaders_map(write)) {
        forward_allow_peer_connection(request, &params);
    }
    const int status = submit_and_wait(request, &params, result);

    free(command);
    return status;
}

/* Logs a one-time warning if a write has the query parameter ?ttl=, which we
 * ignore. In some other key-value stores, that parameter makes the key
 * expire. */
static void warn_of_ttl(const struct http_request *request)
{
    struct http *const http = request->http;
    const char *value;
    size_t bytes;

    if (request->query != NULL && http->settings.warn != NULL &&
        url_find_parameter(request->query, "ttl", &value, &bytes) > 0 &&
        !atomic_exchange(&http->warned_of_ttl, true)) {
        http->settings.warn(
            "?ttl= is ignored, so the key will not expire: keys have no TTL of "
            "their own. Lock the key with a session that has a TTL and "
            "Behavior=delete (see docs/http-api.md)");
    }
}

int submit_command(struct http_request *request, struct kv_command command,
                   struct kv_outcome *outcome)
{
    struct request_result result;

    warn_of_ttl(request);
    for (size_t i = 0; i < command.count; i++) {
        const struct kv_operation *operation = &command.operations[i];

        if (operation->key != NULL &&
            !acl_allows_key(request, operation->key, operation->key_bytes)) {
            return acl_reject_key(request);
        }
    }
    if (request->idempotency_key != NULL &&
        !idempotency_key_parse(request->idempotency_key, &command.session,
                               &command.number)) {
        return respond_error(request, ERR_INVALID_IDEMPOTENCY_KEY);
    }
    const int status = encode_and_submit(request, &command, &result);

    if (status != 0) {
        return status;
    }
    *outcome = (struct kv_outcome){result.result, result.index};
    switch (result.result) {
    case KV_SESSION_ENDED:
        return respond_error(request, ERR_SESSION_ENDED);
    case KV_STALE_SEQUENCE:
        return respond_error(request, ERR_STALE_SEQUENCE);
    default:
        break;
    }
    return 0;
}

int submit_write(struct http_request *request,
                 const struct kv_operation *operations, size_t count,
                 uint64_t *index)
{
    struct kv_outcome outcome = {KV_DONE, 0};
    const int status = submit_command(
        request, (struct kv_command){.operations = operations, .count = count},
        &outcome);

    *index = outcome.index;
    return status;
}

int submit_conditional_write(struct http_request *request,
                             const struct kv_operation *operation,
                             struct kv_outcome *outcome)
{
    return submit_command(
        request, (struct kv_command){.operations = operation, .count = 1},
        outcome);
}
