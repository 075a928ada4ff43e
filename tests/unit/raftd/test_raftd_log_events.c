/* SPDX-License-Identifier: MIT
 *
 * test_raftd_log_events.c - tests the messages that the server logs when its
 * role or the membership changes.
 */
#include "tests/t.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cmd/raftd/raftd.h"
#include "tests/unit/core/node_fixture.h"
#include "tests/unit/storage/storage_temp_dir.h"

enum { TIME_OUT = 20 }; /* at most, in ticks: see node_fixture.c */

static struct server server;
static struct node_fixture node_fixture;
static FILE *stderr_text;
static int kept; /* our own stderr */

/* ---- A server of three, and its log -------------------------------------- */

static int given_a_server(void **state)
{
    const struct net_settings settings = {.listen = "127.0.0.1:0",
                                          .self = {.server_id = 1}};
    const struct net_events events = {0};
    struct raft_options options = raft_options_default;
    struct raft_observer observer;
    char error[128];
    bool in_use;

    assert_int_equal(temp_dir_create(state), 0);
    server = (struct server){0};
    server.storage = temp_dir_open(((const struct temp_dir *)*state)->path);
    server.net = net_create(&settings, &events, error, sizeof(error), &in_use);
    assert_non_null(server.net);
    options.pre_vote = false;
    observer = log_events_observer(&server);
    node_fixture_create_observed(&node_fixture, &options, &observer);
    node_fixture_start(&node_fixture, 3);
    server.node = node_fixture.node;
    logger_open(LOG_INFO, "events");
    stderr_text = tmpfile();
    assert_non_null(stderr_text);
    kept = dup(STDERR_FILENO);
    assert_true(dup2(fileno(stderr_text), STDERR_FILENO) >= 0);
    return 0;
}

static int end_server(void **state)
{
    assert_true(dup2(kept, STDERR_FILENO) >= 0);
    (void)close(kept);
    (void)fclose(stderr_text);
    node_fixture_destroy(&node_fixture);
    net_destroy(server.net);
    storage_close(server.storage);
    return temp_dir_remove(state);
}

/* The end of the last line that the log has now, from some word on. */
static void says(const char *from, const char *expected)
{
    char line[1024] = "", text[1024];
    const char *found;

    log_events_changes(&server);
    rewind(stderr_text);
    while (fgets(text, sizeof(text), stderr_text) != NULL) {
        if (strstr(text, from) != NULL) {
            memcpy(line, text, sizeof(line));
        }
    }
    found = strstr(line, from);
    assert_non_null(found);
    assert_string_equal(found, expected);
}

static void receive(const struct raft_message *message)
{
    assert_int_equal(raft_node_receive(node_fixture.node, message), RAFT_OK);
}

static void stand_for_election(void)
{
    assert_int_equal(raft_node_tick(node_fixture.node, TIME_OUT), RAFT_OK);
    assert_int_equal(node_fixture_persist(&node_fixture), RAFT_OK);
    says("became",
         "became candidate: starting an election\" last_index=0 commit=0\n");
}

static void lead_term_1(void)
{
    stand_for_election();
    receive(&(struct raft_message){
        .type = RAFT_REQUEST_VOTE_RESULT,
        .from = 2,
        .to = 1,
        .term = 1,
        .request_vote_result = {.vote_granted = true, .asked_term = 1}});
    says("became", "became leader\" last_index=1 commit=0\n");
}

/* ---- A follower whose disk lied ------------------------------------------ */

TEST_AROUND(d38_le1_who_lost_what_it_had_confirmed_is_named, given_a_server,
            end_server)
{
    struct raft_message answer = {
        .type = RAFT_APPEND_ENTRIES_RESULT,
        .from = 2,
        .to = 1,
        .term = 1,
        .append_entries_result = {
            .success = true, .match_index = 1, .sent_tick = TIME_OUT + 1}};

    lead_term_1();
    receive(&answer);
    assert_int_equal(raft_node_tick(node_fixture.node, 1), RAFT_OK);
    answer.append_entries_result = (struct raft_append_entries_result){
        .prev_log_index = 1, .conflict_index = 1, .sent_tick = TIME_OUT + 2};
    receive(&answer);
    says("its disk", "its disk lost them, so they are being resent\" "
                     "id=0000000000000002 http=\"\" lacks=1\n");
}

/* ---- A disk that neither writes nor fails ---------------------------------
 */

/* A time-out is 4 of these, and the leader is heard all the time. */
static void quarters_pass(int count)
{
    while (count-- > 0) {
        assert_int_equal(node_fixture_receive_append(&node_fixture, 1, 1, 1, 0),
                         RAFT_OK);
        assert_int_equal(raft_node_tick(node_fixture.node, TIME_OUT / 4),
                         RAFT_OK);
    }
}

TEST_AROUND(a_hung_disk_is_named, given_a_server, end_server)
{
    static const struct server_options options = {.directory = "/data/n1"};

    server.options = &options;
    assert_int_equal(node_fixture_receive_append(&node_fixture, 1, 0, 0, 1),
                     RAFT_OK);
    quarters_pass(79);
    log_events_changes(&server);
    assert_false(server.last_reported.disk_hangs);
    quarters_pass(1);
    says("the disk", "the disk hangs: disk writes are not completing; check "
                     "the disk\" directory=/data/n1\n");
    server.last_reported.ready_once = true;
    status_refresh(&server);
    assert_string_equal(server.status.not_ready_reason,
                        "the disk hangs: disk writes are not completing; check "
                        "the disk (/data/n1)");
    assert_false(server.status.may_be_missing_data); /* its map is good */

    assert_int_equal(node_fixture_persist(&node_fixture), RAFT_OK);
    says("the disk", "the disk is responding again\" directory=/data/n1\n");
    status_refresh(&server);
    assert_true(server.status.ready);
}

/* ---- Why it steps down --------------------------------------------------- */

TEST_AROUND(d62_cq1_a_leader_that_nobody_answers_says_so, given_a_server,
            end_server)
{
    lead_term_1();
    assert_int_equal(raft_node_tick(node_fixture.node, TIME_OUT), RAFT_OK);
    says("became", "became follower\" last_index=1 commit=0 reason=\"no "
                   "response from a majority within an election timeout\"\n");
}

/* What comes after it, in the same turn, is no reason any more. */
TEST_AROUND(d62_cq1_the_first_reason_counts, given_a_server, end_server)
{
    lead_term_1();
    assert_int_equal(raft_node_tick(node_fixture.node, TIME_OUT), RAFT_OK);
    receive(&(struct raft_message){
        .type = RAFT_APPEND_ENTRIES_RESULT, .from = 3, .to = 1, .term = 9});
    says("reason",
         "reason=\"no response from a majority within an election timeout\"\n");
}

/* With an answer, from a server that has moved on. */
TEST_AROUND(fig2_all2_who_told_of_a_higher_term_is_named, given_a_server,
            end_server)
{
    lead_term_1();
    receive(&(struct raft_message){
        .type = RAFT_APPEND_ENTRIES_RESULT, .from = 3, .to = 1, .term = 9});
    says("became", "became follower\" last_index=1 commit=0 reason=\"a higher "
                   "term\" from=0000000000000003\n");
}

TEST_AROUND(fig2_cnd3_who_leads_the_term_is_named, given_a_server, end_server)
{
    stand_for_election();
    assert_int_equal(node_fixture_receive_append(&node_fixture, 1, 0, 0, 0),
                     RAFT_OK);
    says("became", "became follower\" last_index=0 commit=0 reason=\"another "
                   "server won this term's election\" from=0000000000000002\n");
}

/* A reason of a turn in which it followed all the time is none for the next. */
TEST_AROUND(an_old_reason_is_forgotten, given_a_server, end_server)
{
    receive(&(struct raft_message){
        .type = RAFT_APPEND_ENTRIES_RESULT, .from = 3, .to = 1, .term = 9});
    log_events_changes(&server);
    assert_null(server.last_reported.step_down_reason);
}

/* ---- What is counted ----------------------------------------------------- */

TEST_AROUND(rules_and_leaders_are_counted, given_a_server, end_server)
{
    raft_index first_index;
    raft_term term;

    lead_term_1();
    assert_int_equal(
        node_fixture_propose(&node_fixture, 3, &first_index, &term), RAFT_OK);
    for (int i = 0; i < RAFT_RULE_COUNT; i++) {
        t_u64_eq(
            server.status.counts.rules[i],
            raft_node_rule_count(node_fixture.node, (enum raft_rule)i)->taken);
    }
    t_u64_eq(server.status.counts.leader_changes, 1);
    assert_int_equal(raft_node_tick(node_fixture.node, TIME_OUT), RAFT_OK);
    log_events_changes(&server); /* nobody leads: that is no new leader */
    t_u64_eq(server.status.counts.leader_changes, 1);
}

/* ---- Who the members are ------------------------------------------------- */

/* Of server 2, which leads term 1. */
static void receive_config(const struct raft_config *config, raft_index index)
{
    uint8_t bytes[RAFT_MAX_CONFIG_BYTES];
    const struct raft_entry entry = {
        .term = 1,
        .type = RAFT_ENTRY_CONFIG,
        .byte_count = (uint32_t)raft_config_encode(config, bytes),
        .bytes = bytes};

    receive(&(struct raft_message){
        .type = RAFT_APPEND_ENTRIES,
        .from = 2,
        .to = 1,
        .term = 1,
        .append_entries = {.leader_id = 2,
                           .prev_log_index = index - 1,
                           .prev_log_term = index == 1 ? 0 : 1,
                           .entries = &entry,
                           .entry_count = 1}});
}

/* Server 3 leaves, and 4 comes. */
TEST_AROUND(sec6_each_phase_of_a_change_is_told_apart, given_a_server,
            end_server)
{
    struct raft_config config = {.member_count = 4,
                                 .members = {{1, true, false, "S1", ""},
                                             {2, true, false, "S2", ""},
                                             {3, true, false, "S3", ""},
                                             {4, false, false, "S4", ""}}};

    receive_config(&config, 1);
    says("\"members\"",
         "\"members\" index=1 phase=learners 0000000000000001=S1 "
         "0000000000000002=S2 0000000000000003=S3 "
         "0000000000000004=\"S4 (learner)\"\n");
    config.is_joint = true;
    config.members[0].in_new = config.members[1].in_new = true;
    config.members[3].in_new = true;
    receive_config(&config, 2);
    says("\"members\"",
         "\"members\" index=2 phase=C_old,new 0000000000000001=S1 "
         "0000000000000002=S2 0000000000000003=\"S3 (old)\" "
         "0000000000000004=\"S4 (new)\"\n");
    config = (struct raft_config){.member_count = 3,
                                  .members = {{1, true, false, "S1", ""},
                                              {2, true, false, "S2", ""},
                                              {4, true, false, "S4", ""}}};
    receive_config(&config, 3);
    says("\"members\"", "\"members\" index=3 phase=voters 0000000000000001=S1 "
                        "0000000000000002=S2 0000000000000004=S4\n");
}
