/* SPDX-License-Identifier: MIT
 *
 * catch_up.c - decides when new servers have caught up with the leader's log
 * (dissertation 4.2.1).
 *
 * A new voter that is far behind, or is down, could delay commits. A new server
 * therefore first receives the log as a non-voting member (a learner).
 *
 * The leader replicates its log in rounds. Each round sends the entries that
 * the leader had when the round began. The learners have caught up once a round
 * takes less than an election timeout and all of them are responding. */
#include "raft/internal.h"

enum {
    /* The leader gives up on a new server that makes no progress for this many
     * election timeouts. The limit is high, because loading a snapshot can be
     * slow. */
    MAX_STALL_TIMEOUTS = 100,
    /* While a new server is not responding at all, each tick counts as this
     * many ticks without progress. The leader thus gives up sooner on a server
     * that is down. */
    SILENT_TICK_WEIGHT = 10
};

static void begin_round(struct raft *r)
{
    r->change.round_end = raft_log_last_index(&r->log);
    r->change.round_ticks = 0;
    r->change.round_count++;
}

void raft_begin_catch_up(struct raft *r)
{
    r->change.round_count = 0;
    begin_round(r);
}

/* Records how many bytes of our snapshot a follower has stored. The leader
 * gives up on a new server that makes no progress for too long. Resending the
 * same bytes is not progress, so only a new maximum resets that timer. */
void raft_record_snapshot_progress(struct raft *r, size_t slot,
                                   uint64_t bytes_stored)
{
    struct raft_peer *peer = &r->peer[slot];

    if (bytes_stored > peer->sending.farthest) {
        peer->sending.farthest = bytes_stored;
        peer->ticks_stalled = 0;
    }
}

static bool is_silent(const struct raft *r, size_t slot)
{
    return r->peer[slot].ticks_silent >= r->settings.election_ticks_max;
}

void raft_catch_up_tick(struct raft *r, uint32_t ticks)
{
    if (r->change.change_id == 0) {
        return;
    }
    r->change.round_ticks =
        raft_count_up(r->change.round_ticks, ticks, UINT32_MAX);
    for (size_t slot = 0; slot < r->config.member_count; slot++) {
        struct raft_peer *peer = &r->peer[slot];
        const uint64_t counted =
            (uint64_t)ticks * (is_silent(r, slot) ? SILENT_TICK_WEIGHT : 1);

        if (raft_config_is_learner(&r->config, slot)) {
            peer->ticks_stalled = raft_count_up(
                peer->ticks_stalled, (uint32_t)raft_min(counted, UINT32_MAX),
                UINT32_MAX);
        }
    }
}

enum raft_catch_up raft_catch_up(struct raft *r, struct raft_effects *out)
{
    const uint64_t max_stall_ticks =
        (uint64_t)MAX_STALL_TIMEOUTS * r->settings.election_ticks_max;
    bool behind = false;

    for (size_t slot = 0; slot < r->config.member_count; slot++) {
        struct raft_peer *peer = &r->peer[slot];

        if (!raft_config_is_learner(&r->config, slot)) {
            continue;
        }
        if (r->match_index[slot] >= r->change.round_end &&
            !is_silent(r, slot)) {
            /* This new server has all the entries that it needs for now. Reset
             * its timer, so that we do not give up on it while slower servers
             * catch up. */
            peer->ticks_stalled = 0;
            continue;
        }
        behind = true;
        if (peer->ticks_stalled >= max_stall_ticks) {
            return RAFT_GIVEN_UP;
        }
    }
    if (behind) {
        return RAFT_CATCHING_UP;
    }
    if (rule_if(out, MB_4,
                r->change.round_ticks < r->settings.election_ticks_min)) {
        return RAFT_CAUGHT_UP;
    }
    if (r->change.round_count >= r->settings.options.catch_up_rounds) {
        return RAFT_GIVEN_UP;
    }
    begin_round(r);
    return RAFT_CATCHING_UP;
}
