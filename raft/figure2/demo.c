/* SPDX-License-Identifier: MIT
 *
 * demo.c - runs three servers of figure2.c in one process. Start it with `make
 * figure2`.
 *
 * main() decides which timer fires and which server crashes, so every run is
 * the same. Change main(), and see what the servers do. */
#include <stdio.h>

#include "figure2.h"

enum { SERVERS = 3, MAX_IN_FLIGHT = 100 };

static struct server servers[SERVERS + 1];
static struct server disks[SERVERS + 1];
static bool is_up[SERVERS + 1];
static struct message network[MAX_IN_FLIGHT]; /* a circular queue */
static int sent, delivered;

/* ---- The simulated network, disk, state machine and timer ---------------- */

void transmit(const struct message *m)
{
    /* If the queue of messages in flight is full, the message is lost. */
    if (sent - delivered < MAX_IN_FLIGHT) {
        network[sent++ % MAX_IN_FLIGHT] = *m;
    }
}

void persist(const struct server *s)
{
    struct server *disk = &disks[s->id];

    disk->current_term = s->current_term;
    disk->voted_for = s->voted_for;
    disk->last_index = s->last_index;
    for (int i = 1; i <= s->last_index; i++) {
        disk->log[i] = s->log[i];
    }
}

void apply(const struct server *s, int index, int command)
{
    printf("  S%d applies entry %d: x=%d\n", s->id, index, command);
}

void reset_election_timer(const struct server *s)
{
    /* Nothing to do: this program has no clock, and main() decides when a timer
     * fires. */
    (void)s;
}

/* ---- Narration ----------------------------------------------------------- */

static void print_message(const struct message *m)
{
    printf("  S%d -> S%d, term %d: ", m->from, m->to, m->term);
    if (m->type == REQUEST_VOTE) {
        printf("RequestVote: my log ends at entry %d (term %d)",
               m->last_log_index, m->last_log_term);
    } else if (m->type == REQUEST_VOTE_REPLY) {
        printf("vote %s", m->vote_granted ? "granted" : "denied");
    } else if (m->type == APPEND_ENTRIES) {
        printf("AppendEntries [");
        for (int i = 0; i < m->entry_count; i++) {
            printf("%sx=%d", i > 0 ? " " : "", m->entries[i].command);
        }
        printf("] after entry %d (term %d), leaderCommit=%d", m->prev_log_index,
               m->prev_log_term, m->leader_commit);
    } else if (m->success) {
        printf("success, my log matches yours up to index %d",
               m->prev_log_index + m->entry_count);
    } else {
        printf("rejected");
    }
    printf("\n");
}

static void print_servers(void)
{
    static const char *const roles[] = {"follower", "candidate", "leader"};

    printf("\n");
    for (int id = 1; id <= SERVERS; id++) {
        const struct server *s = &servers[id];

        printf("    S%d %-9s term %d, commit %d, log:", id,
               is_up[id] ? roles[s->role] : "(down)", s->current_term,
               s->commit_index);
        for (int i = 1; i <= s->last_index; i++) {
            printf(" [x=%d, term %d]", s->log[i].command, s->log[i].term);
        }
        printf("\n");
    }
    printf("\n");
}

/* ---- The script ---------------------------------------------------------- */

/* Starts a server with nothing but the contents of its disk. */
static void boot(int id)
{
    servers[id] = disks[id];
    servers[id].id = id;
    servers[id].server_count = SERVERS;
    is_up[id] = true;
}

/* Stops a server. Every message in flight is lost as well. */
static void crash(int id)
{
    is_up[id] = false;
    delivered = sent;
}

/* Delivers messages until none is left, then prints each server's state. It
 * stops after MAX_IN_FLIGHT messages, because a change to figure2.c could make
 * the servers exchange messages forever. */
static void run_network(void)
{
    for (int i = 0; i < MAX_IN_FLIGHT && delivered < sent; i++) {
        const struct message m = network[delivered++ % MAX_IN_FLIGHT];

        if (is_up[m.to]) {
            print_message(&m);
            on_message(&servers[m.to], &m);
        }
    }
    print_servers();
}

int main(void)
{
    for (int id = 1; id <= SERVERS; id++) {
        boot(id);
    }
    puts("1. An election. The election timer of S1 fires first.");
    on_election_timeout(&servers[1]);
    run_network();

    puts("2. A write. A client sends x=10 to S1.");
    on_client_command(&servers[1], 10);
    run_network();

    puts("3. The next heartbeat tells the followers what is committed.");
    on_heartbeat_timeout(&servers[1]);
    run_network();

    puts("4. A crash. S1 appends x=20 to its log, but crashes before sending "
         "it.");
    on_client_command(&servers[1], 20);
    crash(1);
    run_network();

    puts("5. The heartbeats have stopped, so the election timer of S2 fires.");
    on_election_timeout(&servers[2]);
    run_network();

    puts("6. A client sends x=30 to S2. Two of three servers are a majority.");
    on_client_command(&servers[2], 30);
    run_network();

    puts("7. Log repair. S2 crashes, S1 restarts, and S3 is elected.");
    puts("   Leader S3 lowers nextIndex for S1 until the two logs match.");
    puts("   S1's uncommitted x=20 is replaced by x=30 from S3's log.");
    crash(2);
    boot(1);
    on_election_timeout(&servers[3]);
    run_network();

    puts("8. S3, the new leader, cannot yet tell that x=30 is committed.");
    puts("   S3 must first commit an entry of its own term (section 5.4.2).");
    puts("   A client sends x=40. Committing it commits the earlier x=30.");
    on_client_command(&servers[3], 40);
    run_network();
    return 0;
}
