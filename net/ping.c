/* SPDX-License-Identifier: MIT
 *
 * ping.c - detects dead peers. We send each peer a PING, and disconnect if the
 * peer then stays silent for too long. */
#include "net/internal.h"
#include "raft/base/numbers.h"

static uint64_t acked_bytes(const struct net_connection *connection)
{
    const uint64_t waiting = net_unacknowledged_bytes(connection->fd);

    return connection->sent_bytes - raft_min(waiting, connection->sent_bytes);
}

static void send_ping(struct net *net, struct net_peer *peer)
{
    struct net_connection *const connection = &peer->connection;
    const char *reason = net_connection_send_applied(net, connection);

    if (reason == NULL) {
        reason = net_connection_send_empty(net, connection, FRAME_PING);
    }
    if (reason != NULL) {
        net_peer_fail(net, peer, reason);
        return;
    }
    peer->ping_sent = true;
    /* Record where the PING ends in the output stream. Until TCP has delivered
     * that much, its progress extends our wait for the reply.
     *
     * The position is slightly too high if an earlier heartbeat is later
     * removed from the queue. That only extends the wait a little. */
    peer->ping_end = connection->sent_bytes + net_buffer_count(&connection->tx);
    peer->acked_bytes = acked_bytes(connection);
    peer->acked_ms = net->now_ms;
}

static void check_pong_timeout(struct net *net, struct net_peer *peer)
{
    const uint64_t acked = acked_bytes(&peer->connection);

    /* On a slow link, the PING can wait a long time behind earlier data. Until
     * it is delivered, count TCP acknowledgments as signs of life. After that
     * the peer must respond itself, because a kernel acknowledges data even if
     * the process hangs. */
    if (acked > peer->acked_bytes && peer->acked_bytes < peer->ping_end) {
        peer->acked_ms = net->now_ms;
    }
    peer->acked_bytes = acked;
    if (net->now_ms -
            raft_max(peer->acked_ms, peer->connection.last_receive_ms) >=
        NET_PONG_TIMEOUT * (uint64_t)net->heartbeat_ms) {
        net_peer_fail(net, peer, "the peer stopped responding");
    }
}

void net_ping(struct net *net, struct net_peer *peer)
{
    if (peer->ping_sent) {
        check_pong_timeout(net, peer);
    } else {
        send_ping(net, peer);
    }
    peer->ping_ms = net->now_ms + net->heartbeat_ms;
}
