/* SPDX-License-Identifier: MIT
 *
 * test_replay.c - tests replaying the traces of a cluster, forward and
 * backward. The replay must reproduce the original states in a causally
 * consistent order.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cmd/common/trace_format.h"
#include "cmd/raftsim/cluster/sim_memory.h"
#include "cmd/raftsim/replay/replay.h"
#include "tests/t.h"
#include "tests/unit/raftsim/traced_cluster.h"

/* The same when a message is sent and when it is received. */
static uint64_t sum_of(const struct raft_message *m)
{
    static uint8_t bytes[1 << 16];

    assert_true(frame_message_bytes(m) <= sizeof(bytes));
    return explore_hash(bytes, frame_put_message(bytes, 0, 0, m), 0);
}

static struct replay *opened(struct traced_cluster *c, size_t count)
{
    char *paths[TRACED_CLUSTER_SERVERS];
    char error[REPLAY_ERROR_BYTES] = "";

    traced_cluster_save(c);
    for (size_t i = 0; i < count; i++) {
        paths[i] = c->servers[i].directory;
    }
    struct replay *replay = replay_open(paths, count, error);

    assert_string_equal(error, "");
    assert_non_null(replay);
    return replay;
}

static void then_all_is_the_same(const struct replay *replay)
{
    assert_string_equal(replay->difference, "");
}

/* At the end each core is what the server was. */
static void then_ends_are_the_same(const struct traced_cluster *c,
                                   struct replay *replay)
{
    (void)replay_seek(replay, replay->event_count);
    for (size_t i = 0; i < TRACED_CLUSTER_SERVERS; i++) {
        const struct raft *core = c->servers[i].core;

        t_u64_eq(replay->servers[i].running, core != NULL);
        t_u64_eq(
            trace_state_checksum(replay->servers[i].core),
            trace_state_checksum(core != NULL ? core : c->servers[i].stopped));
    }
}

/* How many messages are received before they are sent, or are never sent. */
static size_t out_of_order(struct replay *replay)
{
    static uint64_t sent[1 << 17];
    size_t sent_count = 0;
    size_t bad = 0;

    for (size_t n = 1; n <= replay->event_count; n++) {
        const struct traced_server *event = replay_seek(replay, n);

        if (!event->stepped) {
            continue;
        }
        if (event->record.in.type == RAFT_IN_MESSAGE) {
            const uint64_t sum = sum_of(&event->record.in.message);
            size_t i = sent_count;

            while (i > 0 && sent[i - 1] != sum) {
                i--;
            }
            bad += i == 0 ? 1 : 0;
        }
        for (size_t i = 0; i < event->out.message_count; i++) {
            assert_true(sent_count < T_COUNT(sent));
            sent[sent_count++] = sum_of(&event->out.messages[i]);
        }
    }
    return bad;
}

TRACED_CLUSTER_TEST(messages_are_received_after_they_were_sent, c)
{
    c->servers[0].clock_ahead_s = 5;
    c->servers[1].clock_ahead_s = -3;
    traced_cluster_run(c, 200);
    struct replay *replay = opened(c, TRACED_CLUSTER_SERVERS);

    then_all_is_the_same(replay);
    t_u64_eq(out_of_order(replay), 0);
    then_ends_are_the_same(c, replay);
    replay_close(replay);
}

/* PS_1 is to be seen in the replay, too. */
TRACED_CLUSTER_TEST(an_answer_arrives_after_the_write_that_it_needs, c)
{
    raft_write_seq done[TRACED_CLUSTER_SERVERS] = {0};
    struct {
        uint64_t sum;
        raft_write_seq needs;
        size_t server;
    } sent[4096];
    size_t sent_count = 0;
    size_t seen = 0;

    c->servers[0].clock_ahead_s = 5;
    traced_cluster_run(c, 60);
    struct replay *replay = opened(c, TRACED_CLUSTER_SERVERS);

    for (size_t n = 1; n <= replay->event_count; n++) {
        const struct traced_server *event = replay_seek(replay, n);

        if (!event->stepped) {
            continue;
        }
        if (event->record.in.type == RAFT_IN_PERSISTED) {
            done[event->id - 1] = event->record.in.persisted;
        }
        for (size_t i = 0;
             i < sent_count && event->record.in.type == RAFT_IN_MESSAGE; i++) {
            if (sent[i].sum == sum_of(&event->record.in.message)) {
                assert_true(done[sent[i].server] >= sent[i].needs);
                seen += sent[i].needs > 0 ? 1 : 0;
            }
        }
        for (size_t i = 0; i < event->out.message_count; i++) {
            const struct raft_message *m = &event->out.messages[i];

            assert_true(sent_count < T_COUNT(sent));
            sent[sent_count].sum = sum_of(m);
            sent[sent_count].needs = m->needs_write;
            sent[sent_count++].server = event->id - 1;
        }
    }
    assert_true(seen > 10);
    replay_close(replay);
}

/* Longer than the distance of two images that are kept. */
TRACED_CLUSTER_TEST(going_back_finds_what_going_forward_saw, c)
{
    traced_cluster_run(c, 1000);
    traced_cluster_next_part(c, 1);
    traced_cluster_run(c, 600);
    struct replay *replay = opened(c, TRACED_CLUSTER_SERVERS);
    const size_t count = replay->event_count;
    uint64_t *seen = sim_calloc(count + 1, sizeof(*seen));

    assert_true(count > 3 * 4096);
    for (size_t n = 1; n <= count; n++) {
        const struct traced_server *event = replay_seek(replay, n);

        seen[n] = event->at.time_us ^ trace_state_checksum(event->core);
    }
    srand(5);
    for (size_t i = 0; i < 60; i++) {
        const size_t n =
            i < 30 ? count - i : 1 + (size_t)rand() % count; /* steps, jumps */
        const struct traced_server *event = replay_seek(replay, n);

        t_u64_eq(event->at.time_us ^ trace_state_checksum(event->core),
                 seen[n]);
    }
    assert_null(replay_seek(replay, 0));
    assert_null(replay->servers[0].core);
    then_ends_are_the_same(c, replay);
    then_all_is_the_same(replay);
    free(seen);
    replay_close(replay);
}

/* The core is kept at event 4096; what led to that event is not. */
TRACED_CLUSTER_TEST(each_event_has_its_own_input_when_going_back, c)
{
    uint64_t seen[4200];

    traced_cluster_run(c, 1500);
    struct replay *replay = opened(c, 1);

    for (size_t n = 1; n < T_COUNT(seen); n++) {
        seen[n] = replay_seek(replay, n)->at.time_us;
    }
    for (size_t n = T_COUNT(seen) - 1; n > 4090; n--) {
        t_u64_eq(replay_seek(replay, n)->at.time_us, seen[n]);
    }
    replay_close(replay);
}

/* ---- Traces that lack something ------------------------------------------ */

/* What happens to a server, apart from steps: "started stopped started". */
static void then_it_lives(struct replay *replay, size_t server,
                          const char *expected)
{
    char lives[200] = "";

    for (size_t n = 1; n <= replay->event_count; n++) {
        const struct traced_server *event = replay_seek(replay, n);

        if (event->id == server + 1 && !event->stepped) {
            strcat(lives, !event->running                          ? "stopped "
                          : event->record.in.type == RAFT_IN_START ? "started "
                                                                   : "image ");
        }
    }
    assert_string_equal(lives, expected);
}

TRACED_CLUSTER_TEST(a_killed_server_is_down_until_it_starts_again, c)
{
    traced_cluster_run(c, 50);
    traced_cluster_kill(c, 0);
    traced_cluster_run(c, 150);
    struct replay *replay = opened(c, TRACED_CLUSTER_SERVERS);

    then_it_lives(replay, 0, "started stopped ");
    then_it_lives(replay, 1, "started ");
    then_ends_are_the_same(c, replay);
    replay_close(replay);

    traced_cluster_start(c, 0);
    traced_cluster_run(c, 50);
    replay = opened(c, TRACED_CLUSTER_SERVERS);
    then_it_lives(replay, 0, "started stopped started ");
    t_u64_eq(out_of_order(replay), 0);
    then_ends_are_the_same(c, replay);
    then_all_is_the_same(replay);
    replay_close(replay);
}

static void remove_part(const struct traced_cluster *c, size_t server, int part)
{
    char path[128];

    snprintf(path, sizeof(path), "%s/%d.trace", c->servers[server].directory,
             part);
    assert_int_equal(unlink(path), 0);
}

TRACED_CLUSTER_TEST(parts_that_were_removed_leave_a_gap, c)
{
    for (int i = 0; i < 4; i++) {
        traced_cluster_run(c, 40);
        traced_cluster_next_part(c, 2);
    }
    struct replay *replay = opened(c, TRACED_CLUSTER_SERVERS);

    then_it_lives(replay, 2, "started image image image image ");
    replay_close(replay);
    remove_part(c, 2, 1);
    remove_part(c, 2, 3);
    replay = opened(c, TRACED_CLUSTER_SERVERS);
    then_it_lives(replay, 2, "image image image ");
    then_it_lives(replay, 0, "started ");
    assert_true(out_of_order(replay) > 0); /* they were sent in the gap */
    then_ends_are_the_same(c, replay);
    then_all_is_the_same(replay);
    replay_close(replay);
}

/* A server whose partners have no traces has its own order. */
TRACED_CLUSTER_TEST(one_trace_alone_waits_for_nobody, c)
{
    traced_cluster_run(c, 100);
    struct replay *replay = opened(c, 1);

    t_u64_eq(replay->event_count, c->servers[0].steps);
    then_all_is_the_same(replay);
    replay_close(replay);
}

TRACED_CLUSTER_TEST(a_trace_may_end_at_any_byte, c)
{
    traced_cluster_run(c, 4);
    traced_cluster_save(c);
    const size_t whole = c->servers[1].trace.used;
    size_t before = 0;

    for (size_t cut = 1; cut <= whole; cut++) {
        c->servers[1].trace.used = cut;
        traced_cluster_save(c);
        char *path = c->servers[1].directory;
        char error[REPLAY_ERROR_BYTES];
        struct replay *replay = replay_open(&path, 1, error);

        if (replay == NULL) { /* not even its image */
            t_u64_eq(before, 0);
            assert_non_null(strstr(error, ": the trace is corrupt, or was"));
            continue;
        }
        then_all_is_the_same(replay);
        assert_true(replay->event_count >= before);
        before = replay->event_count;
        replay_close(replay);
    }
    t_u64_eq(before, c->servers[1].steps);
}

/* A server that lost its disk comes back as another one. */
TRACED_CLUSTER_TEST(a_part_may_be_of_another_server, c)
{
    char from[128];
    char to[128];

    traced_cluster_run(c, 60);
    traced_cluster_save(c);
    snprintf(from, sizeof(from), "%s/1.trace", c->servers[1].directory);
    snprintf(to, sizeof(to), "%s/2.trace", c->servers[0].directory);
    assert_int_equal(rename(from, to), 0);
    char *path = c->servers[0].directory;
    char error[REPLAY_ERROR_BYTES];
    struct replay *replay = replay_open(&path, 1, error);

    then_all_is_the_same(replay);
    t_u64_eq(replay->event_count,
             c->servers[0].steps + 1 + c->servers[1].steps);
    replay_close(replay);
    assert_int_equal(unlink(to), 0);
}

/* ---- Traces that are wrong ----------------------------------------------- */

TRACED_CLUSTER_TEST(another_behaviour_is_noticed_at_its_input, c)
{
    c->servers[1].altered_step = 70;
    traced_cluster_run(c, 60);
    traced_cluster_next_part(c, 1);
    traced_cluster_run(c, 20);
    struct replay *replay = opened(c, TRACED_CLUSTER_SERVERS);
    const char *difference = replay->difference;

    assert_non_null(strstr(difference, ": event 70: "));
    assert_non_null(strstr(difference, "another version of raftd"));
    then_it_lives(replay, 1, "started image ");
    then_ends_are_the_same(c, replay);
    replay_close(replay);
}

TRACED_CLUSTER_TEST(what_is_no_trace_is_refused_by_name, c)
{
    const struct raft_entry image = {1, RAFT_ENTRY_COMMAND, 1,
                                     (const uint8_t *)"?"};
    const struct raft_message m = {
        .type = RAFT_APPEND_ENTRIES,
        .from = RAFT_IN_START,
        .term = 1,
        .append_entries = {RAFT_IN_START, 0, 0, &image, 1, 1, 0, 0}};
    char nowhere[] = "/nowhere/at/all";
    char *paths[] = {c->servers[0].directory, nowhere};
    char error[REPLAY_ERROR_BYTES];

    c->servers[0].trace.used =
        frame_put_message(c->servers[0].trace.bytes, 1, 1, &m);
    traced_cluster_save(c);
    assert_null(replay_open(paths, 1, error));
    assert_non_null(strstr(error, ": the trace is corrupt, or was"));
    remove_part(c, 0, 1);
    assert_null(replay_open(paths, 1, error));
    assert_non_null(strstr(error, ": this directory holds no trace"));
    assert_null(replay_open(paths + 1, 1, error));
    assert_string_equal(error, "/nowhere/at/all: No such file or directory");
}
