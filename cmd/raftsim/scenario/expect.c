/* SPDX-License-Identifier: MIT
 *
 * expect.c - parses the conditions in a scenario's `expect` and `until` lines,
 * such as S1.commit=2, and evaluates them on a cluster. */
#include "cmd/raftsim/scenario/expect.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/raftsim/scenario/sim_text.h"

typedef unsigned long long ull;

#define NUMBER_FIELDS                                                        \
    "term commit applied last last_term durable match next in_flight first " \
    "snapshot"
#define WORD_FIELDS "role vote leader log key read members"

static bool is_one_of(const char *word, const char *list)
{
    const size_t length = strlen(word);

    while (strcspn(list, " ") != length || strncmp(list, word, length) != 0) {
        list += strcspn(list, " ");
        if (*list++ == '\0') {
            return false;
        }
    }
    return true;
}

/* ---- Parsing ------------------------------------------------------------- */

static bool copy_part(char *to, size_t to_bytes, const char *from, size_t count)
{
    if (count == 0 || count >= to_bytes) {
        return false;
    }
    memcpy(to, from, count);
    to[count] = '\0';
    return true;
}

/* Parses the comparison operator at the start of `text`. Returns its length, or
 * 0 if there is none. */
static size_t find_operator(const char *text, enum expect_operator *op)
{
    static const struct {
        const char *text;
        enum expect_operator op;
    } operators[] = {{"!=", EXPECT_NOT_EQUAL},
                     {"<=", EXPECT_LESS_OR_EQUAL},
                     {">=", EXPECT_GREATER_OR_EQUAL},
                     {"=", EXPECT_EQUAL},
                     {"<", EXPECT_LESS},
                     {">", EXPECT_GREATER}};

    for (size_t i = 0; i < sizeof(operators) / sizeof(operators[0]); i++) {
        const size_t length = strlen(operators[i].text);

        if (strncmp(text, operators[i].text, length) == 0) {
            *op = operators[i].op;
            return length;
        }
    }
    return 0;
}

/* Parses the first `count` bytes of `text` as FIELD or FIELD[ARGUMENT]. */
static bool parse_field(const char *text, size_t count,
                        struct expect_condition *condition)
{
    const char *open = memchr(text, '[', count);

    condition->argument[0] = '\0';
    if (open == NULL) {
        return copy_part(condition->field, sizeof(condition->field), text,
                         count);
    }
    const size_t field_bytes = (size_t)(open - text);

    return text[count - 1] == ']' &&
           copy_part(condition->field, sizeof(condition->field), text,
                     field_bytes) &&
           copy_part(condition->argument, sizeof(condition->argument), open + 1,
                     count - field_bytes - 2);
}

/* Advances *text past the character `c`, if it is next. */
static bool take(const char **text, char c)
{
    const bool is_next = **text == c;

    *text += is_next ? 1 : 0;
    return is_next;
}

/* Advances *text past a number as the simulator prints an index or a term in a
 * log, which is positive and has no leading zero. */
static bool take_positive(const char **text)
{
    const bool is_next = **text >= '1' && **text <= '9';

    *text += strspn(*text, "0123456789");
    return is_next;
}

/* Advances *text past a list of servers in ascending order. */
static bool take_servers(const char **text, char separator)
{
    char last = '0';

    _Static_assert(CLUSTER_MAX_SERVERS <= 9, "a server's number is one digit");
    do {
        if (!take(text, 'S') || **text <= last || **text > '9') {
            return false;
        }
        last = *(*text)++;
    } while (take(text, separator));
    return true;
}

static bool is_log(const char *text)
{
    if (take(&text, '(') && !(take_positive(&text) && take(&text, ')'))) {
        return false;
    }
    for (bool has_more = *text != '\0'; has_more; has_more = take(&text, ',')) {
        if (!take_positive(&text)) {
            return false;
        }
    }
    return *text == '\0';
}

static bool is_configuration(const char *text)
{
    return (*text != 'S' || take_servers(&text, ',')) &&
           (!take(&text, '/') || take_servers(&text, ',')) &&
           (!take(&text, '+') || take_servers(&text, '+')) && *text == '\0';
}

/* Rejects a value that print_word() could never print for this field, and with
 * which != would therefore always hold. A key or a read may have any value. */
static const char *check_word(const char *field, const char *value)
{
    if (strcmp(field, "role") == 0 &&
        !is_one_of(value, "follower candidate leader down")) {
        return "no such role; the roles are: follower candidate leader down";
    }
    if (is_one_of(field, "vote leader") &&
        !is_one_of(value, "none S1 S2 S3 S4 S5 S6 S7 S8 S9")) {
        return "this field must be compared with a server, such as S1, or none";
    }
    if (strcmp(field, "log") == 0 && !is_log(value)) {
        return "this field must be compared with the terms of a log, such as "
               "1,1,4 or (2)4";
    }
    if (strcmp(field, "members") == 0 && !is_configuration(value)) {
        return "this field must be compared with servers in ascending order, "
               "such as S1,S2,S3 or S1,S2/S1,S3 or S1,S2+S4";
    }
    return NULL;
}

static const char *check_field(const struct expect_condition *condition,
                               size_t server_count)
{
    const bool is_number = is_one_of(condition->field, NUMBER_FIELDS);
    const bool takes_server = strcmp(condition->field, "match") == 0 ||
                              strcmp(condition->field, "next") == 0;
    const bool takes_key = strcmp(condition->field, "key") == 0;
    size_t server_index;
    uint64_t number;

    if (!is_number && !is_one_of(condition->field, WORD_FIELDS)) {
        return "no such field; the fields are: " WORD_FIELDS " " NUMBER_FIELDS;
    }
    if ((takes_server || takes_key) != (condition->argument[0] != '\0')) {
        return takes_server || takes_key
                   ? "this field needs an argument in brackets, as in "
                     "match[S2] or key[x]"
                   : "this field takes no argument in brackets";
    }
    if (takes_server &&
        !word_to_server(condition->argument, server_count, &server_index)) {
        return "the name in brackets must be an existing server, as in "
               "match[S2]";
    }
    if (is_number && !word_to_number(condition->value, &number)) {
        return "this field must be compared with a number";
    }
    if (!is_number && condition->op != EXPECT_EQUAL &&
        condition->op != EXPECT_NOT_EQUAL) {
        return "this field is not a number, so only = and != apply";
    }
    return check_word(condition->field, condition->value);
}

bool expect_parse(const char *word, size_t server_count,
                  struct expect_condition *condition, const char **problem)
{
    const char *dot = word;
    char servers[64];

    *problem = "this argument must be a condition, such as S1.role=leader";
    while ((dot = strchr(dot, '.')) != NULL && dot[1] == '.') {
        dot += 2; /* skip the dots of a range such as S1..S3 */
    }
    if (dot == NULL ||
        !copy_part(servers, sizeof(servers), word, (size_t)(dot - word))) {
        return false;
    }
    if (!word_to_server_set(servers, server_count, &condition->servers)) {
        *problem = "no such server";
        return false;
    }
    const size_t count = strcspn(dot + 1, "=!<>");
    const size_t length = find_operator(dot + 1 + count, &condition->op);
    const char *value = dot + 1 + count + length;

    if (length == 0 || strlen(value) >= sizeof(condition->value) ||
        !parse_field(dot + 1, count, condition)) {
        return false;
    }
    strcpy(condition->value, value);
    *problem = check_field(condition, server_count);
    return *problem == NULL;
}

/* ---- Evaluation ---------------------------------------------------------- */

static void print_key(FILE *out, const struct cluster_server *server,
                      const char *key)
{
    struct kv_value value;

    if (kv_get(server->kv, (const uint8_t *)key, strlen(key), &value) !=
        KV_FOUND) {
        fputs("none", out);
        return;
    }
    fwrite(value.bytes, 1, value.byte_count, out);
    kv_value_free(&value);
}

static uint64_t in_flight_from(const struct cluster *cluster, raft_server_id id)
{
    uint64_t count = 0;

    for (size_t i = 0; i < cluster->network.count; i++) {
        count += cluster->network.in_flight[i]->message.from == id ? 1 : 0;
    }
    return count;
}

/* Returns a leader's match_index or next_index for the server that `argument`
 * names, such as "S2". `values` is the array to read. Returns 0 if that server
 * is not a member. */
static raft_index progress_of(const struct cluster_server *server,
                              const raft_index values[], const char *argument)
{
    size_t server_index = 0;
    int slot;

    (void)word_to_server(argument, CLUSTER_MAX_SERVERS, &server_index);
    slot = raft_config_slot(raft_node_config(server->node), server_index + 1);
    return slot < 0 ? 0 : values[slot];
}

static bool number_of(const struct cluster_server *server, const char *field,
                      const char *argument, uint64_t *number)
{
    struct raft_status s;

    raft_node_status(server->node, &s);

    const struct {
        const char *field;
        uint64_t number;
    } numbers[] = {{"term", s.current_term},
                   {"commit", s.commit_index},
                   {"applied", s.last_applied},
                   {"last", s.last_index},
                   {"last_term", s.last_term},
                   {"durable", s.durable_index},
                   {"first", s.first_index},
                   {"snapshot", s.snapshot_index},
                   {"match", progress_of(server, s.match_index, argument)},
                   {"next", progress_of(server, s.next_index, argument)},
                   {"in_flight", in_flight_from(server->cluster, server->id)}};

    for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++) {
        if (strcmp(field, numbers[i].field) == 0) {
            *number = numbers[i].number;
            return true;
        }
    }
    return false;
}

static void print_word(FILE *out, const struct cluster_server *server,
                       const struct expect_condition *condition,
                       const char *last_read)
{
    const char *field = condition->field;
    char name[SIM_SERVER_BYTES];
    struct raft_status status;

    raft_node_status(server->node, &status);
    if (strcmp(field, "role") == 0) {
        fputs(raft_role_text(status.role), out);
    } else if (strcmp(field, "vote") == 0) {
        fputs(sim_server_text(status.voted_for, name), out);
    } else if (strcmp(field, "leader") == 0) {
        fputs(sim_server_text(status.leader_id, name), out);
    } else if (strcmp(field, "log") == 0) {
        sim_print_log(out, raft_node_core(server->node));
    } else if (strcmp(field, "members") == 0) {
        sim_print_members(out, raft_node_config(server->node));
    } else if (strcmp(field, "key") == 0) {
        print_key(out, server, condition->argument);
    } else {
        fputs(last_read, out);
    }
}

bool expect_actual(const struct cluster *cluster, size_t server_index,
                   const struct expect_condition *condition,
                   const char *last_read, char *actual, size_t actual_bytes)
{
    const struct cluster_server *server = &cluster->servers[server_index];
    uint64_t number;

    if (server->node == NULL) {
        snprintf(actual, actual_bytes, "down");
        return strcmp(condition->field, "role") == 0;
    }
    if (number_of(server, condition->field, condition->argument, &number)) {
        snprintf(actual, actual_bytes, "%llu", (ull)number);
        return true;
    }
    memset(actual, 0, actual_bytes);

    FILE *out = fmemopen(actual, actual_bytes - 1, "w");

    if (out == NULL) {
        return false;
    }
    print_word(out, server, condition, last_read);
    return fclose(out) == 0;
}

bool expect_holds(const struct expect_condition *condition, const char *actual)
{
    const ull left = strtoull(actual, NULL, 10);
    const ull right = strtoull(condition->value, NULL, 10);
    const bool is_equal = is_one_of(condition->field, NUMBER_FIELDS)
                              ? left == right
                              : strcmp(actual, condition->value) == 0;

    switch (condition->op) {
    case EXPECT_EQUAL:
        return is_equal;
    case EXPECT_NOT_EQUAL:
        return !is_equal;
    case EXPECT_LESS:
        return left < right;
    case EXPECT_LESS_OR_EQUAL:
        return left <= right;
    case EXPECT_GREATER:
        return left > right;
    case EXPECT_GREATER_OR_EQUAL:
        return left >= right;
    }
    return false;
}
