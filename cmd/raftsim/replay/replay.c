/* SPDX-License-Identifier: MIT
 *
 * replay.c - merges the traces of real servers (raftd --trace) into one
 * sequence of events.
 *
 * Events are ordered by timestamp, with one exception. A message is always sent
 * before it is received, even if the servers' clocks suggest otherwise. */
#include "cmd/raftsim/replay/replay.h"

#include <stdio.h>
#include <stdlib.h>

#include "cmd/raftsim/cluster/sim_memory.h"

#define NEVER UINT64_MAX
/* Events are replayed in timestamp order. Setting this top bit makes a
 * timestamp huge, and so postpones its event. We use it to keep a message from
 * arriving before it is sent. */
#define WAITS_FOR_SENDER (1ull << 63)

/* The earliest event in one server's trace that has not been replayed yet. */
struct next_event {
    /* The event's time by the server's own clock, or NEVER if no event is
     * left. */
    uint64_t time_us;
    /* An estimate of how far this server's clock is behind the other servers'
     * clocks. */
    uint64_t clock_lag_us;
    raft_server_id from; /* the sender, if the event is a received message */
    /* For a received message, the sending time according to the sender's clock.
     * Otherwise 0. */
    uint64_t sent_us;
};

static void peek_next_event(struct next_event *next, struct traced_server *t)
{
    /* A trace does not record when its server stopped. The replay assumes a
     * stop this many microseconds after the server's last event. */
    enum { STOPS_AFTER_US = 100000 };
    const bool has_record = traced_server_peek(t) > 0;
    const bool stops =
        t->running && (!has_record || t->record.in.type == RAFT_IN_START);
    const bool receives =
        has_record && !stops && t->record.in.type == RAFT_IN_MESSAGE;

    next->time_us = stops        ? t->at.time_us + STOPS_AFTER_US
                    : has_record ? t->record.time_us
                                 : NEVER;
    next->from = t->record.in.message.from;
    next->sent_us = receives ? t->record.sent_us : 0;
}

/* Returns the server with the earliest event that is left to replay. Sets
 * *time_us to that event's time, or to NEVER if no event is left. */
static size_t choose_next_server(const struct replay *replay,
                                 const struct next_event next[],
                                 uint64_t *time_us)
{
    size_t first = 0;

    *time_us = NEVER;
    for (size_t s = 0; s < replay->server_count; s++) {
        uint64_t us = next[s].time_us + next[s].clock_lag_us;

        /* If this event receives a message that has not been sent yet in the
         * replay, postpone the event. Setting the top bit of its timestamp
         * sorts it after the events that are ready. */
        for (size_t from = 0; from < replay->server_count; from++) {
            us |= replay->servers[from].id == next[s].from &&
                          next[from].time_us <= next[s].sent_us
                      ? WAITS_FOR_SENDER
                      : 0;
        }
        /* Pick the earliest event to replay next. An event that waits for its
         * message to be sent is picked only if every remaining server waits.
         * That can happen if a clock was set back, because waiting is inferred
         * from timestamps. */
        if (next[s].time_us != NEVER && us < *time_us) {
            first = s;
            *time_us = us;
        }
    }
    return first;
}

static void merge_traces(struct replay *replay)
{
    struct next_event next[REPLAY_MAX_SERVERS] = {{0}};
    size_t capacity = 0;
    uint64_t now_us = 0;
    uint64_t time_us;

    replay->order = sim_calloc(1, sizeof(*replay->order));
    for (size_t s = 0; s < replay->server_count; s++) {
        peek_next_event(&next[s], &replay->servers[s]);
    }
    for (;;) {
        const size_t s = choose_next_server(replay, next, &time_us);
        struct traced_server *t = &replay->servers[s];
        const struct raft_status before = traced_server_status(t);

        if (time_us == NEVER) {
            return;
        }
        /* WAITS_FOR_SENDER is a flag bit that serves only to order the events.
         * Clear it to get the plain timestamp. */
        time_us &= ~WAITS_FOR_SENDER;
        /* The servers' clocks differ, so this event's timestamp can be earlier
         * than the previous event's. Never let the replay's time go
         * backward. */
        now_us = time_us > now_us ? time_us : now_us;
        /* Estimate how far this server's clock is behind the others. Suppose
         * that it stamped this event 7, but the event follows one that another
         * server stamped 10. Then assume a lag of 3 when ordering this server's
         * later events. */
        next[s].clock_lag_us = now_us - next[s].time_us;
        (void)traced_server_next(t);
        replay->order = sim_grow(replay->order, ++replay->position, &capacity,
                                 sizeof(*replay->order));
        const struct raft_status after = traced_server_status(t);

        replay->order[replay->position] = (struct replay_step){
            (uint8_t)s, !t->stepped || before.role != after.role ||
                            before.current_term != after.current_term};
        replay->passed[s]++;
        peek_next_event(&next[s], t);
        /* Each trace ends with an artificial event that stops its server. End
         * the replay at the last real event, so that it does not finish with
         * all servers down. */
        if (next[s].time_us != NEVER) {
            replay->event_count = replay->position;
        }
    }
}

struct replay *replay_open(char *const directories[], size_t count,
                           char error[REPLAY_ERROR_BYTES])
{
    struct replay *replay = sim_calloc(1, sizeof(*replay));

    for (size_t s = 0; s < count; s++) {
        struct traced_server *t = &replay->servers[s];
        const char *problem = traced_server_open(t, directories[s]);

        t->difference = replay->difference;
        replay->ids[s] = t->id;
        replay->server_count++;
        if (problem != NULL) {
            snprintf(error, REPLAY_ERROR_BYTES, "%s: %s", directories[s],
                     problem);
            replay_close(replay);
            return NULL;
        }
    }
    merge_traces(replay);
    (void)replay_seek(replay, 0);
    return replay;
}

void replay_close(struct replay *replay)
{
    if (replay != NULL) {
        for (size_t s = 0; s < replay->server_count; s++) {
            traced_server_close(&replay->servers[s]);
        }
        free(replay->order);
        free(replay);
    }
}

const struct traced_server *replay_seek(struct replay *replay, size_t position)
{
    while (replay->position < position &&
           replay->position < replay->event_count) {
        replay->passed[replay->order[++replay->position].server]++;
    }
    while (replay->position > position) {
        replay->passed[replay->order[replay->position--].server]--;
    }
    for (size_t s = 0; s < replay->server_count; s++) {
        traced_server_seek(&replay->servers[s], replay->passed[s]);
    }
    return replay->position == 0
               ? NULL
               : &replay->servers[replay->order[replay->position].server];
}
