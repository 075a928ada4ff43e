/* SPDX-License-Identifier: MIT
 *
 * test_quorums.c - tests the quorum calculation exhaustively, for every
 * configuration of five servers.
 */
#include "tests/unit/core/core_harness.h"

/* The reference implementation: returns the highest value that a majority of
 * C_old and, during joint consensus, a majority of C_new have reached. */
static uint64_t reference_quorum_value(const struct raft_config *config,
                                       const uint64_t values[])
{
    for (uint64_t value = 2; value > 0; value--) {
        size_t voters_of[2] = {0, 0};
        size_t reached[2] = {0, 0};

        for (size_t i = 0; i < config->member_count; i++) {
            const struct raft_member *m = &config->members[i];

            voters_of[0] += m->in_old ? 1 : 0;
            voters_of[1] += m->in_new ? 1 : 0;
            reached[0] += m->in_old && values[i] >= value ? 1 : 0;
            reached[1] += m->in_new && values[i] >= value ? 1 : 0;
        }
        if (2 * reached[0] > voters_of[0] &&
            (!config->is_joint || 2 * reached[1] > voters_of[1])) {
            return value;
        }
    }
    return 0;
}

static void check_quorum_value(const struct raft_config *config,
                               const uint64_t values[])
{
    const uint64_t actual = raft_quorum_value(config, values);
    const uint64_t expected = reference_quorum_value(config, values);

    if (actual == expected) {
        return;
    }
    report_given(
        phrase_of("the configuration %s", describe_config(config).text).text);
    for (size_t i = 0; i < config->member_count; i++) {
        report_event(
            phrase_of("matchIndex[S%zu] is %" PRIu64, i + 1, values[i]).text);
    }
    expect_u64("the highest index that a quorum has", actual, expected);
}

/* Tries every assignment of five servers to C_old and C_new, with every
 * combination of the match indexes 0, 1 and 2. The test was prompted by a bug
 * in Camunda's Raft (its issue 57387). */
TEST(sec6_mb5_joint_quorum_needs_majorities_of_both_c_old_and_c_new)
{
    for (uint32_t parts = 0; parts < 1u << 10; parts++) {
        struct raft_config config = voters(5);

        for (size_t i = 0; i < 5; i++) {
            config.members[i].in_old = ((parts >> (2 * i)) & 1) != 0;
            config.members[i].in_new = ((parts >> (2 * i)) & 2) != 0;
            config.is_joint = config.is_joint || config.members[i].in_new;
        }
        for (uint32_t reached = 0; reached < 3 * 3 * 3 * 3 * 3; reached++) {
            uint64_t values[RAFT_MAX_SLOTS] = {0};
            uint32_t left = reached;

            for (size_t i = 0; i < 5; i++, left /= 3) {
                values[i] = left % 3;
            }
            check_quorum_value(&config, values);
        }
    }
}
