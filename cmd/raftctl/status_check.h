/* SPDX-License-Identifier: MIT
 *
 * status_check.h - the additional tests of `raftctl status --check`. */
#ifndef RAFTCTL_STATUS_CHECK_H
#define RAFTCTL_STATUS_CHECK_H

#include "cmd/raftctl/ctl.h"

/* The entry that every member must store, and by when. The goal does not move
 * with later writes, so a member that is merely busy reaches it. */
struct progress_goal {
    raft_index index;
    uint64_t deadline_ns;
};

/* Returns the goal for a check that starts now. `cluster` is a response to GET
 * /cluster. */
struct progress_goal status_check_goal(const cJSON *cluster);

/* Waits until the member with this HTTP address and ID has reached the goal
 * and, if `must_forward` is true, has forwarded a request to the leader.
 * Returns NULL, or after the deadline a static description of its problem. */
const char *status_check_progress(const char *address, const char *id,
                                  const struct progress_goal *goal,
                                  bool must_forward);

/* Fails if a server in --server belongs to another cluster than the one in
 * c->json. Ignores those that do not respond, or have no cluster yet. */
int status_check_one_cluster(const struct ctl *c);

#endif
