/* SPDX-License-Identifier: MIT
 *
 * send_window.h - flow control for sending a snapshot to one follower.
 *
 * The Raft core asks for one chunk per round trip: the first that the follower
 * lacks. To fill a long link, the server also sends the chunks after that one,
 * up to the size of a sliding window. Followers need no support for this,
 * because TCP delivers the chunks in order.
 *
 * The window grows while replies are prompt, and shrinks when they show that
 * chunks are queuing up, because heartbeats wait in the same queues.
 *
 * These functions do no I/O. Times are ticks of the core's clock, which
 * requests carry in sent_tick, and replies echo. */
#ifndef NET_SERVER_SNAPSHOTS_SEND_WINDOW_H
#define NET_SERVER_SNAPSHOTS_SEND_WINDOW_H

#include "raft/message.h"

enum {
    /* The most snapshot data in one InstallSnapshot message. */
    SNAPSHOTS_CHUNK_BYTES = 32 << 10,
    SEND_WINDOW_MIN_BYTES = 128 << 10,
    SEND_WINDOW_MAX_BYTES = 4 << 20
};

/* Zero this struct for each new snapshot. */
struct send_window {
    /* The bytes between these two offsets in the file are in flight. */
    uint64_t acked, sent;
    uint64_t extra_bytes;  /* the window's size above its minimum */
    raft_tick sent_tick;   /* of the latest chunk */
    raft_tick echoed_tick; /* by the latest reply; 0 if unknown */
    /* The shortest round trip so far, rounded up; 0 before the first reply. */
    raft_tick min_round_trip;
};

/* Adjusts the window's size to a reply that arrived at `now`. A chunk is late
 * if its round trip exceeds the shortest by more than `max_delay`. Only that
 * difference matters, so `now` may be ahead of the core's clock by a constant.
 * Call this before the core handles the reply. */
void send_window_on_reply(struct send_window *window,
                          const struct raft_install_snapshot_result *reply,
                          raft_tick now, raft_tick max_delay);

/* Records that the core asks for the chunk at `offset`. Returns true if it must
 * be sent, and false if it is already in flight. */
bool send_window_on_request(struct send_window *window, uint64_t offset);

/* Returns true if a file of `file_bytes` has a chunk at window->sent, and that
 * chunk fits in the window. */
bool send_window_has_room(const struct send_window *window,
                          uint64_t file_bytes);

/* Records that the chunk at window->sent has been sent. */
void send_window_on_sent(struct send_window *window,
                         const struct raft_install_snapshot *chunk);

#endif
