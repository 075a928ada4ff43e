/* SPDX-License-Identifier: MIT
 *
 * test_raftd_force_new_cluster.c - tests `raftd --force-new-cluster`: its
 * output, the cluster that it creates, and the cases that it refuses.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/t.h"
#include "tests/unit/raftd/recovery_fixture.h"
#include "tests/unit/storage/storage_sample_snapshots.h"

static void report_has(const struct recovery_fixture *fixture,
                       const char *words)
{
    if (strstr(fixture->report, words) == NULL) {
        fail_msg("\"%s\" is not in:\n%s", words, fixture->report);
    }
}

static void report_has_not(const struct recovery_fixture *fixture,
                           const char *words)
{
    if (strstr(fixture->report, words) != NULL) {
        fail_msg("\"%s\" is in:\n%s", words, fixture->report);
    }
}

static void report_has_id(const struct recovery_fixture *fixture,
                          const char *before, uint64_t id)
{
    char words[128];

    (void)snprintf(words, sizeof(words), "%s%016" PRIx64, before, id);
    report_has(fixture, words);
}

static void advertise_new(struct recovery_fixture *fixture)
{
    fixture->options.raft_advertise_given = true;
    (void)strcpy(fixture->options.server.raft_advertise, "new:7");
}

/* ---- Looking ------------------------------------------------------------ */

TEST(force_without_confirmation_tells_what_is_known)
{
    struct recovery_fixture fixture;

    recovery_create(&fixture, 1);
    assert_int_equal(recovery_run(&fixture, false), EXIT_USAGE);
    report_has(&fixture, "directory   d\n");
    report_has_id(&fixture, "server      ", fixture.id);
    report_has_id(&fixture, "cluster     ", RECOVERY_OLD_CLUSTER_ID);
    report_has(&fixture, "term        3\n");
    report_has(&fixture, "snapshot    none\n");
    report_has(&fixture, "entries 1 to 5, last term 2\n");
    report_has(&fixture, "log entry 1:\n");
    report_has_id(&fixture, "            ", fixture.id);
    report_has(&fixture, " one:1 voter, this server\n");
    report_has(&fixture, "0000000000000003 three:3 voter\n");
    report_has(&fixture, "0000000000000004 four:4 voter\n");
    report_has(&fixture, "at\none:1.\n");
    report_has(&fixture, "last term 2, last index 5\n");
    report_has(&fixture, "--force-new-cluster --confirm-data-loss d\n");
    assert_non_null(strstr(fixture.stderr_text,
                           "nothing was changed: --force-new-cluster can lose "
                           "data, so it also requires --confirm-data-loss"));
    recovery_destroy(&fixture);
}

/* Whatever a start would repair or remove: it is only looked at. */
TEST(force_without_confirmation_changes_no_byte)
{
    struct recovery_fixture fixture;

    recovery_create(&fixture, 1);
    fault_files_put(fixture.disk, "identity.new", "left", 4);
    fault_files_put(fixture.disk, "snapshot.new", "left", 4);
    fault_files_flip(fixture.disk, "log-00000001", 2000,
                     0xff); /* a torn tail */
    const uint64_t files = recovery_hash_files(&fixture);

    for (int times = 0; times < 3; times++) {
        assert_int_equal(recovery_run(&fixture, false), EXIT_USAGE);
        t_u64_eq(recovery_hash_files(&fixture), files);
    }
    assert_int_equal(recovery_outcome(&fixture), RECOVERY_OLD_CLUSTER);
    assert_true(recovery_hash_files(&fixture) !=
                files); /* a start does change them */
    recovery_destroy(&fixture);
}

/* ---- Doing -------------------------------------------------------------- */

TEST(force_confirmed_makes_a_cluster_of_this_server)
{
    struct recovery_fixture fixture;

    recovery_create(&fixture, 1);
    assert_int_equal(recovery_run(&fixture, true), 0);
    assert_string_equal(fixture.stderr_text, "");
    report_has_id(&fixture, "old cluster ", RECOVERY_OLD_CLUSTER_ID);
    report_has(&fixture, ", term 4\n");
    report_has(&fixture, "without --force-new-cluster");
    assert_int_equal(recovery_outcome(&fixture), RECOVERY_NEW_CLUSTER);
    recovery_open(&fixture);
    report_has_id(&fixture, "new cluster ",
                  storage_identity(fixture.storage)->cluster_id);
    recovery_close(&fixture);
    recovery_assert_rejected(
        &fixture, EXIT_CONFIG,
        "this server is the only voter, so quorum is not lost: start it "
        "without --force-new-cluster\n"); /* nothing is left to do */
    recovery_destroy(&fixture);
}

TEST(force_at_another_address)
{
    struct recovery_fixture fixture;

    recovery_create(&fixture, 1);
    advertise_new(&fixture);
    assert_int_equal(recovery_run(&fixture, false), EXIT_USAGE);
    report_has(&fixture, "--confirm-data-loss --raft-advertise new:7 d\n");
    assert_int_equal(recovery_run(&fixture, true), 0);
    t_u64_eq(recovery_assert_new_cluster(&fixture, "new:7"),
             RECOVERY_ENTRY_COUNT - 1);
    recovery_destroy(&fixture);
}

/* A member of the others' configuration only: where would it be found? */
TEST(force_on_no_member_needs_an_address)
{
    struct raft_config config = recovery_config();
    struct recovery_fixture fixture;

    config.members[0].id = 2;
    recovery_create_with(&fixture, 1, config);
    recovery_assert_rejected(&fixture, EXIT_USAGE,
                             "this server's Raft address is unknown: give it "
                             "with --raft-advertise HOST:PORT\n");
    advertise_new(&fixture);
    assert_int_equal(recovery_run(&fixture, false), EXIT_USAGE);
    report_has(&fixture, "not among the members");
    assert_int_equal(recovery_run(&fixture, true), 0);
    assert_int_equal(recovery_outcome(&fixture), RECOVERY_NEW_CLUSTER);
    t_u64_eq(recovery_assert_new_cluster(&fixture, "new:7"),
             RECOVERY_ENTRY_COUNT - 1);
    recovery_destroy(&fixture);
}

TEST(force_on_a_learner_says_that_it_may_lack_much)
{
    struct raft_config config = recovery_config();
    struct recovery_fixture fixture;

    config.members[0].in_old = false;
    recovery_create_with(&fixture, 1, config);
    assert_int_equal(recovery_run(&fixture, false), EXIT_USAGE);
    report_has(&fixture, "one:1 learner, this server\n");
    report_has(&fixture, "missing many committed writes");
    assert_int_equal(recovery_run(&fixture, true), 0);
    assert_int_equal(recovery_outcome(&fixture), RECOVERY_NEW_CLUSTER);
    recovery_destroy(&fixture);
}

static void begin(struct recovery_fixture *fixture, uint64_t id)
{
    struct storage_error error;

    recovery_open(fixture);
    assert_int_equal(storage_force_new_cluster(fixture->storage, id, &error),
                     0);
    recovery_close(fixture);
}

TEST(force_interrupted_says_so_and_goes_on)
{
    struct recovery_fixture fixture;

    recovery_create(&fixture, 1);
    begin(&fixture, 98);
    const uint64_t files = recovery_hash_files(&fixture);

    assert_int_equal(recovery_run(&fixture, false), EXIT_USAGE);
    t_u64_eq(recovery_hash_files(&fixture), files);
    report_has(&fixture, "was interrupted");
    assert_int_equal(recovery_run(&fixture, true), 0);
    report_has_not(&fixture, "\nold cluster"); /* who knows */
    assert_int_equal(recovery_outcome(&fixture), RECOVERY_NEW_CLUSTER);
    begin(&fixture, 99); /* stopped when the entry was there */
    assert_int_equal(recovery_outcome(&fixture), RECOVERY_UNFINISHED);
    assert_int_equal(recovery_run(&fixture, true), 0);
    assert_int_equal(recovery_outcome(&fixture), RECOVERY_NEW_CLUSTER);
    recovery_destroy(&fixture);
}

/* A snapshot was installed, and the log behind it not yet forgotten. */
TEST(force_behind_a_snapshot_drops_an_older_log)
{
    struct recovery_fixture fixture;
    struct raft_start start;

    recovery_create(&fixture, 1);
    recovery_add_snapshot(&fixture, 15, 4);
    advertise_new(&fixture);
    assert_int_equal(recovery_run(&fixture, false), EXIT_USAGE);
    report_has(&fixture, "up to index 15, last term 4\n");
    report_has(&fixture, "no entries after the snapshot\n");
    report_has(&fixture, "last term 4, last index 15\n");
    assert_int_equal(recovery_run(&fixture, true), 0);
    report_has(&fixture, ", term 5\n");
    recovery_open(&fixture);
    recovery_load(&fixture, &start);
    t_u64_eq(start.current_term, 5);
    recovery_close(&fixture);
    t_u64_eq(recovery_assert_new_cluster(&fixture, "new:7"), 1);
    recovery_destroy(&fixture);
}

/* Removed segments that a crash brought back: a start removes them again. */
TEST(force_looks_past_what_it_cannot_remove)
{
    static const uint8_t bytes[3000];
    const struct raft_entry entry = {.term = 3,
                                     .type = RAFT_ENTRY_COMMAND,
                                     .byte_count = sizeof(bytes),
                                     .bytes = bytes};
    struct recovery_fixture fixture;
    struct raft_start start;
    struct raft_snapshot of;
    struct storage_error error;
    raft_write_seq seq = 0;
    char name[32];

    recovery_create(&fixture, 1);
    recovery_open(&fixture);
    recovery_load(&fixture, &start);
    const struct raft_storage face = storage_interface(fixture.storage);

    for (raft_index index = 6; index <= 100; index++) { /* a segment each */
        const struct raft_slice slice = {index, 1, &entry};

        assert_int_equal(face.append(face.self, ++seq, &slice), 0);
    }
    assert_true(sample_snapshot_take(fixture.storage, 100, 3, &of, &error));
    assert_int_equal(face.compact(face.self, 99), 0);
    assert_int_equal(storage_write_queued(fixture.storage, &seq, &error), 0);
    recovery_close(&fixture);
    assert_true(fault_files_size(fixture.disk, "log-00000050") < 0);
    for (int number = 1; number <= 70; number++) {
        (void)snprintf(name, sizeof(name), "log-%08x", number);
        fault_files_put(fixture.disk, name, "old", 3);
    }
    advertise_new(&fixture);
    assert_int_equal(recovery_run(&fixture, false), EXIT_USAGE);
    report_has(&fixture, "last term 3, last index 100\n");
    recovery_destroy(&fixture);
}

/* A log that begins there could give out indexes that clients know. */
TEST(force_refuses_a_log_of_a_later_time)
{
    struct recovery_fixture fixture;

    recovery_create(&fixture, 1);
    recovery_add_snapshot(&fixture, (raft_index)1 << 60, 4);
    advertise_new(&fixture);
    recovery_assert_rejected(
        &fixture, EXIT_IO,
        "this machine's clock seems to be behind: recovery uses the current "
        "time in microseconds as the new log's starting index, which must be "
        "above the old log's last index, "
        "1152921504606846976. Correct the clock, then try again\n");
    recovery_destroy(&fixture);
}

/* ---- Damaged ------------------------------------------------------------ */

/* A start refuses it, a look changes nothing, and then it is a new cluster with
 * what this many entries of the old one put. */
static void is_rescued(struct recovery_fixture *fixture, const char *damaged,
                       size_t kept)
{
    const struct file_ops *ops = fault_files_ops(fixture->disk);
    struct storage_error error;
    struct raft_start start;
    struct storage *s = storage_open("d", ops, NULL, &error);

    assert_true(s == NULL || storage_load(s, &start, &error) != 0);
    assert_int_equal(error.problem, STORAGE_ECORRUPT);
    storage_close(s);
    const uint64_t files = recovery_hash_files(fixture);

    assert_int_equal(recovery_run(fixture, false), EXIT_USAGE);
    t_u64_eq(recovery_hash_files(fixture), files);
    report_has(fixture, "CORRUPT DATA");
    report_has(fixture, damaged);
    assert_int_equal(recovery_run(fixture, true), 0);
    t_u64_eq(
        recovery_assert_new_cluster(
            fixture, fixture->options.raft_advertise_given ? "new:7" : "one:1"),
        kept - 1);
    recovery_destroy(fixture);
}

TEST(force_goes_on_without_term_or_identity)
{
    static const char *const files[] = {"term", "identity"};
    static const char *const stderr_text[] = {"d/term at", "d/identity at"};

    for (size_t i = 0; i < 2 * 65; i++) {
        const size_t at = i / 2;
        struct recovery_fixture fixture;

        recovery_create(&fixture, at);
        advertise_new(&fixture); /* the id may be another */
        if (at < 64) {
            fault_files_flip(fixture.disk, files[i % 2], at, 0x55);
        } else { /* missing, and the other one is damaged, too */
            fault_files_remove(fixture.disk, files[i % 2]);
            fault_files_flip(fixture.disk, files[1 - i % 2], 20, 1);
        }
        is_rescued(&fixture, stderr_text[i % 2], RECOVERY_ENTRY_COUNT);
    }
}

/* Also for the only voter, who else would have to start as it is. */
TEST(force_keeps_a_log_that_was_cut_short)
{
    enum { FIRST_AT = 64, HEADER = 40, ENTRY = 56 };
    struct raft_config config = recovery_config();

    config.member_count = 1;
    for (size_t kept = 1; kept < RECOVERY_ENTRY_COUNT; kept++) {
        struct recovery_fixture fixture;

        recovery_create_with(&fixture, 1, config);
        const size_t first_bytes =
            fault_files_byte(fixture.disk, "log-00000001", FIRST_AT + 8);

        fault_files_shorten(fixture.disk, "log-00000001",
                            FIRST_AT + HEADER + (first_bytes + 7) / 8 * 8 +
                                (kept - 1) * ENTRY + kept);
        is_rescued(&fixture, "is truncated", kept);
    }
}

/* ---- Refused ------------------------------------------------------------ */

TEST(force_refuses_a_blank_directory)
{
    struct recovery_fixture fixture;
    struct storage_error error;

    recovery_create_empty(&fixture, 1);
    recovery_assert_rejected(&fixture, EXIT_CONFIG,
                             "the directory holds no cluster data, so there is "
                             "nothing to recover\n");
    recovery_open(&fixture); /* invited, and nothing received yet */
    assert_int_equal(
        storage_join_cluster(fixture.storage, RECOVERY_OLD_CLUSTER_ID, &error),
        0);
    recovery_close(&fixture);
    recovery_assert_rejected(&fixture, EXIT_CONFIG,
                             "the directory holds no intact log or snapshot, "
                             "so there is nothing to recover\n");
    recovery_destroy(&fixture);
}

TEST(force_refuses_what_never_was_a_server)
{
    struct recovery_fixture fixture = {.disk = fault_files_create(1)};

    (void)strcpy(fixture.options.server.directory, "d");
    fault_files_put(fixture.disk, "lock", "", 0);
    fault_files_put(fixture.disk, "letters", "dear", 4);
    recovery_assert_rejected(&fixture, EXIT_CONFIG, "no cluster data");
    recovery_destroy(&fixture);
}

/* A start would empty it: what it still holds is of a cluster it has left. */
TEST(force_refuses_what_is_leaving)
{
    struct raft_config config = {.member_count = 1};
    struct recovery_fixture fixture;
    struct storage_error error;
    uint8_t bytes[RAFT_MAX_CONFIG_BYTES];

    recovery_create_empty(&fixture, 1);
    config.members[0] = (struct raft_member){
        .id = fixture.id, .in_old = true, .address = "one:1"};
    const struct raft_entry first = {
        .term = 1,
        .type = RAFT_ENTRY_CONFIG,
        .byte_count = (uint32_t)raft_config_encode(&config, bytes),
        .bytes = bytes};

    recovery_open(&fixture);
    assert_int_equal(storage_bootstrap_cluster(fixture.storage,
                                               RECOVERY_OLD_CLUSTER_ID, &first,
                                               true, &error),
                     0);
    recovery_close(&fixture);
    recovery_assert_rejected(&fixture, EXIT_CONFIG,
                             "only voter"); /* provisional */
    recovery_open(&fixture);
    assert_int_equal(storage_switch_cluster(fixture.storage, 78, &error), 0);
    recovery_close(&fixture);
    recovery_assert_rejected(&fixture, EXIT_CONFIG, "no cluster data");
    recovery_destroy(&fixture);
}

/* Whoever is the only voter has a majority. */
TEST(force_refuses_the_only_voter)
{
    struct raft_config config = recovery_config();
    struct recovery_fixture fixture;

    config.members[1].in_old = false; /* learners */
    config.members[2].in_old = false;
    recovery_create_with(&fixture, 1, config);
    recovery_assert_rejected(&fixture, EXIT_CONFIG, "only voter");
    recovery_destroy(&fixture);
}

/* Section 6: the majority of C_new is needed as well, and it is gone. */
TEST(force_takes_the_only_voter_of_c_old)
{
    struct raft_config config = recovery_config();
    struct recovery_fixture fixture;

    config.is_joint = true;
    config.members[0].in_new = true;
    for (size_t slot = 1; slot < 3; slot++) {
        config.members[slot].in_old = false;
        config.members[slot].in_new = true;
    }
    recovery_create_with(&fixture, 1, config);
    assert_int_equal(recovery_run(&fixture, true), 0);
    assert_non_null(strstr(fixture.report, "one:1 voter, this server\n"));
    assert_non_null(strstr(fixture.report, "three:3 voter, joining\n"));
    assert_int_equal(recovery_outcome(&fixture), RECOVERY_NEW_CLUSTER);
    recovery_destroy(&fixture);
}

TEST(force_refuses_a_directory_in_use)
{
    struct recovery_fixture fixture;

    recovery_create(&fixture, 1);
    recovery_open(&fixture);
    recovery_assert_rejected(&fixture, EXIT_IN_USE,
                             ": the directory is in use by another process\n");
    recovery_close(&fixture);
    assert_int_equal(recovery_outcome(&fixture), RECOVERY_OLD_CLUSTER);
    recovery_destroy(&fixture);
}

/* Without its first 64 bytes nothing in a file of the log can be checked. */
TEST(force_refuses_what_has_nothing_whole)
{
    struct recovery_fixture fixture;

    recovery_create(&fixture, 1);
    fault_files_flip(fixture.disk, "log-00000001", 40, 1);
    recovery_assert_rejected(&fixture, EXIT_CONFIG,
                             "no intact log or snapshot");
    fault_files_remove(fixture.disk, "log-00000001");
    recovery_assert_rejected(&fixture, EXIT_CONFIG,
                             "no intact log or snapshot");
    recovery_destroy(&fixture);
}

/* Its checksum is right, and still it says nothing. */
TEST(force_refuses_a_configuration_it_cannot_read)
{
    const struct raft_entry entry = {.term = 2,
                                     .type = RAFT_ENTRY_CONFIG,
                                     .byte_count = 5,
                                     .bytes = (const uint8_t *)"bytes"};
    const struct raft_slice slice = {RECOVERY_ENTRY_COUNT + 1, 1, &entry};
    struct recovery_fixture fixture;
    struct storage_error error;
    struct raft_start start;
    raft_write_seq done;

    recovery_create(&fixture, 1);
    recovery_open(&fixture);
    recovery_load(&fixture, &start);
    const struct raft_storage face = storage_interface(fixture.storage);

    assert_int_equal(face.append(face.self, 1, &slice), 0);
    assert_int_equal(storage_write_queued(fixture.storage, &done, &error), 0);
    recovery_close(&fixture);
    recovery_assert_rejected(&fixture, EXIT_CORRUPT,
                             "cannot read the cluster configuration in log "
                             "entry 6: try another member's data directory\n");
    recovery_destroy(&fixture);
}

/* It came from other servers, and goes to a terminal. */
TEST(force_shows_no_control_bytes)
{
    struct raft_config config = recovery_config();
    struct recovery_fixture fixture;

    (void)strcpy(config.members[0].address, "o\033[2Jne:1");
    (void)strcpy(config.members[1].address, "th\033[2Jree:3");
    recovery_create_with(&fixture, 1, config);
    assert_int_equal(recovery_run(&fixture, false), EXIT_USAGE);
    assert_null(strchr(fixture.report, '\033'));
    assert_non_null(strstr(fixture.report, " th?[2Jree:3 voter\n"));
    assert_non_null(strstr(fixture.report, "at\no?[2Jne:1.\n"));
    recovery_destroy(&fixture);
}
