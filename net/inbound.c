/* SPDX-License-Identifier: MIT
 *
 * inbound.c - accepts connections from other servers, and enforces what they
 * may send before and after their HELLO.
 *
 * Anyone can connect to this port, so connections without an accepted HELLO are
 * limited in number, memory and lifetime. Cluster ids are not secret: checking
 * them protects against misconfiguration, not against attackers. */
#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "net/internal.h"

enum { MAX_ACCEPTS_PER_POLL = 16, ACCEPT_PAUSE_MS = 100 };

static struct net_connection *
oldest_non_member(const struct net *net, bool unidentified_only, size_t *count)
{
    struct net_connection *found = NULL;

    *count = 0;
    for (size_t i = 0; i < net->inbound_count; i++) {
        struct net_connection *const connection = net->inbound[i];

        if (connection->fd < 0 ||
            (unidentified_only ? !net_is_unidentified(connection)
                               : net_is_member(net, connection))) {
            continue;
        }
        ++*count;
        if (found == NULL || connection->opened_ms < found->opened_ms) {
            found = connection;
        }
    }
    return found;
}

/* Limits the number of inbound connections. If there are too many in total, or
 * too many from non-members, closes the oldest connection from a non-member. */
static void evict_if_needed(struct net *net)
{
    const bool is_full = net->inbound_count == NET_MAX_INBOUND;
    /* Until we join a cluster, even our future peers are non-members. To
     * protect them, connections whose HELLO we accepted then do not count
     * toward the non-member limit, and are closed last. */
    const bool has_no_cluster = net->self.cluster_id == 0;
    size_t count;
    struct net_connection *victim =
        oldest_non_member(net, has_no_cluster, &count);

    if (count < NET_MAX_UNIDENTIFIED && !is_full) {
        return;
    }
    if (victim == NULL && has_no_cluster) {
        victim = oldest_non_member(net, false, &count);
    }
    if (victim != NULL) {
        net_connection_close(victim);
        net_log_rejection(net, victim->from,
                          "too many connections from non-members");
        net_sweep_inbound(net);
    }
}

static void add_inbound(struct net *net, int fd,
                        const struct net_address *address)
{
    char from[NET_ADDRESS_TEXT];

    evict_if_needed(net);
    struct net_connection *const connection =
        net->inbound_count < NET_MAX_INBOUND ? calloc(1, sizeof *connection)
                                             : NULL;
    if (connection == NULL) {
        close(fd);
        net_log_rejection(net, net_address_text(address, from),
                          "too many connections");
        return;
    }
    connection->fd = -1;
    net_connection_open(net, connection, fd);
    net_address_text(address, connection->from);
    net->inbound[net->inbound_count++] = connection;
}

/* Accepts new connections, and may free old ones to make room. Do not call it
 * from a net_events callback, whose own connection could be freed while in
 * use. */
void net_accept(struct net *net)
{
    for (int i = 0; i < MAX_ACCEPTS_PER_POLL; i++) {
        struct net_address address;
        const int fd = net_accept_from(net->listen_fd, &address,
                                       NET_IDLE_TIMEOUT * net->heartbeat_ms);
        if (fd >= 0) {
            add_inbound(net, fd, &address);
            continue;
        }
        if (errno == EMFILE || errno == ENFILE || errno == ENOBUFS ||
            errno == ENOMEM) {
            /* We are out of file descriptors or memory. The pending connection
             * keeps the listening socket readable, so the event loop would
             * spin. Stop accepting for a while. */
            net->accept_retry_ms = net->now_ms + ACCEPT_PAUSE_MS;
            net_log_rejection(net, "?", net_error_text(net, errno));
        }
        if (errno != ECONNABORTED && errno != EINTR) {
            return;
        }
    }
}

static void handle_invite(struct net *net, struct net_connection *connection,
                          const struct frame_route *route)
{
    if (net->self.cluster_id != 0 || route->cluster_id == 0 ||
        route->cluster_id != connection->hello.cluster_id) {
        net->stats.frames_rejected++;
        return;
    }
    if (net->events.invited != NULL) {
        net->events.invited(net->events.self, &connection->hello);
    }
}

const char *net_inbound_on_frame(struct net *net,
                                 struct net_connection *connection,
                                 const struct frame *frame)
{
    if (net_buffer_count(&connection->tx) > NET_MAX_REPLY_BYTES) {
        return "the peer is not reading this server's replies";
    }
    if (frame->type == FRAME_HELLO) {
        return net_inbound_on_hello(net, connection, frame);
    }
    if (!connection->hello_received ||
        frame->route.from != connection->hello.server_id) {
        net->stats.frames_rejected++;
        return connection->hello_received
                   ? "a frame's sender id differs from the id in the handshake"
                   : "the first frame was not a HELLO handshake";
    }
    /* This frame asks us to leave our cluster and join the sender's, which a
     * newly started server may still do. Handle it now, because the next check
     * discards all traffic from other clusters. */
    if (frame->type == FRAME_SWITCH_CLUSTER) {
        return net_switch_on_request(net, connection, &frame->route);
    }
    if (connection->refused || frame->route.to != net->self.server_id) {
        net->stats.frames_rejected++;
        return NULL;
    }
    switch (frame->type) {
    case FRAME_PING:
        return net_connection_send_empty(net, connection, FRAME_PONG);
    case FRAME_INVITE:
        handle_invite(net, connection, &frame->route);
        return NULL;
    case FRAME_PONG:
    case FRAME_DECLINED:
        net->stats.frames_rejected++;
        return "unexpected frame";
    case FRAME_APPLIED:
        connection->applied = frame->applied;
        return NULL;
    case FRAME_FORWARDED:
        net_deliver_forwarded(net, connection, frame);
        return NULL;
    default:
        net_deliver_message(net, connection, frame);
        return NULL;
    }
}

void net_inbound_timers(struct net *net)
{
    const uint64_t heartbeat_ms = net->heartbeat_ms;

    for (size_t i = 0; i < net->inbound_count; i++) {
        struct net_connection *const connection = net->inbound[i];

        if (net_is_unidentified(connection) &&
            net->now_ms - connection->opened_ms >=
                NET_UNIDENTIFIED_TIMEOUT * heartbeat_ms) {
            net_inbound_fail(net, connection,
                             "timed out waiting for a valid HELLO frame");
        } else if (net->now_ms - connection->last_receive_ms >=
                   NET_IDLE_TIMEOUT * heartbeat_ms) {
            net_inbound_fail(net, connection, "silent");
        }
    }
}
