/* SPDX-License-Identifier: MIT
 *
 * test_storage_sequences.c - puts one server's directory through random
 * sequences of starts, crashes, disk faults and operator actions. A stand-in
 * for the leader sends it committed entries and snapshots.
 *
 * SEQUENCES in the environment sets the number of seeds.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "net/server/recovery/recovery.h"
#include "raft/base/numbers.h"
#include "tests/t.h"
#include "tests/unit/storage/storage_sample_snapshots.h"
#include "tests/unit/storage/witness_fixture.h"

enum { STEPS = 40, MAX_INDEX = 512, MAX_FILES = 256, MAX_HANDLES = 1 << 16 };

/* The promises that every sequence must keep. */
static const char protects_entries[] =
    "the server has every acknowledged entry, or a vote floor that protects it";
static const char keeps_data[] =
    "only damage reduces what a forced recovery finds";
static const char uses_intact_files[] =
    "intact files give an unrestricted vote, unless a refill has begun";
static const char keeps_floor[] = "restarts alone do not raise the vote floor";
static const char notices_rollback[] =
    "the server refuses a term and vote from before a refill";

static struct world {
    struct storage_fixture f;
    struct file_ops ops;
    const char *unreadable; /* reads of files with this prefix fail */
    bool is_unreadable[MAX_HANDLES];
    /* The leader. */
    raft_term terms[MAX_INDEX];
    raft_index leader_last;
    /* The running server. */
    raft_term term, floor;
    raft_index last, snapshot;
    /* What the promises depend on. */
    raft_index acked, recoverable;
    raft_term idle_floor; /* the floor, if no leader has written since */
    bool is_damaged, is_refilling;
    /* The operator's copy of the intact directory. */
    struct fault_files *copy;
    raft_index copy_acked;
    bool has_refilled_since_copy;
    bool is_rolled_back; /* its "term" and "witness" have been copied back */

    bool is_refused; /* the server has noticed that, which ends the sequence */
    const char *broken_promise;
    char history[2048];
} w;

static uint64_t pick(uint64_t below)
{
    return storage_fixture_random(&w.f, below);
}

static void record(const char *step)
{
    const size_t length = strlen(w.history);

    (void)snprintf(w.history + length, sizeof(w.history) - length, " %s", step);
}

static void check(const char *promise, bool holds)
{
    if (!holds && w.broken_promise == NULL) {
        w.broken_promise = promise;
    }
}

/* ---- Files --------------------------------------------------------------- */

static int open_and_note(void *self, int directory, const char *name, int flags)
{
    const int file = fault_files_ops(self)->open(self, directory, name, flags);

    if (file >= 0) {
        w.is_unreadable[file % MAX_HANDLES] =
            w.unreadable != NULL && strstr(name, w.unreadable) == name;
    }
    return file;
}

static ssize_t read_or_fail(void *self, int file, void *to, size_t count,
                            off_t at)
{
    errno = EIO;
    return w.is_unreadable[file % MAX_HANDLES]
               ? -1
               : fault_files_ops(self)->pread(self, file, to, count, at);
}

struct names {
    char at[MAX_FILES][48];
    size_t count;
};

static int note_name(void *context, const char *name)
{
    struct names *names = context;

    assert_true(names->count < MAX_FILES);
    (void)snprintf(names->at[names->count++], sizeof(names->at[0]), "%s", name);
    return 0;
}

static void list(struct fault_files *disk, struct names *names)
{
    const struct file_ops *ops = fault_files_ops(disk);
    const int directory = ops->open_directory(disk, "d");

    names->count = 0;
    assert_int_equal(ops->list(disk, directory, note_name, names), 0);
    (void)ops->close(disk, directory);
}

/* ---- Forced recovery, with a state machine that only has an index -------- */

static raft_index applied;

static bool apply(void *self, raft_index index, const struct raft_entry *entry,
                  struct raft_effects *out, struct apply_result *result,
                  struct server_reply *reply)
{
    (void)self, (void)out, (void)result, (void)reply;
    check(keeps_data, index == ++applied && entry->term == w.terms[index]);
    return true;
}

static void *hold(void *self)
{
    return self;
}

static void release(void *held)
{
    (void)held;
}

static void install(void *self, void *loaded)
{
    applied = loaded == self ? applied : 0;
}

static bool save(void *held, snapshot_write_fn *put, void *to)
{
    return put(to, held, sizeof(applied));
}

static void *load(void *self, const struct raft_snapshot *snapshot,
                  uint64_t byte_count, snapshot_read_fn *get, void *from,
                  char *reason, size_t reason_bytes)
{
    uint8_t body[SAMPLE_SNAPSHOT_MAX_BYTES];
    /* A forced recovery takes its index from the clock, and saves `applied`. */
    const bool is_saved = snapshot->last_index >= MAX_INDEX;

    (void)snprintf(reason, reason_bytes, "unreadable");
    applied = snapshot->last_index;
    return get(from, is_saved ? self : body, (size_t)byte_count) ? self : NULL;
}

static bool force(struct fault_files *disk)
{
    const struct recovery_directory directory = {"d", fault_files_ops(disk)};
    const struct recovery_machine machine = {.machine = {.self = &applied,
                                                         .apply = apply,
                                                         .hold = hold,
                                                         .install = install,
                                                         .save = save,
                                                         .release = release,
                                                         .load = load,
                                                         .discard = release}};
    struct recovered_state state;

    return recovery_examine(&directory, NULL, &state, &w.f.error) == 0 &&
           recovery_force_new_cluster(&directory, &machine, "a:1", &state,
                                      &w.f.error) == 0;
}

/* Forces a new cluster from a copy of the disk, and returns how many entries it
 * has. The power may fail during the first attempt. */
static raft_index recover(bool cuts_power)
{
    struct storage_fixture f = {
        .disk = fault_files_copy(w.f.disk, 1, FAULT_KEEP_ALL, FAULT_KEEP_ALL),
        .settings = w.f.settings};
    struct raft_start start;

    if (cuts_power) {
        fault_files_cut_power(f.disk, 1 + pick(400));
        (void)force(f.disk);
        fault_files_crash_variant(f.disk, pick(FAULT_CRASH_VARIANTS));
    }
    const bool works = force(f.disk) && witness_fixture_load(&f, &start) &&
                       start.vote_floor == 0;

    storage_fixture_destroy(&f);
    return works ? applied : 0;
}

/* ---- The server ---------------------------------------------------------- */

static bool is_restricted(void)
{
    return w.floor > 0 && w.terms[w.last] <= w.floor;
}

static void stop(void)
{
    if (pick(2) == 0) {
        record("kill");
        fault_files_kill(w.f.disk);
    } else {
        record("crash");
        fault_files_crash_variant(w.f.disk, pick(FAULT_CRASH_VARIANTS));
    }
    storage_fixture_close(&w.f);
    check(keeps_data, recover(pick(2) == 0) >= w.recoverable);
}

static bool flush(void)
{
    raft_write_seq done;

    return storage_write_queued(w.f.storage, &done, &w.f.error) == 0;
}

static bool save_term(raft_term term)
{
    w.term = raft_max(w.term, term);
    return w.f.interface.save_hard_state(w.f.storage, ++w.f.seq, w.term,
                                         RAFT_NO_SERVER) == 0 &&
           flush();
}

static bool reset_to(raft_index index)
{
    w.last = w.snapshot = index;
    return w.f.interface.reset(w.f.storage, ++w.f.seq, index, w.terms[index]) ==
           0;
}

static bool start_server(void)
{
    struct raft_start start;

    w.f.storage = storage_open("d", &w.ops, &w.f.settings, &w.f.error);
    if (w.f.storage == NULL ||
        storage_load(w.f.storage, &start, &w.f.error) != 0) {
        w.is_refused = w.is_rolled_back &&
                       strstr(w.f.error.text, "older than the log") != NULL;
        return false;
    }
    w.f.interface = storage_interface(w.f.storage);
    w.term = start.current_term;
    w.floor = start.vote_floor;
    w.last = start.log.first_index + start.log.count - 1;
    w.snapshot = start.snapshot != NULL ? start.snapshot->last_index : 0;
    if (w.snapshot > w.last && !reset_to(w.snapshot)) {
        return false;
    }
    check(protects_entries, w.floor <= w.term);
    check(protects_entries, w.last >= w.acked || (is_restricted() &&
                                                  w.floor >= w.terms[w.acked]));
    check(uses_intact_files, !is_restricted() || w.is_damaged ||
                                 w.is_refilling || w.unreadable != NULL);
    const bool has_no_log =
        witness_fixture_damage(&w.f).count > 0 && w.last == 0;

    check(keeps_floor,
          !has_no_log || w.idle_floor == 0 || w.floor <= w.idle_floor);
    w.idle_floor = has_no_log ? w.floor : 0;
    return save_term(raft_max(w.floor + 1, w.terms[w.last]));
}

static bool append(raft_index through)
{
    static const uint8_t bytes[400];
    bool ok = true;

    while (ok && w.last < through) {
        const struct raft_entry entry = {.term = w.terms[++w.last],
                                         .type = RAFT_ENTRY_COMMAND,
                                         .byte_count = sizeof(bytes),
                                         .bytes = bytes};

        ok = w.f.interface.append(w.f.storage, ++w.f.seq,
                                  &(struct raft_slice){w.last, 1, &entry}) == 0;
    }
    return ok;
}

/* A leader, newly elected if need be, sends some entries or a snapshot. */
static bool hear_leader(void)
{
    const raft_term term = raft_max(w.terms[w.leader_last], w.term);
    const bool is_refill = is_restricted(), is_snapshot = pick(4) == 0;

    for (uint64_t count = 1 + pick(3); count > 0; count--) {
        w.terms[++w.leader_last] = term;
    }
    const raft_index to = w.last + 1 + pick(w.leader_last - w.last);

    record(is_snapshot ? "install" : "append");
    w.idle_floor = 0;
    w.is_refilling |= is_refill;
    if (w.last > 0 && !w.has_refilled_since_copy) {
        fault_files_destroy(w.copy); /* it would overwrite newer segments */
        w.copy = NULL;
    }
    if (!save_term(term) ||
        !(is_snapshot
              ? receive_sample_snapshot(&w.f, to, w.terms[to]) && reset_to(to)
              : append(to)) ||
        !flush() || !save_term(term) /* fsyncs the witness */) {
        return false;
    }
    w.has_refilled_since_copy |= is_refill;
    w.recoverable = raft_max(w.recoverable, to);
    if (!is_restricted()) {
        w.acked = w.recoverable = to;
        w.is_damaged &= !is_refill;
        w.is_refilling = false;
    }
    return true;
}

static bool take_snapshot(void)
{
    if (w.last == w.snapshot) {
        return true;
    }
    record("snapshot");
    w.snapshot += 1 + pick(w.last - w.snapshot);
    return take_sample_snapshot(&w.f, w.snapshot, w.terms[w.snapshot]) &&
           w.f.interface.compact(w.f.storage, w.snapshot) == 0 && flush();
}

/* Runs an action of the server, which the power sometimes interrupts. */
static void run(bool (*action)(void))
{
    if (pick(6) > 0) {
        if (!action()) {
            check(uses_intact_files, w.unreadable != NULL || w.is_refused);
            stop();
        }
        return;
    }
    record("(cut)");
    fault_files_cut_power(w.f.disk, 1 + pick(90));
    /* To the server, this looks like a disk that has become unreadable. */
    w.unreadable = w.unreadable != NULL ? w.unreadable : "no file";
    (void)action();
    w.idle_floor = 0;
    stop();
}

/* ---- While the server is stopped ----------------------------------------- */

/* Deletes a segment or snapshot, or flips a bit in it. If the directory is
 * intact, the operator copies it first. */
static void damage(void)
{
    struct names names;
    const char *name = "";

    if (!w.is_damaged && !w.is_refilling) {
        record("copy");
        fault_files_destroy(w.copy);
        w.copy = fault_files_copy(w.f.disk, 1, FAULT_KEEP_ALL, FAULT_KEEP_ALL);
        w.copy_acked = w.acked;
        w.has_refilled_since_copy = false;
    }
    list(w.f.disk, &names);
    for (int i = 0; i < 20 && !storage_is_data_file(name); i++) {
        name = names.at[pick(names.count)];
    }
    if (!storage_is_data_file(name)) {
        return;
    }
    if (pick(3) == 0) {
        record("delete");
        fault_files_remove(w.f.disk, name);
    } else {
        record("flip");
        fault_files_flip(
            w.f.disk, name,
            (size_t)pick(pick(3) ? (uint64_t)fault_files_size(w.f.disk, name)
                                 : 64),
            1);
    }
    record(name);
    w.is_damaged = true;
    w.recoverable = raft_min(w.recoverable, recover(false));
}

/* Copies the log and snapshots back, and the other files if `copies_all`. */
static void copy_back(bool copies_all)
{
    const bool is_outdated = copies_all && w.acked > w.copy_acked;
    static uint8_t bytes[1 << 17];
    struct names names;

    /* An outdated "term" and "witness" can hide damage to the new log. */
    if (w.copy == NULL || (is_outdated && w.is_damaged)) {
        return;
    }
    record(copies_all ? "copy-all-back" : "copy-data-back");
    /* Otherwise the test disk would apply unsynced deletions to the copies. */
    fault_files_crash(w.f.disk, FAULT_KEEP_ALL, FAULT_KEEP_ALL);
    list(w.copy, &names);
    for (size_t i = 0; i < names.count; i++) {
        const size_t size = (size_t)fault_files_size(w.copy, names.at[i]);

        if (size > 0 && (copies_all || storage_is_data_file(names.at[i]))) {
            fault_files_get(w.copy, names.at[i], bytes, size);
            fault_files_put(w.f.disk, names.at[i], bytes, size);
        }
    }
    w.is_damaged &= w.has_refilled_since_copy;
    w.is_rolled_back |= copies_all;
    w.idle_floor = 0;
    w.recoverable = raft_max(w.recoverable, w.copy_acked);
    if (is_outdated) {
        record("start");
        check(notices_rollback, !start_server() && w.is_refused);
        stop();
    }
}

static void step(void)
{
    static const char *const unreadable[] = {"log-", "snapshot-"};
    const uint64_t choice = pick(8);

    w.unreadable = NULL;
    if (w.f.storage != NULL && choice < 3) {
        stop();
    } else if (w.f.storage != NULL) {
        run(choice < 7 ? hear_leader : take_snapshot);
    } else if (choice < 5) {
        w.unreadable = choice < 2 ? unreadable[choice] : NULL;
        record(choice == 0   ? "start-log-EIO"
               : choice == 1 ? "start-snapshot-EIO"
                             : "start");
        run(start_server);
    } else if (choice == 5) {
        damage();
    } else {
        copy_back(choice == 6);
    }
}

static void run_sequence(uint64_t seed)
{
    memset(&w, 0, sizeof(w));
    witness_fixture_create(&w.f, seed, true);
    w.ops = *fault_files_ops(w.f.disk);
    w.ops.open = open_and_note;
    w.ops.pread = read_or_fail;
    while (w.leader_last < 12) {
        w.terms[++w.leader_last] = 1;
    }
    assert_true(hear_leader());
    for (int i = 0; i < STEPS && !w.is_refused && w.broken_promise == NULL;
         i++) {
        step();
    }
    fault_files_destroy(w.copy);
    storage_fixture_destroy(&w.f);
}

TEST(no_sequence_of_faults_and_operator_actions_loses_an_intact_entry)
{
    const char *wanted = getenv("SEQUENCES");
    const unsigned long count = wanted ? strtoul(wanted, NULL, 10) : 100;
    int failures = 0;

    for (unsigned long seed = 1; seed <= count; seed++) {
        run_sequence(seed);
        if (w.broken_promise != NULL) {
            printf("seed %lu breaks \"%s\":%s\n", seed, w.broken_promise,
                   w.history);
            failures++;
        }
    }
    assert_int_equal(failures, 0);
}
