/* SPDX-License-Identifier: MIT
 *
 * test_explore_models.c - tests that each of the model checker's built-in
 * models reaches the situations that it was designed for.
 *
 * A model is a small cluster with a limit on each kind of event. If the limits
 * are too tight, nothing interesting happens and the model passes trivially.
 */
#include <stdlib.h>
#include <string.h>

#include "cmd/raftsim/model_check/search.h"
#include "tests/t.h"

#define MEMORY     ((size_t)16 << 20)  /* enough for a partial search */
#define ALL_MEMORY ((size_t)256 << 20) /* enough for a complete search */

/* `torn` counts the server states in which a crash could leave an append partly
 * written. `truncating` counts those with a pending log truncation. */
struct counts {
    size_t torn;
    size_t truncating;
};

static struct counts count_servers(const struct state_tables *tables)
{
    struct counts counts = {0};

    for (uint32_t i = 0; i < tables->server_bytes.count; i++) {
        static struct decoded_server server;
        size_t byte_count;
        const uint8_t *bytes =
            intern_bytes(&tables->server_bytes, i, &byte_count);

        assert_true(state_codec_decode_server(bytes, byte_count, &server));
        for (size_t at = 0; at < server.disk.write_count; at++) {
            counts.truncating +=
                server.disk.writes[at].type == SIM_WRITE_TRUNCATE;
        }
        counts.torn += tables->servers[i].torn_entries > 1;
        state_codec_free_server(&server);
    }
    return counts;
}

TEST(model_checker_explores_crashes_during_log_appends_and_truncations)
{
    static const char *const names[] = {"disk-log", "disk-no-op"};

    for (size_t i = 0; i < 2; i++) {
        struct explore_search *search =
            search_create(explore_find_model(names[i]), MEMORY);

        search_run(search, NULL);
        const struct counts counts = count_servers(&search->tables);

        assert_true(counts.torn > 0);
        assert_true(counts.truncating > 0);
        assert_false(search->tables.has_lost_state);
        search_free(search);
    }
}

/* A server can ask for pre-votes any number of times while the replies wait for
 * another server's disk. */
TEST(model_with_pre_vote_and_delayed_disks_has_finitely_many_states)
{
    struct explore_model model = *explore_find_model("pre-vote-disk");
    size_t holding = 0;

    model.servers = 2; /* for speed */
    struct explore_search *search = search_create(&model, MEMORY);

    search_run(search, NULL);
    assert_string_equal(search->violation, "");
    assert_false(search->stopped);
    for (uint32_t i = 0; i < search->tables.server_bytes.count; i++) {
        holding += search->tables.servers[i].held_pre_vote_replies != 0;
    }
    assert_true(holding > 0);
    search_free(search);
}

/* max_batch_entries limits the entries in one AppendEntries. A model exercises
 * that limit only if its log can hold more entries than that. */
TEST(every_model_with_a_batch_limit_has_enough_entries_to_exceed_it)
{
    for (size_t i = 0; i < explore_model_count; i++) {
        const struct explore_model *model = &explore_models[i];
        const unsigned entries =
            model->entries + (model->options.no_op ? model->terms : 0u);

        if (model->options.max_batch_entries > 0 &&
            entries <= model->options.max_batch_entries) {
            fail_msg("%s never exceeds its batch limit", model->name);
        }
    }
}

/* The model checker requires a read to see the last committed client write. A
 * new leader's no-op entry must not be mistaken for such a write. */
TEST(model_checker_does_not_count_a_no_op_entry_as_a_client_write)
{
    const struct explore_model model = {.name = "no-op",
                                        .terms = 1,
                                        .entries = 1,
                                        .in_flight = 1,
                                        .options = {.no_op = true}};
    struct explore_search *search = search_create(&model, MEMORY);
    bool reached[3] = {false};

    search_run(search, NULL);
    for (size_t i = 0; i < search->state_count; i++) {
        struct safety_history history;
        struct explore_log log;
        size_t byte_count;
        const uint32_t number = search_state(search, i)->history;

        memcpy(&history,
               intern_bytes(&search->histories.bytes, number, &byte_count),
               sizeof(history));
        state_tables_log(&search->tables, history.committed, &log);
        /* Entry 1 is the no-op, and entry 2 is the client's write. */
        t_u64_eq(safety_history_last_write(&search->histories, &search->tables,
                                           number),
                 log.count == 2 ? 2 : 0);
        reached[log.count] = true;
    }
    assert_true(reached[1] && reached[2]);
    search_free(search);
}

/* ---- Situations that a complete search reaches --------------------------- */

/* Each field is true if the situation occurs in any state of the model. */
struct reached {
    bool learner;                /* a configuration with a learner */
    bool joint;                  /* C_old,new */
    bool last_change;            /* the final membership is committed */
    bool leader_removed;         /* a leader outside its own configuration */
    bool compacted;              /* a log without its first entries */
    bool partly_received;        /* only one of two snapshot chunks received */
    bool unpublished;            /* a snapshot taken but not yet durable */
    bool reset;                  /* a log about to be replaced by a snapshot */
    bool restarted;              /* a crashed server that has a snapshot */
    bool installed;              /* a snapshot that another server took */
    bool kept;                   /* the log still overlaps the snapshot */
    bool compacted_after_change; /* compacted, and members changed */
};

static void record_core(const struct explore_model *model,
                        const struct decoded_server *server,
                        struct reached *reached)
{
    const struct raft_config *config = raft_node_config(server->node);
    const struct raft_config first = explore_initial_config(model);
    struct raft_status status;
    uint8_t voters = 0;
    uint8_t last = 0;

    raft_node_status(server->node, &status);
    for (size_t slot = 0; slot < config->member_count; slot++) {
        voters |= (uint8_t)(1u << (config->members[slot].id - 1));
    }
    for (size_t i = 0; i < EXPLORE_MAX_CHANGES && model->changes[i] != 0; i++) {
        last = model->changes[i];
    }
    reached->learner |= raft_config_has_learners(config);
    reached->joint |= config->is_joint;
    reached->last_change |= !config->is_joint && last != 0 && voters == last &&
                            config->index > 1 &&
                            config->index <= status.commit_index;
    reached->leader_removed |=
        status.role == RAFT_LEADER && raft_config_slot(config, server->id) < 0;
    reached->compacted |= status.first_index > 1;
    reached->kept |= status.snapshot_index >= status.first_index;
    reached->compacted_after_change |=
        status.first_index > 1 && state_codec_encode_config(config, NULL) !=
                                      state_codec_encode_config(&first, NULL);
}

static void record_server(const struct explore_model *model,
                          const struct decoded_server *server,
                          struct reached *reached)
{
    const struct sim_disk *disk = &server->disk;

    reached->partly_received |=
        disk->received.stored > 0 && !sim_disk_has_received(disk);
    reached->unpublished |= disk->taken.meta.last_index > 0;
    for (size_t i = 0; i < disk->write_count; i++) {
        reached->reset |= disk->writes[i].type == SIM_WRITE_RESET;
    }
    if (server->node != NULL) {
        record_core(model, server, reached);
    } else {
        reached->restarted |= disk->snapshot.meta.last_index > 0;
    }
}

/* If more servers have a snapshot than snapshots were taken, then a server must
 * have installed one. */
static void record_installs(const struct explore_search *search,
                            const bool has_snapshot[], struct reached *reached)
{
    for (size_t i = 0; i < search->state_count; i++) {
        const struct explore_state *state = search_state(search, i);
        size_t count = 0;

        for (size_t server_index = 0; server_index < EXPLORE_SERVERS;
             server_index++) {
            count += has_snapshot[state->servers[server_index]];
        }
        reached->installed |= count > state->snapshots;
    }
}

/* Searches the whole model, asserts that there is no violation, and returns the
 * situations that it reached. */
static struct reached search_model(const char *name)
{
    const struct explore_model *model = explore_find_model(name);
    struct explore_search *search;
    struct reached reached = {.learner = false};
    bool *has_snapshot;

    assert_non_null(model);
    search = search_create(model, ALL_MEMORY);
    search_run(search, NULL);
    assert_string_equal(search->violation, "");
    assert_false(search->stopped);
    has_snapshot = calloc(search->tables.server_bytes.count, sizeof(bool));
    assert_non_null(has_snapshot);
    for (uint32_t i = 0; i < search->tables.server_bytes.count; i++) {
        static struct decoded_server server;
        size_t byte_count;
        const uint8_t *bytes =
            intern_bytes(&search->tables.server_bytes, i, &byte_count);

        assert_true(state_codec_decode_server(bytes, byte_count, &server));
        record_server(model, &server, &reached);
        has_snapshot[i] = server.disk.snapshot.meta.last_index > 0;
        state_codec_free_server(&server);
    }
    record_installs(search, has_snapshot, &reached);
    free(has_snapshot);
    search_free(search);
    return reached;
}

/* ---- Membership changes (section 6) -------------------------------------- */

static void assert_membership_changed(const struct reached *reached)
{
    assert_true(reached->joint);
    assert_true(reached->last_change);
}

TEST(model_checker_can_add_a_server_as_a_learner_first)
{
    const struct reached reached = search_model("add-learner");

    assert_membership_changed(&reached);
    assert_true(reached.learner);
    assert_false(reached.leader_removed);
}

TEST(model_checker_can_add_a_voter_without_a_learner_phase)
{
    const struct reached reached = search_model("add-disk");

    assert_membership_changed(&reached);
    assert_false(reached.learner); /* the new server votes immediately */
}

/* The model removes S1, which in some states is the leader. */
TEST(model_checker_can_remove_the_leader_from_the_cluster)
{
    const struct reached reached = search_model("remove-disk");

    assert_membership_changed(&reached);
    assert_true(reached.leader_removed);
}

TEST(model_checker_can_both_add_a_learner_and_remove_the_leader)
{
    const struct reached reached = search_model("add-remove");

    assert_membership_changed(&reached);
    assert_true(reached.learner && reached.leader_removed);
}

TEST(model_checker_can_replace_the_leader_with_a_new_member)
{
    const struct reached reached = search_model("replace");

    assert_membership_changed(&reached);
    assert_true(reached.leader_removed);
}

/* ---- Snapshots (section 7) ----------------------------------------------- */

static void assert_installed(const struct reached *reached)
{
    assert_true(reached->compacted);
    assert_true(reached->installed);
}

TEST(model_checker_explores_partly_received_snapshots_and_crashed_servers)
{
    const struct reached reached = search_model("snapshot-crash");

    assert_installed(&reached);
    assert_true(reached.partly_received && reached.restarted);
    assert_false(reached.unpublished || reached.kept);
}

TEST(model_checker_can_make_a_follower_install_a_snapshot)
{
    const struct reached reached = search_model("snapshot-conflict");

    assert_installed(&reached);
    assert_false(reached.partly_received || reached.restarted);
}

TEST(model_checker_explores_snapshots_that_are_not_yet_durable)
{
    const struct reached reached = search_model("snapshot-disk");

    assert_installed(&reached);
    assert_true(reached.unpublished && reached.restarted && reached.reset);
}

TEST(model_checker_explores_logs_that_overlap_their_snapshot)
{
    const struct reached reached = search_model("snapshot-keep");

    assert_installed(&reached);
    assert_true(reached.kept);
}

/* In this model, a new member needs a snapshot to catch up. */
TEST(model_checker_can_combine_a_snapshot_with_a_membership_change)
{
    const struct reached reached = search_model("snapshot-join");

    assert_installed(&reached);
    assert_true(reached.joint && reached.last_change &&
                reached.compacted_after_change);
}
