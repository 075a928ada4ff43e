/* SPDX-License-Identifier: MIT
 *
 * counter_cluster.h - a test fixture: real servers in one process, which
 * replicate a counter through replica.h.
 *
 * Define tests with COUNTER_TEST(). Each of the servers 0 to 3 then has its own
 * directory and address in `counters`, but none is running. Start them with
 * counter_open_three(), or with counter_settings() and counter_open().
 */
#ifndef TESTS_UNIT_REPLICA_COUNTER_CLUSTER_H
#define TESTS_UNIT_REPLICA_COUNTER_CLUSTER_H

#include <limits.h>

#include "raft/replica/replica.h"
#include "tests/t.h"

enum {
    COUNTER_SERVERS = 4,
    /* Enough for the path of any file in a server's directory. */
    COUNTER_PATH_BYTES = PATH_MAX + 64,
    /* A generous timeout, which only a hung test reaches. */
    COUNTER_PATIENCE_MS = 120000
};

struct counter_cluster {
    char root[PATH_MAX];
    char directories[COUNTER_SERVERS][PATH_MAX + 16];
    char addresses[COUNTER_SERVERS][32];
    char first_three[128]; /* the addresses of servers 0 to 2, as a list */
    struct replica *servers[COUNTER_SERVERS];
};
extern struct counter_cluster counters;

/* The state is a long. Each write increments it, and returns the new value in
 * decimal. */
extern const struct replica_machine counter_machine;

int counter_set_up(void **state);
/* Closes all servers and deletes their directories. */
int counter_tear_down(void **state);
#define COUNTER_TEST(name) TEST_AROUND(name, counter_set_up, counter_tear_down)

/* Returns the settings for server i, with `servers` as the initial servers. */
struct replica_settings counter_settings(int i, const char *servers);
/* Opens server i, and returns it. */
struct replica *counter_open(int i, const struct replica_settings *settings);
/* Opens servers 0 to 2 as a cluster. */
void counter_open_three(void);
/* Also waits until all have joined, so that any two are a majority. */
void counter_form_three(void);
void counter_close(int i);

/* Waits until an open server leads and has caught up, and returns its index. */
int counter_leader(void);
/* Deletes the directory of server i, which must be closed. */
void counter_wipe(int i);

/* The next five functions call the library. They retry a failed call, because a
 * busy machine may cause an election at any time. */
/* Increments the counter through server i, and returns the new value. */
long counter_increment(int i);
/* Returns the result of a linearizable read. */
long counter_read(int i);
void counter_backup(int i, const char *path);
/* Calls replica_add() or replica_remove() on one server, for `subject`. */
typedef enum replica_result counter_change_fn(struct replica *, const char *,
                                              char *);
void counter_change(counter_change_fn *change, int caller, int subject);
/* Has the leader add server i to the cluster. */
void counter_add(int i);

/* Returns the server's local copy of the counter, which may be stale. */
long counter_peek(struct replica *replica);
/* Polls the server's event descriptor until an event of this type arrives, and
 * discards any earlier events. */
struct replica_event counter_await(struct replica *replica,
                                   enum replica_event_type type);

/* Waits until `replica` knows a leader whose address is not `not_leader`, and
 * exactly `connected` members are connected. Returns the leader's index in
 * cluster->members. */
size_t counter_await_cluster(struct replica *replica, const char *not_leader,
                             size_t connected, struct replica_cluster *cluster);

#endif
