/* SPDX-License-Identifier: MIT
 *
 * paper_mode.h - runs a server without PreVote, CheckQuorum and lease reads
 * (raftd --paper), so that it behaves as the paper describes.
 *
 * Unless server_options.paper is set, these functions change nothing, and
 * return false. Only the event loop thread may call them.
 */
#ifndef NET_SERVER_PAPER_MODE_H
#define NET_SERVER_PAPER_MODE_H

#include "raft/raft.h"

struct server;

/* Turns off the core's options that the mode does without. */
void paper_mode_adjust_options(const struct server *server,
                               struct raft_options *options);

/* Returns true if lease reads must be served by ReadIndex. */
bool paper_mode_forbids_lease(const struct server *server);

/* Returns true if this server leads, but has heard from no majority for an
 * election timeout. With CheckQuorum, it would have stepped down. */
bool paper_mode_leads_alone(const struct server *server);

/* Returns true if this message must not reach the core. */
bool paper_mode_ignores(const struct server *server,
                        const struct raft_message *message);

#endif
