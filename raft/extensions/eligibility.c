/* SPDX-License-Identifier: MIT
 *
 * eligibility.c - the cases in which a server must not start an election.
 *
 * In Figure 2, every election timeout starts an election. Here, a server
 * ignores the timeout if it is not a voter. It may also do so just after a
 * restart, or while saving a vote to disk. */
#include "raft/internal.h"

static bool is_eligible(const struct raft *r)
{
    if (r->hold_ticks_left > 0) {
        /* We have just restarted, so do not start an election yet. A leader may
         * still be relying on us not to replace it (check_quorum.c). */
        return false;
    }
    if (raft_vote_is_being_persisted(r)) {
        /* Our vote is still being written to disk. Do not start a new election,
         * because that vote may yet decide the current one. */
        return false;
    }
    return raft_may_campaign(r);
}

void raft_postpone_election_if_ineligible(struct raft *r,
                                          struct raft_effects *out)
{
    if (r->election_ticks_left == 0 && !is_eligible(r)) {
        /* The election timeout elapsed without a message from the leader, so
         * forget that leader. */
        r->leader_id = RAFT_NO_SERVER;
        raft_reset_election_timer(r, out);
    }
}
