/* SPDX-License-Identifier: MIT
 *
 * handover.c - decides when a leader with an unusable certificate transfers
 * leadership. */
#include "cmd/raftd/handover.h"

#include "raft/base/numbers.h"

static bool is_past_grace(uint64_t since_ms, uint64_t now_ms)
{
    return since_ms != 0 && now_ms - since_ms >= HANDOVER_GRACE_MS;
}

static void track(uint64_t *since_ms, bool holds, uint64_t now_ms)
{
    if (!holds) {
        *since_ms = 0;
    } else if (*since_ms == 0) {
        *since_ms = now_ms;
    }
}

bool handover_step(struct handover *handover, const struct handover_input *in)
{
    const uint64_t now_ms = in->now_ms;
    const uint64_t idle_ms = now_ms - handover->attempt_ms;

    track(&handover->unusable_since_ms, in->is_unusable, now_ms);
    /* A new leader waits too. Its predecessor may be shutting down, and its
     * last offer may still stand. */
    track(&handover->leader_since_ms, in->is_unusable && in->is_leader, now_ms);
    if (!is_past_grace(handover->unusable_since_ms, now_ms)) {
        handover->offer_seen_ms = 0;
        return false;
    }
    if (!in->has_offer) {
        return false;
    }
    handover->offer_seen_ms = now_ms;
    if (!is_past_grace(handover->leader_since_ms, now_ms) ||
        idle_ms < handover->pause_ms) {
        return false;
    }
    const bool is_retry = handover->attempt_count > 0 &&
                          idle_ms < 2 * (uint64_t)HANDOVER_MAX_PAUSE_MS;

    handover->pause_ms =
        is_retry ? raft_min(2 * handover->pause_ms, HANDOVER_MAX_PAUSE_MS)
                 : HANDOVER_GRACE_MS;
    handover->attempt_ms = now_ms;
    handover->attempt_count++;
    return true;
}

bool handover_has_alternative(const struct handover *handover, uint64_t now_ms)
{
    return handover->offer_seen_ms != 0 &&
           !is_past_grace(handover->offer_seen_ms, now_ms);
}
