/* SPDX-License-Identifier: MIT
 *
 * traced_cluster.c - a test fixture with three cores that elect a leader and
 * replicate writes, each with its own trace and clock.
 */
#include "tests/unit/raftsim/traced_cluster.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cmd/raftsim/cluster/sim_memory.h"
#include "tests/t.h"

static const uint8_t command[] = "x=1";

/* Returns the time according to the server's own clock. */
static uint64_t time_of(const struct traced_cluster *c,
                        const struct traced_cluster_server *s)
{
    return (uint64_t)((int64_t)c->now_us + s->clock_ahead_s * 1000000);
}

static void send(struct traced_cluster *c, const struct raft_message *m)
{
    struct traced_cluster_message *sent = &c->sent[c->sent_count++];

    assert_true(c->sent_count < T_COUNT(c->sent));
    *sent =
        (struct traced_cluster_message){.byte_count = frame_message_bytes(m)};
    sent->bytes = sim_calloc(1, sent->byte_count);
    (void)frame_put_message(sent->bytes, 1, 1, m);
}

/* Passes an input to a core, and records it in the server's trace. The
 * resulting disk writes complete immediately, before any resulting message is
 * delivered. */
static void step(struct traced_cluster *c, struct traced_cluster_server *s,
                 const struct raft_input *in, uint64_t sequence)
{
    const struct raft_input wrong_input = {.type = RAFT_IN_TICK, .ticks = 2};
    struct raft_effects *out = sim_calloc(1, sizeof(*out));
    const size_t sent_count = c->sent_count;
    raft_write_seq seq = 0;

    c->now_us++;
    (void)raft_step(s->core, in, out);
    s->steps++;
    if (in->type != RAFT_IN_START) {
        assert_true(trace_encode_step(
            &s->trace, time_of(c, s), s->core,
            s->steps == s->altered_step ? &wrong_input : in, out, sequence));
    }
    const raft_write_seq writes[] = {out->save_hard_state_seq,
                                     out->truncate_seq, out->reset_seq,
                                     out->append_seq};

    for (size_t i = 0; i < T_COUNT(writes); i++) {
        seq = writes[i] > seq ? writes[i] : seq;
    }
    for (size_t i = 0; i < out->message_count; i++) {
        send(c, &out->messages[i]);
    }
    if (in->type == RAFT_IN_START) {
        traced_cluster_next_part(c, (size_t)(s - c->servers));
    }
    if (seq != 0) {
        step(c, s,
             &(struct raft_input){.type = RAFT_IN_PERSISTED, .persisted = seq},
             0);
    }
    for (size_t i = sent_count; i < c->sent_count; i++) {
        c->sent[i].sequence = time_of(c, s);
    }
    if (out->apply.count > 0) {
        step(c, s,
             &(struct raft_input){.type = RAFT_IN_APPLIED,
                                  .applied = out->apply.first_index +
                                             out->apply.count - 1},
             0);
    }
    free(out);
}

static void deliver_all(struct traced_cluster *c)
{
    struct frame_scratch scratch = {.entries = NULL};

    for (size_t i = 0; i < c->sent_count; i++) {
        struct traced_cluster_message *sent = &c->sent[i];
        struct raft_input in = {.type = RAFT_IN_MESSAGE};
        struct frame frame;
        size_t used;

        assert_int_equal(frame_decode(sent->bytes, sent->byte_count, UINT32_MAX,
                                      &scratch, &frame, &used),
                         FRAME_OK);
        in.message = frame.message;
        if (c->servers[in.message.to - 1].core != NULL) {
            step(c, &c->servers[in.message.to - 1], &in, sent->sequence);
        }
        free(sent->bytes);
    }
    c->sent_count = 0;
    frame_scratch_free(&scratch);
}

void traced_cluster_run(struct traced_cluster *c, size_t ticks)
{
    const struct raft_entry entry = {0, RAFT_ENTRY_COMMAND, 3, command};
    const struct raft_input tick = {.type = RAFT_IN_TICK, .ticks = 1};
    const struct raft_input propose = {.type = RAFT_IN_PROPOSE,
                                       .propose = {&entry, 1}};

    for (; ticks > 0; ticks--) {
        c->now_us += 10000;
        for (size_t i = 0; i < TRACED_CLUSTER_SERVERS; i++) {
            struct raft_status status;

            if (c->servers[i].core != NULL) {
                step(c, &c->servers[i], &tick, 0);
                raft_status(c->servers[i].core, &status);
                if (status.role == RAFT_LEADER) {
                    step(c, &c->servers[i], &propose, 0);
                }
            }
        }
        deliver_all(c);
    }
}

/* ---- Starting and stopping ----------------------------------------------- */

static void start(struct traced_cluster *c, size_t i, struct raft *before)
{
    struct raft_config config = {.member_count = TRACED_CLUSTER_SERVERS};
    struct raft_settings settings = {.id = i + 1,
                                     .random_seed = 7 + i,
                                     .election_ticks_min = 10,
                                     .election_ticks_max = 20,
                                     .heartbeat_ticks = 3,
                                     .options = raft_options_default};
    struct raft_input in = {.type = RAFT_IN_START,
                            .start = {.initial_config = &config}};

    for (size_t m = 0; m < TRACED_CLUSTER_SERVERS; m++) {
        config.members[m] =
            (struct raft_member){.id = m + 1, .in_old = true, .address = "a:1"};
    }
    if (before != NULL) {
        struct raft_status status;

        raft_status(before, &status);
        in.start.current_term = status.current_term;
        in.start.voted_for = status.voted_for;
        in.start.log = (struct raft_slice){1, (size_t)status.last_index,
                                           raft_entry_at(before, 1)};
    }
    c->servers[i].core = raft_create(&settings);
    step(c, &c->servers[i], &in, 0);
    raft_destroy(before);
}

void traced_cluster_kill(struct traced_cluster *c, size_t i)
{
    traced_cluster_save(c);
    free(c->servers[i].trace.bytes); /* the trace is now on disk */
    c->servers[i].trace = (struct trace_buffer){0};
    c->servers[i].stopped = c->servers[i].core;
    c->servers[i].core = NULL;
}

void traced_cluster_start(struct traced_cluster *c, size_t i)
{
    struct raft *before = c->servers[i].stopped;

    c->servers[i].stopped = NULL;
    start(c, i, before);
}

void traced_cluster_next_part(struct traced_cluster *c, size_t i)
{
    struct traced_cluster_server *s = &c->servers[i];
    const bool starts = s->trace.used == 0;

    traced_cluster_save(c);
    s->parts++;
    s->trace.used = 0;
    assert_true(trace_encode_image(&s->trace, time_of(c, s), s->core, starts));
}

void traced_cluster_save(struct traced_cluster *c)
{
    for (size_t i = 0; i < TRACED_CLUSTER_SERVERS; i++) {
        const struct traced_cluster_server *s = &c->servers[i];
        char path[TEMP_PATH_BYTES + 32];
        FILE *file;

        if (s->trace.used > 0) {
            snprintf(path, sizeof(path), "%s/%d.trace", s->directory, s->parts);
            file = fopen(path, "w");
            assert_non_null(file);
            t_u64_eq(fwrite(s->trace.bytes, 1, s->trace.used, file),
                     s->trace.used);
            assert_int_equal(fclose(file), 0);
        }
    }
}

int traced_cluster_setup(void **state)
{
    struct traced_cluster *c = sim_calloc(1, sizeof(*c));

    *state = c;
    c->now_us = 1000000000000000;
    for (size_t i = 0; i < TRACED_CLUSTER_SERVERS; i++) {
        assert_non_null(mkdtemp(temp_path_template(c->servers[i].directory)));
        start(c, i, NULL);
    }
    return 0;
}

int traced_cluster_teardown(void **state)
{
    struct traced_cluster *c = *state;

    for (size_t i = 0; i < c->sent_count; i++) {
        free(c->sent[i].bytes);
    }
    for (size_t i = 0; i < TRACED_CLUSTER_SERVERS; i++) {
        struct traced_cluster_server *s = &c->servers[i];
        char path[TEMP_PATH_BYTES + 32];

        for (; s->parts > 0; s->parts--) {
            snprintf(path, sizeof(path), "%s/%d.trace", s->directory, s->parts);
            (void)unlink(path);
        }
        (void)rmdir(s->directory);
        raft_destroy(s->core);
        raft_destroy(s->stopped);
        free(s->trace.bytes);
    }
    free(c);
    return 0;
}
