/* SPDX-License-Identifier: MIT
 *
 * reads.c - submits waiting reads to the Raft core as one group. One leadership
 * check then serves them all. */
#include "net/server/reads.h"

#include "net/server/server.h"

enum {
    IDLE_BROADCAST_NS = 1000000,
    /* The leader delays reads to form a batch only if it expects at least this
     * many, judging by the previous batch. For fewer reads, an extra round of
     * heartbeats costs less than the delay. */
    FEW_READS = 8
};

void reads_add(struct reads *reads, struct request *request)
{
    struct request **list =
        request_params_of(request)->type == REQUEST_READ_LEASE
            ? &reads->lease
            : &reads->consistent;

    request_set_next(request, *list);
    *list = request;
}

static struct read_group *group_of(struct reads *reads, uint64_t id)
{
    for (size_t i = 0; i < RAFT_MAX_READS; i++) {
        if (reads->groups[i].id == id) {
            return &reads->groups[i];
        }
    }
    return NULL;
}

/* Marks a group of reads as finished, so that its table entry can be reused,
 * and returns its list of requests. */
static struct request *end_group(struct reads *reads, struct read_group *group)
{
    struct request *requests = group->requests;

    reads->rounds -= group->began_ns != 0 ? 1 : 0;
    *group = (struct read_group){0};
    return requests;
}

static void complete_list(struct server *server, struct request **list,
                          enum request_outcome outcome)
{
    struct request *request = *list;

    *list = NULL;
    if (outcome != REQUEST_DONE) {
        route_failed_list(server, request, outcome);
        return;
    }
    while (request != NULL) {
        struct request *next = request_next(request);
        const struct request_params *params = request_params_of(request);
        struct apply_result renewed = {0, 0};

        if (params->type == REQUEST_RENEW_SESSION) {
            renewed.result = server->hooks.renew_session(
                server->hooks.self, params->session, net_clock_ns());
        }
        results_add(server, request, REQUEST_DONE, &renewed);
        request = next;
    }
}

static void start_level(struct server *server, struct request **waiting,
                        enum raft_read_level level)
{
    struct reads *reads = &server->reads;
    struct read_group *group = group_of(reads, 0);
    enum raft_error error;

    if (*waiting == NULL || group == NULL) {
        return;
    }
    /* Record this group of reads before calling raft_node_read(), because that
     * call may already deliver the group's result. */
    *group = (struct read_group){.id = ++reads->last_id, .requests = *waiting};
    if (level == RAFT_READ_CONSISTENT) {
        group->began_ns = net_clock_ns();
        reads->rounds++;
    }
    *waiting = NULL;
    error = raft_node_read(server->node, group->id, level);
    if (!server_check_step(server, error)) {
        struct request *requests = end_group(reads, group);

        if (error == RAFT_EBUSY) {
            /* The Raft core already has its maximum number of pending reads, so
             * retry ours later. The waiting list is still empty, so this
             * assignment loses nothing. */
            *waiting = requests;
            return;
        }
        complete_list(server, &requests,
                      error == RAFT_ENOTLEADER ? REQUEST_NOT_LEADER
                                               : REQUEST_BUSY);
    }
}

/* Moves the next batch of reads from the request queue to the waiting list.
 * Returns the size of the batch, or 0 if there is none for this server. */
static size_t add_batch(struct server *server, uint64_t now_ns)
{
    struct reads *reads = &server->reads;
    size_t wanted = batcher_target_size(
        &reads->batcher, reads->rounds == 0,
        request_queue_count(server->request_queue, REQUEST_BATCH_READS),
        now_ns);

    if (wanted < FEW_READS) {
        wanted = reads->batcher.wanted = 1;
    }
    struct request *request = route_new_requests(
        server, request_queue_take_batch(server->request_queue,
                                         REQUEST_BATCH_READS, wanted));
    size_t count = 0;

    for (; request != NULL; count++) {
        struct request *next = request_next(request);

        reads_add(reads, request);
        request = next;
    }
    return count;
}

void reads_start(struct server *server, bool accepts_requests)
{
    struct reads *reads = &server->reads;
    const uint64_t now_ns = net_clock_ns();
    size_t count;

    start_level(server, &reads->lease,
                paper_mode_forbids_lease(server) ? RAFT_READ_CONSISTENT
                                                 : RAFT_READ_LEASE);
    start_level(server, &reads->consistent, RAFT_READ_CONSISTENT);
    while (accepts_requests && (count = add_batch(server, now_ns)) > 0) {
        batcher_start(&reads->batcher, count, now_ns);
        start_level(server, &reads->consistent, RAFT_READ_CONSISTENT);
        /* New reads normally wait for the heartbeat round of the previous batch
         * to end. But this batch left no round in flight, as in a single-server
         * cluster. Forget the batch, so that new reads do not wait for it. */
        if (reads->rounds == 0) {
            reads->batcher = (struct batcher){0};
        }
    }
}

void reads_broadcast_commit(struct server *server)
{
    struct reads *reads = &server->reads;
    const uint64_t now = net_clock_ns();
    /* True if a follower is waiting for this leader to complete a forwarded
     * request. That follower needs the new commit index to answer its client,
     * so we send the index without delay. */
    const bool is_awaited = server->forwarded.serving_count > 0;
    struct raft_status status;

    raft_node_status(server->node, &status);
    if (status.role != RAFT_LEADER ||
        status.commit_index != status.last_index ||
        status.commit_index == reads->broadcast_index) {
        reads->idle_since_ns = 0;
    } else if (reads->idle_since_ns == 0 && !is_awaited) {
        reads->idle_since_ns = now;
    } else if (is_awaited || now - reads->idle_since_ns >= IDLE_BROADCAST_NS) {
        reads->idle_since_ns = 0;
        reads->broadcast_index = status.commit_index;
        /* Tell the followers the new commit index now, so that they can apply
         * the last write. */
        reads_send_heartbeats(server);
    }
}

void reads_send_heartbeats(struct server *server)
{
    /* A linearizable read makes the leader send heartbeats. So submit a dummy
     * read, and ignore its result. */
    server_check_step(server,
                      raft_node_read(server->node, ++server->reads.last_id,
                                     RAFT_READ_CONSISTENT));
}

void reads_on_result(struct server *server,
                     const struct raft_read_answer *answer)
{
    struct reads *reads = &server->reads;
    struct read_group *group = group_of(reads, answer->read_id);

    if (group == NULL) {
        return;
    }
    if (group->began_ns != 0) {
        reads->batcher.round_ns = net_clock_ns() - group->began_ns;
    }
    struct request *requests = end_group(reads, group);

    complete_list(server, &requests,
                  answer->confirmed ? REQUEST_DONE : REQUEST_NOT_LEADER);
}

void reads_complete_all(struct server *server, enum request_outcome outcome)
{
    struct reads *reads = &server->reads;

    complete_list(server, &reads->lease, outcome);
    complete_list(server, &reads->consistent, outcome);
    for (size_t i = 0; i < RAFT_MAX_READS; i++) {
        struct request *requests = end_group(reads, &reads->groups[i]);

        complete_list(server, &requests, outcome);
    }
}
