/* SPDX-License-Identifier: MIT
 *
 * event_elections.h - the lines of --events about votes and changes of role.
 * event_file_step() calls these functions with a step's input and effects, and
 * with `now`, the core's status after that step. */
#ifndef RAFTD_EVENT_ELECTIONS_H
#define RAFTD_EVENT_ELECTIONS_H

#include "raft/raft.h"

struct raftd;

/* Reports the step's votes, and any change of role or leader. */
void event_say_election(struct raftd *raftd, const struct raft_input *in,
                        const struct raft_status *now,
                        const struct raft_effects *out);

/* Explains, once per outage, why PreVote starts no election. Call it for every
 * step. */
void event_say_no_majority(struct raftd *raftd, const struct raft_status *now,
                           const struct raft_effects *out);

#endif
