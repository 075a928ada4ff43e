/* SPDX-License-Identifier: MIT
 *
 * test_raftd_lock_turns.c - tests the order in which locks and the ends of
 * sessions enter the log. The tests are in C because they decide when each
 * entry is applied.
 */
#include "tests/t.h"

#include "tests/unit/raftd/session_fixture.h"
#include "tests/unit/storage/storage_temp_dir.h"

/* UNRELATED and the IDs after it belong to sessions that hold no lock. */
enum { UNRELATED = 100, MAX_CLIENTS = 5 };

static struct server *const server = &session_fixture.raftd.server;
static struct session_request clients[MAX_CLIENTS];
static size_t client_count;
static void *directory;

/* A time that the real clock, which writes_poll() reads, does not reach during
 * a test. Entries are applied at this time, so no timer runs out by itself. */
static uint64_t later_ns;

static int set_up(void **state)
{
    assert_int_equal(session_set_up(state), 0);
    assert_int_equal(temp_dir_create(&directory), 0);
    server->storage = temp_dir_open(((struct temp_dir *)directory)->path);
    client_count = 0;
    later_ns = net_clock_ns() + 3600 * NS_PER_S;
    assert_true(sessions_check_leadership(&session_fixture.raftd, later_ns));
    session_create(A, TTL_S, later_ns);
    session_create(B, 0, later_ns);
    return 0;
}

static int tear_down(void **state)
{
    pending_free(&server->pending);
    storage_close(server->storage);
    assert_int_equal(temp_dir_remove(&directory), 0);
    return session_tear_down(state);
}

#define TURNS_TEST(name) TEST_AROUND(name, set_up, tear_down)

/* Runs the part of an event loop iteration that proposes writes. */
static void iterate(void)
{
    writes_poll(server, false);
}

/* Runs an iteration in which a client's write arrives. Returns its result,
 * which is valid after finish_clients(). */
static const struct request_result *arrive(struct kv_operation op)
{
    assert_true(client_count < MAX_CLIENTS);
    struct session_request *client = &clients[client_count++];

    server->writes = session_begin_write(client, &op, 0);
    iterate();
    return &client->result;
}

static void finish_clients(void)
{
    assert_null(server->deferred);
    t_u64_eq(server->pending.count, 0);
    for (size_t i = 0; i < client_count; i++) {
        session_finish_request(&clients[i]);
        assert_int_equal(clients[i].result.outcome, REQUEST_DONE);
    }
}

static const struct raft_entry *entry_at(raft_index index)
{
    return raft_entry_at(raft_node_core(server->node), index);
}

/* Applies the next `count` entries, and answers their clients with KV_DONE. */
static void apply(int count)
{
    for (int i = 0; i < count; i++) {
        const raft_index index = session_fixture.applied + 1;

        session_apply_entry(entry_at(index), later_ns);
        writes_on_applied(server, index, session_fixture.term,
                          &(struct apply_result){KV_DONE, index}, later_ns);
    }
}

/* Checks the entries that are not applied yet. `expected` has a letter for
 * each: L for a lock, E for the end of a session, and D for the dummy session
 * that records a lock delay. */
static void assert_unapplied(const char *expected)
{
    char letters[16] = "";
    const struct raft_entry *entry;
    struct kv_command_reader reader;

    for (size_t i = 0; i + 1 < sizeof letters &&
                       (entry = entry_at(session_fixture.applied + 1 + i));
         i++) {
        const enum kv_operation_type type =
            sessions_first_operation(entry->bytes, entry->byte_count, &reader)
                .type;

        letters[i] = type == KV_LOCK ? 'L' : type == KV_SESSION_END ? 'E' : 'D';
    }
    assert_string_equal(letters, expected);
}

static void let_a_hold_the_key(void)
{
    const struct kv_operation hold = session_key_operation(KV_LOCK, A);

    session_apply(&hold, later_ns);
}

TURNS_TEST(locks_and_requests_to_end_a_session_take_turns)
{
    (void)session_pad_log();
    (void)arrive(session_end_operation(UNRELATED));
    (void)arrive(session_key_operation(KV_LOCK, B));
    (void)arrive(session_end_operation(UNRELATED + 1));
    (void)arrive(session_end_operation(UNRELATED + 2));
    iterate();
    assert_unapplied("E");
    apply(1);
    iterate();
    assert_unapplied("L");
    /* A new lock must not keep the two ends waiting any longer. */
    (void)arrive(session_key_operation(KV_LOCK, B));
    assert_unapplied("LEE");
    apply(3);
    iterate();
    assert_unapplied("L");
    apply(1);
    finish_clients();
}

TURNS_TEST(waiting_lock_enters_the_log_before_a_later_end_of_the_keys_holder)
{
    let_a_hold_the_key();
    (void)session_pad_log();
    (void)arrive(session_end_operation(UNRELATED));
    (void)arrive(session_key_operation(KV_LOCK, B));
    (void)arrive(session_end_operation(A));
    apply(1);
    iterate();
    const struct request_result *second_lock =
        arrive(session_key_operation(KV_LOCK, B));

    assert_unapplied("LDE");
    apply(3);
    iterate();
    assert_unapplied("");
    finish_clients();
    assert_int_equal(second_lock->result, KV_CONDITION_FAILED);
}

TURNS_TEST(waiting_lock_meets_the_lock_delay_of_a_holder_that_expires_meanwhile)
{
    let_a_hold_the_key();
    (void)session_pad_log();
    (void)arrive(session_end_operation(UNRELATED));
    const struct request_result *lock =
        arrive(session_key_operation(KV_LOCK, B));

    (void)arrive(session_end_operation(UNRELATED + 1));
    sessions_poll(&session_fixture.raftd, later_ns + 2 * TTL_S * NS_PER_S);
    assert_unapplied("EDE");
    apply(1);
    iterate();
    assert_unapplied("DE");
    apply(2);
    iterate();
    /* Once the lock is refused, the second destroy request is proposed. */
    assert_unapplied("E");
    apply(1);
    finish_clients();
    assert_int_equal(lock->result, KV_CONDITION_FAILED);
}
