/* SPDX-License-Identifier: MIT
 *
 * figure2.h - Figure 2 of the extended Raft paper: state and messages.
 *
 * This is basic Raft and nothing else: a fixed set of honest servers, no
 * snapshots, and a disk that writes synchronously. Read figure2.c next.
 */
#ifndef RAFT_FIGURE2_H
#define RAFT_FIGURE2_H

#include <stdbool.h>

enum { MAX_SERVERS = 9, MAX_LOG = 1000, MAX_BATCH = 8, NOBODY = 0 };

enum role { FOLLOWER, CANDIDATE, LEADER };

struct entry {
    int term; /* The term in which a leader created this entry. */
    int command;
};

/* The state of one server. To boot or reboot a server, zero this struct, set id
 * and server_count, load what persist() last saved, and start the election and
 * heartbeat timers. */
struct server {
    int id; /* 1 to server_count */
    int server_count;
    enum role role;

    /* Persistent state on all servers. */
    int current_term;
    /* The candidate that we voted for in current_term, or NOBODY. */
    int voted_for;
    struct entry log[MAX_LOG + 1]; /* log[0] is a placeholder with term 0 */
    int last_index;                /* the entries are log[1..last_index] */

    /* Volatile state on all servers. */
    int commit_index; /* The highest index known to be committed. */
    int last_applied; /* The highest index applied to the state machine. */

    /* Volatile state on candidates, which Figure 2 only implies: vote_from[id]
     * is true if server `id` has voted for us. */
    bool vote_from[MAX_SERVERS + 1];

    /* Volatile state on leaders. Both arrays are indexed by server ID. */

    /* The index of the next entry to send to each server; at first only a
     * guess. */
    int next_index[MAX_SERVERS + 1];
    /* The highest index known to be replicated on each server. */
    int match_index[MAX_SERVERS + 1];
};

enum message_type {
    REQUEST_VOTE,
    REQUEST_VOTE_REPLY,
    APPEND_ENTRIES,
    APPEND_ENTRIES_REPLY
};

struct message {
    enum message_type type;
    /* The IDs of the sender and the recipient. `from` also serves as Figure 2's
     * leaderId and candidateId. */
    int from, to;
    int term; /* the sender's current_term */

    /* The fields of a RequestVote request and of its reply. */
    int last_log_index, last_log_term;
    bool vote_granted;

    /* The fields of an AppendEntries request and of its reply. A reply repeats
     * the request's prev_log_index and entry_count, so that the leader can tell
     * which request it answers. */

    /* The index and term of the entry just before entries[0]. */
    int prev_log_index, prev_log_term;
    struct entry entries[MAX_BATCH];
    int entry_count;
    int leader_commit;
    bool success;
};

/* The program calls these four functions when a timer fires, or when a command
 * or message arrives. The calls must not overlap, and may be made in any role.
 *
 * The program must restart each timer after it fires. The heartbeat interval
 * must be much shorter than the election timeout. */
void on_election_timeout(struct server *s);
void on_heartbeat_timeout(struct server *s);
/* Returns false if the server is not the leader, or if its log is full. */
bool on_client_command(struct server *s, int command);
void on_message(struct server *s, const struct message *m);

/* The program that runs a server must define the next four functions. demo.c
 * has examples. */

/* Sends a copy of m. The network may lose, delay, reorder or duplicate it. */
void transmit(const struct message *m);

/* Saves the persistent state atomically, and returns once it is on disk. */
void persist(const struct server *s);

/* Applies a committed command to the state machine. It must be deterministic,
 * or the same log would give the servers different states. The state machine is
 * not saved, so after a reboot all commands are applied again. */
void apply(const struct server *s, int index, int command);

/* Restarts the election timer with a new random timeout (section 5.2). */
void reset_election_timer(const struct server *s);

#endif
