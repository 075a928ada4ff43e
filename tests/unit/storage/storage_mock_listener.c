/* SPDX-License-Identifier: MIT
 *
 * storage_mock_listener.c - a mock listener for the storage writer thread,
 * which lets tests wait for its notifications.
 */
#include <time.h>

#include "tests/t.h"
#include "tests/unit/storage/storage_mock_listener.h"

struct mock_listener mock_listener;

void mock_listener_written(void *self, raft_write_seq done,
                           const struct storage_error *error)
{
    (void)self;
    (void)pthread_mutex_lock(&mock_listener.mutex);
    mock_listener.went_back |= done < mock_listener.done;
    mock_listener.done = done;
    mock_listener.calls++;
    if (error != NULL) {
        mock_listener.error = *error;
    }
    (void)pthread_cond_signal(&mock_listener.changed);
    while (mock_listener.is_held) {
        (void)pthread_cond_wait(&mock_listener.changed, &mock_listener.mutex);
    }
    (void)pthread_mutex_unlock(&mock_listener.mutex);
}

void mock_listener_hold(bool is_held)
{
    (void)pthread_mutex_lock(&mock_listener.mutex);
    mock_listener.is_held = is_held;
    (void)pthread_cond_signal(&mock_listener.changed);
    (void)pthread_mutex_unlock(&mock_listener.mutex);
}

void mock_listener_wait(raft_write_seq seq)
{
    struct timespec until;
    int result = 0;

    assert_int_equal(clock_gettime(CLOCK_REALTIME, &until), 0);
    until.tv_sec += 120; /* far longer than a passing test needs */
    (void)pthread_mutex_lock(&mock_listener.mutex);
    while (mock_listener.done < seq && mock_listener.error.problem == 0 &&
           result == 0) {
        result = pthread_cond_timedwait(&mock_listener.changed,
                                        &mock_listener.mutex, &until);
    }
    (void)pthread_mutex_unlock(&mock_listener.mutex);
    assert_int_equal(result, 0);
}

void mock_listener_reset(void)
{
    mock_listener = (struct mock_listener){0};
    (void)pthread_mutex_init(&mock_listener.mutex, NULL);
    (void)pthread_cond_init(&mock_listener.changed, NULL);
}

void mock_listener_start(struct storage_fixture *fixture)
{
    const struct storage_listener listener = {
        .written = mock_listener_written,
        .sync_times.counts = {MOCK_LISTENER_INITIAL_SYNCS}};

    mock_listener_reset();
    storage_fixture_must_open(fixture);
    assert_int_equal(
        storage_start_writer(fixture->storage, &listener, &fixture->error), 0);
}

void mock_listener_start_round(struct storage_fixture *fixture, uint64_t round)
{
    fault_files_set_free_space(fixture->disk, round == 1 ? INT64_MAX : -1);
    mock_listener_start(fixture);
}

void mock_listener_flush(struct storage_fixture *fixture)
{
    storage_flush(fixture->storage);
    mock_listener_wait(fixture->seq);
}
