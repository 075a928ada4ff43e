/* SPDX-License-Identifier: MIT
 *
 * independent.c - a correct solution of docs/extend.md that shares no code with
 * raft/paper/, and leaves out the optional steps. The tests must accept it.
 */
#include "raft/paper/paper.h"

#include <string.h>

#define BASE     (s->snapshot.last_included_index)
#define ENTRY(i) (s->log[(i)-BASE])

static int min(int a, int b)
{
    return a < b ? a : b;
}

static int term_at(const struct server *s, int i)
{
    return i == BASE ? s->snapshot.last_included_term : ENTRY(i).term;
}

static int used(const struct server *s)
{
    return s->last_index - BASE;
}

static int config_index(const struct server *s, int upto)
{
    for (int i = upto; i > BASE; i--) {
        if (ENTRY(i).type == CONFIGURATION) {
            return i;
        }
    }
    return BASE;
}

static struct config config_at(const struct server *s, int upto)
{
    int i = config_index(s, upto);
    if (i > BASE) {
        return ENTRY(i).config;
    }
    if (BASE > 0) {
        return s->snapshot.config;
    }
    return (struct config){SERVERS_UP_TO(s->server_count),
                           SERVERS_UP_TO(s->server_count), STABLE};
}

static struct config config(const struct server *s)
{
    return config_at(s, s->last_index);
}

static bool config_committed(const struct server *s)
{
    return config_index(s, s->last_index) <= s->commit_index;
}

static bool member(const struct server *s, int i)
{
    return (config(s).c_old | config(s).c_new) & SERVER(i);
}

static int count(int set)
{
    return __builtin_popcount((unsigned)set);
}

static bool majority(const struct server *s, int set)
{
    struct config c = config(s);
    if (2 * count(set & c.c_old) <= count(c.c_old)) {
        return false;
    }
    return c.phase != JOINT || 2 * count(set & c.c_new) > count(c.c_new);
}

static void apply_all(struct server *s)
{
    while (s->last_applied < s->commit_index) {
        s->last_applied++;
        struct entry e = ENTRY(s->last_applied);
        if (e.type == COMMAND) {
            apply(s, s->last_applied, e.command);
        }
        if (e.type == CLIENT_WRITE) {
            struct session *session = &s->sessions[e.client];
            if (e.serial > session->serial) {
                apply(s, s->last_applied, e.command);
                session->serial = e.serial;
                session->response = read_state(s);
            }
            if (s->role == LEADER && e.serial == session->serial) {
                respond(s, e.client, e.serial, session->response);
            }
        }
    }
}

static void replicate(struct server *s, int to)
{
    struct message m = {.type = APPEND_ENTRIES,
                        .from = s->id,
                        .to = to,
                        .term = s->current_term,
                        .round = s->round};
    if (s->next_index[to] <= BASE) {
        m.type = INSTALL_SNAPSHOT;
        m.snapshot = s->snapshot;
        transmit(&m);
        return;
    }
    m.prev_log_index = s->next_index[to] - 1;
    m.prev_log_term = term_at(s, m.prev_log_index);
    m.entry_count = min(MAX_BATCH, s->last_index - m.prev_log_index);
    for (int i = 0; i < m.entry_count; i++) {
        m.entries[i] = ENTRY(m.prev_log_index + 1 + i);
    }
    m.leader_commit = s->commit_index;
    transmit(&m);
}

static void broadcast(struct server *s)
{
    for (int i = 1; i <= MAX_SERVERS; i++) {
        if (i != s->id && member(s, i)) {
            replicate(s, i);
        }
    }
}

static void answer_reads(struct server *s)
{
    if (s->role != LEADER || term_at(s, s->last_applied) != s->current_term) {
        return;
    }
    for (int c = 1; c <= MAX_CLIENTS; c++) {
        if (s->reads[c].round == 0) {
            continue;
        }
        int acks = SERVER(s->id);
        for (int j = 1; j <= MAX_SERVERS; j++) {
            if (s->acked_round[j] >= s->reads[c].round) {
                acks |= SERVER(j);
            }
        }
        if (!majority(s, acks)) {
            continue;
        }
        respond(s, c, s->reads[c].serial, read_state(s));
        s->reads[c].round = 0;
    }
}

static int stored(const struct server *s, int n)
{
    int set = SERVER(s->id);
    for (int i = 1; i <= MAX_SERVERS; i++) {
        if (s->match_index[i] >= n) {
            set |= SERVER(i);
        }
    }
    return set;
}

static void try_commit(struct server *s)
{
    for (int n = s->last_index; n > s->commit_index; n--) {
        if (term_at(s, n) == s->current_term && majority(s, stored(s, n))) {
            s->commit_index = n;
        }
    }
    apply_all(s);
    answer_reads(s);
}

static bool append(struct server *s, struct entry e)
{
    if (s->role != LEADER || used(s) == MAX_LOG) {
        return false;
    }
    e.term = s->current_term;
    s->last_index++;
    ENTRY(s->last_index) = e;
    persist(s); /* our copy of the entry */

    broadcast(s); /* the new entry */
    try_commit(s);
    return true;
}

static bool append_config(struct server *s, int c_old, int c_new,
                          enum phase phase)
{
    return append(s, (struct entry){.type = CONFIGURATION,
                                    .config = {c_old, c_new, phase}});
}

static void check_win(struct server *s)
{
    int set = 0;
    for (int v = 1; v <= MAX_SERVERS; v++) {
        if (s->vote_from[v]) {
            set |= SERVER(v);
        }
    }
    if (!majority(s, set)) {
        return;
    }
    s->role = LEADER;
    for (int k = 1; k <= MAX_SERVERS; k++) {
        s->next_index[k] = s->last_index + 1;
        s->match_index[k] = 0;
        s->acked_round[k] = 0;
    }
    memset(s->reads, 0, sizeof s->reads);
    if (!append(s, (struct entry){.type = NO_OP})) {
        broadcast(s);
    }
}

void on_election_timeout(struct server *s)
{
    if (s->role == LEADER) {
        return;
    }
    struct config c = config(s);
    int voters = c.c_old | (c.phase == JOINT ? c.c_new : 0);
    if (!(voters & SERVER(s->id)) && config_committed(s)) {
        return;
    }
    s->role = CANDIDATE;
    s->current_term++;
    s->voted_for = s->id;
    memset(s->vote_from, 0, sizeof s->vote_from);
    s->vote_from[s->id] = true;
    persist(s); /* our own vote */
    reset_election_timer(s);
    for (int i = 1; i <= MAX_SERVERS; i++) {
        struct message m = {.type = REQUEST_VOTE,
                            .from = s->id,
                            .to = i,
                            .term = s->current_term,
                            .last_log_index = s->last_index,
                            .last_log_term = term_at(s, s->last_index)};
        if (i != s->id && member(s, i)) {
            transmit(&m);
        }
    }
    check_win(s);
}

void on_heartbeat_timeout(struct server *s)
{
    if (s->role != LEADER) {
        return;
    }
    broadcast(s);
    if (!config_committed(s)) {
        return;
    }
    struct config c = config(s);
    int fresh = c.c_new & ~c.c_old;
    if (c.phase == CATCHING_UP &&
        (stored(s, config_index(s, s->last_index)) & fresh) == fresh) {
        append_config(s, c.c_old, c.c_new, JOINT);
    } else if (c.phase == JOINT) {
        append_config(s, c.c_new, c.c_new, STABLE);
    } else if (c.phase == STABLE && !(c.c_new & SERVER(s->id))) {
        s->role = FOLLOWER;
    }
}

bool on_client_command(struct server *s, int command)
{
    return append(s, (struct entry){.command = command});
}

static void on_request_vote(struct server *s, const struct message *m)
{
    struct message reply = {.type = REQUEST_VOTE_REPLY,
                            .from = s->id,
                            .to = m->from,
                            .term = s->current_term};
    int last_term = term_at(s, s->last_index);
    if (m->term == s->current_term &&
        (s->voted_for == NOBODY || s->voted_for == m->from) &&
        (m->last_log_term > last_term ||
         (m->last_log_term == last_term &&
          m->last_log_index >= s->last_index))) {
        s->voted_for = m->from;
        persist(s);
        reset_election_timer(s);
        reply.vote_granted = true;
    }
    transmit(&reply);
}

static void commit_to(struct server *s, int c)
{
    if (c > s->commit_index) {
        s->commit_index = c;
    }
    apply_all(s);
}

static void on_append_entries(struct server *s, const struct message *m)
{
    struct message reply = {.type = APPEND_ENTRIES_REPLY,
                            .from = s->id,
                            .to = m->from,
                            .term = s->current_term,
                            .prev_log_index = m->prev_log_index,
                            .entry_count = m->entry_count,
                            .round = m->round};
    if (m->term < s->current_term) {
        transmit(&reply);
        return;
    }
    s->role = FOLLOWER;
    s->leader_id = m->from;
    reset_election_timer(s);
    if (m->prev_log_index > s->last_index ||
        (m->prev_log_index >= BASE &&
         term_at(s, m->prev_log_index) != m->prev_log_term)) {
        transmit(&reply);
        return;
    }
    if (m->prev_log_index + m->entry_count - BASE > MAX_LOG) {
        commit_to(s, min(m->leader_commit, m->prev_log_index));
        take_snapshot(s);
    }
    for (int i = 0; i < m->entry_count; i++) {
        int n = m->prev_log_index + 1 + i;
        if (n <= BASE) {
            continue;
        }
        if (n <= s->last_index && term_at(s, n) == m->entries[i].term) {
            continue;
        }
        ENTRY(n) = m->entries[i];
        s->last_index = n;
    }
    persist(s);
    commit_to(s, min(m->leader_commit, m->prev_log_index + m->entry_count));
    reply.success = true;
    transmit(&reply);
}

static void drop_to(struct server *s, int n)
{
    memmove(&s->log[1], &ENTRY(n) + 1,
            (size_t)(s->last_index - n) * sizeof(struct entry));
}

static void on_install_snapshot(struct server *s, const struct message *m)
{
    int n = m->snapshot.last_included_index;
    struct message reply = {.type = APPEND_ENTRIES_REPLY,
                            .from = s->id,
                            .to = m->from,
                            .term = s->current_term,
                            .prev_log_index = n};
    if (m->term < s->current_term) {
        transmit(&reply);
        return;
    }
    s->role = FOLLOWER;
    s->leader_id = m->from;
    reset_election_timer(s);
    if (n > s->last_applied) {
        if (n <= s->last_index &&
            term_at(s, n) == m->snapshot.last_included_term) {
            drop_to(s, n);
        } else {
            s->last_index = n;
        }
        s->snapshot = m->snapshot;
        persist(s);
        load_snapshot(s);
    }
    reply.success = true;
    transmit(&reply);
}

static void on_append_reply(struct server *s, const struct message *m)
{
    if (s->role != LEADER || m->term != s->current_term) {
        return;
    }
    int from = m->from;
    if (m->success) {
        int n = m->prev_log_index + m->entry_count;
        if (m->round > s->acked_round[from]) {
            s->acked_round[from] = m->round;
        }
        answer_reads(s);
        if (n <= s->match_index[from]) {
            return;
        }
        s->match_index[from] = n;
        s->next_index[from] = n + 1;
        if (n < s->last_index) {
            replicate(s, from);
        }
        try_commit(s);
    } else if (m->prev_log_index == s->next_index[from] - 1 &&
               m->prev_log_index > s->match_index[from]) {
        s->next_index[from]--;
        replicate(s, from);
    }
}

void on_message(struct server *s, const struct message *m)
{
    if (m->type == REQUEST_VOTE &&
        (s->leader_id != NOBODY || s->role == LEADER)) {
        return;
    }
    if (m->term > s->current_term) {
        s->current_term = m->term;
        s->voted_for = NOBODY;
        s->role = FOLLOWER;
        persist(s);
    }
    switch (m->type) {
    case REQUEST_VOTE:
        on_request_vote(s, m);
        break;
    case REQUEST_VOTE_REPLY:
        if (s->role == CANDIDATE && m->term == s->current_term &&
            m->vote_granted) {
            s->vote_from[m->from] = true;
            check_win(s);
        }
        break;
    case APPEND_ENTRIES:
        on_append_entries(s, m);
        break;
    case APPEND_ENTRIES_REPLY:
        on_append_reply(s, m);
        break;
    case INSTALL_SNAPSHOT:
        on_install_snapshot(s, m);
        break;
    }
}

bool on_change_request(struct server *s, int c_new)
{
    if (c_new == 0 || (c_new & ~SERVERS_UP_TO(MAX_SERVERS))) {
        return false;
    }
    if (config(s).phase == JOINT || !config_committed(s)) {
        return false;
    }
    return append_config(s, config(s).c_old, c_new, CATCHING_UP);
}

void on_minimum_timeout(struct server *s)
{
    s->leader_id = NOBODY;
}

void take_snapshot(struct server *s)
{
    int n = s->last_applied;
    if (n == BASE) {
        return;
    }
    struct snapshot snap = {.last_included_index = n,
                            .last_included_term = term_at(s, n),
                            .state = read_state(s),
                            .config = config_at(s, n)};
    memcpy(snap.sessions, s->sessions, sizeof snap.sessions);
    drop_to(s, n);
    s->snapshot = snap;
    persist(s);
}

void load_snapshot(struct server *s)
{
    s->commit_index = s->last_applied = BASE;
    restore_state(s, s->snapshot.state);
    memcpy(s->sessions, s->snapshot.sessions, sizeof s->sessions);
}

bool on_client_write(struct server *s, int client, int serial, int command)
{
    if (used(s) >= MAX_LOG / 2) {
        return false;
    }
    return append(s, (struct entry){.type = CLIENT_WRITE,
                                    .command = command,
                                    .client = client,
                                    .serial = serial});
}

bool on_client_read(struct server *s, int client, int serial)
{
    if (s->role != LEADER) { /* CL_1 */
        return false;
    }
    s->reads[client] = (struct pending_read){serial, ++s->round};
    broadcast(s); /* the new round */
    answer_reads(s);
    return true;
}
