/* SPDX-License-Identifier: MIT
 *
 * test_replica_machine_adapter.c - tests the adapter that turns an
 * application's struct and callbacks into a server's state machine.
 */
#include "net/replica/machine_adapter.h"

#include <poll.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/t.h"

struct list {
    uint64_t count;
    uint64_t time_us; /* of the last write */
    char *words;      /* of list_machine alone */
};

static void add(void *state, const struct replica_write *write, char *answer)
{
    struct list *list = state;

    list->count += write->byte_count;
    list->time_us = write->time_us;
    sprintf(answer, "%s at %d", (const char *)write->bytes, (int)write->index);
}

static bool save(const void *state, struct replica_file *to)
{
    const struct list *list = state;

    return replica_put(to, &list->count, sizeof list->count);
}

static bool load(void *state, struct replica_file *from)
{
    struct list *list = state;

    list->words = malloc(1); /* as clear() frees it */
    return replica_get(from, &list->count, sizeof list->count);
}

/* What writes do not change meanwhile: here a copy. */
static bool hold(const void *state, void *view)
{
    *(struct list *)view = *(const struct list *)state;
    ((struct list *)view)->words = malloc(1);
    return true;
}

static void clear(void *state)
{
    free(((struct list *)state)->words);
}

static const struct replica_machine plain = {.state_bytes = sizeof(struct list),
                                             .apply = add};
static const struct replica_machine rich = {.state_bytes = sizeof(struct list),
                                            .apply = add,
                                            .save = save,
                                            .load = load,
                                            .clear = clear};

static const struct replica_machine held = {.state_bytes = sizeof(struct list),
                                            .apply = add,
                                            .save = save,
                                            .load = load,
                                            .clear = clear,
                                            .hold = hold};

/* ---- Its writes ---------------------------------------------------------- */

static bool write_at(struct machine_adapter *state, raft_index index,
                     uint64_t time_us, const char *text,
                     struct server_reply *reply)
{
    const struct server_machine m = machine_adapter_interface(state);
    uint8_t bytes[64];
    const struct raft_entry entry = {
        .type = RAFT_ENTRY_COMMAND,
        .byte_count = (uint32_t)machine_adapter_encode(bytes, time_us, text,
                                                       strlen(text)),
        .bytes = bytes};
    struct raft_effects out = {0};
    struct apply_result applied;

    return m.apply(m.self, index, &entry, &out, &applied, reply);
}

TEST(a_write_has_its_index_and_an_answer_no_longer_than_it_is)
{
    struct server_reply reply;
    struct machine_adapter state;

    assert_true(machine_adapter_open(&state, &plain));
    assert_true(write_at(&state, 7, 1, "abc", &reply));
    assert_string_equal((const char *)reply.bytes, "abc at 7");
    t_u64_eq(reply.byte_count, 8);
    t_u64_eq(((const struct list *)state.now)->count, 3);
    machine_adapter_close(&state);
}

TEST(time_never_falls_whichever_clock_it_is_of)
{
    const uint64_t asked[] = {5, 3, 9}, expected[] = {5, 5, 9};
    struct server_reply reply;
    struct machine_adapter state;

    assert_true(machine_adapter_open(&state, &plain));
    for (size_t i = 0; i < T_COUNT(asked); i++) {
        assert_true(write_at(&state, i + 1, asked[i], "x", &reply));
        t_u64_eq(((const struct list *)state.now)->time_us, expected[i]);
    }
    machine_adapter_close(&state);
}

/* The loop has heartbeats to send. */
TEST(a_reader_delays_a_write_and_not_the_loop)
{
    struct server_reply reply;
    struct machine_adapter state;

    assert_true(machine_adapter_open(&state, &plain));
    const struct list *list = machine_adapter_read(&state);

    assert_false(write_at(&state, 1, 1, "x", &reply));
    t_u64_eq(list->count, 0);
    machine_adapter_read_end(&state);
    assert_true(write_at(&state, 1, 1, "x", &reply));
    list = machine_adapter_read(&state);
    t_u64_eq(list->count, 1);
    machine_adapter_read_end(&state);
    machine_adapter_close(&state);
}

static atomic_bool has_read;

static void *read_once(void *state)
{
    (void)machine_adapter_read(state);
    has_read = true;
    return NULL;
}

/* It may have gone back to sleep when the reader before it ended. */
TEST(a_reader_that_waits_for_a_write_is_woken_by_it)
{
    struct server_reply reply;
    struct machine_adapter state;
    pthread_t reader;

    assert_true(machine_adapter_open(&state, &plain));
    (void)machine_adapter_read(&state);
    assert_false(write_at(&state, 1, 1, "x", &reply));
    machine_adapter_read_end(&state);
    assert_int_equal(pthread_create(&reader, NULL, read_once, &state), 0);
    (void)poll(NULL, 0, 20); /* if it is later, it need not wait */
    assert_false(has_read);
    assert_true(write_at(&state, 1, 1, "x", &reply));
    for (int i = 0; !has_read; i++) {
        assert_true(i < 6000);
        (void)poll(NULL, 0, 10);
    }
    pthread_join(reader, NULL);
    machine_adapter_close(&state);
}

/* ---- Its snapshots ------------------------------------------------------- */

struct file {
    uint8_t bytes[256];
    size_t count, at;
};

static bool put(void *self, const void *bytes, size_t byte_count)
{
    struct file *file = self;

    memcpy(file->bytes + file->count, bytes, byte_count);
    file->count += byte_count;
    return true;
}

static bool get(void *self, void *bytes, size_t byte_count)
{
    struct file *file = self;

    memcpy(bytes, file->bytes + file->at, byte_count);
    file->at += byte_count;
    return true;
}

/* What is written while a snapshot is being saved is not in it. */
static struct file saved(const struct replica_machine *machine)
{
    struct file file = {.count = 0};
    struct server_reply reply;
    struct machine_adapter state;

    assert_true(machine_adapter_open(&state, machine));
    const struct server_machine m = machine_adapter_interface(&state);

    assert_true(write_at(&state, 1, 8, "four", &reply));
    void *view = m.hold(m.self);

    assert_true(write_at(&state, 2, 9, "more", &reply));
    assert_true(m.save(view, put, &file));
    m.release(view);
    machine_adapter_close(&state);
    return file;
}

/* NULL: it was loaded, and is what it was. */
static const char *loaded(const struct replica_machine *machine,
                          struct file file)
{
    static char why[128];
    struct machine_adapter state;

    assert_true(machine_adapter_open(&state, machine));
    const struct server_machine m = machine_adapter_interface(&state);
    void *found = m.load(m.self, NULL, file.count, get, &file, why, sizeof why);

    if (found != NULL) {
        m.install(m.self, found);
        t_u64_eq(((const struct list *)state.now)->count, 4);
        t_u64_eq(state.time_us, 8);
    }
    machine_adapter_close(&state);
    return found != NULL ? NULL : why;
}

TEST(a_snapshot_is_the_state_of_its_moment)
{
    assert_null(loaded(&plain, saved(&plain)));
    assert_null(loaded(&rich, saved(&rich)));
    assert_null(loaded(&held, saved(&held)));
}

TEST(a_damaged_one_is_refused)
{
    for (size_t i = 1; i < saved(&rich).count; i++) {
        struct file file = saved(&rich);

        file.bytes[i] ^= 1;
        assert_string_equal(
            loaded(&rich, file),
            "the snapshot's checksum does not match its contents");
    }
}

TEST(a_struct_of_another_size_is_refused)
{
    struct replica_machine other = plain;

    other.state_bytes += 8;
    assert_string_equal(
        loaded(&other, saved(&plain)),
        "the saved state's size differs from replica_machine.state_bytes; "
        "another build may have saved it");
}

TEST(one_of_raftd_is_refused)
{
    struct file file = saved(&plain);

    file.bytes[0] = 2;
    assert_string_equal(loaded(&plain, file),
                        "the snapshot was written by another program or a "
                        "newer version of this library");
}

TEST(load_must_get_all_that_was_put)
{
    assert_string_equal(loaded(&rich, saved(&plain)),
                        "load() read fewer bytes than save() wrote");
}

static bool careless_save(const void *state, struct replica_file *to)
{
    (void)save(state, to);
    return true;
}

static bool fails_once(void *self, const void *bytes, size_t byte_count)
{
    (void)bytes;
    (void)byte_count;
    return ++*(int *)self != 2;
}

TEST(a_piece_that_was_not_written_fails_the_snapshot)
{
    struct replica_machine careless = held;
    struct machine_adapter state;
    int pieces = 0;

    careless.save = careless_save;
    assert_true(machine_adapter_open(&state, &careless));
    const struct server_machine m = machine_adapter_interface(&state);
    void *view = m.hold(m.self);

    assert_false(m.save(view, fails_once, &pieces));
    m.release(view);
    machine_adapter_close(&state);
}
