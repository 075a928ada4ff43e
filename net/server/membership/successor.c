/* SPDX-License-Identifier: MIT
 *
 * successor.c - chooses the next leader, and hands over to it. */
#include "net/server/membership/successor.h"

#include "net/server/server.h"

static bool can_take_over(const struct server *server, size_t slot)
{
    const struct server_status *status = &server->status;
    const raft_server_id id = status->config.members[slot].id;
    /* The last offer of a frozen server stands until its connection fails. */
    const bool has_replied = status->raft.ticks_silent[slot] * TICK_MS <
                             server->options->election_ms_min;

    return status->member_up[slot] && has_replied &&
           raft_config_will_vote(&status->config, id) &&
           net_offers_to_lead(server->net, id);
}

raft_server_id successor_choose(const struct server *server,
                                size_t earlier_attempts)
{
    const struct server_status *status = &server->status;
    raft_server_id offers[RAFT_MAX_SLOTS];
    size_t count = 0, best = 0;
    raft_index best_match = 0;

    for (size_t slot = 0; slot < status->config.member_count; slot++) {
        if (!can_take_over(server, slot)) {
            continue;
        }
        if (status->raft.match_index[slot] > best_match) {
            best_match = status->raft.match_index[slot];
            best = count;
        }
        offers[count++] = status->config.members[slot].id;
    }
    return count == 0 ? RAFT_NO_SERVER
                      : offers[(best + earlier_attempts) % count];
}

void successor_hand_over(struct server *server, size_t earlier_attempts,
                         const char *message)
{
    const raft_server_id to = successor_choose(server, earlier_attempts);
    struct log_line line;

    if (!server_check_step(server, raft_node_transfer(server->node, to))) {
        return;
    }
    /* The transfer ends our lease, under which other threads serve reads. They
     * must stop before another server becomes leader. */
    status_publish(server);
    log_begin(&line, LOG_INFO, message);
    if (to != RAFT_NO_SERVER) {
        log_id(&line, "to", to);
    }
    log_end(&line);
}
