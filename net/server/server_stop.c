/* SPDX-License-Identifier: MIT
 *
 * server_stop.c - clean shutdown: transfers leadership, completes outstanding
 * requests, and closes the log.
 */
#include "net/server/membership/successor.h"
#include "net/server/server.h"

/* Returns true until our leadership transfer has ended and a leader is known.
 * Shutdown waits for that, so that client writes still queued here can be
 * forwarded to the new leader. */
static bool is_transferring(const struct server *server)
{
    struct raft_status status;

    raft_node_status(server->node, &status);
    return status.role == RAFT_LEADER ? status.transferring
                                      : status.leader_id == RAFT_NO_SERVER;
}

static bool reaches_a_member(const struct server *server)
{
    const struct raft_config *config = raft_node_config(server->node);

    for (size_t slot = 0; slot < config->member_count; slot++) {
        if (net_is_connected_to(server->net, config->members[slot].id)) {
            return true;
        }
    }
    return false;
}

/* Transfers leadership, so that the cluster need not wait for an election
 * timeout. Gives up after STOP_TRANSFER_MS, and does not try if no other member
 * is connected. */
static int transfer_leadership(struct server *server)
{
    const uint64_t until = net_clock_ns() + STOP_TRANSFER_MS * NS_PER_MS;
    struct raft_status status;

    raft_node_status(server->node, &status);
    if (status.role != RAFT_LEADER || !reaches_a_member(server)) {
        return 0;
    }
    successor_hand_over(server, 0, "transferring leadership before shutdown");
    while (is_transferring(server) && net_clock_ns() < until) {
        const int code = server_poll(server);

        if (code != 0) {
            return code;
        }
    }
    return 0;
}

/* Waits up to STOP_DRAIN_MS for the writes in flight to succeed or fail. */
static int drain_writes(struct server *server)
{
    const uint64_t until = net_clock_ns() + STOP_DRAIN_MS * NS_PER_MS;

    while (server->pending.count + server->forwarded.count > 0 &&
           net_clock_ns() < until) {
        const int code = server_poll(server);

        if (code != 0) {
            return code;
        }
    }
    return 0;
}

static void complete_remaining_requests(struct server *server)
{
    struct pending_write write;

    route_failed_list(server, request_queue_take_all(server->request_queue),
                      REQUEST_STOPPING);
    writes_complete_all(server, REQUEST_STOPPING);
    reads_complete_all(server, REQUEST_STOPPING);
    while (pending_pop(&server->pending, &write)) {
        results_add(server, write.request, REQUEST_UNKNOWN, NULL);
    }
    forward_stop(server);
    results_deliver(server);
    /* Flush the network, so that the servers that forwarded requests to this
     * one receive the results. */
    net_flush(server->net);
    if (server->node != NULL) {
        changes_stop(server);
        leader_transfer_stop(server);
        snapshots_complete_requests(server, REQUEST_STOPPING, "");
        results_deliver_detailed(server);
    }
}

int server_stop(struct server *server)
{
    int code = 0;

    if (server->node != NULL) {
        code = transfer_leadership(server);
    }
    request_queue_stop(server->request_queue);
    if (code == 0) {
        code = drain_writes(server);
    }
    complete_remaining_requests(server);
    return code;
}

void server_close_wal(struct server *server)
{
    disk_damage_stop(server);
    storage_close_wal(server->storage);
    if (atomic_load(&server->disk_completion.failed) &&
        !storage_is_full(&server->disk_completion.error)) {
        server_disk_failed(&server->disk_completion.error);
    }
}

void server_close(struct server *server)
{
    disk_damage_stop(server);
    /* Stopping the snapshot thread can take a long time, because that thread
     * may be syncing a large snapshot to disk. */
    snapshots_close(server);
    fork_guard_remove(&server->fork_guard);
    storage_close(server->storage);
    raft_node_destroy(server->node);
    net_destroy(server->net);
    request_queue_destroy(server->request_queue);
    pending_free(&server->pending);
}
