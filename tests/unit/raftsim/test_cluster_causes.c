/* SPDX-License-Identifier: MIT
 *
 * test_cluster_causes.c - tests the checks of the quorums behind reads and
 * membership changes. A scenario cannot make a correct core break those rules
 * and still be checked, so these tests corrupt S1's state between two lines.
 */
#include <stdio.h>

#include "cmd/raftsim/scenario/player.h"
#include "raft/internal.h"
#include "tests/t.h"
#include "tests/unit/raftsim/text_pattern.h"

/* Makes the leader believe that everybody has confirmed all its reads. */
static void confirm_reads(struct raft *r)
{
    for (size_t slot = 0; slot < RAFT_MAX_SLOTS; slot++) {
        r->peer[slot].acked_round = UINT64_MAX;
    }
}

static void skip_joint_commit(struct raft *r)
{
    r->settings.options.without =
        (struct raft_without){.rule = MB_6 + 1, .holds = true};
}

/* Elects S1 in a cluster of S1 to S3, plays `lines`, calls `corrupt`, and lets
 * a tick pass on S1. The failure must match `expected`, or be absent if that is
 * NULL. */
static void check(const char *options, const char *lines,
                  void (*corrupt)(struct raft *r), const char *expected)
{
    char text[512];
    struct scenario_error error = {0};

    snprintf(text, sizeof(text),
             "servers 5\noptions paper members=3 %s\n"
             "elect S1 ; put S1 x=1 ; run 3\n%s\ntick S1\n",
             options, lines);
    struct scenario *scenario = scenario_parse("test", text, &error);

    assert_non_null(scenario);
    struct player *player = player_create(scenario);

    for (size_t i = 1; i < scenario->event_count; i++) {
        player_step(player, &error);
        assert_string_equal(error.text, "");
    }
    corrupt(
        (struct raft *)raft_node_core(player_cluster(player)->servers[0].node));
    player_step(player, &error);
    assert_text_matches(error.text, expected == NULL ? "" : expected);
    assert_int_equal(raft_node_core(player_cluster(player)->servers[0].node)
                         ->pending_read_count,
                     0);
    player_destroy(player);
    scenario_free(scenario);
}

static const char early_read[] = "...Sec8:CL.4: S1 served a read without...";

TEST(sec8_cl4_checker_reports_a_read_that_no_quorum_has_confirmed)
{
    check("", "get S1 x", confirm_reads, early_read);
}

TEST(sec8_cl4_checker_counts_only_messages_that_were_sent_after_the_read)
{
    check("", "tick S1 3 ; get S1 x ; deliver S1>S2 ; deliver S2>S1",
          confirm_reads, NULL);
    check("",
          "tick S1 3 ; deliver S1>S2 ; get S1 x ; dup S2>S1 ; deliver S2>S1 2",
          confirm_reads, early_read);
}

TEST(sec8_cl4_checker_does_not_count_a_learner)
{
    check("catch_up_rounds=3", "cut S1,S4 ; change S1 S1..S5 ; get S1 x ; run",
          confirm_reads, early_read);
}

TEST(sec8_cl4_checker_needs_both_majorities_in_joint_consensus)
{
    check("", "cut S1,S4 ; change S1 S1,S4 ; get S1 x ; run", confirm_reads,
          early_read);
    check("", "cut S1,S2 ; change S1 S1,S4 ; get S1 x ; run", confirm_reads,
          early_read);
}

TEST(sec8_cl4_checker_does_not_count_a_leader_outside_c_new)
{
    check("",
          "change S1 S2 ; deliver S1>S2 ; deliver S2>S1 ; expect S1.members=S2 "
          "; get S1 x",
          confirm_reads, early_read);
}

TEST(sec8_cl4_checker_accepts_the_configuration_in_which_the_read_arrived)
{
    check("", "cut S1,S2 ; get S1 x ; change S1 S1,S4 ; run", confirm_reads,
          NULL);
}

TEST(sec8_cl4_checker_leaves_lease_reads_alone)
{
    check("", "get S1 x lease", confirm_reads, NULL);
}

TEST(sec8_checker_reports_a_stale_read_rather_than_its_cause)
{
    check("", "cut S1 ; get S1 x ; elect S2 ; put S2 x=2 ; run ; get S1 x",
          confirm_reads, "...Sec8: S1 served a stale read...");
}

TEST(sec6_mb6_checker_reports_a_c_new_before_c_old_new_is_committed)
{
    check("", "change S1 S1,S2", skip_joint_commit,
          "...Sec6:MB.6: S1 appended C_new before...");
}

TEST(checker_does_not_check_a_rule_that_the_scenario_has_disabled)
{
    check("without=CL_4", "get S1 x", confirm_reads, NULL);
    check("without=MB_6", "change S1 S1,S2", skip_joint_commit, NULL);
}
