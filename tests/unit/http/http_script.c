/* SPDX-License-Identifier: MIT
 *
 * http_script.c - parses the lines in tests/text/http/ that set the mock
 * server's status and the results of its event loop.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/t.h"
#include "tests/unit/http/http_script.h"

char *script_split_word(char *text)
{
    char *rest = text + strcspn(text, " ");

    if (*rest != 0) {
        *rest++ = 0;
    }
    return rest;
}

static unsigned index_of(const char *name, const char *const names[],
                         unsigned count)
{
    unsigned i = 0;

    while (i < count && (names[i] == NULL || strcmp(names[i], name) != 0)) {
        i++;
    }
    if (i == count) {
        fail_msg("unknown word in the test file: %s", name);
    }
    return i;
}

void script_set_result(struct http_fixture *f, char *text)
{
    static const char *const types[] = {[REQUEST_RENEW_SESSION] = "renew",
                                        [REQUEST_CHANGE_MEMBERS] = "change",
                                        [REQUEST_TRANSFER] = "transfer",
                                        [REQUEST_SNAPSHOT] = "snapshot"};
    static const char *const outcomes[] = {
        [REQUEST_DONE] = "done",         [REQUEST_NOT_LEADER] = "not-leader",
        [REQUEST_BUSY] = "busy",         [REQUEST_SUPERSEDED] = "superseded",
        [REQUEST_UNKNOWN] = "unknown",   [REQUEST_STOPPING] = "stopping",
        [REQUEST_CONFLICT] = "conflict", [REQUEST_UNREACHABLE] = "unreachable",
        [REQUEST_FAILED] = "failed"};
    char *outcome = script_split_word(text),
         *reason = script_split_word(outcome);
    struct request_result result = {
        .outcome = index_of(outcome, outcomes, T_COUNT(outcomes))};

    f->scripted_type = index_of(text, types, T_COUNT(types));
    if (strcmp(reason, "expired") == 0) {
        result.result = KV_SESSION_ENDED;
    }
    (void)snprintf(result.reason, sizeof(result.reason), "%s", reason);
    http_fixture_script(f, &result, NULL);
}

/* ---- Server status ------------------------------------------------------- */

#define BYTES(member) sizeof(((struct server_status *)NULL)->member)
#define FIELD(member)                                                        \
    {                                                                        \
        "" #member, offsetof(struct server_status, member), BYTES(member), 0 \
    }
#define ARRAY_FIELD(list, member)                           \
    {                                                       \
        "" #list "[0]" #member,                             \
            offsetof(struct server_status, list[0] member), \
            BYTES(list[0] member), BYTES(list[0])           \
    }

static const struct status_field {
    const char *name;
    size_t offset, bytes;
    size_t stride; /* the size of an array element; 0 if not in an array */
} status_fields[] = {
    FIELD(cluster_id),
    FIELD(may_be_missing_data),
    FIELD(leader_http),
    FIELD(leader_raft),
    FIELD(last_contact_ms),
    FIELD(lease_until_ns),
    FIELD(updated_ns),
    FIELD(name),
    FIELD(disk_full_reason),
    FIELD(not_ready_reason),
    FIELD(ready),
    FIELD(tls_enabled),
    FIELD(config.is_joint),
    FIELD(config.member_count),
    ARRAY_FIELD(config.members, .address),
    ARRAY_FIELD(config.members, .id),
    ARRAY_FIELD(config.members, .in_new),
    ARRAY_FIELD(config.members, .in_old),
    ARRAY_FIELD(config.members, .name),
    ARRAY_FIELD(member_applied, ),
    ARRAY_FIELD(member_down_reason, ),
    ARRAY_FIELD(member_names, ),
    ARRAY_FIELD(member_encrypted, ),
    ARRAY_FIELD(member_up, ),
    FIELD(raft.commit_index),
    FIELD(raft.durable_index),
    FIELD(raft.id),
    FIELD(raft.last_applied),
    FIELD(raft.last_index),
    FIELD(raft.leader_id),
    FIELD(raft.majority_index),
    FIELD(raft.pre_voting),
    FIELD(raft.role),
    ARRAY_FIELD(raft.match_index, ),
};

/* Parses a field's value. A time (a field ending in _ns) is given in seconds
 * from now. */
static uint64_t parse_number(const char *name, const char *text)
{
    static const char *const roles[] = {[RAFT_FOLLOWER] = "follower",
                                        [RAFT_CANDIDATE] = "candidate",
                                        [RAFT_LEADER] = "leader"};
    const uint64_t number = strtoull(text, NULL, 0);

    if (strcmp(name, "raft.role") == 0) {
        return index_of(text, roles, T_COUNT(roles));
    }
    return strstr(name, "_ns") != NULL ? net_clock_ns() + number * NS_PER_S
                                       : number;
}

static void set_field(struct server_status *view, char *name)
{
    const char *value = script_split_word(name);
    char *bracket = strchr(name, '[');
    const struct status_field *row = status_fields;
    size_t slot = 0;

    if (bracket != NULL) {
        slot = (size_t)(bracket[1] - '0');
        bracket[1] = '0';
    }
    while (strcmp(row->name, name) != 0) {
        if (++row == status_fields + T_COUNT(status_fields)) {
            fail_msg("add %s to status_fields in http_script.c", name);
        }
    }
    char *to = (char *)view + row->offset + slot * row->stride;
    const uint64_t number = parse_number(name, value);
    const enum raft_role role = (enum raft_role)number;

    if (row->bytes > sizeof(number)) { /* a string */
        (void)snprintf(to, row->bytes, "%s", value);
    } else if (row->bytes == sizeof(number)) {
        memcpy(to, &number, sizeof(number));
    } else if (row->bytes == sizeof(role)) {
        memcpy(to, &role, sizeof(role));
    } else {
        *(bool *)to = number != 0;
    }
}

void script_set_view(struct server_status *view, char *text)
{
    char *next;

    if (strcmp(text, "nothing") == 0) {
        *view = (struct server_status){.raft = {.id = 11}};
        return;
    }
    for (; text != NULL; text = next) {
        next = strstr(text, ", ");
        if (next != NULL) {
            *next = 0;
            next += 2;
        }
        set_field(view, text);
    }
}
