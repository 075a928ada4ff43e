/* SPDX-License-Identifier: MIT
 *
 * node_fixture.h - a test fixture: a node with a mock storage, transport and
 * state machine, which record the calls that they receive.
 *
 * A test creates and starts the node, gives it inputs, and compares the calls
 * with node_fixture_expect_calls(). No disk write completes until the test says
 * so, for example with node_fixture_persist(). It ends with
 * node_fixture_destroy().
 */
#ifndef CORE_NODE_FIXTURE_H
#define CORE_NODE_FIXTURE_H

#include "raft/node/node.h"

enum { CALL_LOG_BYTES = 4096 };

/* The node and its mocks. call_log has one word for each call that the node
 * made: hard (it saved the term and vote), truncate, append, send:TYPE,
 * configure:MEMBERS, apply:INDEX or read:ID:CONFIRMED. TYPE is the number of an
 * enum raft_message_type; 4 is an AppendEntries reply. */
struct node_fixture {
    char call_log[CALL_LOG_BYTES];
    /* The name of the storage call that should fail, or NULL. */
    const char *refused;
    /* How many more apply calls will report that the entry is not yet
     * applied. */
    int slow_steps;
    raft_write_seq last_seq;
    struct raft_node *node;
};

/* Creates a node with server id 1, without starting it. */
void node_fixture_create(struct node_fixture *node_fixture,
                         const struct raft_options *options);
/* Like node_fixture_create(), but `observer` is notified of each step. */
void node_fixture_create_observed(struct node_fixture *node_fixture,
                                  const struct raft_options *options,
                                  const struct raft_observer *observer);
/* Starts the node in a cluster of server_count servers. The initial
 * configuration is not stored in the log. */
void node_fixture_start(struct node_fixture *node_fixture, size_t server_count);
/* Creates and starts a one-server cluster, and makes the node the leader of
 * term 1. */
void node_fixture_lead_alone(struct node_fixture *node_fixture,
                             const struct raft_options *options);
/* Lets the node time out, and win `term` with the vote of server 2. */
void node_fixture_win(struct node_fixture *node_fixture, raft_term term);
void node_fixture_destroy(struct node_fixture *node_fixture);
/* Defines a test that creates its fixture, but need not destroy it. */
#define NODE_TEST(name, f) \
    TEST_OWNING(name, struct node_fixture, f, node_fixture_destroy)

/* Fails the test unless the call log equals `expected`, and then clears the
 * log. */
void node_fixture_expect_calls(struct node_fixture *node_fixture,
                               const char *expected);

/* Reports to the node that all its disk writes have completed. */
enum raft_error node_fixture_persist(struct node_fixture *node_fixture);
/* Proposes `count` commands, at most three. */
enum raft_error node_fixture_propose(struct node_fixture *node_fixture,
                                     size_t count, raft_index *first_index,
                                     raft_term *term);
/* Delivers an AppendEntries from server 2 with one entry of entry_term, or a
 * heartbeat if entry_term is 0. */
enum raft_error node_fixture_receive_append(struct node_fixture *node_fixture,
                                            raft_term term, raft_index prev,
                                            raft_term prev_term,
                                            raft_term entry_term);

#endif
