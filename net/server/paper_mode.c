/* SPDX-License-Identifier: MIT
 *
 * paper_mode.c - what raftd --paper changes in a server. */
#include "net/server/paper_mode.h"

#include "net/server/server.h"

void paper_mode_adjust_options(const struct server *server,
                               struct raft_options *options)
{
    /* `lease` stays on. Another leader's lease may depend on a promise from
     * before our restart, and send_window.c needs the lease's clock to resend
     * the lost chunks of a snapshot. */
    if (server->options->paper) {
        options->pre_vote = false;
        options->check_quorum = false;
    }
}

bool paper_mode_forbids_lease(const struct server *server)
{
    return server->options->paper;
}

/* Fills *status if it returns true. server->status would not do, because it may
 * be older than the configuration. */
static bool leads_in_paper_mode(const struct server *server,
                                struct raft_status *status)
{
    if (!server->options->paper || server->node == NULL) {
        return false;
    }
    raft_node_status(server->node, status);
    return status->role == RAFT_LEADER;
}

static bool hears_majority(const struct server *server,
                           const struct raft_status *status)
{
    bool heard[RAFT_MAX_SLOTS];

    for (size_t slot = 0; slot < RAFT_MAX_SLOTS; slot++) {
        heard[slot] = status->ticks_silent[slot] * TICK_MS <
                      server->options->election_ms_max;
    }
    return raft_has_quorum(raft_node_config(server->node), heard);
}

bool paper_mode_leads_alone(const struct server *server)
{
    struct raft_status status;

    return leads_in_paper_mode(server, &status) &&
           !hears_majority(server, &status);
}

/* A working leader must ignore a removed server's elections (section 6), which
 * the core does only with CheckQuorum. A leader without a majority must listen,
 * because a later leader may have added the candidate. */
bool paper_mode_ignores(const struct server *server,
                        const struct raft_message *message)
{
    struct raft_status status;

    return message->type == RAFT_REQUEST_VOTE &&
           leads_in_paper_mode(server, &status) &&
           hears_majority(server, &status) &&
           raft_config_slot(raft_node_config(server->node), message->from) < 0;
}
