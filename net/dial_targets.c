/* SPDX-License-Identifier: MIT
 *
 * dial_targets.c - maintains the set of servers that we dial.
 *
 * When the set changes, connections that are still needed stay open, and the
 * others are closed. A closed connection is freed later, because net_poll() may
 * still be using its buffers. */
#include <string.h>

#include "net/internal.h"

/* Returns true if the outbound connection `peer` can be reused for `target`, a
 * server that we want to dial. The addresses must match. If `exactly` is true,
 * the server ids must match too. */
static bool is_peer_of(const struct net_peer *peer,
                       const struct net_target *target, bool exactly)
{
    const raft_server_id sought = peer->target.server_id;

    if (strcmp(peer->target.address, target->address) != 0 &&
        strcmp(peer->dialled, target->address) != 0) {
        return false;
    }
    if (sought == target->server_id) {
        return true;
    }
    /* The address matches, but we dialed it for a different server id. A loose
     * match allows that if either id is 0, meaning any server. It also allows
     * it if the last server to answer there had the target's id. */
    return !exactly &&
           (sought == RAFT_NO_SERVER || target->server_id == RAFT_NO_SERVER ||
            (peer->hello_known && peer->hello.server_id == target->server_id));
}

/* Finds a connection in old[] that can be reused to reach `target`. Removes it
 * from old[] and returns it, or returns NULL if there is none. */
static struct net_peer *take_matching_peer(struct net_peer *old[], size_t count,
                                           const struct net_target *target)
{
    /* Make two passes over the existing connections. The first requires the
     * same address and server id. The second also accepts a looser match of the
     * id, such as an id that is not known yet. */
    for (int exactly = 1; exactly >= 0; exactly--) {
        for (size_t i = 0; i < count; i++) {
            struct net_peer *const peer = old[i];

            if (peer != NULL && is_peer_of(peer, target, exactly != 0)) {
                old[i] = NULL;
                return peer;
            }
        }
    }
    return NULL;
}

/* Returns true if targets[i] should not be dialed, because it is this server,
 * has no address, or is a duplicate. */
static bool should_skip(const struct net *net, const struct net_target *targets,
                        size_t count, size_t i)
{
    const struct net_target *const target = &targets[i];

    if (target->server_id == net->self.server_id ||
        target->address[0] == '\0') {
        return true;
    }
    for (size_t j = 0; j < count; j++) {
        const bool same_id = targets[j].server_id == target->server_id;
        const bool same_address =
            strcmp(targets[j].address, target->address) == 0;

        /* Dial each server only once. Compare servers by id, or by address if
         * the id is unknown. Among duplicates, keep the first entry that has an
         * id, or else the first entry. */
        if (target->server_id == RAFT_NO_SERVER
                ? same_address && (!same_id || j < i)
                : same_id && j < i) {
            return true;
        }
    }
    return false;
}

static void retarget(struct net *net, struct net_peer *peer,
                     const struct net_target *target)
{
    const bool is_other = target->server_id != RAFT_NO_SERVER &&
                          peer->state == NET_PEER_OPEN &&
                          peer->hello.server_id != target->server_id;

    net_switch_retarget(net, peer, target);
    peer->target = *target;
    if (is_other) {
        net_peer_fail(net, peer,
                      "disconnected, because this address now belongs to a "
                      "member with a different server id");
    }
}

/* Replaces the list of servers that we dial with `targets`, in that order. A
 * server that was already in the list keeps its connection. */
void net_set_targets(struct net *net, const struct net_target *targets,
                     size_t count)
{
    const size_t old_count = net->peer_count;
    struct net_peer *old[NET_MAX_PEERS];

    if (count > NET_MAX_PEERS) {
        net_log(net,
                "not connecting to some peers count=%zu reason=\"there are "
                "more peers than this server can connect to\"",
                count - NET_MAX_PEERS);
        count = NET_MAX_PEERS;
    }
    memcpy(old, net->peers, sizeof old);
    net->peer_count = 0;
    for (size_t i = 0; i < count; i++) {
        if (should_skip(net, targets, count, i)) {
            continue;
        }
        struct net_peer *peer = take_matching_peer(old, old_count, &targets[i]);
        if (peer != NULL) {
            retarget(net, peer, &targets[i]);
        } else if ((peer = net_peer_create(net, &targets[i])) == NULL) {
            net_log(net,
                    "not connecting to peer addr=%s reason=\"out of memory\"",
                    targets[i].address);
            continue;
        }
        net->peers[net->peer_count++] = peer;
    }
    for (size_t i = 0; i < old_count; i++) {
        if (old[i] != NULL) {
            net_peer_drop(net, old[i]);
        }
    }
}

bool net_redial(struct net *net, raft_server_id server_id)
{
    for (size_t i = 0; i < net->peer_count; i++) {
        struct net_peer *const peer = net->peers[i];

        if (peer->target.server_id != server_id ||
            peer->state == NET_PEER_OPEN) {
            continue;
        }
        peer->awaiting_hello = true;
        /* Forget earlier failures, so that the next attempt uses the configured
         * address. After a failure, dial.c also tries other addresses. */
        peer->last_failure_ms = 0;
        peer->backoff_ms = 0;
        if (peer->state == NET_PEER_WAITING) {
            peer->retry_ms = net->now_ms;
        }
        return true;
    }
    return false;
}
