/* SPDX-License-Identifier: MIT
 *
 * event_elections.c - writes the lines of --events about elections. See
 * event_elections.h. */
#include "cmd/raftd/narration/event_elections.h"

#include <inttypes.h>
#include <stdio.h>

#include "cmd/raftd/narration/event_line.h"
#include "cmd/raftd/raftd.h"

static bool has_rule(const struct raft_effects *out, enum raft_rule rule)
{
    for (size_t i = 0; i < out->rule_event_count; i++) {
        if (out->rule_events[i].rule == rule && out->rule_events[i].taken) {
            return true;
        }
    }
    return false;
}

/* Figure 2's reasons are read from the state, so that a student's Raft that
 * denies a vote wrongly is given no false reason. */
static void say_denial(struct raftd *raftd, const struct raft_message *request,
                       const struct raft_status *now,
                       const struct raft_effects *out)
{
    const struct raft_request_vote *rv = &request->request_vote;
    const char *reason = "", *rival = "";

    if (has_rule(out, VF_1)) {
        reason = ": it has lost entries that the candidate may lack";
    } else if (request->term < now->current_term) {
        reason = ": that term is over";
    } else if (rv->last_log_term < now->last_term ||
               (rv->last_log_term == now->last_term &&
                rv->last_log_index < now->last_index)) {
        reason = ": its own log is more up to date";
    } else if (now->voted_for != RAFT_NO_SERVER &&
               now->voted_for != request->from) {
        reason = ": it has already voted for ";
        rival = now->voted_for == now->id
                    ? "itself"
                    : event_name_of(raftd, now->voted_for);
    }
    event_say(raftd, "denies its vote to %s in term %" PRIu64 "%s%s",
              event_name_of(raftd, request->from), rv->asked_term, reason,
              rival);
}

/* A removed server is left out, because it may ask forever. */
static void say_ignored_request(struct raftd *raftd,
                                const struct raft_input *in,
                                const struct raft_status *now,
                                const struct raft_effects *out)
{
    const struct raft_config *config = raft_node_config(raftd->server.node);

    if (has_rule(out, MB_8) && in->type == RAFT_IN_MESSAGE &&
        !in->message.request_vote.pre_vote &&
        raft_config_slot(config, in->message.from) >= 0) {
        event_say(raftd, "ignores %s's RequestVote: %s (section 6)",
                  event_name_of(raftd, in->message.from),
                  now->role == RAFT_LEADER ? "it still leads"
                                           : "a leader may still be active");
    }
}

static void say_votes(struct raftd *raftd, const struct raft_input *in,
                      const struct raft_status *now,
                      const struct raft_effects *out)
{
    for (size_t i = 0; i < out->message_count; i++) {
        const struct raft_message *reply = &out->messages[i];
        const struct raft_request_vote_result *vote =
            &reply->request_vote_result;

        if (reply->type != RAFT_REQUEST_VOTE_RESULT || vote->pre_vote) {
            continue;
        }
        if (vote->vote_granted) {
            event_say(raftd, "votes for %s in term %" PRIu64,
                      event_name_of(raftd, reply->to), vote->asked_term);
        } else {
            say_denial(raftd, &in->message, now, out);
        }
    }
}

/* Measures how long the server has waited for a heartbeat. This looks at the
 * inputs, because a student's Raft may overlook a heartbeat, or time out while
 * it leads. */
static void measure_silence(struct event_file *events,
                            const struct raft_input *in)
{
    const bool is_from_leader =
        in->type == RAFT_IN_MESSAGE &&
        in->message.term >= events->before.current_term &&
        (in->message.type == RAFT_APPEND_ENTRIES ||
         in->message.type == RAFT_INSTALL_SNAPSHOT);

    if (is_from_leader || events->before.role == RAFT_LEADER) {
        events->silence_ms = 0;
    } else if (in->type == RAFT_IN_TICK) {
        events->silence_ms += (uint64_t)in->ticks * TICK_MS;
    }
}

/* With PreVote, the timeout has begun the round that has now succeeded. */
static const char *cause_of_election(const struct raftd *raftd,
                                     const struct raft_input *in)
{
    const struct raft_status *before = &raftd->events.before;
    const bool is_message = in->type == RAFT_IN_MESSAGE;

    if (is_message && in->message.type == RAFT_TIMEOUT_NOW) {
        return ": the leader asked it to take over";
    }
    if (in->type == RAFT_IN_TICK ||
        (is_message && in->message.type == RAFT_REQUEST_VOTE_RESULT &&
         before->pre_voting)) {
        if (before->role == RAFT_CANDIDATE) {
            return ": its previous election timed out";
        }
        return raftd->events.silence_ms >=
                       raftd->options->server.election_ms_min
                   ? ": it timed out waiting for a heartbeat"
                   : ": its election timeout has elapsed";
    }
    return "";
}

void event_say_election(struct raftd *raftd, const struct raft_input *in,
                        const struct raft_status *now,
                        const struct raft_effects *out)
{
    const struct raft_status *before = &raftd->events.before;
    const raft_term term = now->current_term;
    const bool is_new_term = term != before->current_term;

    measure_silence(&raftd->events, in);
    if (now->role == RAFT_FOLLOWER && before->role != RAFT_FOLLOWER) {
        const char *reason = log_events_step_down_reason(out);
        char ended[64];

        if (has_rule(out, ALL_2)) {
            snprintf(ended, sizeof ended,
                     "a higher term has ended its term %" PRIu64,
                     before->current_term);
            reason = ended;
        }
        event_say(raftd, "steps down in term %" PRIu64 "%s%s", term,
                  reason != NULL ? ": " : "", reason != NULL ? reason : "");
    }
    /* A student's Raft may adopt a message's term without stepping down. */
    if (now->role != RAFT_FOLLOWER && is_new_term &&
        (in->type != RAFT_IN_MESSAGE || in->message.term != term)) {
        event_say(raftd, "starts an election in term %" PRIu64 "%s", term,
                  cause_of_election(raftd, in));
    }
    say_ignored_request(raftd, in, now, out);
    say_votes(raftd, in, now, out);
    if (now->role == RAFT_LEADER && before->role != RAFT_LEADER) {
        event_say(raftd, "becomes leader in term %" PRIu64, term);
    }
    if (now->role == RAFT_FOLLOWER && now->leader_id != RAFT_NO_SERVER &&
        (now->leader_id != before->leader_id || is_new_term)) {
        event_say(raftd, "follows %s in term %" PRIu64,
                  event_name_of(raftd, now->leader_id), term);
    }
}

/* An ordinary election may need a second round of PreVote, and servers start a
 * moment apart, so this waits for the third round, and for a second. */
void event_say_no_majority(struct raftd *raftd, const struct raft_status *now,
                           const struct raft_effects *out)
{
    struct event_file *events = &raftd->events;

    if (!now->pre_voting) {
        events->pre_vote_rounds = 0;
        events->pre_votes_began_ns = net_clock_ns();
        events->has_said_no_majority = false;
    }
    if (now->pre_voting && has_rule(out, PV_1) &&
        ++events->pre_vote_rounds >= 3 &&
        net_clock_ns() - events->pre_votes_began_ns >= NS_PER_S &&
        !events->has_said_no_majority) {
        events->has_said_no_majority = true;
        event_say(
            raftd,
            "keeps timing out, but finds no majority that would vote for it, "
            "so PreVote keeps its term at %" PRIu64,
            now->current_term);
    }
}
