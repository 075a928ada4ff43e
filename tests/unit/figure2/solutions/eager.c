/* SPDX-License-Identifier: MIT
 *
 * eager.c - a correct solution of lab 0 that sends whenever it can.
 *
 * Any reply from a follower that lacks entries causes a request. A new
 * commit_index is announced at once, and a candidate repeats its RequestVote.
 * After a rejection the leader starts again from match_index. A server resets
 * its election timer when it steps down. A follower deletes a conflicting entry
 * as soon as it rejects a request because of it.
 */
#include <stdlib.h>
#include <string.h>

#include "raft/figure2/figure2.h"

static struct message message_to(const struct server *s, int to,
                                 enum message_type type)
{
    return (struct message){
        .type = type, .from = s->id, .to = to, .term = s->current_term};
}

static void commit_through(struct server *s, int index)
{
    while (s->commit_index < index) {
        s->last_applied = ++s->commit_index;
        apply(s, s->last_applied, s->log[s->last_applied].command);
    }
}

static void send_entries(const struct server *s, int to, int limit)
{
    struct message m = message_to(s, to, APPEND_ENTRIES);

    m.prev_log_index = s->next_index[to] - 1;
    m.prev_log_term = s->log[m.prev_log_index].term;
    m.leader_commit = s->commit_index;
    for (int i = s->next_index[to]; i <= s->last_index; i++) {
        if (m.entry_count < limit) {
            m.entries[m.entry_count++] = s->log[i];
        }
    }
    transmit(&m);
}

static void broadcast_entries(const struct server *s, int limit)
{
    for (int to = s->server_count; to > 0; to--) {
        if (to != s->id) {
            send_entries(s, to, limit);
        }
    }
}

static void ask_for_missing_votes(const struct server *s)
{
    for (int to = s->server_count; to > 0; to--) {
        struct message m = message_to(s, to, REQUEST_VOTE);

        m.last_log_index = s->last_index;
        m.last_log_term = s->log[s->last_index].term;
        if (!s->vote_from[to]) {
            transmit(&m);
        }
    }
}

static int descending(const void *a, const void *b)
{
    return *(const int *)b - *(const int *)a;
}

static void commit_the_median(struct server *s)
{
    int sorted[MAX_SERVERS];

    memcpy(sorted, &s->match_index[1], sizeof(sorted));
    sorted[s->id - 1] = s->last_index;
    qsort(sorted, (size_t)s->server_count, sizeof(int), descending);
    const int median = sorted[s->server_count / 2];

    if (median > s->commit_index && s->log[median].term == s->current_term) {
        commit_through(s, median);
        broadcast_entries(s, 0);
    }
}

static void add_vote(struct server *s, int from)
{
    int against = 0;

    s->vote_from[from] = true;
    for (int id = 1; id <= s->server_count; id++) {
        against += !s->vote_from[id];
        s->next_index[id] = s->last_index + 1;
        s->match_index[id] = 0;
    }
    if (against < s->server_count - against) {
        s->role = LEADER;
        broadcast_entries(s, 0);
    }
}

static void step_down(struct server *s)
{
    if (s->role != FOLLOWER) {
        s->role = FOLLOWER;
        reset_election_timer(s);
    }
}

void on_election_timeout(struct server *s)
{
    reset_election_timer(s);
    if (s->role != LEADER) {
        s->role = CANDIDATE;
        s->voted_for = s->id;
        s->current_term++;
        persist(s);
        memset(s->vote_from, 0, sizeof(s->vote_from));
        add_vote(s, s->id);
        ask_for_missing_votes(s);
    }
}

void on_heartbeat_timeout(struct server *s)
{
    if (s->role == CANDIDATE) {
        ask_for_missing_votes(s);
    } else if (s->role == LEADER) {
        broadcast_entries(s, 0); /* the replies make it send entries */
    }
}

bool on_client_command(struct server *s, int command)
{
    if (s->role != LEADER || s->last_index >= MAX_LOG) {
        return false;
    }
    s->last_index++;
    s->log[s->last_index].term = s->current_term;
    s->log[s->last_index].command = command;
    persist(s);
    broadcast_entries(s, MAX_BATCH);
    commit_the_median(s);
    return true;
}

static void vote(struct server *s, const struct message *m)
{
    struct message reply = message_to(s, m->from, REQUEST_VOTE_REPLY);
    const int term_lead = m->last_log_term - s->log[s->last_index].term;
    const int index_lead = m->last_log_index - s->last_index;

    reply.vote_granted = m->term == s->current_term &&
                         (s->voted_for == NOBODY || s->voted_for == m->from) &&
                         (term_lead != 0 ? term_lead > 0 : index_lead >= 0);
    if (reply.vote_granted) {
        s->voted_for = m->from;
        persist(s);
        reset_election_timer(s);
    }
    transmit(&reply);
}

static bool store_entries(struct server *s, const struct message *m)
{
    const int first = m->prev_log_index + 1;
    const int last = m->prev_log_index + m->entry_count;
    int i = first;

    if (first - 1 > s->last_index) {
        return false;
    }
    if (s->log[first - 1].term != m->prev_log_term) {
        s->last_index = first - 2;
        persist(s);
        return false;
    }
    while (i <= last && i <= s->last_index &&
           s->log[i].term == m->entries[i - first].term) {
        i++;
    }
    if (i <= last) {
        memcpy(&s->log[first], m->entries,
               sizeof(struct entry) * (size_t)m->entry_count);
        s->last_index = last;
        persist(s);
    }
    commit_through(s, m->leader_commit < last ? m->leader_commit : last);
    return true;
}

static void follow(struct server *s, const struct message *m)
{
    struct message reply = message_to(s, m->from, APPEND_ENTRIES_REPLY);

    if (m->term == s->current_term) {
        step_down(s);
        reset_election_timer(s);
        reply.prev_log_index = m->prev_log_index;
        reply.entry_count = m->entry_count;
        reply.success = store_entries(s, m);
    }
    transmit(&reply);
}

static void track_follower(struct server *s, const struct message *m)
{
    const int acknowledged = m->prev_log_index + m->entry_count;

    if (m->success && acknowledged > s->match_index[m->from]) {
        s->match_index[m->from] = acknowledged;
    }
    s->next_index[m->from] = s->match_index[m->from] + 1;
    commit_the_median(s);
    if (s->next_index[m->from] <= s->last_index) {
        send_entries(s, m->from, MAX_BATCH);
    }
}

void on_message(struct server *s, const struct message *m)
{
    if (m->term > s->current_term) {
        step_down(s);
        s->current_term = m->term;
        s->voted_for = NOBODY;
        persist(s);
    }
    switch (m->type) {
    case REQUEST_VOTE:
        vote(s, m);
        break;
    case APPEND_ENTRIES:
        follow(s, m);
        break;
    case REQUEST_VOTE_REPLY:
        if (s->role == CANDIDATE && m->term == s->current_term &&
            m->vote_granted) {
            add_vote(s, m->from);
        }
        break;
    case APPEND_ENTRIES_REPLY:
        if (s->role == LEADER && m->term == s->current_term) {
            track_follower(s, m);
        }
        break;
    }
}
