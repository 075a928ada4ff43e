/* SPDX-License-Identifier: MIT
 *
 * checker_reads.c - checks that a leader hears from a quorum before it serves a
 * consistent read (section 8, CL_4).
 *
 * The check relies on the order of the network's messages, and not on the
 * core's heartbeat rounds or quorums, which a student may have written. */
#include "cmd/raftsim/cluster/checker_internal.h"
#include "cmd/raftsim/cluster/sim_memory.h"

static struct seen_voters voters_of(const struct raft_config *config)
{
    struct seen_voters voters = {0};

    for (size_t i = 0; i < config->member_count; i++) {
        const struct raft_member *member = &config->members[i];

        if (member->id <= CHECKER_MAX_ID) {
            voters.in_old[member->id] = member->in_old;
            voters.in_new[member->id] =
                config->is_joint ? member->in_new : member->in_old;
        }
    }
    return voters;
}

/* Returns true if a majority of the voters has sent the leader a message since
 * the read arrived. The leader itself needs none. */
static bool has_heard_majority(const struct seen_reads *seen,
                               const struct waiting_read *read,
                               raft_server_id leader, const bool is_voter[])
{
    size_t voter_count = 0;
    size_t heard_count = 0;

    for (raft_server_id id = 1; id <= CHECKER_MAX_ID; id++) {
        if (is_voter[id]) {
            voter_count++;
            if (id == leader || seen->heard[id] > read->sent_count) {
                heard_count++;
            }
        }
    }
    return heard_count > voter_count / 2;
}

static bool has_heard_quorum(const struct seen_reads *seen,
                             const struct waiting_read *read,
                             raft_server_id leader)
{
    for (size_t i = read->first_config; i < seen->config_count; i++) {
        if (has_heard_majority(seen, read, leader, seen->configs[i].in_old) &&
            has_heard_majority(seen, read, leader, seen->configs[i].in_new)) {
            return true;
        }
    }
    return false;
}

/* Checks an answer, and forgets its read. Lease reads were never recorded. */
static void see_answer(struct checker *checker, size_t server_index,
                       const struct raft_read_answer *answer)
{
    struct seen_reads *seen = &checker->reads[server_index];
    const raft_server_id id = checker->servers[server_index].id;

    for (size_t i = 0; i < seen->waiting_count; i++) {
        if (seen->waiting[i].read_id != answer->read_id) {
            continue;
        }
        if (answer->confirmed &&
            !has_heard_quorum(seen, &seen->waiting[i], id)) {
            checker_fail_cause(checker, CL_4, id,
                               "served a read without messages that a quorum "
                               "had sent after the read arrived");
        }
        seen->waiting[i] = seen->waiting[--seen->waiting_count];
        return;
    }
}

void checker_step_reads(struct checker *checker, size_t server_index,
                        const struct raft_input *in, uint64_t number,
                        const struct raft_effects *out)
{
    const struct checked_server *server = &checker->servers[server_index];
    struct seen_reads *seen = &checker->reads[server_index];

    if (out->config_changed || seen->config_count == 0) {
        seen->configs =
            sim_grow(seen->configs, seen->config_count, &seen->config_capacity,
                     sizeof(*seen->configs));
        seen->configs[seen->config_count++] =
            voters_of(raft_config_of(server->core));
    }
    if (server->role == RAFT_LEADER) {
        seen->leader_term = server->current_term;
    }
    if (in->type == RAFT_IN_START) {
        seen->waiting_count = 0;
    } else if (in->type == RAFT_IN_READ && in->read.level != RAFT_READ_LEASE) {
        seen->waiting =
            sim_grow(seen->waiting, seen->waiting_count,
                     &seen->waiting_capacity, sizeof(*seen->waiting));
        seen->waiting[seen->waiting_count++] =
            (struct waiting_read){.read_id = in->read.read_id,
                                  .sent_count = number,
                                  .first_config = seen->config_count - 1};
    } else if (in->type == RAFT_IN_MESSAGE &&
               in->message.term == seen->leader_term &&
               number > seen->heard[in->message.from]) {
        seen->heard[in->message.from] = number;
    }
    for (size_t i = 0; i < out->read_count; i++) {
        see_answer(checker, server_index, &out->reads[i]);
    }
}
