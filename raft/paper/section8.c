/* SPDX-License-Identifier: MIT
 *
 * section8.c - client interaction, whose rules are tagged CL.
 *
 * This section needs these changes in section5.c:
 * - apply_committed() passes each client's write to apply_once().
 * - A new leader calls append_no_op().
 * - AppendEntries carries the leader's round, and the reply repeats it.
 * - A leader passes each such reply to count_heartbeat().
 * In section7.c, it adds the sessions to the snapshot.
 *
 * The goal is linearizability: clients must be unable to tell the cluster from
 * one server that handles each request once, while its sender waits. Two things
 * stand in the way. A client that gets no response must retry, although its
 * command may have been executed. And a leader that answers a read from its own
 * state machine may not know of the latest writes. */
#include "sections.h"

/* ---- A write is executed only once --------------------------------------- */

/* Appends a write, if we are the leader (CL_1). A retry is appended too. The
 * session could not always identify it yet, because the first copy may be in
 * the log without having been applied. */
bool on_client_write(struct server *s, int client, int serial, int command)
{
    const struct entry entry = {.type = CLIENT_WRITE,
                                .client = client,
                                .serial = serial,
                                .command = command};

    /* Leave room in the array for the no-ops of later leaders, which can commit
     * nothing without an entry of their own term (CM_1). */
    if (position(s, s->last_index) >= MAX_LOG / 2) {
        return false;
    }
    return append_as_leader(s, entry);
}

/* CL_2: executes a committed write, unless its serial number shows that it has
 * been executed before. All servers build the same sessions from the same log,
 * so they skip the same entries, and any later leader can answer a retry. */
void apply_once(struct server *s, int index, struct entry entry)
{
    struct session *session = &s->sessions[entry.client];

    if (entry.serial > session->serial) {
        apply(s, index, entry.command);
        session->serial = entry.serial;
        session->response = read_state(s);
    }
    /* LDR_2A: the leader responds, and a retry gets the original response. An
     * older serial number needs none, because the client has moved on. */
    if (s->role == LEADER && entry.serial == session->serial) {
        respond(s, entry.client, entry.serial, session->response);
    }
}

/* ---- A read needs no log entry, but two precautions ---------------------- */

/* CL_3: a new leader has every committed entry (Leader Completeness), but does
 * not know which of its entries those are. It finds out by committing an entry
 * of its own term, so it appends a blank one at once. */
void append_no_op(struct server *s)
{
    append_as_leader(s, (struct entry){.type = NO_OP});
}

/* The first precaution (CL_5): until we have applied that entry, our state
 * machine may lack writes that earlier leaders have answered. */
static bool has_applied_own_entry(const struct server *s)
{
    return term_at(s, s->last_applied) == s->current_term;
}

/* The second precaution (CL_4): we may have been deposed without knowing it.
 * But if a quorum accepts heartbeats that we sent after a read arrived, then no
 * newer leader had been elected when it arrived. One of that leader's voters
 * would be in the quorum, and would have rejected our term. */
static bool quorum_has_acked(const struct server *s, int round)
{
    bool has_acked[MAX_SERVERS + 1] = {false};

    for (int id = 1; id <= MAX_SERVERS; id++) {
        has_acked[id] = id == s->id || s->acked_round[id] >= round;
    }
    return is_quorum(s, has_acked);
}

/* Answers each waiting read for which both precautions are met. */
static void answer_reads(struct server *s)
{
    if (!has_applied_own_entry(s)) {
        return;
    }
    for (int client = 1; client <= MAX_CLIENTS; client++) {
        struct pending_read *read = &s->reads[client];

        if (read->round > 0 && quorum_has_acked(s, read->round)) {
            respond(s, client, read->serial, read_state(s));
            read->round = 0;
        }
    }
}

/* Accepts a read, and starts a new round of heartbeats for it. Rounds are
 * numbered, because a late reply to an earlier heartbeat shows only that we
 * were the leader before the read arrived. */
bool on_client_read(struct server *s, int client, int serial)
{
    if (s->role != LEADER) {
        return false; /* CL_1 */
    }
    s->round++;
    s->reads[client] = (struct pending_read){serial, s->round};
    answer_reads(s);         /* A cluster of one server needs no replies. */
    on_heartbeat_timeout(s); /* Send the heartbeats without waiting. */
    return true;
}

/* Records the round that a follower's reply acknowledges. A rejection does not
 * count: even if it has our term, it may answer a request of an earlier term
 * (AE_1), sent before a reboot made our rounds start again from 0. */
void count_heartbeat(struct server *s, const struct message *m)
{
    if (m->success && m->round > s->acked_round[m->from]) {
        s->acked_round[m->from] = m->round;
    }
    answer_reads(s);
}
