/* SPDX-License-Identifier: MIT
 *
 * print.c - implements print.h. It contains nothing of the algorithm. */
#include "print.h"

#include <stdio.h>

#define INDENT "      "

enum { MAX_SHOWN_ENTRIES = 6 };

const char *name_of_role(enum role role)
{
    static const char *const names[] = {"follower", "candidate", "leader"};

    return role <= LEADER ? names[role] : "invalid";
}

void print_set(int set)
{
    const char *separator = "";

    printf("{");
    for (int id = 0; id <= MAX_SERVERS; id++) {
        if (set & SERVER(id)) {
            printf("%sS%d", separator, id);
            separator = ",";
        }
    }
    printf("}");
}

void print_config(struct config c)
{
    if (c.phase == JOINT) {
        printf("C_old,new = ");
        print_set(c.c_old);
        printf(" and ");
        print_set(c.c_new);
    } else if (c.phase == CATCHING_UP) {
        printf("C_old = ");
        print_set(c.c_old);
        printf(", catching up for ");
        print_set(c.c_new);
    } else {
        print_set(c.c_new);
        if (c.c_old != c.c_new) {
            printf(", but its field c_old is ");
            print_set(c.c_old);
        }
    }
}

void print_entry(int index, struct entry entry)
{
    printf("entry %d (term %d): ", index, entry.term);
    if (entry.type == CONFIGURATION) {
        printf("%s", entry.config.phase == STABLE ? "C_new = " : "");
        print_config(entry.config);
    } else if (entry.type == NO_OP) {
        printf("no-op");
    } else {
        printf("x+=%d", entry.command);
    }
    if (entry.type == CLIENT_WRITE) {
        printf(" from client %d, serial number %d", entry.client, entry.serial);
    }
    printf("\n");
}

void print_snapshot(const struct snapshot *snapshot)
{
    printf(INDENT "snapshot: lastIncludedIndex=%d, lastIncludedTerm=%d, x=%d\n",
           snapshot->last_included_index, snapshot->last_included_term,
           snapshot->state);
    printf(INDENT "  configuration: ");
    print_config(snapshot->config);
    printf("\n");
    for (int client = 1; client <= MAX_CLIENTS; client++) {
        const struct session session = snapshot->sessions[client];

        if (session.serial != 0) {
            printf(INDENT "  session of client %d: ", client);
            printf("serial number %d, response x=%d\n", session.serial,
                   session.response);
        }
    }
}

static void print_append_entries(const struct message *m)
{
    printf("AppendEntries after entry %d (term %d), leaderCommit=%d\n",
           m->prev_log_index, m->prev_log_term, m->leader_commit);
    for (int i = 0; i < m->entry_count && i < MAX_BATCH; i++) {
        printf(INDENT);
        print_entry(m->prev_log_index + 1 + i, m->entries[i]);
    }
}

void print_rpc(const struct message *m)
{
    printf("S%d -> S%d, term %d", m->from, m->to, m->term);
    if (m->round != 0) {
        printf(", round %d", m->round);
    }
    printf(": ");
    if (m->type == REQUEST_VOTE) {
        printf("RequestVote: my log ends at entry %d (term %d)\n",
               m->last_log_index, m->last_log_term);
    } else if (m->type == REQUEST_VOTE_REPLY) {
        printf("vote %s\n", m->vote_granted ? "granted" : "denied");
    } else if (m->type == APPEND_ENTRIES) {
        print_append_entries(m);
    } else if (m->type == INSTALL_SNAPSHOT) {
        printf("InstallSnapshot\n");
        print_snapshot(&m->snapshot);
    } else if (m->success) {
        printf("success, my log matches yours up to index %d\n",
               m->prev_log_index + m->entry_count);
    } else {
        printf("rejected\n");
    }
}

void print_server(const struct server *s)
{
    const int last_included = s->snapshot.last_included_index;

    printf("S%d %-9s term %d, commitIndex %d, x=%d, ", s->id,
           name_of_role(s->role), s->current_term, s->commit_index,
           read_state(s));
    if (last_included != 0) {
        printf("snapshot 1..%d, ", last_included);
    }
    if (s->last_index == last_included) {
        printf("empty log\n");
    } else {
        printf("log %d..%d\n", last_included + 1, s->last_index);
    }
}

void print_log(const struct server *s)
{
    const int last_included = s->snapshot.last_included_index;
    const int count = s->last_index - last_included;
    int first = 1;

    if (last_included != 0) {
        print_snapshot(&s->snapshot);
    }
    if (count > MAX_SHOWN_ENTRIES) {
        printf(INDENT "...\n");
        first += count - MAX_SHOWN_ENTRIES;
    }
    for (int i = first; i <= count && i <= MAX_LOG; i++) {
        printf(INDENT);
        print_entry(last_included + i, s->log[i]);
    }
}
