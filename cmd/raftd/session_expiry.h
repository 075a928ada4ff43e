/* SPDX-License-Identifier: MIT
 *
 * session_expiry.h - the timers of client sessions, and the leader's checks
 * before it proposes a write.
 *
 * Each session has a time to live (TTL). The leader ends a session that has not
 * been renewed for twice that time. The keys that the session had locked then
 * stay blocked for a period called the lock-delay.
 *
 * Timers measure both periods. The timers are outside the state machine, which
 * must be deterministic and so cannot read a clock. A new leader does not know
 * when each timer started, so it restarts them all. A session or a lock-delay
 * may therefore last longer than planned, but never ends early.
 *
 * Call these functions on the event loop thread. */
#ifndef RAFTD_SESSION_EXPIRY_H
#define RAFTD_SESSION_EXPIRY_H

#include "kv/kv.h"
#include "kv/tree.h"
#include "net/replica/request_queue.h"
#include "raft/raft.h"

struct raftd;

struct sessions {
    /* This server's current term if it is the leader, and otherwise 0. A change
     * shows that it has just been elected or deposed. A new leader must restart
     * the session timers. */
    raft_term term;
    /* The timers, as a map from a session to the time when it expires. The map
     * also holds keys whose lock holder's session has ended, with the time when
     * they may be locked again.
     *
     * The map reuses the key-value store's tree type. Each net_clock_ns() time
     * is stored in the `flags` field of a tree entry. */
    struct kv_item *deadlines;
    /* The earliest time at which to look again for timers that have run out. */
    uint64_t next_check_ns;
    /* No key at all may be locked before this time. When a session ends,
     * normally only its own keys are unavailable for a while. This field is
     * used instead if it held too many keys to list. */
    uint64_t all_locks_delayed_until_ns;
    /* Requests to lock a key wait until this log index has been applied. The
     * entries up to it may end a client session, whose keys must then stay
     * unlocked for a while. We learn which keys those are only by applying the
     * entries.
     *
     * UINT64_MAX means that such an entry is still being proposed and has no
     * index yet. */
    raft_index ended_index;
    /* True if the current batch of writes locks a key. The batch is not in the
     * log yet, so a request to end a session must wait for the next batch.
     * Ending a session searches the log for its locks, and would miss this
     * one. */
    bool locked;
    /* The index of the latest entry that sessions_before_apply() has seen end a
     * session. The function may be called repeatedly for one entry, and uses
     * this index to act only once. */
    raft_index delayed_index;
};

/* Prepares for the next batch of writes, and returns true if this server is the
 * leader. Call this before each batch.
 *
 * If the server has just become the leader, this also restarts all session
 * timers. A new leader does not know when clients last renewed their
 * sessions. */
bool sessions_check_leadership(struct raftd *raftd, uint64_t now_ns);

/* Returns true if the leader may propose the write now. `context` is the struct
 * raftd. Otherwise this function has dealt with the write in one of two ways:
 *
 * - It rejected the write, for example because some member's software is too
 *   old to read it.
 * - It queued the write in server.deferred for another try. That happens when
 *   taking a lock and ending a session would otherwise overlap. */
bool sessions_admit_write(void *context, struct request *write_request,
                          uint64_t now_ns);

/* Call sessions_before_apply() before applying an entry to the key-value store,
 * and sessions_after_apply() afterwards. They update the timers of sessions and
 * locks.
 *
 * If the entry ends a session, the first call starts the delay during which the
 * session's keys cannot be locked. That cannot wait, because applying the entry
 * erases the list of those keys. Repeating the first call for one entry is
 * harmless. */
void sessions_before_apply(struct raftd *raftd, raft_index index,
                           const struct raft_entry *entry, uint64_t now_ns);
void sessions_after_apply(struct raftd *raftd, raft_index index,
                          const struct raft_entry *entry,
                          const struct kv_outcome *outcome, uint64_t now_ns);

/* Restarts a session's expiry timer. The caller must have confirmed that this
 * server is the leader. Returns KV_DONE, or KV_SESSION_ENDED if the session
 * does not exist or has already expired. */
enum kv_result sessions_renew(struct raftd *raftd, uint64_t id,
                              uint64_t now_ns);

/* Handles the timers that have run out, for sessions and for keys that could
 * not be locked yet. The leader proposes a log entry to end each expired
 * session.
 *
 * Call this in every iteration of the event loop. `context` is the struct
 * raftd. */
void sessions_poll(void *context, uint64_t now_ns);

/* Frees the timers. */
void sessions_free(struct sessions *sessions);

/* Opens `reader` on an encoded command and returns the command's first
 * operation, or an operation of type 0 if there is none. */
struct kv_operation sessions_first_operation(const uint8_t *bytes,
                                             size_t byte_count,
                                             struct kv_command_reader *reader);
/* Sets the timer for `key` in s->deadlines to expire at time_ns, replacing any
 * earlier timer. The key is copied. */
void sessions_set_deadline(struct sessions *s, const uint8_t *key,
                           size_t key_bytes, uint64_t time_ns);
/* Proposes a command with a single operation, and stores its log index in
 * *index. Returns false if Raft rejects the proposal or memory runs out. */
bool sessions_propose(struct raftd *raftd, const struct kv_operation *op,
                      raft_index *index);

/* ---- Lock-delays (lock_delay.c) ------------------------------------------ */

/* Starts the lock-delay for session `id`, which is ending now. Until that delay
 * has passed, no other session can lock the keys that this session had locked.
 * Each session configures its own delay. */
void lock_delay_begin(struct raftd *raftd, uint64_t id, uint64_t now_ns);

/* Proposes a log entry that lists the keys locked by session `id`. Call this
 * before proposing the end of that session. Returns false if the proposal
 * fails.
 *
 * After the session ends, nobody may lock those keys for a while. The log entry
 * lets a new leader enforce that too. */
bool lock_delay_persist(struct raftd *raftd, uint64_t id);

/* Returns true if the key cannot be locked yet, because the session of a
 * previous holder ended too recently. */
bool lock_delay_is_active(struct raftd *raftd, const struct kv_operation *lock,
                          uint64_t now_ns);

/* Returns the oldest network protocol version whose servers can read commands
 * in the format `command_version`. The leader knows only a member's protocol
 * version, and infers from it whether the member's software is too old. */
uint16_t sessions_min_protocol_version(uint8_t command_version);

#endif
