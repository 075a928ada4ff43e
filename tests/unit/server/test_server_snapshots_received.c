/* SPDX-License-Identifier: MIT
 *
 * test_server_snapshots_received.c - tests receiving and installing a leader's
 * snapshot, including failed installations and chunks that arrive faster than
 * the disk writes them.
 */
#include <sched.h>
#include <stdlib.h>

#include "cmd/raftd/raftd.h"
#include "tests/t.h"
#include "tests/unit/common/log_capture.h"
#include "tests/unit/common/patient_clock.h"
#include "tests/unit/server/snapshot_fixture.h"
#include "tests/unit/storage/storage_sample_snapshots.h"

DEFINE_PATIENT_CLOCK(net_clock_ns)

enum { SMALL_CHUNK_BYTES = 1000, CHUNK_BYTES = 1 << 17 };

/* ---- The snapshot thread ------------------------------------------------- */

/* Returns the contents of the newest snapshot file, which the caller must
 * free. */
static uint8_t *newest_file(struct snapshot_fixture *fixture,
                            struct raft_snapshot *snapshot)
{
    struct storage_error error;
    struct snapshot_file_reader *reader =
        snapshot_file_open(fixture->disk_fixture.storage, &error);

    assert_non_null(reader);
    *snapshot = *snapshot_file_metadata(reader);

    uint8_t *file = malloc((size_t)snapshot->byte_count);

    assert_non_null(file);
    assert_int_equal(snapshot_file_read(reader, 0, file,
                                        (size_t)snapshot->byte_count, &error),
                     0);
    snapshot_file_close(reader);
    return file;
}

static struct snapshot_result store(struct snapshot_fixture *fixture,
                                    const struct raft_snapshot *snapshot,
                                    const uint8_t *file)
{
    for (uint64_t at = 0; at < snapshot->byte_count; at += SMALL_CHUNK_BYTES) {
        const uint64_t until_ns = snapshot->byte_count - at;
        const struct raft_install_snapshot chunk = {
            .last_included_index = snapshot->last_index,
            .last_included_term = snapshot->last_term,
            .offset = at,
            .bytes = file + at,
            .byte_count = until_ns < SMALL_CHUNK_BYTES ? (uint32_t)until_ns
                                                       : SMALL_CHUNK_BYTES,
            .done = until_ns <= SMALL_CHUNK_BYTES,
            .file_bytes = snapshot->byte_count,
            .checksum = snapshot->checksum};

        assert_true(snapshot_thread_store(fixture->thread, &chunk));
    }
    return snapshot_fixture_next_result(fixture);
}

/* Returns a leader's snapshot file of the fixture's keys. The caller frees
 * it. */
static uint8_t *file_of_keys(struct raft_snapshot *snapshot)
{
    struct snapshot_fixture *leader = NULL;
    uint8_t *file;

    snapshot_fixture_set_up((void **)&leader);
    snapshot_fixture_put_keys(leader->kv);
    assert_int_equal(snapshot_fixture_take(leader).type, SNAPSHOT_TAKEN);
    file = newest_file(leader, snapshot);
    snapshot_fixture_tear_down((void **)&leader);
    return file;
}

SNAPSHOT_TEST(received_chunks_are_saved_and_loaded_as_a_key_value_store,
              fixture)
{
    struct storage_error error;
    struct raft_snapshot snapshot;
    uint8_t *file = file_of_keys(&snapshot);
    const struct snapshot_result result = store(fixture, &snapshot, file);

    snapshot_fixture_put_keys(fixture->kv);
    assert_int_equal(result.type, SNAPSHOT_STORED);
    t_u64_eq(result.snapshot.last_index, SNAPSHOT_FIXTURE_KEYS);
    snapshot_fixture_assert_kv(result.loaded, fixture->kv);
    snapshot_fixture_assert_kv(
        snapshot_read_kv(fixture->disk_fixture.storage, &error), fixture->kv);
    free(file);
}

SNAPSHOT_TEST(corrupt_snapshot_is_rejected_and_can_be_received_again, fixture)
{
    struct raft_snapshot snapshot;
    uint8_t *file = file_of_keys(&snapshot);
    struct snapshot_result result;

    file[snapshot.byte_count / 2] ^= 1;
    result = store(fixture, &snapshot, file);
    assert_int_equal(result.type, SNAPSHOT_NOT_STORED);
    assert_true(result.error[0] != '\0');
    file[snapshot.byte_count / 2] ^= 1;
    result = store(fixture, &snapshot, file);
    assert_int_equal(result.type, SNAPSHOT_STORED);
    kv_restore_destroy(result.loaded);
    free(file);
}

/* The file's checksums are valid, but it does not contain a key-value store.
 * Keeping it would make the next start fail. */
SNAPSHOT_TEST(received_snapshot_is_discarded_if_it_holds_no_key_value_store,
              fixture)
{
    struct raft_snapshot snapshot;
    uint8_t *file = sample_snapshot_file(SNAPSHOT_FIXTURE_KEYS, 1, &snapshot);
    const struct snapshot_result result = store(fixture, &snapshot, file);

    assert_int_equal(result.type, SNAPSHOT_NOT_STORED);
    assert_true(result.error[0] != '\0');
    sample_snapshot_assert_none(fixture->disk_fixture.storage);
    free(file);
}

/* ---- Backoff before a failed snapshot is requested again ----------------- */

static const uint64_t second = 1000000000;
static const struct snapshot_id failed_id = {100, 1, 1000, 7};

TEST(backoff_after_a_failed_snapshot_install_doubles_up_to_30_seconds)
{
    static const uint32_t expected[] = {0, 1, 2, 4, 8, 16, 30, 30, 30};
    struct snapshot_retry retry = {0};
    uint64_t now = 5 * second;

    for (size_t i = 0; i < T_COUNT(expected); i++) {
        t_u64_eq(snapshot_retry_failed(&retry, &failed_id, now), expected[i]);
        assert_true(snapshot_retry_waits_for(&retry, &failed_id));
        if (expected[i] > 0) {
            now += expected[i] * second - 1;
            assert_false(snapshot_retry_is_due(&retry, now++));
        }
        assert_true(snapshot_retry_is_due(&retry, now));
        assert_false(snapshot_retry_waits_for(&retry, &failed_id));
        assert_false(snapshot_retry_is_due(&retry, now)); /* due only once */
    }
    retry.failures = UINT32_MAX;
    t_u64_eq(snapshot_retry_failed(&retry, &failed_id, now), 30);
    t_u64_eq(snapshot_retry_failed(&retry, &failed_id, now), 30);
}

TEST(backoff_after_a_failed_install_does_not_delay_a_different_snapshot)
{
    static const struct snapshot_id others[] = {{101, 1, 1000, 7},
                                                {100, 2, 1000, 7},
                                                {100, 1, 1001, 7},
                                                {100, 1, 1000, 8}};

    for (size_t i = 0; i < T_COUNT(others); i++) {
        struct snapshot_retry retry = {0};

        (void)snapshot_retry_failed(&retry, &failed_id, 0);
        t_u64_eq(snapshot_retry_failed(&retry, &failed_id, 0), 1);
        assert_false(snapshot_retry_waits_for(&retry, &others[i]));
        t_u64_eq(snapshot_retry_failed(&retry, &others[i], 0), 0);
        t_u64_eq(snapshot_retry_failed(&retry, &failed_id, 0), 0);
    }
}

/* ---- A follower that receives snapshots ---------------------------------- */

enum { FILE_BYTES = 10 * CHUNK_BYTES };

static struct server server;
static struct server_options options;
static uint64_t bytes_reported; /* from the follower's latest reply */
static uint64_t file_bytes;
static raft_write_seq last_seq;
static raft_server_id leader; /* server N leads term N - 1 */

static void record_reply(void *self, const struct raft_message *message)
{
    (void)self;
    assert_int_equal(message->type, RAFT_INSTALL_SNAPSHOT_RESULT);
    bytes_reported = message->install_snapshot_result.bytes_stored;
}

/* Starts server 1, which is not yet a member of the cluster. It will receive a
 * snapshot of `byte_count` bytes. */
static void create_node(struct snapshot_fixture *fixture, uint64_t byte_count)
{
    file_bytes = byte_count;
    leader = 2;
    options.election_ms_max = 300;
    options.snapshot_log_bytes = UINT64_MAX;
    server = (struct server){.options = &options,
                             .storage = fixture->disk_fixture.storage,
                             .machine = kv_machine(&fixture->raftd),
                             .ticked_until_ns = net_clock_ns()};
    server.snapshots.thread = fixture->thread;
    server.node = snapshot_fixture_node(
        1,
        (struct raft_node_parts){.transport = {.send = record_reply},
                                 .snapshots = snapshots_interface(&server)},
        NULL, &last_seq);
}

static uint64_t receive_message(struct raft_install_snapshot chunk)
{
    const struct raft_message message = {.type = RAFT_INSTALL_SNAPSHOT,
                                         .from = leader,
                                         .to = 1,
                                         .term = leader - 1,
                                         .install_snapshot = chunk};

    server_on_message(&server, &message);
    return bytes_reported;
}

/* Delivers a chunk of zeros, so the completed snapshot will be invalid. Returns
 * how many bytes the follower reports as stored. */
static uint64_t receive(raft_index index, uint64_t offset)
{
    static const uint8_t bytes[CHUNK_BYTES];

    return receive_message((struct raft_install_snapshot){
        .leader_id = leader,
        .last_included_index = index,
        .last_included_term = 1,
        .offset = offset,
        .bytes = bytes,
        .byte_count = CHUNK_BYTES,
        .done = offset + CHUNK_BYTES == file_bytes,
        .file_bytes = file_bytes});
}

static uint64_t receive_heartbeat(raft_index index)
{
    bytes_reported = 0;
    return receive_message(
        (struct raft_install_snapshot){.leader_id = leader,
                                       .last_included_index = index,
                                       .last_included_term = 1,
                                       .is_heartbeat = true,
                                       .file_bytes = file_bytes});
}

static void receive_all(raft_index index)
{
    for (uint64_t at = 0; at < FILE_BYTES; at += CHUNK_BYTES) {
        t_u64_eq(receive(index, at), at + CHUNK_BYTES);
    }
}

/* Waits for the snapshot thread's result, and lets the server handle it. */
static void handle_result(struct snapshot_fixture *fixture)
{
    snapshot_fixture_wait(fixture);
    snapshots_poll(&server);
}

/* Makes the installation of the snapshot at index 100 fail twice. The follower
 * then waits before it accepts that snapshot again. */
static void fail_twice(struct snapshot_fixture *fixture)
{
    create_node(fixture, FILE_BYTES);
    receive_all(100);
    handle_result(fixture);
    /* The first retry is immediate. */
    assert_false(server.snapshots.retry.waits);
    /* Make the next backoff 30 s, so that it outlasts a slow test run. */
    server.snapshots.retry.failures = 20;
    receive_all(100);
    handle_result(fixture);
    assert_true(server.snapshots.retry.waits);
}

static void end_backoff(void)
{
    const uint64_t until_ns = server.snapshots.retry.until_ns;

    assert_true(until_ns > net_clock_ns());
    server.snapshots.retry.until_ns = 0;
    snapshots_poll(&server);
    assert_false(server.snapshots.retry.waits);
}

/* During the backoff, the follower claims to have stored the whole file, so
 * that the leader stops sending chunks. */
SNAPSHOT_TEST(follower_waits_before_it_accepts_a_failed_snapshot_again, fixture)
{
    fail_twice(fixture);
    server.snapshots.retry.until_ns += 1000 * second;
    snapshots_poll(&server);
    t_u64_eq(receive(100, 0), FILE_BYTES); /* a delayed chunk */
    t_u64_eq(snapshot_thread_bytes_queued(fixture->thread), 0);
    end_backoff();
    /* After the backoff, the follower asks the leader to start over. */
    t_u64_eq(receive(100, 5 * CHUNK_BYTES), 0);
    t_u64_eq(receive(100, 0), CHUNK_BYTES);
    raft_node_destroy(server.node);
}

/* The disk fills up during the transfer. In reply to the next chunk, the
 * follower reports the whole file as stored, so that the leader stops
 * sending. */
SNAPSHOT_TEST(follower_skips_the_remaining_chunks_after_a_disk_error, fixture)
{
    log_capture_start();
    fail_twice(fixture);
    end_backoff();
    fault_files_set_full(fixture->disk_fixture.disk, true);
    t_u64_eq(receive(100, 0), CHUNK_BYTES);
    handle_result(fixture);
    assert_true(server.snapshots.retry.waits);
    t_u64_eq(receive(100, 0), CHUNK_BYTES); /* a duplicate chunk */
    t_u64_eq(receive(100, CHUNK_BYTES), FILE_BYTES);
    t_u64_eq(snapshot_thread_bytes_queued(fixture->thread), 0);
    t_u64_eq(fixture->wake_count, 0);
    raft_node_destroy(server.node);
    assert_logged("snapshot could not be stored");
}

/* The backoff for snapshot 100 ends while snapshot 101 is arriving. That must
 * not restart the transfer of snapshot 101. */
SNAPSHOT_TEST(follower_accepts_a_newer_snapshot_while_waiting_to_retry, fixture)
{
    fail_twice(fixture);
    server.snapshots.retry.until_ns = 0;
    t_u64_eq(receive(101, 0), CHUNK_BYTES);
    snapshots_poll(&server);
    t_u64_eq(receive(101, CHUNK_BYTES), 2 * CHUNK_BYTES);
    t_u64_eq(fixture->wake_count, 0);
    raft_node_destroy(server.node);
}

/* The new leader's copy of the snapshot may be intact. */
SNAPSHOT_TEST(follower_retries_a_failed_snapshot_at_once_under_a_new_leader,
              fixture)
{
    fail_twice(fixture);
    snapshots_poll(&server);
    assert_true(server.snapshots.retry.waits);
    leader = 3;
    (void)receive(100, 0);
    assert_int_equal(raft_node_persisted(server.node, last_seq), RAFT_OK);
    t_u64_eq(bytes_reported, FILE_BYTES);
    snapshots_poll(&server);
    assert_false(server.snapshots.retry.waits);
    t_u64_eq(receive(100, 0), CHUNK_BYTES);
    raft_node_destroy(server.node);
}

/* The thread's result for snapshot 100 is handled only after the transfer of
 * snapshot 101 has begun. */
SNAPSHOT_TEST(failure_of_an_older_snapshot_does_not_abort_a_newer_download,
              fixture)
{
    create_node(fixture, FILE_BYTES);
    receive_all(100);
    t_u64_eq(receive(101, 0), CHUNK_BYTES);
    handle_result(fixture);
    assert_false(server.snapshots.retry.waits);
    t_u64_eq(server.snapshots.retry.failures, 0);
    t_u64_eq(receive(101, CHUNK_BYTES), 2 * CHUNK_BYTES);
    raft_node_destroy(server.node);
}

/* ---- Backpressure when chunks arrive faster than the disk writes --------- */

/* The same as MAX_QUEUED_BYTES in net/server/snapshots/receiving.c. */
enum { QUEUE_LIMIT_BYTES = 16 << 20 };

/* Asks the snapshot thread to write an invalid snapshot. The job fails without
 * any disk I/O, and the thread then signals its result. */
static void start_failing_job(struct snapshot_fixture *fixture)
{
    const struct raft_snapshot nothing = {0};
    struct kv_snapshot *map = calloc(1, sizeof *map);

    assert_true(snapshot_thread_take(fixture->thread, &nothing, false, map));
}

SNAPSHOT_TEST(chunks_beyond_the_disk_queue_limit_are_dropped, fixture)
{
    create_node(fixture, 4 * QUEUE_LIMIT_BYTES);
    /* Stall the thread: it needs this mutex to signal its result. */
    pthread_mutex_lock(&fixture->mutex);
    start_failing_job(fixture);
    for (uint64_t at = 0; at < file_bytes; at += CHUNK_BYTES) {
        (void)receive(100, at);
    }
    const size_t waiting = snapshot_thread_bytes_queued(fixture->thread);

    bytes_reported = 0; /* to see that a dropped chunk gets a reply */
    const uint64_t reported_after_chunks = receive(100, QUEUE_LIMIT_BYTES);
    const uint64_t reported_after_heartbeat = receive_heartbeat(100);

    pthread_mutex_unlock(&fixture->mutex);

    t_u64_eq(waiting, QUEUE_LIMIT_BYTES);
    t_u64_eq(reported_after_chunks, QUEUE_LIMIT_BYTES);
    /* A heartbeat gets a reply even when the queue is full. */
    t_u64_eq(reported_after_heartbeat, QUEUE_LIMIT_BYTES);
    while (snapshot_thread_bytes_queued(fixture->thread) > 0) {
        sched_yield();
    }
    /* Once the queue has drained, the transfer resumes. */
    t_u64_eq(receive(100, QUEUE_LIMIT_BYTES), QUEUE_LIMIT_BYTES + CHUNK_BYTES);
    raft_node_destroy(server.node);
}
