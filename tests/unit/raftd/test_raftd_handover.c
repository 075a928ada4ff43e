/* SPDX-License-Identifier: MIT
 *
 * test_raftd_handover.c - tests when a leader with an unusable certificate
 * hands over. The tests are in C because they simulate the passing of time. */
#include "cmd/raftd/handover.h"
#include "tests/t.h"

enum { STEP_MS = 100, AN_HOUR_MS = 3600 * 1000 };

static const struct handover_input bad_leader = {
    .now_ms = 1, .is_unusable = true, .is_leader = true, .has_offer = true};

/* Lets up to `ms` pass. Stops at the first transfer, and then returns true. */
static bool run(struct handover *handover, struct handover_input *in,
                uint64_t ms)
{
    for (; ms > 0; ms -= STEP_MS) {
        in->now_ms += STEP_MS;
        if (handover_step(handover, in)) {
            return true;
        }
    }
    return false;
}

TEST(leader_stays_if_its_certificate_is_usable_or_nobody_offers_to_lead)
{
    struct handover handover = {0};
    struct handover_input in = bad_leader;

    in.is_unusable = false;
    assert_false(run(&handover, &in, AN_HOUR_MS));
    assert_false(handover_has_alternative(&handover, in.now_ms));
    in.is_unusable = true;
    in.has_offer = false;
    assert_false(run(&handover, &in, AN_HOUR_MS));
    assert_false(handover_has_alternative(&handover, in.now_ms));
}

TEST(new_leader_waits_before_it_hands_over)
{
    struct handover handover = {0};
    struct handover_input in = bad_leader;

    in.is_leader = false;
    assert_false(run(&handover, &in, AN_HOUR_MS));
    in.is_leader = true;
    assert_false(run(&handover, &in, HANDOVER_GRACE_MS));
    assert_true(run(&handover, &in, STEP_MS));
}

TEST(failed_transfers_are_repeated_with_growing_pauses)
{
    static const uint64_t pauses_s[] = {3, 6, 12, 24, 48, 60, 60};
    struct handover handover = {0};
    struct handover_input in = bad_leader;

    assert_true(run(&handover, &in, AN_HOUR_MS));
    for (size_t i = 0; i < T_COUNT(pauses_s); i++) {
        const uint64_t before_ms = in.now_ms;

        assert_true(run(&handover, &in, AN_HOUR_MS));
        t_u64_eq(in.now_ms - before_ms, 1000 * pauses_s[i]);
    }
}

TEST(alternative_outlasts_an_election_but_not_a_renewal)
{
    struct handover handover = {0};
    struct handover_input in = bad_leader;

    assert_true(run(&handover, &in, AN_HOUR_MS));
    in.has_offer = false;
    (void)run(&handover, &in, 1000);
    assert_true(handover_has_alternative(&handover, in.now_ms));
    assert_false(
        handover_has_alternative(&handover, in.now_ms + HANDOVER_GRACE_MS));
    in.is_unusable = false;
    (void)run(&handover, &in, STEP_MS);
    assert_false(handover_has_alternative(&handover, in.now_ms));
}

/* ---- A cluster ----------------------------------------------------------- */

enum { SERVERS = 5, EXPIRY_MS = 10000, MAX_LAG_MS = 1200 };

static uint64_t draw(uint64_t *seed, uint64_t count)
{
    *seed = *seed * 6364136223846793005u + 1442695040888963407u;
    return (*seed >> 33) % count;
}

/* Server i notices at bad_from_ms[i] that its certificate
 * has expired. Returns the number of transfers, and updates *leader. */
static unsigned run_cluster(const uint64_t bad_from_ms[SERVERS], size_t *leader)
{
    struct handover handovers[SERVERS] = {0};
    unsigned transfers = 0;

    for (uint64_t now_ms = 1; now_ms < 200000; now_ms += STEP_MS) {
        for (size_t i = 0; i < SERVERS; i++) {
            struct handover_input in = {.now_ms = now_ms,
                                        .is_unusable = now_ms >= bad_from_ms[i],
                                        .is_leader = i == *leader};
            size_t successor = i;

            for (size_t other = 0; other < SERVERS; other++) {
                if (other != i && now_ms < bad_from_ms[other]) {
                    in.has_offer = true;
                    successor = other;
                }
            }
            if (handover_step(&handovers[i], &in)) {
                *leader = successor;
                transfers++;
            }
        }
    }
    return transfers;
}

TEST(certificates_that_expire_together_move_leadership_once_or_not_at_all)
{
    for (uint64_t round = 0; round < 200; round++) {
        uint64_t seed = round, bad_from_ms[SERVERS];
        bool any_is_good = false;

        for (size_t i = 0; i < SERVERS; i++) {
            const bool is_good = draw(&seed, 4) == 0;

            bad_from_ms[i] =
                is_good ? UINT64_MAX : EXPIRY_MS + draw(&seed, MAX_LAG_MS);
            any_is_good = any_is_good || is_good;
        }
        size_t leader = (size_t)draw(&seed, SERVERS);
        const bool must_move = any_is_good && bad_from_ms[leader] != UINT64_MAX;

        t_u64_eq(run_cluster(bad_from_ms, &leader), must_move);
        assert_int_equal(bad_from_ms[leader] == UINT64_MAX, any_is_good);
    }
}
