/* SPDX-License-Identifier: MIT
 *
 * test_scenarios_verbs.c - tests individual scenario commands, by checking
 * their effects with `expect`.
 */
#include "tests/t.h"

#include <stdio.h>
#include <string.h>

#include "cmd/raftsim/scenario/player.h"
#include "cmd/raftsim/scenario/sim_text.h"
#include "tests/unit/raftsim/diagram_helpers.h"

/* Plays a scenario to its end. Its `expect` lines are the test's assertions. */
static struct player *play(struct scenario **scenario, const char *text)
{
    struct scenario_error error = {""};
    struct player *player;

    *scenario = parse_scenario_or_fail(text);
    player = player_create(*scenario);
    while (!player_is_done(player)) {
        if (player_step(player, &error) != PLAYER_OK) {
            fail_msg("%s\n%s", text, error.text);
        }
    }
    return player;
}

static void assert_passes(const char *text)
{
    struct scenario *scenario;
    struct player *player = play(&scenario, text);

    player_destroy(player);
    scenario_free(scenario);
}

/* ---- Initial state ------------------------------------------------------- */

/* The `given` command sets a server's initial log. The web UI uses it to copy
 * the log of a real server, so its escapes must be able to express any byte. */
TEST(initial_log_of_a_scenario_can_contain_arbitrary_bytes)
{
    static const char *const entries[] = {
        "put x=1.1",
        "put x=47",
        "no-op",
        "configuration S1,S2",
        "put a\\x20b=c, d;e=\\x5cx41:",
        "put \\xc3\\xa9=\\x00 \\x5cxg1",
        "put y=",
    };
    struct scenario *scenario;
    struct player *player =
        play(&scenario, "servers 2\n"
                        "given S1 log=1,1:x=47,2:no-op,2:members,"
                        "3:a\\x20b=c\\x2c\\x20d\\x3be=\\x5cx41:,"
                        "3:\u00e9=\\x00\\x20\\xg1,3:y= term=4 vote=S2\n"
                        "given S2 log=1,1:x=47\n"
                        "tick\nexpect S1.log=1,1,2,2,3,3,3 S1.vote=S2\n");

    for (size_t i = 0; i < T_COUNT(entries); i++) {
        char found[100] = "";
        FILE *out = fmemopen(found, sizeof(found), "w");

        sim_print_entry(
            out,
            sim_disk_entry(&player_cluster(player)->servers[0].disk, i + 1));
        fclose(out);
        assert_string_equal(found, entries[i]);
    }
    player_destroy(player);
    scenario_free(scenario);
}

/* ---- Selecting messages -------------------------------------------------- */

/* Puts three AppendEntries in flight to each follower, with entries 1, 2 and
 * 3. */
#define THREE_APPENDS                                                        \
    "servers 3\noptions paper max_batch_entries=1 max_in_flight_entries=9\n" \
    "elect S1\nput S1 x=1\nput S1 x=2\nput S1 x=3\n"                         \
    "expect S1.in_flight=6\n"

TEST(deliver_command_can_select_the_nth_matching_message)
{
    assert_passes(THREE_APPENDS "deliver S1>S2 nth=1\nexpect S2.log=1\n"
                                "deliver S1>S2 append nth=2\nexpect S2.log=1\n"
                                "deliver S1>S2 nth=1\nexpect S2.log=1,1\n");
    assert_passes(THREE_APPENDS "deliver S1>S2 append nth=3\nexpect S2.log=\n"
                                "deliver S1>S2 2\nexpect S2.log=1,1\n");
}

TEST(drop_command_drops_either_all_matching_messages_or_only_the_nth)
{
    assert_passes(THREE_APPENDS
                  "drop S1>S2 append nth=2\nexpect S1.in_flight=5\n"
                  "deliver S1>S2 2\nexpect S2.log=1\n");
    assert_passes(THREE_APPENDS "drop S1>S2\nexpect S1.in_flight=3\n");
}

TEST(dup_command_can_select_the_nth_matching_message)
{
    assert_passes(THREE_APPENDS "dup S1>S2 nth=3\nexpect S1.in_flight=7\n"
                                "deliver S1>S2 2\nexpect S2.log=1,1\n"
                                "deliver S1>S2\nexpect S2.log=1,1,1\n"
                                "drop S2>S1\n"
                                "deliver S1>S2\nexpect S2.in_flight=1\n");
}

/* ---- Writes -------------------------------------------------------------- */

TEST(put_command_accepts_a_key_that_looks_like_a_client_session_id)
{
    assert_passes(
        "servers 1\nelect S1\nput S1 a=1 7:1=2 f:begin=3\n"
        "expect S1.key[a]=1 S1.key[7:1]=2 S1.key[f:begin]=3\n"
        "put S1 f:begin f:1 a=4\nput S1 f:1 a=5\nexpect S1.key[a]=4\n");
}

/* ---- Options ------------------------------------------------------------- */

TEST(options_command_sets_the_raft_options_and_timeouts_of_the_cluster)
{
    struct scenario *scenario;
    struct player *player =
        play(&scenario,
             "options paper pre_vote=on stickiness=on check_quorum=on no_op=on "
             "fast_backtracking=on lease=on max_in_flight_entries=1 "
             "max_in_flight_bytes=2 max_batch_entries=3 max_batch_bytes=4 "
             "max_uncommitted_bytes=5 max_apply_entries=6 "
             "max_promise_ticks=10 seed=7 "
             "election=8..9 heartbeat=2 config=log founder=S2\n"
             "servers 3\n");
    const struct cluster *cluster = player_cluster(player);
    const struct cluster_settings *s = &cluster->settings;

    assert_true(s->options.pre_vote && s->options.stickiness &&
                s->options.check_quorum && s->options.no_op &&
                s->options.fast_backtracking && s->options.lease);
    t_u64_eq(s->options.max_in_flight_entries, 1);
    t_u64_eq(s->options.max_in_flight_bytes, 2);
    t_u64_eq(s->options.max_batch_entries, 3);
    t_u64_eq(s->options.max_batch_bytes, 4);
    t_u64_eq(s->options.max_uncommitted_bytes, 5);
    t_u64_eq(s->options.max_apply_entries, 6);
    t_u64_eq(s->options.max_promise_ticks, 10);
    t_u64_eq(s->seed, 7);
    t_u64_eq(s->election_ticks_min, 8);
    t_u64_eq(s->election_ticks_max, 9);
    t_u64_eq(s->heartbeat_ticks, 2);
    assert_true(s->config_in_log);
    t_u64_eq(cluster->servers[0].disk.log_count, 0);
    t_u64_eq(cluster->servers[1].disk.log_count, 1);
    t_u64_eq(cluster->servers[2].disk.log_count, 0);
    player_destroy(player);
    scenario_free(scenario);
}

/* S2 gets its election timeout from the `options` line, and S3 from a `restart`
 * line. Both servers must keep these timeouts when they restart again. */
TEST(server_can_have_its_own_election_timeout)
{
    struct scenario *scenario;
    struct player *player =
        play(&scenario, "options paper election=8..9 S2.election=30..40\n"
                        "servers 3\n"
                        "crash S3\nrestart S3 election=50..60\n"
                        "crash S1..S3\nrestart S1..S3\n");
    const struct cluster *cluster = player_cluster(player);
    static const uint32_t min_ticks[] = {8, 30, 50};
    struct raft_status status;

    for (size_t i = 0; i < T_COUNT(min_ticks); i++) {
        cluster_status(cluster, i, &status);
        t_u64_eq(cluster_timeouts_of(&cluster->settings, i).min, min_ticks[i]);
        assert_in_range(status.election_ticks_left, min_ticks[i],
                        min_ticks[i] + 10);
    }
    player_destroy(player);
    scenario_free(scenario);
}

TEST(last_options_command_overrides_all_earlier_options)
{
    assert_passes("servers 2\noptions default seed=9 config=outside\n"
                  "options paper\nexpect S1.log=\n");
    assert_passes("servers 2\noptions paper config=log\n"
                  "expect S1..S2.log=1\n");
    assert_passes("servers 2\noptions default config=outside\n"
                  "expect S1..S2.log=\n");
}

TEST(scenario_can_bootstrap_the_cluster_from_a_single_server)
{
    assert_passes("servers 3\noptions default founder=S2\n"
                  "expect S1.log= S2.log=1 S3.log=\n"
                  "until S2.role=leader\nput S2 x=1\nuntil S1..S3.key[x]=1\n");
}

/* ---- Time ---------------------------------------------------------------- */

static void assert_failover_passes(int seed, const char *events)
{
    char text[200];

    snprintf(text, sizeof(text),
             "servers 3\noptions default seed=%d\nelect S1\n%s\n", seed,
             events);
    assert_passes(text);
}

/* With some seeds, S3 times out too, and S2 needs its vote. */
TEST(elect_command_wins_without_the_old_leaders_vote)
{
    for (int seed = 1; seed <= 40; seed++) {
        assert_failover_passes(seed, "elect S2\nexpect S2.term=3");
        assert_failover_passes(seed, "cut S1\nelect S2\nexpect S2.term=3");
        assert_failover_passes(seed, "hold S1>S2\nelect S2 term=3");
    }
}

TEST(elect_command_can_reach_a_later_term_through_a_split_vote)
{
    assert_failover_passes(2, "cut S1\nelect S2 term=4");
}

TEST(tick_and_run_commands_respect_each_servers_clock_rate)
{
    assert_passes("servers 3\noptions paper election=100..100\n"
                  "clock S1 90\nclock S2 200\ncut S1; cut S2\n"
                  "tick 49\nexpect S1..S3.term=0\n"
                  "tick\nexpect S1.term=0 S2.term=1 S3.term=0\n"
                  "clock S2 1; run 50\nexpect S1.term=0 S3.term=1\n"
                  "tick S1 11\nexpect S1.term=0\n" /* S1's clock is at 99.9 */
                  "tick S1\nexpect S1.term=1\n");
}

/* `at-once` imitates a server that was paused. A leader then sends one round of
 * heartbeats, instead of one round for each interval that it missed. */
TEST(tick_command_can_advance_a_clock_by_many_ticks_in_one_step)
{
    assert_passes("servers 3\nelect S1\ntick S1 9 at-once\n"
                  "expect S1.in_flight=2\n");
    assert_passes("servers 3\noptions paper max_in_flight_entries=9\nelect S1\n"
                  "tick S1 9\nexpect S1.in_flight=6\n");
    assert_passes("servers 3\noptions paper election=100..100\nclock S1 50\n"
                  "tick S1 199 at-once\nexpect S1.term=0\n"
                  "tick S1 1 at-once\nexpect S1.term=1\n");
}

TEST(slow_disk_completes_a_write_after_the_configured_number_of_ticks)
{
    assert_passes("servers 3\nelect S1\ndisk S2 slow=5\n"
                  "put S1 x=1\ndeliver S1>S2\nexpect S2.log=1 S2.durable=0\n"
                  "tick S2 4\nexpect S2.durable=0 S2.in_flight=0\n"
                  "tick S2\nexpect S2.durable=1 S2.in_flight=1\n"
                  "put S1 x=2; deliver S2>S1; deliver S1>S2\n"
                  "expect S2.last=2 S2.durable=1\n"
                  "disk S2 at-once\nexpect S2.durable=2\n");
}

/* ---- State machines and disks -------------------------------------------- */

/* Leaves S1 with four entries committed and one applied. Each `apply` applies
 * one more. */
#define FOUR_COMMITTED                                                  \
    "servers 3\noptions paper max_apply_entries=1\ngiven * log=1,1,1\n" \
    "machine S1 by-hand\nelect S1\nput S1 x=1\ndeliver S1>S2\n"         \
    "deliver S2>S1\nexpect S1.commit=4 S1.applied=1\n"

TEST(apply_command_applies_one_batch_of_committed_entries)
{
    assert_passes(
        FOUR_COMMITTED
        "apply S1\nexpect S1.applied=2\napply S1\nexpect S1.applied=3\n"
        "apply S1\nexpect S1.applied=4 S1.key[x]=1\n");
    assert_passes(FOUR_COMMITTED "machine * at-once\nexpect S1.applied=4\n");
}

/* Leaves S2 with two pending disk writes: a truncation from entry 2, and an
 * append of entries 2 to 5. */
#define TAIL_IS_REPLACED                                            \
    "servers 3\ngiven S1,S3 log=1,5,5,5\ngiven S2 log=1,2 term=2\n" \
    "disk S2 by-hand\nelect S1 votes=S3\nput S1 x=1\nheal\n"        \
    "run 3\nexpect S2.log=1,2\npersist S2\nrun 3\n"                 \
    "expect S2.log=1,5,5,5,6 S2.durable=1\n"

TEST(crash_command_can_select_which_pending_disk_writes_survive)
{
    static const struct {
        const char *torn;
        const char *expect;
    } cases[] = {{"", "1,2"},
                 {"torn=0,0,0", "1,2"},
                 {"torn=1,0,0", "1"},
                 {"torn=1,3,0", "1,5,5,5"},
                 {"torn=1,99,0", "1,5,5,5,6"},
                 {"torn=2,0,0", "1,5,5,5,6"},
                 {"torn=99,99,99", "1,5,5,5,6"},
                 {"torn", "1,5,5"}};

    for (size_t i = 0; i < T_COUNT(cases); i++) {
        char text[600];

        snprintf(text, sizeof(text),
                 TAIL_IS_REPLACED "crash S2 %s\nrestart S2\nexpect S2.log=%s\n",
                 cases[i].torn, cases[i].expect);
        assert_passes(text);
    }
}

/* S2 has two pending disk writes: a log entry, and then its new term and vote.
 * A crash may keep either of them without the other. */
TEST(simulated_crash_can_keep_the_vote_but_lose_an_earlier_log_entry)
{
#define TWO_WRITES                                                      \
    "servers 3\nelect S1\ndisk S2 by-hand\nput S1 x=1\ndeliver S1>S2\n" \
    "timeout S2\nexpect S2.log=1 S2.term=2\n"

    assert_passes(TWO_WRITES "crash S2 torn=0,0,1\nrestart S2\n"
                             "expect S2.log= S2.term=2 S2.vote=S2\n");
    assert_passes(TWO_WRITES "crash S2 torn=0,1,0\nrestart S2\n"
                             "expect S2.log=1 S2.term=1 S2.vote=S1\n");
    assert_passes(TWO_WRITES
                  "crash S2\nrestart S2\nexpect S2.log= S2.term=1\n");
}
