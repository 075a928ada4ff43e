/* SPDX-License-Identifier: MIT
 *
 * test_raftd_force_new_cluster_damage.c - damages each record of a log in turn,
 * under a snapshot at each index, and checks what --force-new-cluster keeps
 * against "Recover from a corrupt data directory" in docs/recovery.md.
 *
 * Every entry puts a key of its own, so the recovered keys show which records
 * were replayed. Some values hold a copy of the segment that stores them.
 */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "raft/storage/internal.h"
#include "tests/t.h"
#include "tests/unit/kv/kv_fixture.h"
#include "tests/unit/raftd/recovery_fixture.h"
#include "tests/unit/server/snapshot_fixture.h"

enum { COPY_BYTES = 2048, LAST_INDEX = 10 };

/* The log's records. A term of 0 stands for a truncation. The entries that are
 * overwritten have both lower and higher terms than those that replace them. */
static const struct step {
    raft_index index;
    raft_term term;
    bool holds_copy;
    bool shares_batch; /* with the next record */
} steps[] = {{1, 1, false, false}, {2, 1, false, true},  {3, 1, false, false},
             {4, 1, true, false},  {5, 1, false, true},  {6, 1, false, true},
             {4, 0, false, true},  {4, 2, false, false}, {5, 2, true, true},
             {6, 4, false, false}, {7, 4, false, false}, {8, 4, false, false},
             {6, 0, false, false}, {6, 3, true, false},  {7, 5, false, true},
             {8, 5, true, true},   {9, 5, false, false}, {10, 5, false, false}};

enum { STEP_COUNT = T_COUNT(steps) };

/* A log in memory: the number of the step that wrote each entry. */
struct model {
    size_t step_at[LAST_INDEX + 1];
    raft_index last_index;
};

/* Where each step's record is. */
static struct place {
    char file[NAME_BYTES];
    uint32_t offset, end;
} places[STEP_COUNT];

static struct model log_before(size_t step_count)
{
    struct model log = {0};

    for (size_t i = 0; i < step_count; i++) {
        log.step_at[steps[i].index] = i;
        log.last_index = steps[i].index - (steps[i].term == 0 ? 1 : 0);
    }
    return log;
}

/* ---- Building the directory ---------------------------------------------- */

/* Encodes a put of the step's key. The key's length aligns the value like a
 * record. */
static struct raft_entry entry_of(struct recovery_fixture *f, size_t i)
{
    static uint8_t value[COPY_BYTES], bytes[2 * COPY_BYTES];
    const uint8_t key[] = {'s', '-', (uint8_t)('a' + i)};
    struct kv_operation put = {
        .type = KV_PUT, .key = key, .key_bytes = sizeof key, .value = value};
    const struct kv_command command = {.operations = &put, .count = 1};

    t_u64_eq(kv_command_size(&command) % 8, 0);
    if (steps[i].holds_copy) {
        const struct segment *segment = &f->storage->writer.segment;

        put.value_bytes = segment->end < COPY_BYTES ? segment->end : COPY_BYTES;
        fault_files_get(f->disk, segment->file.name, value, put.value_bytes);
    }
    kv_command_encode(&command, bytes);
    return (struct raft_entry){.term = steps[i].term,
                               .type = RAFT_ENTRY_COMMAND,
                               .byte_count =
                                   (uint32_t)kv_command_size(&command),
                               .bytes = bytes};
}

static void find_records(struct recovery_fixture *f)
{
    struct segment_reader reader;
    struct storage_error error;
    struct record record;
    char name[NAME_BYTES];

    for (uint32_t number = 1, i = 0; i < STEP_COUNT; number++) {
        segment_name(name, number);
        assert_int_equal(segment_reader_open(&f->storage->disk, name, O_RDONLY,
                                             &reader, &error),
                         0);
        for (; segment_reader_has_next(&reader, &record); i++) {
            memcpy(places[i].file, name, sizeof name);
            places[i].offset = reader.at;
            reader.at += (uint32_t)record_bytes(record.length);
            places[i].end = reader.at;
        }
        free(reader.bytes);
        disk_close(&f->storage->disk, &reader.file);
    }
}

static void write_log(struct recovery_fixture *f, uint32_t segment_bytes)
{
    struct storage_error error;
    struct raft_start start;
    raft_write_seq seq = 0;

    recovery_create_empty(f, 1);
    f->options.raft_advertise_given = true;
    (void)strcpy(f->options.server.raft_advertise, "new:7");
    recovery_open(f);
    f->storage->segment_bytes = segment_bytes;
    assert_int_equal(
        storage_join_cluster(f->storage, RECOVERY_OLD_CLUSTER_ID, &error), 0);
    recovery_load(f, &start);
    const struct raft_storage disk = storage_interface(f->storage);

    assert_int_equal(disk.save_hard_state(disk.self, ++seq, 5, 0), 0);
    for (size_t i = 0; i < STEP_COUNT; i++) {
        const struct raft_entry entry = entry_of(f, i);
        const struct raft_slice slice = {steps[i].index, 1, &entry};

        assert_int_equal(steps[i].term == 0
                             ? disk.truncate(disk.self, ++seq, steps[i].index)
                             : disk.append(disk.self, ++seq, &slice),
                         0);
        if (!steps[i].shares_batch) {
            assert_int_equal(storage_write_queued(f->storage, &seq, &error), 0);
        }
    }
    find_records(f);
    recovery_close(f);
}

/* ---- Checking the result ------------------------------------------------- */

/* Returns a bit for each step whose key a recovery from `log` must add to the
 * snapshot at index `covered`. */
static uint32_t keys_of(struct model log, raft_index covered)
{
    uint32_t keys = 0;

    if (covered > 0 &&
        log.step_at[covered] != log_before(STEP_COUNT).step_at[covered]) {
        return 0; /* this log conflicts with the snapshot */
    }
    for (raft_index i = covered + 1; i <= log.last_index; i++) {
        keys |= 1u << log.step_at[i];
    }
    return keys;
}

static bool note_key(void *keys, const uint8_t *key, size_t key_bytes,
                     const struct kv_value *value)
{
    (void)value;
    if (key[0] == 's') { /* the snapshot has one other key */
        *(uint32_t *)keys |= 1u << (key[key_bytes - 1] - 'a');
    }
    return true;
}

static uint32_t recovered_keys(struct recovery_fixture *f)
{
    struct storage_error error;
    struct raft_start start;
    struct kv *kv = kv_create();
    uint32_t keys = 0;

    recovery_open(f);
    recovery_load(f, &start);
    struct kv_restore *restore = snapshot_read_kv(f->storage, &error);

    kv_install(kv, restore);
    (void)kv_read(kv, &(struct kv_range){.is_prefix = true}, note_key, &keys);
    kv_restore_destroy(restore);
    kv_destroy(kv);
    return keys;
}

/* Checks that the report names the damage, and says where the kept log ends. */
static void check_report(const struct recovery_fixture *f,
                         const struct place *place, uint32_t offset,
                         unsigned last_index, uint32_t keys)
{
    char text[96];

    (void)snprintf(text, sizeof text, "%s at offset %u: ", place->file,
                   (unsigned)place->offset);
    assert_contains(f->report, offset < BLOCK_BYTES ? place->file : text);
    (void)snprintf(text, sizeof text, " to %u, last term", last_index);
    if (keys != 0 || strstr(f->report, "no entries after") == NULL) {
        assert_contains(f->report, text);
    }
}

/* Returns true if the snapshot covers all that the damage at `offset` corrupts:
 * the record of step `damaged`, or the whole segment that begins with it. */
static bool is_covered(raft_index covered, size_t damaged, uint32_t offset)
{
    size_t next = damaged + 1;

    if (offset >= BLOCK_BYTES) {
        return steps[damaged].index <= covered;
    }
    while (next < STEP_COUNT && places[next].offset != BLOCK_BYTES) {
        next++;
    }
    return log_before(next).last_index <= covered;
}

/* Flips a bit at `offset` in the segment of step `damaged`, and recovers. */
static void check_recovery(const struct recovery_fixture *intact,
                           raft_index covered, size_t damaged, uint32_t offset)
{
    const uint32_t all = keys_of(log_before(STEP_COUNT), covered);
    const uint32_t promised = is_covered(covered, damaged, offset)
                                  ? all
                                  : keys_of(log_before(damaged), covered);
    const bool has_nothing = covered == 0 && damaged == 0;
    struct recovery_fixture f = *intact;

    f.disk = fault_files_copy(intact->disk, 1, FAULT_KEEP_ALL, FAULT_KEEP_ALL);
    fault_files_flip(f.disk, places[damaged].file, offset, 0x10);
    assert_int_equal(recovery_run(&f, true), has_nothing ? EXIT_CONFIG : 0);
    if (!has_nothing) {
        const uint32_t keys = recovered_keys(&f);

        /* Damage to a record that was overwritten anyway need cost nothing. */
        if (keys != promised && (keys != all || (all >> damaged & 1) != 0)) {
            fail_msg("snapshot at %u, damage to record %zu at offset %u: "
                     "recovered the keys %#x instead of %#x",
                     (unsigned)covered, damaged, (unsigned)offset, keys,
                     promised);
        }
        check_report(&f, &places[damaged], offset,
                     (unsigned)covered + (unsigned)__builtin_popcount(keys),
                     keys);
    }
    recovery_destroy(&f);
}

/* The damage hits each segment's header, and each record's length, index and
 * payload. With EVERY_BYTE in the environment, it hits all the bytes between
 * those too. */
static void check_all_positions(uint32_t segment_bytes)
{
    const uint32_t stride = getenv("EVERY_BYTE") != NULL ? 1 : 24;
    const struct model whole = log_before(STEP_COUNT);

    for (raft_index covered = 0; covered <= LAST_INDEX; covered++) {
        struct recovery_fixture f;

        write_log(&f, segment_bytes);
        if (covered > 0) {
            recovery_add_snapshot(&f, covered,
                                  steps[whole.step_at[covered]].term);
        }
        for (size_t damaged = 0; damaged < STEP_COUNT; damaged++) {
            const struct place *place = &places[damaged];

            if (place->offset == BLOCK_BYTES) {
                check_recovery(&f, covered, damaged, BLOCK_FIELDS);
            }
            for (uint32_t at = place->offset + 8 % stride;
                 at < place->end && at <= place->offset + 56; at += stride) {
                check_recovery(&f, covered, damaged, at);
            }
        }
        recovery_destroy(&f);
    }
}

TEST(recovery_keeps_the_promised_entries_of_one_damaged_segment)
{
    check_all_positions(16384);
    assert_string_equal(places[STEP_COUNT - 1].file, "log-00000001");
}

TEST(recovery_keeps_the_promised_entries_of_several_segments)
{
    for (uint32_t bytes = 512; bytes <= 2048; bytes *= 4) {
        check_all_positions(bytes);
        assert_string_not_equal(places[STEP_COUNT - 1].file, "log-00000001");
    }
}

TEST(report_names_only_the_first_harmless_damage_and_then_the_harmful_one)
{
    const size_t last = STEP_COUNT - 1, damaged[] = {1, 4, last};
    struct recovery_fixture f;

    write_log(&f, 16384);
    recovery_add_snapshot(&f, LAST_INDEX - 2, 5);
    for (size_t i = 0; i < T_COUNT(damaged); i++) {
        fault_files_flip(f.disk, "log-00000001", places[damaged[i]].offset, 1);
    }
    assert_int_equal(recovery_run(&f, true), 0);
    check_report(&f, &places[last], places[last].offset, LAST_INDEX - 1, 1);
    assert_null(strstr(strstr(f.report, "replaces") + 1, "replaces"));
    recovery_destroy(&f);
}
