/* SPDX-License-Identifier: MIT
 *
 * verify.c - checks that no acknowledged write was lost, by reading every
 * written key back from every server. */
#include "cmd/raftbench/verify.h"

#include <inttypes.h>
#include <stdlib.h>

#include "net/clock.h"

enum { CONNECTIONS_MAX = 16, SILENT_FOR_S = 10, MAX_REPORTED = 10 };

/* The key that one connection is currently asking a server for. */
struct question {
    uint32_t key;
    bool again; /* true if the read failed and must be retried */
};

struct verify {
    const struct load_settings *settings;
    const struct load_expected *expected;
    struct verify_result *result;
    const char *target;
    struct question questions[CONNECTIONS_MAX];
    uint32_t next_key;
    /* The time after which failed reads are no longer retried. Any response
     * with a status below 500 shows that the server works, and moves this time
     * further out. */
    uint64_t give_up_ns;
    FILE *err;
};

/* Stores the next key with an acknowledged write in *key. Returns false if no
 * keys are left. */
static bool take_key(struct verify *v, uint32_t *key)
{
    while (v->next_key < v->settings->key_count) {
        *key = v->next_key++;
        if (v->expected->acknowledged[*key] != 0) {
            return true;
        }
    }
    return false;
}

static bool next(void *self, uint32_t connection,
                 struct client_request *request)
{
    struct verify *v = self;
    struct question *q = &v->questions[connection];
    char key[KEY_BYTES];

    if (!q->again && !take_key(v, &q->key)) {
        return false;
    }
    load_key(v->settings, q->key, key);
    protocol_read_request(v->settings->protocol, key, LEVEL_CONSISTENT,
                          request);
    return true;
}

/* Returns true if the key may hold the value from write number `sequence` at
 * the end of the run. The last acknowledged write to the key is allowed. So is
 * any write to it whose outcome is unknown, such as one that timed out. */
static bool is_allowed_value(const struct verify *v, uint32_t key,
                             uint64_t sequence)
{
    if (v->expected->acknowledged[key] == sequence) {
        return true;
    }
    for (size_t i = 0; i < v->expected->unknown_count; i++) {
        if (v->expected->unknown[i].key == key &&
            v->expected->unknown[i].sequence == sequence) {
            return true;
        }
    }
    return false;
}

static void report_failure(struct verify *v, uint32_t key, const char *what,
                           uint64_t found)
{
    char text[KEY_BYTES];

    if (v->result->lost_count + v->result->unreadable_count > MAX_REPORTED) {
        return;
    }
    load_key(v->settings, key, text);
    fprintf(v->err,
            "%s: key %s %s (acknowledged %016" PRIx64 ", found %016" PRIx64
            ")\n",
            v->target, text, what, v->expected->acknowledged[key], found);
}

static void done(void *self, uint32_t connection,
                 const struct client_result *result)
{
    struct verify *v = self;
    struct question *q = &v->questions[connection];
    uint64_t sequence = 0;
    const enum read_result answer =
        result->outcome != CLIENT_RESPONDED
            ? READ_UNREADABLE
            : protocol_parse_read_response(v->settings->protocol,
                                           result->status, result->body,
                                           result->body_bytes, &sequence);
    const bool is_answered =
        result->outcome == CLIENT_RESPONDED && result->status < 500;

    q->again = !is_answered && result->ended_ns < v->give_up_ns;
    if (q->again) {
        return;
    }
    if (is_answered) {
        v->give_up_ns = result->ended_ns + SILENT_FOR_S * NS_PER_S;
    }
    v->result->checked_count++;
    if (!is_answered || (result->status != 200 && answer != READ_MISSING)) {
        v->result->unreadable_count++;
        report_failure(v, q->key, "cannot be read", 0);
    } else if (answer == READ_MISSING) {
        v->result->lost_count++;
        report_failure(v, q->key, "is missing", 0);
    } else if (answer == READ_UNREADABLE ||
               !is_allowed_value(v, q->key, sequence)) {
        v->result->lost_count++;
        report_failure(v, q->key, "has an unexpected value", sequence);
    }
}

static bool verify_target(struct verify *v, struct targets *targets,
                          size_t target)
{
    const struct client_workload work = {.self = v, .next = next, .done = done};
    const struct client_settings client = {
        .targets = targets,
        .first_target = target,
        .target_count = 1,
        .start_target = target,
        /* Send every read to the server under test, even if that server
         * redirected the previous read. That tests only that it responds,
         * because the value still comes from the leader. */
        .forget_redirects = true,
        .connection_count = CONNECTIONS_MAX,
        .timeout_ms = v->settings->timeout_ms,
        .body_capacity = protocol_body_capacity(VALUE_MIN_BYTES)};

    v->target = targets->items[target].host;
    v->next_key = 0;
    v->give_up_ns = net_clock_ns() + SILENT_FOR_S * NS_PER_S;
    return client_run(&client, &work);
}

bool verify_run(const struct load_settings *settings, struct targets *targets,
                size_t target_count, const struct load_expected *expected,
                struct verify_result *result, FILE *err)
{
    struct verify v = {.settings = settings,
                       .expected = expected,
                       .result = result,
                       .err = err};

    *result = (struct verify_result){0};
    for (size_t i = 0; i < target_count; i++) {
        if (!verify_target(&v, targets, i)) {
            return false;
        }
    }
    return true;
}
