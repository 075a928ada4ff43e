/* SPDX-License-Identifier: MIT
 *
 * vote_floor.c - how a server votes after its disk has lost log entries. (Not
 * in the paper, which assumes that stable storage never fails.)
 *
 * A voter protects the entries that it has acknowledged, by refusing any
 * candidate whose log is behind (section 5.4.1). A server that has lost entries
 * can no longer make that comparison. But it knows that it acknowledged them no
 * later than its term at the time of the loss, say 5. A log that ends in term 6
 * or later came from a leader of that term, and so has every entry that was
 * committed up to term 5 (Leader Completeness). Voting for a candidate with
 * such a log is still safe. Term 5 is the server's vote floor.
 *
 * Once a newer leader has refilled the server's log, that log ends above the
 * floor, and UP_1 refuses every candidate that the floor would. */
#include "raft/internal.h"

/* Leaving the term of the loss makes that term's leader step down. That leader
 * may still count entries that we no longer have, and none of its entries could
 * lift our log above the floor. */
void raft_restore_vote_floor(struct raft *r, raft_term vote_floor)
{
    r->vote_floor = vote_floor;
    if (vote_floor > 0 && r->current_term == vote_floor) {
        r->current_term++;
        r->voted_for = RAFT_NO_SERVER;
    }
}

bool raft_awaits_refill(const struct raft *r)
{
    return r->vote_floor > 0 && raft_log_last_term(&r->log) <= r->vote_floor;
}

bool raft_is_below_vote_floor(const struct raft *r, raft_term last_log_term,
                              struct raft_effects *out)
{
    return raft_awaits_refill(r) &&
           rule_if(out, VF_1, last_log_term <= r->vote_floor);
}
