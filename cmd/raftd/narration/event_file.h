/* SPDX-License-Identifier: MIT
 *
 * event_file.h - the flag --events: describes elections, log entries, commits
 * and snapshots in plain English, one line each. `make cluster` shows them.
 * With --lab, GET /lab returns the recent ones for the web UI. They hold keys
 * and values, so they never go to the server log.
 *
 * The servers of one machine can share the file, and its lines are then in
 * causal order. That is because a server appends each line with one write(),
 * before it sends any message that results from the event. The server log
 * cannot promise this: a background thread writes it.
 *
 * Only the event loop thread may call these functions. Without either flag,
 * they do nothing. */
#ifndef RAFTD_EVENT_FILE_H
#define RAFTD_EVENT_FILE_H

#include "cmd/raftd/log_repair.h"
#include "cmd/raftd/narration/event_line.h"
#include "raft/raft.h"

struct raftd;

enum { MAX_RECENT_EVENTS = 64 };

/* A line is routine if it says that entries were appended, accepted, committed
 * or applied, unless that is part of an election, a repair or a membership
 * change. */
struct recent_event {
    uint64_t us;        /* wall-clock time in microseconds */
    raft_term term_led; /* the server's term if it led, or else 0 */
    bool is_routine;
    char line[EVENT_LINE_BYTES];
};

struct event_file {
    bool is_open;
    int descriptor;
    struct raft_status before; /* the core's status after the previous step */
    struct raft_config config; /* its configuration at that time */
    raft_server_id cut[RAFT_MAX_SLOTS]; /* the injected cut, as last reported */
    struct log_repair repair;
    struct log_repair follower_repairs[RAFT_MAX_SLOTS]; /* on a leader */
    uint64_t replies;    /* the server's count of them, as last reported */
    uint64_t silence_ms; /* since it heard from a leader, or was one */

    /* The lines for GET /lab, oldest first. */
    struct recent_event recent[MAX_RECENT_EVENTS];
    size_t recent_count;
    raft_term term_led;   /* as of the latest step */
    bool is_notable_step; /* none of this step's lines is routine */
    bool next_is_routine; /* event_say() reads and clears it */

    /* The current series of PreVote rounds. */
    unsigned pre_vote_rounds;
    uint64_t pre_votes_began_ns;
    bool has_said_no_majority;

    /* The rate limit on lines about appends, accepts, commits and replies. */
    uint64_t second_began_ns;
    unsigned lines_this_second; /* including those that were left out */
    bool is_busy;               /* such lines are being left out */
};

/* Opens the file, and reports that the server starts. Returns 0, or an exit
 * code after printing the error on stderr. */
int event_file_open(struct raftd *raftd);

/* Reports what a raft_step() has done. Call it before the step's messages are
 * sent. */
void event_file_step(struct raftd *raftd, const struct raft_input *in,
                     const struct raft_effects *out);

/* Reports a crash that was requested through /lab. */
void event_file_crash(struct raftd *raftd);

/* Reports that the server stops, and closes the file. */
void event_file_close(struct raftd *raftd);

#endif
