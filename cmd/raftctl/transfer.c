/* SPDX-License-Identifier: MIT
 *
 * transfer.c - chooses a successor for the leader, and transfers leadership to
 * it, for `raftctl transfer` and before the leader is removed. */
#include <poll.h>
#include <string.h>

#include "cmd/raftctl/ctl.h"
#include "net/clock.h"

enum { FIRST_COMMIT_SECONDS = 10, POLL_MS = 20 };

struct successor {
    const cJSON *member; /* NULL if the leader reaches no follower */
    enum ctl_fitness fitness;
    raft_index match;
    char address[CTL_ADDRESS_BYTES]; /* where raftctl reaches it */
};

/* Returns the fittest follower that the leader can reach, and among equals the
 * most up-to-date one. It may not be ready, or seem so because raftctl can
 * reach only the leader. */
static struct successor find_successor(const struct ctl *c,
                                       const cJSON *members)
{
    struct successor best = {0};
    const cJSON *member;

    cJSON_ArrayForEach(member, members)
    {
        struct successor next = {.member = member,
                                 .match = ctl_number(member, "match")};

        if (!ctl_has_role(member, "follower") || ctl_is_unreachable(member) ||
            (best.fitness == CTL_HEALTHY && next.match <= best.match)) {
            continue;
        }
        next.fitness = ctl_fitness_of(c, member, next.address);
        if (best.member == NULL || next.fitness > best.fitness ||
            (next.fitness == best.fitness && next.match > best.match)) {
            best = next;
        }
    }
    return best;
}

static int request_transfer(struct ctl *c, const cJSON *target)
{
    char body[64];

    snprintf(body, sizeof(body), "{\"to\":\"%.16s\"}",
             ctl_display_string(target, "id"));
    return ctl_send_change(c, "POST /cluster/transfer", body);
}

static bool has_state(const cJSON *stats, const char *state)
{
    return strcmp(ctl_display_string(stats, "state"), state) == 0;
}

/* A new leader rejects membership changes until it has committed an entry of
 * its own term. Its log ends with one from the moment that it leads. If the
 * server at `address` never leads, this returns at the deadline. */
static void await_first_commit(const char *address)
{
    const uint64_t deadline_ns =
        net_clock_ns() + FIRST_COMMIT_SECONDS * NS_PER_S;
    struct ctl client = {.servers = address};
    raft_index goal = UINT64_MAX;

    while (net_clock_ns() < deadline_ns &&
           ctl_fetch(&client, "GET /raft/stats") == CTL_OK) {
        const cJSON *stats =
            cJSON_GetObjectItemCaseSensitive(client.json, "data");

        if (goal == UINT64_MAX && has_state(stats, "Leader")) {
            goal = ctl_number(stats, "last_log_index");
        }
        if (ctl_number(stats, "commit_index") >= goal) {
            break;
        }
        (void)poll(NULL, 0, POLL_MS);
    }
    cJSON_Delete(client.json);
}

/* An advertised address can lead elsewhere, as when raftctl uses a tunnel.
 * Returns true if it leads to the successor, or to another follower of this
 * cluster that can forward requests. A follower that cannot would report no
 * "match" for the successor. */
static bool is_address_usable(const struct ctl *c,
                              const struct successor *successor)
{
    struct ctl client = {.servers = successor->address};

    (void)ctl_fetch(&client, "GET /raft/stats");
    const bool is_follower = has_state(
        cJSON_GetObjectItemCaseSensitive(client.json, "data"), "Follower");

    (void)ctl_fetch(&client, "GET /cluster");
    const cJSON *member = ctl_member_with_id(
        client.json, ctl_display_string(successor->member, "id"));
    const bool is_usable = is_follower && ctl_number(member, "match") != 0 &&
                           strcmp(ctl_display_string(client.json, "cluster"),
                                  ctl_display_string(c->json, "cluster")) == 0;

    cJSON_Delete(client.json);
    return is_usable;
}

bool ctl_hand_over(const struct ctl *c, const cJSON *members,
                   char address[CTL_ADDRESS_BYTES])
{
    const struct successor successor = find_successor(c, members);
    struct ctl client = {.servers = c->servers};
    const bool is_done = successor.fitness >= CTL_LOW_ON_SPACE &&
                         is_address_usable(c, &successor) &&
                         request_transfer(&client, successor.member) == CTL_OK;

    cJSON_Delete(client.json);
    if (is_done) {
        memcpy(address, successor.address, CTL_ADDRESS_BYTES);
        await_first_commit(address);
    }
    return is_done;
}

/* Returns the member that `raftctl transfer` is to make the leader, or reports
 * an error and returns NULL. */
static const cJSON *find_target(const struct ctl *c, const cJSON *members)
{
    if (c->argument_count > 0) {
        return ctl_find_member(c, members, c->arguments[0]);
    }
    const cJSON *found = find_successor(c, members).member;

    if (found == NULL) {
        (void)ctl_fail(c, CTL_FAILED,
                       "cannot transfer leadership: the leader is not "
                       "connected to any other voter");
    }
    return found;
}

int ctl_transfer(struct ctl *c)
{
    const int status = ctl_fetch(c, "GET /cluster");
    const cJSON *members = cJSON_GetObjectItemCaseSensitive(c->json, "members");
    char label[RAFT_MAX_NAME_BYTES];

    if (status != CTL_OK || ctl_require_leader(c) != CTL_OK) {
        return status != CTL_OK ? status : CTL_NO_LEADER;
    }
    const cJSON *target = find_target(c, members);

    if (target == NULL) {
        return CTL_FAILED;
    }
    const char *name = ctl_display_string(target, "name"),
               *id = ctl_display_string(target, "id");
    const bool is_leader = ctl_has_role(target, "leader");

    snprintf(label, sizeof(label), "%s", strcmp(name, "-") != 0 ? name : id);
    /* Refuse to transfer leadership to an unreachable member, because the
     * leader would accept no writes until the attempt timed out. */
    if (ctl_is_unreachable(target)) {
        return ctl_fail(
            c, CTL_REJECTED,
            "cannot transfer leadership: %s is not connected to the leader",
            label);
    }
    const int transferred = is_leader ? CTL_OK : request_transfer(c, target);

    if (transferred == CTL_OK) {
        fprintf(c->out, "%s is %s the leader\n", label,
                is_leader ? "already" : "now");
    }
    return transferred;
}
