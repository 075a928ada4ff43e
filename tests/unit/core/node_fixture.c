/* SPDX-License-Identifier: MIT
 *
 * node_fixture.c - a node with a mock storage, transport and state machine,
 * which record the calls that they receive.
 */
#include "raft/rule_events.h"
#include "tests/t.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "tests/unit/common/rule_coverage.h"
#include "tests/unit/core/node_fixture.h"

enum { MAX_TIMEOUT = 20 }; /* for an election, in ticks */

/* Appends formatted text to the fixture's call log. */
__attribute__((format(printf, 2, 3))) static void
log_call(struct node_fixture *node_fixture, const char *format, ...)
{
    const size_t used = strlen(node_fixture->call_log);
    va_list values;

    assert_true(used + 64 < CALL_LOG_BYTES);
    va_start(values, format);
    vsnprintf(node_fixture->call_log + used, CALL_LOG_BYTES - used, format,
              values);
    va_end(values);
}

void node_fixture_expect_calls(struct node_fixture *node_fixture,
                               const char *expected)
{
    assert_string_equal(node_fixture->call_log, expected);
    node_fixture->call_log[0] = '\0';
}

static int storage_call(struct node_fixture *node_fixture, const char *name)
{
    if (node_fixture->refused != NULL &&
        strcmp(node_fixture->refused, name) == 0) {
        errno = EIO;
        return -1;
    }
    log_call(node_fixture, "%s ", name);
    return 0;
}

static int save_hard_state(void *self, raft_write_seq seq, raft_term term,
                           raft_server_id voted_for)
{
    struct node_fixture *node_fixture = self;

    (void)term;
    (void)voted_for;
    assert_true(seq > node_fixture->last_seq);
    node_fixture->last_seq = seq;
    return storage_call(node_fixture, "hard");
}

static int truncate_log(void *self, raft_write_seq seq, raft_index from)
{
    struct node_fixture *node_fixture = self;

    (void)from;
    assert_true(seq > node_fixture->last_seq);
    node_fixture->last_seq = seq;
    return storage_call(node_fixture, "truncate");
}

static int append(void *self, raft_write_seq seq,
                  const struct raft_slice *entries)
{
    struct node_fixture *node_fixture = self;

    assert_true(seq > node_fixture->last_seq);
    assert_true(entries->count > 0);
    node_fixture->last_seq = seq;
    return storage_call(node_fixture, "append");
}

static void send(void *self, const struct raft_message *message)
{
    log_call(self, "send:%d ", (int)message->type);
}

static void configure(void *self, const struct raft_config *config)
{
    log_call(self, "configure:%zu ", config->member_count);
}

static bool apply(void *self, raft_index index, const struct raft_entry *entry,
                  struct raft_effects *out)
{
    struct node_fixture *node_fixture = self;

    (void)entry;
    if (node_fixture->slow_steps > 0) {
        node_fixture->slow_steps--;
        return false;
    }
    (void)rule_if(out, CL_2, false); /* a state machine may report rules too */
    log_call(self, "apply:%llu ", (unsigned long long)index);
    return true;
}

static void read_answered(void *self, const struct raft_read_answer *answer)
{
    log_call(self, "read:%llu:%d ", (unsigned long long)answer->read_id,
             answer->confirmed);
}

static void change_ended(void *self, uint64_t change_id,
                         enum raft_change_outcome outcome)
{
    (void)self;
    (void)change_id;
    (void)outcome;
}

/* ---- Setup --------------------------------------------------------------- */

void node_fixture_create(struct node_fixture *node_fixture,
                         const struct raft_options *options)
{
    node_fixture_create_observed(node_fixture, options,
                                 &(struct raft_observer){NULL, NULL});
}

void node_fixture_create_observed(struct node_fixture *node_fixture,
                                  const struct raft_options *options,
                                  const struct raft_observer *observer)
{
    const struct raft_settings settings = {.id = 1,
                                           .random_seed = 1,
                                           .election_ticks_min = 10,
                                           .election_ticks_max = MAX_TIMEOUT,
                                           .heartbeat_ticks = 3,
                                           .options = *options};
    const struct raft_node_parts parts = {
        .storage = {.self = node_fixture,
                    .save_hard_state = save_hard_state,
                    .truncate = truncate_log,
                    .append = append},
        .transport = {node_fixture, send, configure},
        .machine = {.self = node_fixture,
                    .apply = apply,
                    .read_answered = read_answered,
                    .change_ended = change_ended},
        .observer = *observer};

    *node_fixture = (struct node_fixture){.refused = NULL};
    node_fixture->node = raft_node_create(&settings, &parts);
    assert_non_null(node_fixture->node);
}

void node_fixture_start(struct node_fixture *node_fixture, size_t server_count)
{
    struct raft_config config = {.member_count = server_count};
    const struct raft_start from = {.initial_config = &config};

    for (size_t i = 0; i < server_count; i++) {
        config.members[i].id = i + 1;
        config.members[i].in_old = true;
        snprintf(config.members[i].address, RAFT_MAX_ADDRESS_BYTES, "S%zu",
                 i + 1);
    }
    assert_int_equal(raft_node_start(node_fixture->node, &from), RAFT_OK);
}

void node_fixture_win(struct node_fixture *node_fixture, raft_term term)
{
    const struct raft_message vote = {
        .type = RAFT_REQUEST_VOTE_RESULT,
        .from = 2,
        .to = 1,
        .term = term,
        .request_vote_result = {.vote_granted = true, .asked_term = term}};

    assert_int_equal(raft_node_tick(node_fixture->node, MAX_TIMEOUT), RAFT_OK);
    assert_int_equal(node_fixture_persist(node_fixture), RAFT_OK);
    assert_int_equal(raft_node_receive(node_fixture->node, &vote), RAFT_OK);
}

void node_fixture_destroy(struct node_fixture *node_fixture)
{
    for (int i = 0; i < RAFT_RULE_COUNT; i++) {
        const struct raft_rule_count *count =
            raft_node_rule_count(node_fixture->node, (enum raft_rule)i);

        coverage_add((enum raft_rule)i, true, count->taken);
        coverage_add((enum raft_rule)i, false, count->declined);
    }
    raft_node_destroy(node_fixture->node);
}

enum raft_error node_fixture_persist(struct node_fixture *node_fixture)
{
    return raft_node_persisted(node_fixture->node, node_fixture->last_seq);
}

void node_fixture_lead_alone(struct node_fixture *node_fixture,
                             const struct raft_options *options)
{
    node_fixture_create(node_fixture, options);
    node_fixture_start(node_fixture, 1);
    assert_int_equal(raft_node_tick(node_fixture->node, MAX_TIMEOUT), RAFT_OK);
    assert_int_equal(node_fixture_persist(node_fixture), RAFT_OK);
    node_fixture->call_log[0] = '\0';
}

enum raft_error node_fixture_propose(struct node_fixture *node_fixture,
                                     size_t count, raft_index *first_index,
                                     raft_term *term)
{
    const struct raft_entry entries[3] = {
        {.type = RAFT_ENTRY_COMMAND, .byte_count = 1, .bytes = (uint8_t *)"a"},
        {.type = RAFT_ENTRY_COMMAND, .byte_count = 1, .bytes = (uint8_t *)"b"},
        {.type = RAFT_ENTRY_COMMAND, .byte_count = 1, .bytes = (uint8_t *)"c"}};

    return raft_node_propose(node_fixture->node, entries, count, first_index,
                             term);
}

enum raft_error node_fixture_receive_append(struct node_fixture *node_fixture,
                                            raft_term term, raft_index prev,
                                            raft_term prev_term,
                                            raft_term entry_term)
{
    const struct raft_entry entry = {.term = entry_term,
                                     .type = RAFT_ENTRY_COMMAND,
                                     .byte_count = 1,
                                     .bytes = (const uint8_t *)"x"};
    const struct raft_message message = {
        .type = RAFT_APPEND_ENTRIES,
        .from = 2,
        .to = 1,
        .term = term,
        .append_entries = {.leader_id = 2,
                           .prev_log_index = prev,
                           .prev_log_term = prev_term,
                           .entries = &entry,
                           .entry_count = entry_term > 0 ? 1 : 0}};

    return raft_node_receive(node_fixture->node, &message);
}
