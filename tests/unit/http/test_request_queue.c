/* SPDX-License-Identifier: MIT
 *
 * test_request_queue.c - tests the queue between the HTTP workers and the event
 * loop. Each request must complete exactly once, whether its result, its
 * deadline or a shutdown comes first.
 */
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "net/clock.h"
#include "net/server/request_queue.h"
#include "tests/t.h"

static atomic_uint wake_count;

static void count_wake(void *self)
{
    (void)self;
    atomic_fetch_add(&wake_count, 1);
}

/* A thread that submits one request and waits for its result, as an HTTP worker
 * does. */
struct caller {
    struct request_queue *request_queue;
    uint64_t deadline_ns;
    uint32_t number; /* sent as the command, to identify the request */
    struct request_params request;
    struct request_result result;
    pthread_t thread;
};

static void *submit_and_wait(void *self)
{
    struct caller *caller = self;

    request_submit_and_wait(caller->request_queue, &caller->request,
                            caller->deadline_ns, &caller->result);
    return NULL;
}

static void start_request(struct caller *caller,
                          struct request_queue *request_queue, uint32_t number,
                          uint64_t timeout_ms, enum request_type type)
{
    *caller = (struct caller){.request_queue = request_queue, .number = number};
    caller->deadline_ns = net_clock_ns() + timeout_ms * NS_PER_MS;
    caller->request =
        (struct request_params){.type = type,
                                .command = (const uint8_t *)&caller->number,
                                .command_bytes = sizeof(caller->number)};
    assert_int_equal(
        pthread_create(&caller->thread, NULL, submit_and_wait, caller), 0);
}

static void start_write(struct caller *caller,
                        struct request_queue *request_queue, uint32_t number,
                        uint64_t timeout_ms)
{
    start_request(caller, request_queue, number, timeout_ms, REQUEST_WRITE);
}

static void join_caller(struct caller *caller)
{
    assert_int_equal(pthread_join(caller->thread, NULL), 0);
}

/* Spins until a request has been submitted, and dequeues it. */
static struct request *take_one(struct request_queue *request_queue)
{
    struct request *taken = NULL;

    while (taken == NULL) {
        taken = request_queue_take_all(request_queue);
    }
    assert_null(request_next(taken));
    return taken;
}

static uint32_t number_of(const struct request *taken)
{
    uint32_t number;

    t_u64_eq(request_params_of(taken)->command_bytes, sizeof(number));
    memcpy(&number, request_params_of(taken)->command, sizeof(number));
    return number;
}

TEST(result_reaches_the_thread_that_submitted_the_request)
{
    struct request_queue *request_queue =
        request_queue_create(count_wake, NULL, 10);
    struct request_result result = {.outcome = REQUEST_NOT_LEADER,
                                    .index = 42,
                                    .leader_http = "somewhere:1"};
    struct caller caller;

    start_write(&caller, request_queue, 7, 60000);
    struct request *taken = take_one(request_queue);

    assert_int_equal(request_params_of(taken)->type, REQUEST_WRITE);
    t_u64_eq(number_of(taken), 7);
    request_complete(taken, &result);
    join_caller(&caller);
    assert_int_equal(caller.result.outcome, REQUEST_NOT_LEADER);
    t_u64_eq(caller.result.index, 42);
    assert_string_equal(caller.result.leader_http, "somewhere:1");
    assert_null(request_queue_take_all(request_queue));
    request_queue_destroy(request_queue);
}

/* A worker that times out may free its list while the event loop is still using
 * the request. */
TEST(membership_request_holds_a_copy_of_its_member_list)
{
    struct request_queue *request_queue =
        request_queue_create(count_wake, NULL, 10);
    struct request_member members[REQUEST_MAX_MEMBERS] = {
        {.id = 7, .raft = "a:1", .name = "node1"}};
    struct caller caller = {.request_queue = request_queue,
                            .deadline_ns = net_clock_ns() + 60 * NS_PER_S,
                            .request = {.type = REQUEST_CHANGE_MEMBERS,
                                        .members = members,
                                        .member_count = REQUEST_MAX_MEMBERS}};

    strcpy(members[REQUEST_MAX_MEMBERS - 1].raft, "z:9");
    assert_int_equal(
        pthread_create(&caller.thread, NULL, submit_and_wait, &caller), 0);
    struct request *taken = take_one(request_queue);
    const struct request_params *request = request_params_of(taken);

    memset(members, 0xff, sizeof(members));
    assert_int_equal(request->type, REQUEST_CHANGE_MEMBERS);
    t_u64_eq(request->member_count, REQUEST_MAX_MEMBERS);
    t_u64_eq(request->members[0].id, 7);
    assert_string_equal(request->members[0].raft, "a:1");
    assert_string_equal(request->members[0].name, "node1");
    assert_string_equal(request->members[REQUEST_MAX_MEMBERS - 1].raft, "z:9");
    request_complete(taken,
                     &(struct request_result){.outcome = REQUEST_CONFLICT,
                                              .reason = "not now"});
    join_caller(&caller);
    assert_int_equal(caller.result.outcome, REQUEST_CONFLICT);
    assert_string_equal(caller.result.reason, "not now");
    request_queue_destroy(request_queue);
}

TEST(request_still_queued_at_its_deadline_is_withdrawn)
{
    struct request_queue *request_queue =
        request_queue_create(count_wake, NULL, 10);
    struct caller callers[3];
    struct request_result result = {.outcome = REQUEST_DONE};

    /* Request 0 stays queued. Requests 1 and 2 time out at the tail of the
     * queue, and request 3 must then be linked after request 0. */
    atomic_store(&wake_count, 0);
    start_write(&callers[0], request_queue, 0, 60000);
    while (atomic_load(&wake_count) == 0) {
    }
    start_write(&callers[1], request_queue, 1, 1);
    join_caller(&callers[1]);
    assert_int_equal(callers[1].result.outcome, REQUEST_BUSY);
    start_write(&callers[2], request_queue, 2, 1);
    join_caller(&callers[2]);
    assert_int_equal(callers[2].result.outcome, REQUEST_BUSY);
    start_write(&callers[2], request_queue, 3, 60000);
    struct request *first = NULL;

    while (first == NULL || request_next(first) == NULL) {
        struct request *more = request_queue_take_all(request_queue);

        if (first == NULL) {
            first = more;
        } else if (more != NULL) {
            request_set_next(first, more);
        }
    }
    struct request *second = request_next(first);

    t_u64_eq(number_of(first), 0);
    t_u64_eq(number_of(second), 3);
    assert_null(request_next(second));
    request_complete(first, &result);
    request_complete(second, &result);
    join_caller(&callers[0]);
    join_caller(&callers[2]);
    request_queue_destroy(request_queue);
}

static struct request *_Atomic taken_on_wake;

/* Dequeues a request while it is submitted, and so before it can time out. */
static void take_on_wake(void *request_queue)
{
    taken_on_wake = take_one(*(struct request_queue **)request_queue);
}

TEST(request_has_unknown_outcome_if_it_times_out_after_being_dequeued)
{
    struct request_queue *request_queue =
        request_queue_create(take_on_wake, &request_queue, 1);
    struct request_result result = {.outcome = REQUEST_DONE};
    struct caller caller;

    start_write(&caller, request_queue, 1, 1);
    join_caller(&caller);
    struct request *taken = atomic_exchange(&taken_on_wake, NULL);

    assert_int_equal(caller.result.outcome, REQUEST_UNKNOWN);
    t_u64_eq(number_of(taken), 1); /* the request is still allocated */
    assert_false(request_is_awaited(taken));
    /* The abandoned request counts against the queue's limit until the event
     * loop completes it. This bounds the memory that such requests use. */
    start_write(&caller, request_queue, 2, 60000);
    join_caller(&caller);
    assert_int_equal(caller.result.outcome, REQUEST_BUSY);
    /* Nobody waits for this result, so it is discarded. In a build with the
     * address sanitizer, this also checks that the request is freed. */
    request_complete(taken, &result);
    start_write(&caller, request_queue, 3, 60000);
    for (int waited_ms = 0; taken_on_wake == NULL; waited_ms++) {
        assert_true(waited_ms < 60000);
        poll(NULL, 0, 1);
    }
    request_complete(taken_on_wake, &result);
    join_caller(&caller);
    assert_int_equal(caller.result.outcome, REQUEST_DONE);
    request_queue_destroy(request_queue);
}

TEST(request_is_rejected_at_once_if_the_queue_is_full)
{
    struct request_queue *request_queue =
        request_queue_create(count_wake, NULL, 2);
    struct request_result result = {.outcome = REQUEST_DONE};
    struct caller callers[3];
    struct request *taken[2];

    for (uint32_t i = 0; i < 2; i++) {
        start_write(&callers[i], request_queue, i, 60000);
        taken[i] = take_one(request_queue);
    }
    start_write(&callers[2], request_queue, 2, 60000);
    join_caller(&callers[2]);
    assert_int_equal(callers[2].result.outcome, REQUEST_BUSY);
    for (size_t i = 0; i < 2; i++) {
        request_complete(taken[i], &result);
        join_caller(&callers[i]);
        assert_int_equal(callers[i].result.outcome, REQUEST_DONE);
    }
    request_queue_destroy(request_queue);
}

TEST(event_loop_is_woken_only_by_the_first_request_in_the_queue)
{
    struct request_queue *request_queue =
        request_queue_create(count_wake, NULL, 10);
    struct caller callers[2];

    start_write(&callers[0], request_queue, 0, 1);
    join_caller(&callers[0]); /* it timed out, so the queue is empty again */
    atomic_store(&wake_count, 0);
    for (int round = 1; round <= 2; round++) {
        start_write(&callers[0], request_queue, 0, 60000);
        while (atomic_load(&wake_count) < (unsigned)round) {
        }
        start_write(&callers[1], request_queue, 1, 50);
        join_caller(&callers[1]); /* it stayed queued until its deadline */
        assert_int_equal(callers[1].result.outcome, REQUEST_BUSY);
        t_u64_eq(atomic_load(&wake_count), (unsigned)round);
        struct request *taken = take_one(request_queue);

        request_complete(taken,
                         &(struct request_result){.outcome = REQUEST_DONE});
        join_caller(&callers[0]);
    }
    request_queue_destroy(request_queue);
}

static void check_batch_of_three(enum request_batch which,
                                 enum request_type type)
{
    struct request_queue *request_queue =
        request_queue_create(count_wake, NULL, 10);
    struct caller callers[3];

    assert_null(request_queue_take_batch(request_queue, which, 3));
    atomic_store(&wake_count, 0);
    for (uint32_t i = 0; i < 3; i++) {
        t_u64_eq(atomic_load(&wake_count), 0);
        assert_null(request_queue_take_batch(request_queue, which, 3));
        start_request(&callers[i], request_queue, i, 60000, type);
        while (request_queue_count(request_queue, which) == i) {
        }
    }
    assert_null(request_queue_take_others(request_queue));
    struct request *taken = request_queue_take_batch(request_queue, which, 3);

    for (uint32_t i = 0; i < 3; i++) {
        struct request *next = request_next(taken);

        t_u64_eq(number_of(taken), i);
        request_complete(taken,
                         &(struct request_result){.outcome = REQUEST_DONE});
        join_caller(&callers[i]);
        taken = next;
    }
    t_u64_eq(atomic_load(&wake_count), 1);
    assert_null(taken);
    request_queue_destroy(request_queue);
}

TEST(event_loop_is_woken_when_a_batch_reaches_the_requested_size)
{
    check_batch_of_three(REQUEST_BATCH_WRITES, REQUEST_WRITE);
    check_batch_of_three(REQUEST_BATCH_READS, REQUEST_READ_CONSISTENT);
    check_batch_of_three(REQUEST_BATCH_READS, REQUEST_RENEW_SESSION);
}

TEST(stopping_the_queue_rejects_all_waiting_and_new_requests)
{
    struct request_queue *request_queue =
        request_queue_create(count_wake, NULL, 10);
    struct caller before, after, taken_before;
    struct caller other = {.request_queue = request_queue,
                           .deadline_ns = UINT64_MAX,
                           .request = {.type = REQUEST_RENEW_SESSION}};

    start_write(&taken_before, request_queue, 0, 60000);
    struct request *taken = take_one(request_queue);

    atomic_store(&wake_count, 0);
    start_write(&before, request_queue, 1, 60000);
    assert_int_equal(
        pthread_create(&other.thread, NULL, submit_and_wait, &other), 0);
    while (atomic_load(&wake_count) < 2) { /* one for writes, one for reads */
    }
    request_queue_stop(request_queue);
    join_caller(&before);
    join_caller(&other);
    assert_int_equal(other.result.outcome, REQUEST_STOPPING);
    assert_int_equal(before.result.outcome, REQUEST_STOPPING);
    start_write(&after, request_queue, 2, 60000);
    join_caller(&after);
    assert_int_equal(after.result.outcome, REQUEST_STOPPING);
    assert_null(request_queue_take_all(request_queue));
    /* The event loop still completes the requests that it has dequeued. */
    request_complete(taken, &(struct request_result){.outcome = REQUEST_DONE});
    join_caller(&taken_before);
    assert_int_equal(taken_before.result.outcome, REQUEST_DONE);
    request_queue_destroy(request_queue);
}

/* ---- The limit in bytes -------------------------------------------------- */

static void ignore_result(void *self, const struct request_result *result)
{
    (void)self;
    (void)result;
}

/* Submits a request, and returns it, or NULL if the queue is full. The pointer
 * is valid only until the request is completed or withdrawn. */
static struct request *try_submit(struct request_queue *request_queue,
                                  enum request_type type, size_t command_bytes)
{
    static uint8_t command[REQUEST_QUEUE_MAX_BYTES / 16];
    const struct request_params params = {
        .type = type, .command = command, .command_bytes = command_bytes};
    struct request *request =
        request_create(request_queue, &params, ignore_result, NULL);
    const enum request_outcome outcome = request_submit(request);

    assert_true(outcome == REQUEST_DONE || outcome == REQUEST_BUSY);
    request_release(request);
    return outcome == REQUEST_DONE ? request : NULL;
}

TEST(writes_count_against_the_byte_limit_until_completed_or_withdrawn)
{
    enum { WRITES = 16, BYTES = REQUEST_QUEUE_MAX_BYTES / WRITES };
    struct request_queue *queue = request_queue_create(count_wake, NULL, 100);
    struct request *last = NULL;

    assert_non_null(try_submit(queue, REQUEST_WRITE, BYTES));
    struct request *dequeued = take_one(queue);

    for (int i = 1; i < WRITES; i++) {
        last = try_submit(queue, REQUEST_WRITE, BYTES);
        assert_non_null(last);
    }
    assert_null(try_submit(queue, REQUEST_WRITE, 1));
    assert_non_null(try_submit(queue, REQUEST_READ_CONSISTENT, 0));
    assert_non_null(try_submit(queue, REQUEST_RENEW_SESSION, 0));

    assert_true(request_withdraw(last));
    assert_non_null(try_submit(queue, REQUEST_WRITE, BYTES));
    request_complete(dequeued,
                     &(struct request_result){.outcome = REQUEST_DONE});
    assert_non_null(try_submit(queue, REQUEST_WRITE, BYTES));
    assert_null(try_submit(queue, REQUEST_WRITE, 1));
    request_queue_stop(queue);
    request_queue_destroy(queue);
}
