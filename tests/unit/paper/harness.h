/* SPDX-License-Identifier: MIT
 *
 * harness.h - runs one server, S1, for the tests of sections 6 to 8, and plays
 * the other servers. The cluster began as {S1,S2,S3}. The state machine is a
 * number x, and a command adds to it.
 *
 * Nothing happens by itself, and each helper prints what it does, so a test's
 * output tells its whole story. A set of servers is a string of IDs.
 *
 * These tests also check students' code. So they let a server wait for its next
 * heartbeat timeout before it sends, commits or applies entries, and those of
 * one section pass with or without the later sections.
 */
#ifndef TESTS_PAPER_HARNESS_H
#define TESTS_PAPER_HARNESS_H

#include <stdio.h>

#include "tests/unit/paper/expect.h"

/* What the mocks have recorded since the server booted. */
extern struct observed {
    int x;
    int applied_count, timer_resets;
    int recipients;      /* the set of servers to which it has sent requests */
    int installed_count; /* the snapshots that its followers have installed */
    int response_count;
    struct session responses[MAX_CLIENTS + 1]; /* the latest to each client */
} observed;

/* ---- Entries, logs and snapshots ---- */

/* A list of entries, which ends with one of term 0. */
#define LOG(...)   ((const struct entry[]){__VA_ARGS__, {.term = 0}})
#define NO_ENTRIES ((const struct entry[]){{.term = 0}})

int set_of(const char *ids);

/* Each returns an entry of term 1. */
struct entry add(int command);
struct entry client_add(int client, int serial, int command);
struct entry catching_up(const char *c_old, const char *c_new);
struct entry joint(const char *c_old, const char *c_new);
struct entry stable(const char *c_new);

struct entry in_term(int term, struct entry entry);

/* Returns a list of up to MAX_LOG entries, each of which is add(1). */
const struct entry *log_of_length(int length);

/* Returns a snapshot with the configuration {S1,S2,S3} and no sessions. */
struct snapshot snapshot_of(int index, int term, int x);

/* Returns true if the log has an entry with the same configuration. */
bool has_config(const struct server *s, struct entry entry);

/* ---- Setting up ---- */

/* Begins a test's output with its step of docs/extend.md, and its topic. */
#define about(section, step, topic)                                            \
    printf("About: %s (section %d, step %d).\n"                                \
           "That is the test's topic. The mistake may be in any code that it " \
           "runs.\n",                                                          \
           topic, section, step)

/* Returns a follower of S2 in term 2, which has applied its log up to
 * commit_index. */
struct server *new_follower(const struct entry log[], int commit_index);

/* Elects such a follower for term 3, and gives it the command x+=100, so that
 * it has an entry of its own term. No other server has any entry yet. */
struct server *new_leader(const struct entry log[], int commit_index);

/* ---- Events ---- */

void reboot_server(struct server *s);
void pass_heartbeat_timeout(struct server *s);
void pass_minimum_timeout(struct server *s);
void pass_election_timeout(struct server *s);
void grant_votes(struct server *s, const char *ids);
void compact_log(struct server *s);

/* Each returns true if the server accepts the request. */
bool request_command(struct server *s, int command);
bool request_change(struct server *s, const char *c_new);
bool request_write(struct server *s, int client, int serial, int command);
bool request_read(struct server *s, int client, int serial);

/* Sends a request, and returns the reply. Only RequestVote may go unanswered,
 * and the result is then all zeros. */
struct message call(struct server *s, struct message request);

/* Shorthands for call(). The candidate's log is up to date. The other requests
 * come from S2, and AppendEntries has the server's current term. */
struct message call_request_vote(struct server *s, int from, int term);
struct message call_append_entries(struct server *s, int prev_index,
                                   int prev_term, const struct entry entries[],
                                   int leader_commit);
struct message call_install_snapshot(struct server *s, int term,
                                     struct snapshot snapshot);

/* Plays these servers as correct followers for many heartbeats. Requests to
 * other servers are lost. */
void replicate_to(struct server *s, const char *ids);

/* Fires the heartbeat timer, and returns the latest request to a server. */
struct message next_request_to(struct server *s, int id);
void reply_to(struct server *s, struct message request, bool success);

#endif
