/* SPDX-License-Identifier: MIT
 *
 * test_replica_events.c - tests the non-blocking calls of replica.h on real
 * servers.
 */
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "net/replica/calls.h"
#include "tests/unit/replica/counter_cluster.h"

/* More calls than a follower can forward at once (FORWARDED_MAX). */
enum { PIPELINE = 1100 };

static bool has_events(struct replica *replica)
{
    struct pollfd watched = {.fd = replica_event_fd(replica), .events = POLLIN};

    return poll(&watched, 1, 0) == 1;
}

/* Opens a server that will never have a leader. */
static struct replica *open_one_of_three(uint32_t timeout_ms)
{
    struct replica_settings settings =
        counter_settings(0, counters.first_three);

    settings.timeout_ms = timeout_ms;
    return counter_open(0, &settings);
}

/* Begins PIPELINE writes on a server without waiting, and checks that each gets
 * one event. Returns true if all succeeded and were applied in the order in
 * which they began. */
static bool pipeline_keeps_order(struct replica *replica)
{
    long answers[PIPELINE] = {0};
    bool in_order = true;

    for (size_t i = 0; i < PIPELINE; i++) {
        assert_true(replica_begin_write(replica, "", 0, &answers[i]));
    }
    for (size_t i = 0; i < PIPELINE; i++) {
        const struct replica_event event =
            counter_await(replica, REPLICA_EVENT_WRITE);
        long *answer = event.tag;

        assert_int_equal(*answer, 0);
        *answer =
            event.result == REPLICA_DONE ? strtol(event.answer, NULL, 10) : -1;
    }
    for (size_t i = 1; i < PIPELINE; i++) {
        in_order &= answers[i] == answers[i - 1] + 1;
    }
    return in_order;
}

COUNTER_TEST(pipelined_writes_keep_their_order_on_every_server)
{
    counter_open_three();
    for (int i = 0; i < 3; i++) {
        /* On a busy machine, an election may disturb an attempt. */
        for (int tries = 0; !pipeline_keeps_order(counters.servers[i]);
             tries++) {
            assert_true(tries < 10);
        }
    }
}

COUNTER_TEST(writes_begun_before_the_first_election_keep_their_order)
{
    const struct replica_settings settings =
        counter_settings(0, counters.addresses[0]);

    assert_true(pipeline_keeps_order(counter_open(0, &settings)));
}

COUNTER_TEST(follower_sees_earlier_writes_once_a_non_blocking_read_completes)
{
    int tag;

    counter_open_three();
    const int leader = counter_leader();
    struct replica *reader = counters.servers[(leader + 1) % 3];
    struct replica *watcher = counters.servers[(leader + 2) % 3];

    (void)counter_increment(leader);
    assert_true(replica_begin_read(reader, &tag));
    const struct replica_event event =
        counter_await(reader, REPLICA_EVENT_READ);

    assert_ptr_equal(event.tag, &tag);
    assert_int_equal(event.result, REPLICA_DONE);
    assert_true(counter_peek(reader) > 0);
    do {
        counter_await(watcher, REPLICA_EVENT_STATE_CHANGED);
    } while (counter_peek(watcher) == 0);
}

COUNTER_TEST(failover_produces_a_leader_changed_event)
{
    struct replica_status status;

    counter_form_three();
    const int leader = counter_leader();
    struct replica *follower = counters.servers[(leader + 1) % 3];

    counter_await(follower, REPLICA_EVENT_LEADER_CHANGED);
    counter_close(leader);
    for (;;) {
        replica_status(follower, &status);
        if (*status.leader != '\0' &&
            strcmp(status.leader, counters.addresses[leader]) != 0) {
            break;
        }
        counter_await(follower, REPLICA_EVENT_LEADER_CHANGED);
    }
}

COUNTER_TEST(api_calls_time_out_with_a_reason_if_there_is_no_leader)
{
    struct replica *replica = open_one_of_three(50);

    assert_false(has_events(replica));
    for (size_t i = 0; i < PIPELINE; i++) {
        assert_true(replica_begin_read(replica, NULL));
    }
    for (size_t i = 0; i < PIPELINE; i++) {
        const struct replica_event event =
            counter_await(replica, REPLICA_EVENT_READ);

        assert_int_equal(event.result, REPLICA_NOT_DONE);
        assert_int_equal(event.error.code, REPLICA_ERROR_NO_LEADER);
        assert_string_not_equal(event.error.message, "");
    }
    assert_false(has_events(replica));
}

COUNTER_TEST(stopping_the_server_gives_each_pending_call_exactly_one_event)
{
    static char has_ended[PIPELINE];
    struct replica *replica = open_one_of_three(10 * COUNTER_PATIENCE_MS);
    struct replica_event event;
    size_t count = 0;

    for (size_t i = 0; i < PIPELINE; i++) {
        assert_true(i % 2 == 0
                        ? replica_begin_write(replica, "", 0, &has_ended[i])
                        : replica_begin_read(replica, &has_ended[i]));
    }
    replica_stop(replica);
    assert_true(has_events(replica));
    for (; replica_next_event(replica, &event); count++) {
        assert_int_equal(event.result, REPLICA_NOT_DONE);
        assert_int_equal(event.error.code, REPLICA_ERROR_STOPPED);
        assert_int_equal((*(char *)event.tag)++, 0);
    }
    assert_int_equal(count, PIPELINE);
    assert_false(has_events(replica));
    assert_false(replica_begin_write(replica, "", 0, NULL));
    assert_int_equal(replica_last_error()->code, REPLICA_ERROR_STOPPED);
}

static void wake(void *self)
{
    (void)self;
}

TEST(api_call_counts_against_the_limit_until_the_application_reads_its_result)
{
    const struct request_params read = {.type = REQUEST_READ_CONSISTENT};
    /* The queue accepts nothing, and the calls time out immediately. */
    struct request_queue *queue = request_queue_create(wake, NULL, 0);
    struct replica_event event;
    struct calls calls;

    assert_true(calls_open(&calls, queue, 0));
    calls.uncollected = REPLICA_MAX_CALLS - 1;
    assert_true(calls_begin(&calls, &read, NULL));
    calls_poll(&calls);
    assert_false(calls_begin(&calls, &read, NULL));
    assert_int_equal(replica_last_error()->code, REPLICA_ERROR_BUSY);
    assert_true(calls_next_event(&calls, &event));
    assert_true(calls_begin(&calls, &read, NULL));
    calls_stop(&calls);
    calls_close(&calls);
    request_queue_destroy(queue);
}

static void *read_until_stopped(void *replica)
{
    const bool was_stopped =
        replica_read(replica) == NULL &&
        replica_last_error()->code == REPLICA_ERROR_STOPPED;

    return was_stopped ? replica : NULL;
}

COUNTER_TEST(stopping_the_server_wakes_a_thread_that_is_blocked_in_a_read)
{
    struct replica *replica = open_one_of_three(COUNTER_PATIENCE_MS);
    pthread_t thread;
    void *returned;

    assert_int_equal(pthread_create(&thread, NULL, read_until_stopped, replica),
                     0);
    assert_true(replica_begin_write(replica, "", 0, NULL));
    (void)poll(NULL, 0, 10);
    replica_stop(replica);
    assert_int_equal(pthread_join(thread, &returned), 0);
    assert_non_null(returned);
}

static pthread_mutex_t apply_gate = PTHREAD_MUTEX_INITIALIZER;
static atomic_bool is_applying;

static void apply_behind_gate(void *state, const struct replica_write *write,
                              char *answer)
{
    is_applying = true;
    pthread_mutex_lock(&apply_gate);
    pthread_mutex_unlock(&apply_gate);
    counter_machine.apply(state, write, answer);
}

COUNTER_TEST(write_times_out_even_while_the_apply_callback_is_blocked)
{
    static const struct replica_machine machine = {.state_bytes = sizeof(long),
                                                   .apply = apply_behind_gate};
    struct replica_settings settings =
        counter_settings(0, counters.addresses[0]);
    struct replica_event event = {0};
    int tag;

    settings.machine = &machine;
    settings.timeout_ms = 50;
    struct replica *const replica = counter_open(0, &settings);
    struct pollfd watched = {.fd = replica_event_fd(replica), .events = POLLIN};

    pthread_mutex_lock(&apply_gate);
    while (!is_applying) {
        (void)replica_write(replica, "", 0, NULL);
    }
    const bool has_begun = replica_begin_write(replica, "", 0, &tag);

    while (event.tag != &tag && poll(&watched, 1, COUNTER_PATIENCE_MS) == 1) {
        (void)replica_next_event(replica, &event);
    }
    pthread_mutex_unlock(&apply_gate);
    assert_true(has_begun);
    assert_ptr_equal(event.tag, &tag);
    assert_int_equal(event.result, REPLICA_NOT_DONE);
}
