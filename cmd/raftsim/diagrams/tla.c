/* SPDX-License-Identifier: MIT
 *
 * tla.c - writes a recorded scenario as a TLA+ module, for trace validation
 * with docs/tla/RaftTrace.tla.
 *
 * The module lists the observed messages and states, using the names in Diego
 * Ongaro's raft.tla. The TLC model checker then searches for a behaviour of the
 * specification that matches them. The module contains no free text from the
 * scenario.
 */
#include <inttypes.h>

#include "cmd/raftsim/diagrams/draw.h"

/* A log with more entries than this is written with run-length encoding. */
enum { MAX_LISTED_ENTRIES = 20 };

struct tla {
    FILE *out;
    size_t server_count;
    int event;
    /* True once an operation has been printed, so that the next one needs a
     * comma before it. */
    bool has_begun;
};

static void begin_operation(struct tla *tla, const char *op,
                            size_t server_index)
{
    fprintf(tla->out, "%s\n  [event |-> %d, op |-> \"%s\", i |-> %zu",
            tla->has_begun ? "," : "", tla->event, op, server_index + 1);
    tla->has_begun = true;
}

static void put_number(FILE *out, const char *name, uint64_t number)
{
    fprintf(out, ", %s |-> %" PRIu64, name, number);
}

static void put_boolean(FILE *out, const char *name, bool is_on)
{
    fprintf(out, ", %s |-> %s", name, is_on ? "TRUE" : "FALSE");
}

/* ---- Messages ------------------------------------------------------------ */

/* Returns how many messages `m` counts as in Raft's TLA+ specification. The
 * specification sends one entry at a time, so an AppendEntries with n entries
 * counts as n messages. PreVote and TimeoutNow do not exist there, and count as
 * 0. */
static size_t count_parts(const struct raft_message *m)
{
    if (m->type == RAFT_APPEND_ENTRIES && m->append_entries.entry_count > 1) {
        return m->append_entries.entry_count;
    }
    return m->type == RAFT_APPEND_ENTRIES ||
           m->type == RAFT_APPEND_ENTRIES_RESULT ||
           (m->type == RAFT_REQUEST_VOTE && !m->request_vote.pre_vote) ||
           (m->type == RAFT_REQUEST_VOTE_RESULT &&
            !m->request_vote_result.pre_vote);
}

static void put_append(FILE *out, const struct raft_append_entries *ae,
                       size_t part)
{
    const raft_index prev = ae->prev_log_index + part;
    const raft_index last = prev + (ae->entry_count > 0 ? 1 : 0);

    put_number(out, "mprevLogIndex", prev);
    put_number(out, "mprevLogTerm",
               part > 0 ? ae->entries[part - 1].term : ae->prev_log_term);
    put_number(out, "mcommitIndex",
               ae->leader_commit < last ? ae->leader_commit : last);
    fputs(", mentries |-> Entries(<<", out);
    if (ae->entry_count > 0) {
        fprintf(out, "%" PRIu64, ae->entries[part].term);
    }
    fputs(">>)", out);
}

static void put_part(FILE *out, const struct raft_message *m, size_t part)
{
    if (m->type == RAFT_REQUEST_VOTE) {
        fputs("mtype |-> RequestVoteRequest", out);
        put_number(out, "mlastLogTerm", m->request_vote.last_log_term);
        put_number(out, "mlastLogIndex", m->request_vote.last_log_index);
    } else if (m->type == RAFT_REQUEST_VOTE_RESULT) {
        fputs("mtype |-> RequestVoteResponse", out);
        put_boolean(out, "mvoteGranted", m->request_vote_result.vote_granted);
    } else if (m->type == RAFT_APPEND_ENTRIES) {
        fputs("mtype |-> AppendEntriesRequest", out);
        put_append(out, &m->append_entries, part);
    } else {
        fputs("mtype |-> AppendEntriesResponse", out);
        put_boolean(out, "msuccess", m->append_entries_result.success);
        put_number(out, "mmatchIndex", m->append_entries_result.match_index);
    }
    put_number(out, "mterm", m->term);
    put_number(out, "msource", m->from);
    put_number(out, "mdest", m->to);
}

static void put_message(struct tla *tla, const char *op,
                        const struct sim_event *sim_event)
{
    const size_t count = count_parts(sim_event->message);

    for (size_t i = 0; i < count; i++) {
        begin_operation(tla, op, sim_event->server_index);
        fprintf(tla->out, ", more |-> %zu, m |-> [", count - i);
        put_part(tla->out, sim_event->message, i);
        fputs("]]", tla->out);
    }
}

/* ---- Servers ------------------------------------------------------------- */

static void put_peers(const struct tla *tla, const struct server_state *s,
                      bool next)
{
    fprintf(tla->out, ", %s |-> <<", next ? "next" : "match");
    for (size_t i = 0; i < tla->server_count; i++) {
        const struct server_state_peer *peer = server_state_find_peer(s, i + 1);

        fprintf(tla->out, "%s%" PRIu64, i > 0 ? ", " : "",
                peer == NULL ? 0
                : next       ? peer->next_index
                             : peer->match_index);
    }
    fputs(">>", tla->out);
}

/* Writes the terms of a server's log entries as a TLA+ sequence. A long log is
 * written as runs of equal terms, as in Repeat(1, 500) \o Repeat(3, 20).
 * Otherwise the output would grow quadratically, because every state includes
 * the whole log. */
static void put_terms(FILE *out, const struct server_state *s)
{
    if (s->entry_count <= MAX_LISTED_ENTRIES) {
        fputs("<<", out);
        for (size_t i = 0; i < s->entry_count; i++) {
            fprintf(out, "%s%" PRIu64, i > 0 ? ", " : "", s->entries[i].term);
        }
        fputs(">>", out);
        return;
    }
    for (size_t start = 0, end = 0; start < s->entry_count; start = end) {
        const raft_term term = s->entries[start].term;

        while (end < s->entry_count && s->entries[end].term == term) {
            end++;
        }
        fprintf(out, "%sRepeat(%" PRIu64 ", %zu)", start > 0 ? " \\o " : "",
                term, end - start);
    }
}

static void put_state(const struct tla *tla, const struct server_state *s)
{
    fprintf(tla->out, "role |-> \"%s\"", server_state_role_text(s));
    put_number(tla->out, "term", s->current_term);
    put_number(tla->out, "vote", s->voted_for);
    put_number(tla->out, "commit", s->commit_index);
    fputs(", terms |-> ", tla->out);
    put_terms(tla->out, s);
    if (s->role == SERVER_ROLE_LEADER) {
        put_peers(tla, s, false);
        put_peers(tla, s, true);
    }
    fputc(']', tla->out);
}

static void put_sim_event(struct tla *tla, const struct sim_event *sim_event,
                          bool is_duplicate)
{
    if (sim_event->what == SIM_SENT) {
        put_message(tla, is_duplicate ? "doubled" : "sent", sim_event);
        /* The simulator numbers the messages in flight from 1. The number 0
         * means that the message was sent over a cut link, and was lost at
         * once. */
        if (sim_event->number == 0) {
            put_message(tla, "lost", sim_event);
        }
    } else if (sim_event->what == SIM_RECEIVED) {
        put_message(tla, sim_event->delivery == SIM_ARRIVED ? "got" : "lost",
                    sim_event);
    } else if (sim_event->what == SIM_STARTED) {
        begin_operation(tla, "started", sim_event->server_index);
        fputc(']', tla->out);
    } else if (sim_event->what == SIM_STEPPED) {
        begin_operation(tla, "is", sim_event->server_index);
        put_boolean(tla->out, "restarted", sim_event->before == NULL);
        put_number(tla->out, "before",
                   sim_event->before ? sim_event->before->commit_index : 0);
        fputs(", ", tla->out);
        put_state(tla, sim_event->state != NULL ? sim_event->state
                                                : sim_event->before);
    }
}

/* ---- The module ---------------------------------------------------------- */

const char *tla_unsupported_feature(const struct recording *recording)
{
    const size_t members = recording->settings.member_count;

    if (recording->first[0] == NULL) { /* no server has started */
        return "cannot export this scenario to TLA+, because it has no events";
    }
    for (size_t i = 0; i < recording->event_count; i++) {
        if (recording->events[i].event->verb == SCENARIO_SNAPSHOT) {
            return "cannot export this scenario to TLA+: Raft's specification "
                   "does not model snapshots";
        }
        if (recording->events[i].event->verb == SCENARIO_CHANGE) {
            return "cannot export this scenario to TLA+: Raft's specification "
                   "does not model membership changes";
        }
    }
    return members > 0 && members < recording->settings.server_count
               ? "cannot export this scenario to TLA+: some of its servers "
                 "start outside the cluster, which Raft's specification does "
                 "not model"
               : NULL;
}

void draw_tla(FILE *out, struct recording *recording)
{
    struct tla tla = {.out = out,
                      .server_count = recording->settings.server_count};

    fputs("---- MODULE Seen ----\nEXTENDS RaftTrace\nSeenStart == <<", out);
    for (size_t i = 0; i < tla.server_count; i++) {
        fputs(i > 0 ? ",\n  [" : "\n  [", out);
        put_state(&tla, recording->first[i]);
    }
    fputs(">>\nSeenServers == DOMAIN SeenStart\nSeenOps == <<", out);
    for (size_t i = 0; i < recording->event_count; i++) {
        const struct recording_event *event = &recording->events[i];

        tla.event = event->number;
        for (size_t k = 0; k < event->count; k++) {
            put_sim_event(&tla, &recording->sim_events[event->first + k],
                          event->event->verb == SCENARIO_DUP);
        }
    }
    fputs(">>\n====\n", out);
}
