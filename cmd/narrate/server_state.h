/* SPDX-License-Identifier: MIT
 *
 * server_state.h - the state of one Raft server at one point in time, as plain
 * data that can be displayed or described in words.
 *
 * A server_state does not own the memory that it points to; an arena allocator
 * (arena.h) does. The functions keep no state of their own, so any thread may
 * call them. */
#ifndef NARRATE_SERVER_STATE_H
#define NARRATE_SERVER_STATE_H

#include "cmd/narrate/arena.h"
#include "raft/raft.h"

/* A set of servers as a bit mask: bit 0 is S1, bit 1 is S2, and so on. */
typedef unsigned server_set;
enum { SERVER_SET_CAPACITY = 9 };

static inline bool server_set_has(server_set servers, size_t server_index)
{
    return (servers >> server_index & 1u) != 0;
}

enum server_role {
    SERVER_ROLE_NOT_STARTED = 0,
    SERVER_ROLE_DOWN,
    SERVER_ROLE_FOLLOWER,
    SERVER_ROLE_PRE_VOTING,
    SERVER_ROLE_CANDIDATE,
    SERVER_ROLE_LEADER
};

struct server_state_entry {
    raft_term term; /* 0 if the entry was compacted into a snapshot */
    /* The kind of entry: 'n' for a no-op, 'c' for a configuration, 's' if it
     * was compacted into a snapshot, or ' ' for a client command. */
    char mark;
    /* The members listed in a configuration entry (simulator only). During
     * joint consensus, `voters` is C_old and `new_voters` is C_new. At other
     * times, `new_voters` is empty. */
    server_set voters;
    server_set new_voters;
    server_set learners;
    /* The command as text, such as "x=4", or "" for other kinds of entry. */
    const char *command;
};

/* The leader's replication progress for one member of the cluster. */
struct server_state_peer {
    raft_server_id id;
    raft_index next_index;
    raft_index match_index;
};

struct server_state {
    raft_server_id id;
    /* The server's role. If the server is down, the other fields describe the
     * contents of its disk. */
    enum server_role role;
    raft_term current_term;
    raft_server_id voted_for;
    /* For a candidate or leader, the servers whose votes it has received. */
    server_set votes;
    bool votes_are_unknown; /* a real server does not report them */
    raft_server_id leader_id;
    bool term_is_durable;
    bool vote_is_durable;
    /* Leader only: the highest log index that a majority has on disk. */
    raft_index majority_index;
    raft_index commit_index;
    raft_index last_applied;
    raft_index durable_index;
    /* The last log index that the newest snapshot covers, or 0 if there is no
     * snapshot. */
    raft_index snapshot_index;
    /* The number of ticks until the server's election timeout. On a leader, the
     * number until its next heartbeat. */
    uint32_t ticks_left;
    /* The length of the log, including compacted entries. This equals the index
     * of the last entry. */
    raft_index entry_count;
    /* How many of the oldest log entries are omitted from `entries`. Only a
     * real server with a long log omits any; the simulator never does. */
    raft_index entry_base;
    /* The log. The entry with index i is entries[i - 1 - entry_base]. */
    struct server_state_entry *entries;
    /* The number of elements allocated for `entries`. The simulator allocates
     * spare elements, so that the server's next state can append to the same
     * array instead of copying the log. */
    size_t entry_capacity;
    /* The term of the last log entry, even if that entry was compacted into a
     * snapshot. */
    raft_term last_term;
    /* How far the latest membership change has got on this server (section 6):
     * "C_old", "C_old,new" or "C_new". It stays "C_new" after the change
     * completes. It is "" if there has been no change, or if the server has no
     * configuration. */
    const char *config;
    /* The voters in the server's configuration. During joint consensus, these
     * are the voters of C_old. */
    server_set voters;
    /* The voters of C_new during joint consensus, and otherwise 0. */
    server_set new_voters;
    /* The members that receive the log but do not vote. */
    server_set learners;
    /* Simulator only: the snapshot that is arriving from the leader. All fields
     * are 0 if there is none. */
    struct {
        raft_index last_index; /* the last log index in the snapshot */
        uint64_t stored_bytes; /* the bytes received so far */
        uint64_t total_bytes;
    } incoming_snapshot;
    /* The number of elements in `peers`; 0 unless the server is a leader. */
    size_t peer_count;
    struct server_state_peer peers[RAFT_MAX_SLOTS];
    /* Unlike in the paper, a leader also keeps a next_index and match_index for
     * itself. They are here, and not in `peers`. All fields are 0 unless the
     * server is both the leader and a member of its configuration. */
    struct server_state_peer own_progress;
    size_t pending_write_count;
    /* A description of the pending disk writes, such as "term+vote, append
     * 2..3". */
    const char *writes;
    /* The remaining fields say how the simulated server's disk, state machine
     * and clock behave. A scenario can change them, for example to make the
     * disk slow. */
    bool manual_disk;
    bool manual_snapshots;
    uint32_t disk_slow_ticks;
    bool disk_fails;
    bool manual_apply;
    uint32_t clock_percent;
};

/* Returns a summary of a log entry: just its term and kind, with `command` left
 * NULL. For an entry that was compacted into a snapshot, pass NULL to get a
 * placeholder with term 0. */
struct server_state_entry
server_state_entry_from(const struct raft_entry *entry);
/* Copies the members of `config` into `entry`, as bit masks of voters and
 * learners. Each server id selects a bit, so it must be between 1 and
 * SERVER_SET_CAPACITY. */
void server_state_entry_set_members(struct server_state_entry *entry,
                                    const struct raft_config *config);
/* Returns the command in `entry` as text, such as "x=4", or "" if `entry` is
 * NULL or not a command. The string is valid as long as the arena's memory. */
const char *server_state_command_text(struct arena *arena,
                                      const struct raft_entry *entry);
/* Returns true if two entries at the same log index are equal. Only their terms
 * and kinds are compared. By the Log Matching property, the same index and term
 * imply the same command. */
bool server_state_entry_equals(const struct server_state_entry *a,
                               const struct server_state_entry *b);

/* Fills in `to`, except for its log entries. to->id must already be set.
 *
 * *c_new remembers the goal of the latest membership change, so that the
 * resulting configuration can be labeled "C_new". Start it at 0, and pass the
 * same variable to every call. */
void server_state_set_status(struct server_state *to,
                             const struct raft_status *status,
                             const struct raft_config *config,
                             server_set *c_new);

/* Returns the state of a real (not simulated) server. Its newest log entries
 * are copied into `arena`.
 *
 * The server ids in `status` and `config` must be 1, 2, 3, and so on. `c_new`
 * keeps track of membership changes: start it at 0, and pass the same variable
 * to every call. */
struct server_state server_state_from_core(struct arena *arena,
                                           const struct raft *core,
                                           const struct raft_status *status,
                                           const struct raft_config *config,
                                           server_set *c_new);

/* Returns the log entry at `index`, which must be between 1 and entry_count. If
 * the entry is too old to be in server->entries, returns a placeholder that is
 * marked as compacted into a snapshot. */
const struct server_state_entry *
server_state_entry(const struct server_state *server, raft_index index);

/* Returns true if the server has started and is not down. */
bool server_state_is_running(const struct server_state *server);
/* Returns "down", "follower", "candidate" or "leader". A server in a PreVote
 * round counts as a follower. */
const char *server_state_role_text(const struct server_state *server);
/* Returns the leader's replication progress for server `id`, which may be the
 * leader itself. Returns NULL if that server is not a member. */
const struct server_state_peer *
server_state_find_peer(const struct server_state *leader, raft_server_id id);

/* Returns true if the two states differ in role, term, vote, log, replication
 * progress, or in what is durable, committed or applied. Timers are ignored. */
bool server_state_changed(const struct server_state *before,
                          const struct server_state *now);

/* Returns true if the two states differ in their log entries or commit_index.
 */
bool server_state_log_changed(const struct server_state *before,
                              const struct server_state *now);

/* Returns true if the log entry at `index` was added, removed or replaced
 * between the two states. */
bool server_state_entry_changed(const struct server_state *before,
                                const struct server_state *now,
                                raft_index index);

/* Prints the state as a JSON object for the web UI. Only the newest
 * `max_entries` log entries are included; 0 means all of them. */
void server_state_print_json(FILE *out, const struct server_state *server,
                             size_t server_count, size_t max_entries);

#endif
