/* SPDX-License-Identifier: MIT
 *
 * harness.h - the mock network, disk and timers for test_figure2_rules.c.
 *
 * Nothing happens by itself: a test fires the timers and delivers the messages.
 * A log is written as a string with one digit per entry, its term: "112" is two
 * entries of term 1 and one of term 2. A set of servers is a string of IDs.
 */
#ifndef TESTS_FIGURE2_HARNESS_H
#define TESTS_FIGURE2_HARNESS_H

#include "tests/unit/figure2/expect.h"

/* What the mocks have recorded about a server since it booted. */
struct observed {
    struct server disk;       /* what persist() last saved */
    bool replied_before_disk; /* it sent a reply while it had unsaved state */
    int timer_resets;
    int applied_count;
    int applied[MAX_LOG + 1]; /* the commands, by index */
};

const struct observed *observed_of(const struct server *s);

/* ---- Tests of one server ---- */

/* Returns a log of up to MAX_LOG entries of term 1. */
const char *log_of_length(int length);

/* Each returns server 1 of a new cluster of five, in the given role, term and
 * log. A candidate or leader gets there through an election. */
struct server *new_follower(int term, const char *log);
struct server *new_candidate(int term, const char *log);
struct server *new_leader(int term, const char *log);

/* Each sends a request to s and returns its reply. The test fails if there is
 * no reply. AppendEntries comes from server 2. */
struct message call_append_entries(struct server *s, int term, int prev_index,
                                   int prev_term, const char *entries,
                                   int leader_commit);
struct message call_request_vote(struct server *s, int from, int term,
                                 int last_index, int last_term);

/* Each sends a reply to s. */
void reply_with_vote(struct server *s, int from, int term, bool granted);
void reply_with_success(struct server *s, int from, int term, int prev_index,
                        int entry_count);
void reply_with_rejection(struct server *s, int from, int term, int prev_index);

/* Plays a correct follower whose log matches the leader's up to index
 * `matching`, for many heartbeats. Returns the index up to which it matches
 * afterwards. The leader chooses when to send entries, and how many. */
int play_follower(struct server *leader, int id, int matching);

/* Removes the requests in flight to a server, and returns the last one. The
 * test fails if there is none, or if it has another type. */
struct message take_request_to(int id, enum message_type type);

/* Returns the command that the harness puts into the entry with this index and
 * term. */
int command_of_entry(int index, int term);

/* ---- Tests of a cluster ---- */

/* Starts a cluster in which each server has the given term and its own log.
 * Returns the servers, indexed by ID. */
struct server *new_cluster_with_logs(int term, int count,
                                     const char *const logs[]);

/* Restarts a server from its disk. */
void reboot_server(struct server *s);

/* Fires the election timer of s. Only RequestVote and its replies are
 * delivered, and only among the given servers. */
void run_election_among(struct server *s, const char *ids);

/* Runs many heartbeat rounds among the given servers. Messages to or from other
 * servers are lost. */
void run_heartbeats_among(const char *ids);

#endif
