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
    /* The address matches, but the connection was opened for a different server
     * id. A loose match allows that if one of the two ids was left unspecified.
     * It also allows it if the server that actually answered is the one we now
     * want. */
    return !exactly &&
           (sought == RAFT_NO_SERVER || target->server_id == RAFT_NO_SERVER ||
            (peer->hello_known && peer->hello.server_id == target->server_id));
}

/* Finds a connection in old[] that can be reused to reach `target`. Removes it
 * from old[] and returns it, or returns NULL if there is none. */
static struct net_peer *take_matching_peer(struct net_peer *old[], size_t count,
                                           const struct net_target *target)
{
    /* Prefer a connection that matches both the target's address and its server
     * id. Only if there is none, make a second pass that is less strict about
     * the id. */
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

        /* A target with a server id is a duplicate if an earlier target has the
         * same id. A target without an id is a duplicate if another target will
         * be dialed at the same address. */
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
        net_peer_fail(
            net, peer,
            "a server with a different id is now expected at this address");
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
                "not connecting to some peers count=%zu reason=\"these peers "
                "exceed the limit on connections\"",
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
        /* Make the next attempt use the peer's configured address. If we
         * remembered earlier failures, dial.c might try a different address
         * instead. */
        peer->last_failure_ms = 0;
        peer->backoff_ms = 0;
        if (peer->state == NET_PEER_WAITING) {
            peer->retry_ms = net->now_ms;
        }
        return true;
    }
    return false;
}
