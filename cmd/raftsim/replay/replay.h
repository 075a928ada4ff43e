/* SPDX-License-Identifier: MIT
 *
 * replay.h - replays the traces of real servers, forward and backward.
 *
 * `raftd --trace` records every input to a server's deterministic Raft code. A
 * replay feeds those inputs to the same code, and checks that it reaches the
 * recorded states. The events of all servers are merged into one sequence. A
 * replay is not thread-safe. */
#ifndef RAFTSIM_REPLAY_H
#define RAFTSIM_REPLAY_H

#include "cmd/common/trace_format.h"
#include "cmd/raftsim/model_check/intern.h"

enum { REPLAY_MAX_SERVERS = 9, REPLAY_MAX_IDS = 32, REPLAY_ERROR_BYTES = 512 };

/* A point in one server's recorded trace: either the point that the replay has
 * reached, or a checkpoint that it can rewind to. */
struct trace_position {
    size_t event; /* number of events replayed so far */
    /* What the server's clock showed at the last replayed event, in
     * microseconds since 1970. */
    uint64_t time_us;
    /* A trace is split into several files. This is the index of the file that
     * holds the next record. */
    size_t part;
    size_t offset; /* The byte offset of the next record in its trace file. */
    size_t block_count;
    /* A checkpoint's serialized Raft state is cut into blocks, so that
     * checkpoints can share identical blocks. This array lists the ids of the
     * blocks. Their bytes are stored in traced_server.images. */
    uint32_t *blocks;
};

/* The state of replaying one server's recorded trace, including the last event
 * that was replayed. */
struct traced_server {
    raft_server_id id;
    /* The replayed server's Raft state, or NULL before the first event of its
     * trace. */
    struct raft *core;
    /* If false, the server is down, and `core` holds its last state. */
    bool running;
    /* True if the last replayed event called raft_step(), for example with a
     * message or a tick. The fields below then hold that call's input
     * (record.in) and output (`out`). */
    bool stepped;
    struct raft_effects out;
    /* The last record read from the trace. A record holds either one input to
     * the server (record.in), or a copy of the server's complete Raft state
     * (record.image, which is NULL otherwise). */
    struct trace_record record;

    const char *directory; /* the trace directory; owned by the caller */
    /* Points to the buffer for an error message, in case the replay differs
     * from the recorded run. The buffer belongs to struct replay. */
    char *difference;
    /* The trace files, mapped into memory, oldest first. */
    struct trace_buffer *parts;
    size_t part_count;
    /* True if a trace file ends with an incomplete or corrupt record. */
    bool is_truncated;
    struct frame_scratch scratch;
    struct trace_position at;
    /* The server's state, saved at intervals along its trace, oldest first. To
     * go backward, the replay restores one of these states and runs forward
     * from there. */
    struct trace_position *checkpoints;
    size_t checkpoint_count;
    size_t checkpoint_capacity;
    struct intern images;
    /* A buffer for the server's serialized Raft state. It is reused because
     * allocating a new one each time is slower. */
    uint8_t *image;
};

/* Opens the trace in the directory `path`, positioned before the first event.
 * *t must be zeroed, and `path` must outlive it. Returns NULL on success, or an
 * error message. In both cases, call traced_server_close() afterwards. */
const char *traced_server_open(struct traced_server *t, const char *path);

/* Frees everything that *t owns, but not the struct itself. */
void traced_server_close(struct traced_server *t);

/* Decodes the next record into t->record without replaying it. Returns the
 * record's length in bytes, or 0 at the end of the trace. */
size_t traced_server_peek(struct traced_server *t);

/* Replays the next event. Returns false if no event is left. */
bool traced_server_next(struct traced_server *t);

/* Moves to the state just after event number `event`, which must have been
 * replayed before. Event 0 is the beginning of the trace. */
void traced_server_seek(struct traced_server *t, size_t event);

/* Returns the replayed server's Raft status, or all zeros before the first
 * event of its trace. */
struct raft_status traced_server_status(const struct traced_server *t);

/* One event in the merged sequence of all servers' events. It happened on
 * replay->servers[server]. */
struct replay_step {
    uint8_t server;
    /* True if this event starts or stops the server, or changes its role or
     * term. */
    bool is_notable;
};

struct replay {
    size_t server_count;
    /* Each server's state at the current position. */
    struct traced_server servers[REPLAY_MAX_SERVERS];
    /* The Raft ids of the servers that the UI calls S1, S2 and so on. Servers
     * that have a trace come first, followed by peers that have none. */
    raft_server_id ids[REPLAY_MAX_IDS];
    size_t event_count;
    size_t position;
    /* The merged sequence of all servers' events. The first event is
     * order[1]. */
    struct replay_step *order;
    /* The replay has played the first `position` events of the merged sequence
     * of all servers. passed[i] counts how many of those happened on
     * servers[i]. */
    size_t passed[REPLAY_MAX_SERVERS];
    /* An error message that says where the replay first differed from the
     * recorded run, or "" if it has not. */
    char difference[REPLAY_ERROR_BYTES];
};

/* Opens `count` trace directories, one per server, and replays them once to
 * order their events. `count` must not exceed REPLAY_MAX_SERVERS, and
 * `directories` must outlive the replay. Returns a replay that is positioned
 * before the first event. On failure, fills in `error` and returns NULL. */
struct replay *replay_open(char *const directories[], size_t count,
                           char error[REPLAY_ERROR_BYTES]);

/* Frees the replay. Does nothing if `replay` is NULL. */
void replay_close(struct replay *replay);

/* Moves to the state just after event number `position` (1 to event_count), and
 * returns the server on which that event happened. For position 0, moves to the
 * beginning and returns NULL. */
const struct traced_server *replay_seek(struct replay *replay, size_t position);

#endif
