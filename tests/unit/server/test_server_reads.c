/* SPDX-License-Identifier: MIT
 *
 * test_server_reads.c - tests which reads share a round of heartbeats
 * (ReadIndex), and that an idle leader promptly announces a new commit index.
 * In the node fixture's call log, "send:3" is an AppendEntries request.
 */
#include <pthread.h>
#include <sched.h>

#include "cmd/raftd/raftd.h"
#include "tests/t.h"
#include "tests/unit/core/node_fixture.h"

static struct server server;
static const struct server_options options;

/* Delivers a reply from server 2 to the leader of term 1. */
static void receive_reply(struct node_fixture *node_fixture,
                          struct raft_message *m)
{
    m->from = 2;
    m->to = 1;
    m->term = 1;
    assert_int_equal(raft_node_receive(node_fixture->node, m), RAFT_OK);
}

/* Makes server 1 of three the leader, with its only entry committed. */
static void given_commit(struct node_fixture *node_fixture)
{
    struct raft_message success = {
        .type = RAFT_APPEND_ENTRIES_RESULT,
        .append_entries_result = {.success = true, .match_index = 1}};
    raft_index index;
    raft_term term;

    node_fixture_create(node_fixture, &raft_options_paper);
    node_fixture_start(node_fixture, 3);
    node_fixture_win(node_fixture, 1);
    assert_int_equal(node_fixture_propose(node_fixture, 1, &index, &term),
                     RAFT_OK);
    assert_int_equal(node_fixture_persist(node_fixture), RAFT_OK);
    receive_reply(node_fixture, &success);
    server = (struct server){.options = &options, .node = node_fixture->node};
    node_fixture->call_log[0] = '\0';
}

NODE_TEST(idle_leader_broadcasts_a_new_commit_index_once, f)
{
    given_commit(f);
    reads_broadcast_commit(&server);
    /* The leader first waits 1 ms, in case another write follows. */
    node_fixture_expect_calls(f, "");
    server.reads.idle_since_ns -= 1000000;
    reads_broadcast_commit(&server);
    node_fixture_expect_calls(f, "send:3 send:3 ");
    reads_broadcast_commit(&server);
    /* No second broadcast is scheduled. */
    t_u64_eq(server.reads.idle_since_ns, 0);
}

NODE_TEST(leader_sends_no_separate_commit_index_while_a_write_is_in_flight, f)
{
    raft_index index;
    raft_term term;

    given_commit(f);
    reads_broadcast_commit(&server);
    server.reads.idle_since_ns -= 1000000;
    assert_int_equal(node_fixture_propose(f, 1, &index, &term), RAFT_OK);
    f->call_log[0] = '\0';
    reads_broadcast_commit(&server);
    node_fixture_expect_calls(f, "");
    t_u64_eq(server.reads.idle_since_ns, 0);
}

/* ---- Batching reads into heartbeat rounds -------------------------------- */

struct reader {
    struct request_result result;
    pthread_t thread;
};

static void *read_one(void *context)
{
    struct reader *reader = context;

    request_submit_and_wait(
        server.request_queue,
        &(struct request_params){.type = REQUEST_READ_CONSISTENT}, UINT64_MAX,
        &reader->result);
    return NULL;
}

/* Starts a read, and waits until the request queue holds `waiting` reads. */
static void start_read(struct reader *reader, size_t waiting)
{
    assert_int_equal(pthread_create(&reader->thread, NULL, read_one, reader),
                     0);
    while (request_queue_count(server.request_queue, REQUEST_BATCH_READS) <
           waiting) {
        (void)sched_yield();
    }
}

/* Imitates a majority replying to the current round of heartbeats. Then starts
 * the next round and delivers the results, as the event loop would. */
static void confirm_round(void)
{
    reads_on_result(&server,
                    &(struct raft_read_answer){.read_id = server.reads.last_id,
                                               .confirmed = true});
    reads_start(&server, true);
    results_deliver(&server);
}

static void assert_read_done(struct reader *reader)
{
    assert_int_equal(pthread_join(reader->thread, NULL), 0);
    assert_int_equal(reader->result.outcome, REQUEST_DONE);
}

static void wake_nobody(void *self)
{
    (void)self;
}

NODE_TEST(reads_arriving_during_a_heartbeat_round_share_the_next_round, f)
{
    struct reader readers[3];

    given_commit(f);
    server.request_queue = request_queue_create(wake_nobody, NULL, 10);
    start_read(&readers[0], 1);
    reads_start(&server, true);
    node_fixture_expect_calls(f, "send:3 send:3 ");
    server.reads.batcher.until_ns = UINT64_MAX; /* never time out */
    start_read(&readers[1], 1);
    start_read(&readers[2], 2);
    reads_start(&server, true);
    node_fixture_expect_calls(f, "");
    confirm_round();
    assert_read_done(&readers[0]);
    node_fixture_expect_calls(f, "send:3 send:3 ");
    confirm_round();
    assert_read_done(&readers[1]);
    assert_read_done(&readers[2]);
    request_queue_destroy(server.request_queue);
}

/* The clients of a large batch are likely to read again soon, so it pays to
 * wait for them. */
TEST(leader_waits_for_more_reads_only_if_the_previous_batch_was_large)
{
    static const struct {
        size_t count; /* reads in the previous round */
        const char *expected_calls;
    } rows[] = {{1, "send:3 send:3 "}, {8, "send:3 send:3 "}, {12, ""}};

    for (size_t i = 0; i < T_COUNT(rows); i++) {
        struct reader reader;
        struct node_fixture node_fixture;

        given_commit(&node_fixture);
        server.request_queue = request_queue_create(wake_nobody, NULL, 10);
        server.reads.batcher.count = rows[i].count;
        start_read(&reader, 1);
        reads_start(&server, true);
        node_fixture_expect_calls(&node_fixture, rows[i].expected_calls);
        /* Let the batching delay expire, although no other read has arrived. */
        server.reads.batcher.until_ns = 0;
        reads_start(&server, true);
        confirm_round();
        assert_read_done(&reader);
        request_queue_destroy(server.request_queue);
        node_fixture_destroy(&node_fixture);
    }
}
