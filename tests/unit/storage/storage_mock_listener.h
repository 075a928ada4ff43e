/* SPDX-License-Identifier: MIT
 *
 * storage_mock_listener.h - a mock listener for the storage writer thread,
 * which lets tests wait for its notifications.
 *
 * Call mock_listener_start() instead of opening the storage fixture. Then queue
 * writes, and wait for them with mock_listener_flush(). There is one listener,
 * so only one writer thread may run at a time.
 */
#ifndef STORAGE_STORAGE_MOCK_LISTENER_H
#define STORAGE_STORAGE_MOCK_LISTENER_H

#include <pthread.h>

#include "tests/unit/storage/storage_fixture.h"

/* What the writer thread has reported so far. */
struct mock_listener {
    pthread_mutex_t mutex;
    pthread_cond_t changed;
    raft_write_seq done;
    uint64_t calls;
    bool went_back; /* a report had a lower `done` than the one before */
    /* written() blocks the writer while this is set */
    bool is_held;
    struct storage_error error; /* error.problem is 0 if nothing has failed */
};
extern struct mock_listener mock_listener;

enum { MOCK_LISTENER_INITIAL_SYNCS = 1000 };

/* Opens and loads the fixture's storage, and starts its writer thread. */
void mock_listener_start(struct storage_fixture *fixture);
/* The same, for a test with many rounds. Writing the file "reserve" is slow, so
 * the disk reports room for it only in round 1. */
void mock_listener_start_round(struct storage_fixture *fixture, uint64_t round);
/* Prepares the listener for a writer thread that the test starts itself. */
void mock_listener_reset(void);
/* Waits until write `seq` is durable or the writer reports an error. Fails the
 * test after two minutes. */
void mock_listener_wait(raft_write_seq seq);
/* Calls storage_flush(), and waits in the same way for all queued writes. */
void mock_listener_flush(struct storage_fixture *fixture);
/* While is_held is true, the writer thread blocks when it next reports a
 * finished batch of writes. */
void mock_listener_hold(bool is_held);
/* The `written` callback of struct storage_listener. */
void mock_listener_written(void *self, raft_write_seq done,
                           const struct storage_error *error);

#endif
