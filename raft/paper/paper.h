/* SPDX-License-Identifier: MIT
 *
 * paper.h - the state and messages of the whole extended Raft paper.
 *
 * This is figure2.h with additions for membership changes (section 6),
 * snapshots (section 7) and clients (section 8). Only the additions are
 * explained here, and each names its section, so you can skip those that you
 * have not reached yet.
 */
#ifndef RAFT_PAPER_H
#define RAFT_PAPER_H

#include <stdbool.h>

enum { MAX_SERVERS = 9, MAX_LOG = 1000, MAX_BATCH = 8, NOBODY = 0 };
enum { MAX_CLIENTS = 4 }; /* Section 8 */

enum role { FOLLOWER, CANDIDATE, LEADER };

/* Section 6: a set of servers is an int with one bit per server. For example,
 * SERVER(1) | SERVER(2) is the set {S1,S2}, and so is SERVERS_UP_TO(2). */
#define SERVER(id)        (1 << (id))
#define SERVERS_UP_TO(id) (SERVER((id) + 1) - SERVER(1))

/* Section 6: a change goes from STABLE through the other two phases, and back
 * to STABLE. The servers of both sets receive the log in every phase. */
enum phase {
    STABLE,      /* No change is under way, and c_old equals c_new. */
    CATCHING_UP, /* Only c_old votes. The new servers are non-voting members. */
    JOINT        /* C_old,new: both sets vote. */
};

struct config {
    int c_old, c_new;
    enum phase phase;
};

/* Section 8: the serial number of the latest write that was executed for a
 * client, and the response to it. */
struct session {
    int serial, response;
};

/* Section 8: a read that a leader has yet to answer. */
struct pending_read {
    int serial;
    int round; /* The heartbeats that it waits for, or 0 if there is no read. */
};

/* Section 7: all that remains of the entries up to last_included_index
 * (Figure 12). A server starts with a snapshot in which every field is 0. */
struct snapshot {
    int last_included_index, last_included_term;
    int state; /* What read_state() returned. */
    struct config config;
    struct session sessions[MAX_CLIENTS + 1]; /* Section 8 */
};

enum entry_type {
    COMMAND,       /* From on_client_command(), as in Figure 2. */
    CONFIGURATION, /* Section 6 */
    CLIENT_WRITE,  /* Section 8: a command with a client and a serial number. */
    NO_OP          /* Section 8 */
};

struct entry {
    int term;
    int command;
    enum entry_type type;
    struct config config; /* Only in a CONFIGURATION. */
    int client, serial;   /* Only in a CLIENT_WRITE. */
};

struct server {
    /* Section 6: an ID is 1 to MAX_SERVERS. server_count never changes: it only
     * says that the cluster began as the servers 1 to server_count. A server
     * that joins later boots with the same server_count and an empty log. One
     * that has lost its disk must join under a new ID. */
    int id;
    int server_count;
    enum role role;

    /* Persistent state on all servers. */
    int current_term;
    int voted_for;
    struct entry log[MAX_LOG + 1];
    int last_index;
    /* Section 7: log[1] is the first entry after the snapshot. All indexes,
     * including last_index, still count from the cluster's very first entry. */
    struct snapshot snapshot;

    /* Volatile state on all servers. */
    int commit_index;
    int last_applied;
    /* Section 6: the leader that we have heard from within the minimum election
     * timeout, or NOBODY. */
    int leader_id;
    /* Section 8: each client's session, as of last_applied. */
    struct session sessions[MAX_CLIENTS + 1];

    /* Volatile state on candidates. */
    bool vote_from[MAX_SERVERS + 1];

    /* Volatile state on leaders. */
    int next_index[MAX_SERVERS + 1];
    int match_index[MAX_SERVERS + 1];
    /* Section 8: the number of our latest round of heartbeats, the latest round
     * that each server has acknowledged, and each client's waiting read. */
    int round;
    int acked_round[MAX_SERVERS + 1];
    struct pending_read reads[MAX_CLIENTS + 1];
};

enum message_type {
    REQUEST_VOTE,
    REQUEST_VOTE_REPLY,
    APPEND_ENTRIES,
    APPEND_ENTRIES_REPLY,
    INSTALL_SNAPSHOT /* Section 7 */
};

struct message {
    enum message_type type;
    int from, to;
    int term;

    /* The fields of a RequestVote request and of its reply. */
    int last_log_index, last_log_term;
    bool vote_granted;

    /* The fields of an AppendEntries request and of its reply. */
    int prev_log_index, prev_log_term;
    struct entry entries[MAX_BATCH];
    int entry_count;
    int leader_commit;
    bool success;
    int round; /* Section 8: the leader's round, which the reply repeats. */

    /* Section 7: InstallSnapshot carries a whole snapshot. Its reply is an
     * APPEND_ENTRIES_REPLY in which prev_log_index is the last_included_index
     * of that snapshot, and entry_count is 0. */
    struct snapshot snapshot;
};

/* ---- Functions that the program calls, in any role ----------------------- */

void on_election_timeout(struct server *s);
void on_heartbeat_timeout(struct server *s);
bool on_client_command(struct server *s, int command);
void on_message(struct server *s, const struct message *m);

/* Section 6: starts a change to the set c_new. Returns false if the server is
 * not the leader, its log is full, c_new is empty or has an invalid ID, or the
 * latest configuration is JOINT or not yet committed. A change whose
 * CATCHING_UP entry is committed can thus be replaced by another. */
bool on_change_request(struct server *s, int c_new);

/* Section 6: reports that the minimum election timeout has passed since
 * reset_election_timer(). This always precedes on_election_timeout(). */
void on_minimum_timeout(struct server *s);

/* Section 7: replaces all applied entries with a snapshot, and saves it. The
 * program calls it at any time, and at the latest when the log is half full. */
void take_snapshot(struct server *s);

/* Section 7: makes the server continue from s->snapshot. The program calls it
 * after each boot, once the persistent state is loaded. */
void load_snapshot(struct server *s);

/* Section 8: each accepts a request, which respond() answers later. Both return
 * false if the server is not the leader; the client should then try leader_id.
 * A leader also refuses a write while its log is at least half full, to leave
 * room for the no-ops of later leaders.
 *
 * A client (1 to MAX_CLIENTS) numbers its requests from 1, and repeats each
 * until it has the response. Only then does it send the next. */
bool on_client_write(struct server *s, int client, int serial, int command);
bool on_client_read(struct server *s, int client, int serial);

/* ---- Functions that the program defines ---------------------------------- */

void transmit(const struct message *m);
void persist(const struct server *s);
void apply(const struct server *s, int index, int command);
void reset_election_timer(const struct server *s);

/* Section 7: these get and set the whole state of the state machine, which is
 * one int. */
int read_state(const struct server *s);
void restore_state(const struct server *s, int state);

/* Section 8: sends a response, which the network may lose. The response to a
 * read is the state, and to a write the state just after its execution. */
void respond(const struct server *s, int client, int serial, int response);

#endif
