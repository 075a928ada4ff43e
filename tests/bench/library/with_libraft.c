/* SPDX-License-Identifier: MIT
 *
 * with_libraft.c - a server of the library benchmark, on Canonical's C Raft
 * library (0.15, the package libraft-dev of Debian 12) and its libuv backend.
 *
 * Once per loop iteration, the leader passes its new entries to raft_apply() in
 * batches.
 */
#include <raft.h>
#include <raft/uv.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "tests/bench/library/driver.h"

/* The defaults take a snapshot every 1,024 entries and keep only 128, which
 * suits a much lower write rate. With these values, snapshots are about as rare
 * as with replica.h's default, and a lagging follower seldom needs one. */
enum { SNAPSHOT_THRESHOLD = 700000, SNAPSHOT_TRAILING = 8192 };

static struct raft raft;
static struct tally state;
static unsigned max_batch;

static void check(int status, const char *what)
{
    if (status != 0) {
        fail(what, raft_strerror(status));
    }
}

static struct raft_buffer copy_to_buffer(const void *bytes, size_t size)
{
    struct raft_buffer buffer = {.base = raft_malloc(size), .len = size};

    if (buffer.base == NULL) {
        fail("raft_malloc", "out of memory");
    }
    memcpy(buffer.base, bytes, size);
    return buffer;
}

/* ---- The state machine --------------------------------------------------- */

/* raft_apply() has one callback for a whole batch, so single entries are
 * acknowledged here. */
static int apply(struct raft_fsm *fsm, const struct raft_buffer *entry,
                 void **result)
{
    (void)fsm;
    apply_entry(&state, entry->base);
    if (raft_state(&raft) == RAFT_LEADER) {
        acknowledge_entry();
    }
    *result = NULL;
    return 0;
}

static int snapshot(struct raft_fsm *fsm, struct raft_buffer *buffers[],
                    unsigned *count)
{
    (void)fsm;
    *buffers = raft_malloc(sizeof **buffers);
    if (*buffers == NULL) {
        return RAFT_NOMEM;
    }
    **buffers = copy_to_buffer(&state, sizeof state);
    *count = 1;
    return 0;
}

static int restore(struct raft_fsm *fsm, struct raft_buffer *buffer)
{
    (void)fsm;
    if (buffer->len != sizeof state) {
        return RAFT_MALFORMED;
    }
    memcpy(&state, buffer->base, sizeof state);
    raft_free(buffer->base);
    publish_state(&state);
    return 0;
}

/* ---- The load ------------------------------------------------------------ */

static void on_batch_done(struct raft_apply *request, int status, void *result)
{
    (void)result;
    check(status, "a write failed");
    free(request);
}

/* Returns false if there was no entry to propose. */
static bool propose_batch(void)
{
    struct raft_buffer batch[MAX_IN_FLIGHT];
    char entry[ENTRY_BYTES];
    unsigned count = 0;

    while (count < max_batch && begin_entry(entry)) {
        batch[count++] = copy_to_buffer(entry, sizeof entry);
    }
    if (count == 0) {
        return false;
    }
    struct raft_apply *request = calloc(1, sizeof *request);

    if (request == NULL) {
        fail("calloc", "out of memory");
    }
    check(raft_apply(&raft, request, batch, count, on_batch_done),
          "raft_apply");
    return true;
}

/* Runs each time before the loop waits for I/O. */
static void propose_entries(uv_prepare_t *handle)
{
    bool has_more = raft_state(&raft) == RAFT_LEADER;

    (void)handle;
    while (has_more) {
        has_more = propose_batch();
    }
}

/* ---- The server ---------------------------------------------------------- */

static void bootstrap(char *const addresses[SERVERS])
{
    struct raft_configuration members;

    raft_configuration_init(&members);
    for (int i = 0; i < SERVERS; i++) {
        check(raft_configuration_add(&members, (raft_id)i + 1, addresses[i],
                                     RAFT_VOTER),
              "raft_configuration_add");
    }
    check(raft_bootstrap(&raft, &members), "raft_bootstrap");
    raft_configuration_close(&members);
}

void run_server(int self, const char *directory, char *const addresses[SERVERS],
                unsigned batch)
{
    static struct raft_fsm fsm = {
        .version = 1, .apply = apply, .snapshot = snapshot, .restore = restore};
    static struct raft_uv_transport transport;
    static struct raft_io io;
    static uv_prepare_t before_waiting;
    uv_loop_t *loop = uv_default_loop();

    max_batch = batch;
    srand((unsigned)getpid()); /* the election timeouts come from rand() */
    check(raft_uv_tcp_init(&transport, loop), "raft_uv_tcp_init");
    check(raft_uv_init(&io, loop, directory, &transport), "raft_uv_init");
    check(raft_init(&raft, &io, &fsm, (raft_id)self + 1, addresses[self]),
          "raft_init");
    bootstrap(addresses);
    raft_set_election_timeout(&raft, ELECTION_TIMEOUT_MS);
    raft_set_pre_vote(&raft, true);
    raft_set_snapshot_threshold(&raft, SNAPSHOT_THRESHOLD);
    raft_set_snapshot_trailing(&raft, SNAPSHOT_TRAILING);
    check(raft_start(&raft), "raft_start");

    uv_prepare_init(loop, &before_waiting);
    uv_prepare_start(&before_waiting, propose_entries);
    uv_run(loop, UV_RUN_DEFAULT);
    fail("the event loop has ended", raft_errmsg(&raft));
}
