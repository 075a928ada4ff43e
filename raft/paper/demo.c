/* SPDX-License-Identifier: MIT
 *
 * demo.c - runs five servers through sections 6, 7 and 8 in one process. Start
 * it with `make paper`, which in the folder of lab 0 runs the student's code.
 *
 * The script at the end decides which timer fires and which server is cut off,
 * so every run is the same. Change it, and see what the servers do. Given
 * a section's number, as by `make step`, it narrates only that section. */
#include <stdio.h>

#include "paper.h"
#include "print.h"

enum { SERVERS = 5, MAX_IN_FLIGHT = 200, MAX_STEPS = 300 };

static struct server servers[SERVERS + 1];
static int x[SERVERS + 1];                    /* the state machines */
static struct message network[MAX_IN_FLIGHT]; /* a circular queue */
static int sent, delivered;
static int cut_off;   /* the set of servers that the network does not reach */
static int shut_down; /* the set of servers that are gone for good */

/* ---- Narration ----------------------------------------------------------- */

static bool is_quiet;

static void say(const char *line)
{
    if (!is_quiet) {
        puts(line);
    }
}

/* Prints a server's new role, and what it has appended and committed as leader,
 * since the last call. */
static void print_news(const struct server *s)
{
    static struct server printed[SERVERS + 1];
    struct server *before = &printed[s->id];

    if (is_quiet) {
        *before = *s;
        return;
    }
    if (s->role != before->role ||
        (s->role == CANDIDATE && s->current_term != before->current_term)) {
        printf("  S%d becomes %s in term %d\n", s->id, name_of_role(s->role),
               s->current_term);
    }
    if (s->role == LEADER) {
        for (int i = before->last_index + 1; i <= s->last_index; i++) {
            printf("  S%d appends ", s->id);
            print_entry(i, s->log[i - s->snapshot.last_included_index]);
        }
        if (s->commit_index > before->commit_index) {
            printf("  S%d commits entry %d\n", s->id, s->commit_index);
        }
    }
    *before = *s;
}

/* Prints snapshots, and the heartbeats that confirm a read. The other messages
 * are like those of `make figure2`. */
static void print_if_notable(const struct message *m)
{
    const bool confirms_read = m->type == APPEND_ENTRIES_REPLY &&
                               m->round > servers[m->to].acked_round[m->from];

    if (!is_quiet && (m->type == INSTALL_SNAPSHOT || confirms_read)) {
        printf("  ");
        print_rpc(m);
    }
}

static void print_servers(void)
{
    if (is_quiet) {
        return;
    }
    printf("\n");
    for (int id = 1; id <= SERVERS; id++) {
        if (!(shut_down & SERVER(id))) {
            printf("    ");
            print_server(&servers[id]);
        }
    }
    printf("\n");
}

/* ---- The simulated network, disk, state machine and timer ---------------- */

void transmit(const struct message *m)
{
    if (sent - delivered < MAX_IN_FLIGHT) {
        network[sent++ % MAX_IN_FLIGHT] = *m;
    }
}

void persist(const struct server *s)
{
    print_news(s); /* No server reboots here, so nothing needs saving. */
}

void apply(const struct server *s, int index, int command)
{
    (void)index;
    x[s->id] += command;
}

void reset_election_timer(const struct server *s)
{
    (void)s; /* The script decides when a timer fires. */
}

int read_state(const struct server *s)
{
    return x[s->id];
}

void restore_state(const struct server *s, int state)
{
    x[s->id] = state;
}

void respond(const struct server *s, int client, int serial, int response)
{
    print_news(s);
    if (!is_quiet) {
        printf("  S%d -> client %d, serial number %d: x=%d\n", s->id, client,
               serial, response);
    }
}

/* ---- The script ---------------------------------------------------------- */

static void deliver_one(void)
{
    const struct message m = network[delivered++ % MAX_IN_FLIGHT];
    const int reachable = SERVERS_UP_TO(SERVERS) & ~cut_off & ~shut_down;

    if ((reachable & SERVER(m.from)) && (reachable & SERVER(m.to))) {
        print_if_notable(&m);
        on_message(&servers[m.to], &m);
        print_news(&servers[m.to]);
    }
}

/* Delivers the next message. If there is none, the heartbeat timers fire. */
static void step(void)
{
    if (delivered < sent) {
        deliver_one();
        return;
    }
    for (int id = 1; id <= SERVERS; id++) {
        on_heartbeat_timeout(&servers[id]);
        print_news(&servers[id]);
    }
}

/* Gives the servers time to do all that they can. */
static void settle(void)
{
    for (int i = 0; i < MAX_STEPS; i++) {
        step();
    }
    delivered = sent; /* The last heartbeats are lost. */
}

/* Runs until the leader has committed its log, and S4 and S5 have all of it. */
static void catch_up(const struct server *leader)
{
    const int last = leader->last_index;

    for (int i = 0; i < MAX_STEPS; i++) {
        if (leader->commit_index >= last && leader->match_index[4] >= last &&
            leader->match_index[5] >= last) {
            return;
        }
        step();
    }
}

/* Lets time pass without heartbeats, until one election timer fires. */
static void run_election(int candidate)
{
    for (int id = 1; id <= SERVERS; id++) {
        on_minimum_timeout(&servers[id]);
    }
    on_election_timeout(&servers[candidate]);
    settle();
}

static void show_membership_change(void)
{
    say("Section 6: cluster membership changes\n");
    say("1. S1 is elected in C_old = {S1,S2,S3}. (Section 8 adds the no-op.)");
    say("   It is asked to change the cluster to C_new = {S3,S4,S5}.");
    say("   S4 and S5 first catch up, as non-voting members.");
    run_election(1);
    on_change_request(&servers[1], SERVER(3) | SERVER(4) | SERVER(5));
    catch_up(&servers[1]);
    print_servers();

    say("2. Joint consensus. S4 and S5 are cut off. All of C_old stores");
    say("   C_old,new, but a majority of C_new must too before it commits.");
    cut_off = SERVER(4) | SERVER(5);
    settle();
    print_servers();

    say("3. S4 and S5 return, so C_old,new commits, and C_new follows.");
    say("   S1 is not in C_new, and steps down once that is committed.");
    cut_off = 0;
    settle();
    print_servers();

    say("4. S3 is elected. S2 never received C_new, and keeps timing out.");
    say("   C_new has a leader, so it ignores S2 and its higher term.");
    run_election(3);
    on_election_timeout(&servers[2]);
    on_election_timeout(&servers[2]);
    settle();
    print_servers();
}

static void show_snapshots(void)
{
    say("Section 7: log compaction\n");
    say("5. S1 and S2 are shut down, and S5 is cut off. Two clients write.");
    say("   S3 then replaces its log with a snapshot.");
    shut_down = SERVER(1) | SERVER(2);
    cut_off = SERVER(5);
    on_client_write(&servers[3], 1, 1, 5);
    settle();
    on_client_write(&servers[3], 2, 1, 10);
    settle();
    take_snapshot(&servers[3]);
    print_servers();

    say("6. S5 returns, and needs entries that S3 has discarded.");
    cut_off = 0;
    settle();
    print_servers();
}

static void show_clients(void)
{
    say("Section 8: client interaction\n");
    say("7. S3 is cut off, and S5 is elected. By committing a no-op, it");
    say("   learns that all the entries before it are committed.");
    cut_off = SERVER(3);
    run_election(5);
    print_servers();

    say("8. A retry. The response to client 1's write was lost, so it");
    say("   sends x+=5 again. S5 has its session from the snapshot, and");
    say("   repeats the original response. x stays 15.");
    on_client_write(&servers[5], 1, 1, 5);
    settle();
    print_servers();

    say("9. A read. Client 2 adds 1, and then asks S5 for x. S5 answers");
    say("   once a majority has accepted a new round of heartbeats.");
    on_client_write(&servers[5], 2, 2, 1);
    settle();
    on_client_read(&servers[5], 2, 3);
    settle();
    print_servers();

    say("10. Client 1 asks S3, which still believes that it leads. Its x=15");
    say("    is stale, but it never answers: when the network heals, its");
    say("    heartbeats are rejected.");
    on_client_read(&servers[3], 1, 2);
    settle();
    cut_off = 0;
    on_heartbeat_timeout(&servers[3]);
    for (int i = 0; i < MAX_STEPS && delivered < sent; i++) {
        deliver_one();
    }
    print_servers();
}

int main(int argc, char **argv)
{
    const bool tells_all = argc < 2;

    for (int id = 1; id <= SERVERS; id++) {
        servers[id].id = id;
        servers[id].server_count = 3;
        load_snapshot(&servers[id]);
    }
    say("The state machine is a number x, and each command adds to it.\n");
    is_quiet = !tells_all && argv[1][0] != '6';
    show_membership_change();
    is_quiet = !tells_all && argv[1][0] != '7';
    show_snapshots();
    is_quiet = !tells_all && argv[1][0] != '8';
    show_clients();
    return 0;
}
