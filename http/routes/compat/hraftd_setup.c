/* SPDX-License-Identifier: MIT
 *
 * hraftd_setup.c - POST /setup, which forms a cluster from a list of servers.
 * It imitates the third-party program hraftd.
 *
 * The body lists the servers and requests one of them as the leader. The route
 * adds the missing servers to the cluster, and then transfers leadership to the
 * requested leader. Steps that are already done are skipped.
 *
 * If this server is new and has no data, it lets the requested leader handle
 * the request. */
#include <string.h>

#include "http/client/http_conn.h"
#include "http/forwarding/forward.h"
#include "http/response/response.h"
#include "http/routes/cluster.h"
#include "http/routes/compat/hraftd_servers.h"
#include "http/routes/member_ops.h"
#include "http/routes/routes.h"

enum { ALIVE_MS = 500 };

/* A /setup request together with its parsed body. */
struct job {
    struct http_request *request;
    const struct setup *setup;
};

static const struct setup_server *leader_of(const struct job *job)
{
    return &job->setup->servers[job->setup->leader];
}

/* Returns the time until which POST /setup waits for an election or a
 * leadership transfer. The wait is half of settings.request_timeout_ms, which
 * makes it 5 seconds by default. */
static uint64_t election_deadline(const struct http_request *request)
{
    return net_clock_ns() +
           request->http->settings.request_timeout_ms / 2 * NS_PER_MS;
}

/* ---- Deciding which server handles a POST /setup ------------------------- */

/* Returns true if POST /setup must be forwarded to the leader that the client
 * requested. That is necessary if this server is new and must join the
 * requested leader's cluster.
 *
 * The request cannot loop. The receiver finds the requested leader's address in
 * the Host header, and so knows that it is that leader. */
static bool must_forward(const struct job *job)
{
    const struct setup_server *leader = leader_of(job);
    struct server_status view;

    cluster_copy_view(job->request, &view);
    return (view.cluster_id == 0 || view.may_switch_cluster) &&
           setup_find_slot(&view, leader) < 0 &&
           strcmp(view.node_raft, leader->member.raft) != 0 &&
           leader->http[0] != 0 &&
           !http_is_own_address(job->request, leader->http);
}

/* ---- Checking which servers are reachable -------------------------------- */

static bool is_alive(const struct job *job, const char *http)
{
    struct http_conn to = {.deadline_ns = net_clock_ns() + ALIVE_MS * NS_PER_MS,
                           .keep_running = &job->request->http->serving};

    if (!http_is_valid_address(http) || !http_conn_open(&to, http)) {
        return false;
    }
    http_conn_close(&to);
    return true;
}

/* Returns true if the request failed because there is no leader or the known
 * leader is unreachable. An election should then follow soon. */
static bool is_leaderless(const struct job *job,
                          const struct request_result *result)
{
    return result->outcome == REQUEST_NOT_LEADER &&
           !is_alive(job, result->leader_http);
}

/* ---- Adding the members -------------------------------------------------- */

/* Adds all servers listed in the POST /setup body to the cluster, retrying
 * while there is no leader. Returns 0 on success, or the status of the response
 * that was sent. */
static int add_all(const struct job *job)
{
    const struct setup *setup = job->setup;
    const uint64_t until_ns = election_deadline(job->request);
    struct request_member members[REQUEST_MAX_MEMBERS];
    struct request_result result;

    for (size_t i = 0; i < setup->count; i++) {
        members[i] = setup->servers[i].member;
    }
    do {
        membership_change(job->request,
                          (struct request_params){.change = REQUEST_MEMBERS_ADD,
                                                  .members = members,
                                                  .member_count = setup->count},
                          &result);
    } while (is_leaderless(job, &result) &&
             http_sleep_before_retry(job->request->http, until_ns));
    return result.outcome == REQUEST_DONE ? 0
           : result.outcome == REQUEST_NOT_LEADER
               ? forward_to_leader(job->request, result.leader_http)
               : respond_failure(job->request, &result);
}

/* ---- Transferring leadership --------------------------------------------- */

/* Transfers leadership to the member at index `slot` of the configuration. On
 * success, sends a response and returns its status. Returns 0 if the caller
 * should retry.
 *
 * This function never sends the usual error, "nothing was done". That would be
 * wrong, because the request may already have added members. */
static int transfer(const struct job *job, const struct server_status *view,
                    size_t slot)
{
    struct http_request *request = job->request;
    const uint64_t to = view->config.members[slot].id;
    struct request_result result;

    request_submit_and_wait(
        request->http->request_queue,
        &(struct request_params){.type = REQUEST_TRANSFER, .to = to},
        request->deadline_ns, &result);
    if (result.outcome == REQUEST_DONE) {
        return respond_empty(request, 200);
    }
    if (result.outcome == REQUEST_UNKNOWN &&
        !is_alive(job, view->member_http[slot])) {
        /* The server that the /setup request named as leader is down, so it
         * cannot take over. Report success anyway, because the main job is
         * done: every server in the request is now a member. */
        return respond_empty(request, 200);
    }
    return result.outcome == REQUEST_NOT_LEADER
               ? forward_try_leader(request, result.leader_http,
                                    request->http->settings.request_timeout_ms /
                                        2)
               : 0;
}

/* Makes one attempt to transfer leadership to the server that the client
 * requested. If that server already leads, it just reports success. Returns the
 * status of the response that was sent, or 0 if the caller should retry. */
static int try_install_leader(const struct job *job)
{
    struct server_status view;

    cluster_copy_view(job->request, &view);
    const int slot = setup_find_slot(&view, leader_of(job));

    if (slot < 0) {
        return respond_error(job->request, ERR_SETUP_LEADER_UNKNOWN);
    }
    return view.raft.leader_id == view.config.members[slot].id
               ? respond_empty(job->request, 200)
               : transfer(job, &view, (size_t)slot);
}

static int install_leader(const struct job *job)
{
    const uint64_t until_ns = election_deadline(job->request);
    int status;

    do {
        status = try_install_leader(job);
    } while (status == 0 &&
             http_sleep_before_retry(job->request->http, until_ns));
    return status != 0
               ? status
               : respond_error(job->request, ERR_SETUP_TRANSFER_TIMEOUT);
}

/* ---- The handlers -------------------------------------------------------- */

static int set_up(const struct job *job)
{
    if (must_forward(job)) {
        request_extend_deadline(job->request, MEMBERSHIP_TIMEOUT_FACTOR);
        return forward_to_server(job->request, leader_of(job)->http);
    }
    const int status = add_all(job);

    return status != 0 ? status : install_leader(job);
}

int hraftd_setup_post(struct http_request *request)
{
    struct setup setup;
    const int status = setup_parse(request, &setup);

    return status != 0 ? status : set_up(&(struct job){request, &setup});
}

/* POST /init does nothing, because our servers need no initialization after
 * they start. */
int hraftd_init_post(struct http_request *request)
{
    return respond_empty(request, 200);
}
