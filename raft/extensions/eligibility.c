/* SPDX-License-Identifier: MIT
 *
 * eligibility.c - the cases in which a server must not start an election.
 *
 * In Figure 2, every election timeout starts an election. Here, a server
 * ignores the timeout in three cases:
 *
 * 1. It is not a voter.
 * 2. It has just restarted. Before the restart, it may have promised a leader
 *    not to vote for a while (check_quorum.c).
 * 3. PreVote is on, and the server is still writing its vote to disk. A new
 *    election would abort the one that is waiting for this vote. */
#include "raft/internal.h"

static bool is_eligible(const struct raft *r)
{
    if (r->hold_ticks_left > 0) {
        /* We have just restarted. Before that, we may have promised a leader
         * not to vote for a while, even for ourselves (check_quorum.c). */
        return false;
    }
    if (raft_vote_is_being_persisted(r)) {
        /* Our vote counts only once it is on disk, and may then decide the
         * current election. Starting a new election would abort that one. */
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
