/* SPDX-License-Identifier: MIT
 *
 * session.h - client sessions (section 8), and how the key-value store keeps
 * them.
 *
 * A session ensures that a client's retried write is executed only once. A
 * client can also use its session to lock keys.
 *
 * One log entry creates a session and fixes its settings, such as its time to
 * live. Another entry ends it. The state machine never reads a clock, so the
 * leader appends that entry when the session expires.
 *
 * Any thread may call these functions. */
#ifndef KV_SESSION_H
#define KV_SESSION_H

#include "kv/kv.h"

struct kv_session {
    uint64_t id; /* never 0 */
    /* Time to live without renewal; 0 means that the session never expires. */
    uint64_t ttl_ms;
    /* After the session ends, the keys that it had locked cannot be locked
     * again for this long. */
    uint64_t lock_delay_ms;
    /* If true, ending the session deletes the keys that it has locked.
     * Otherwise they are only unlocked. */
    bool deletes_keys;
    /* A free-form description of the session, for clients to read. */
    const uint8_t *about;
    size_t about_bytes;
    /* NULL for a client's session. For a dummy session (see below), the keys
     * that nobody may lock yet, each followed by a NUL. An empty list stands
     * for all keys. */
    const char *delayed;
};

/* After a session ends, nobody may lock its keys for a while, so that the
 * former holder has time to notice and stop. The leader stores this delay as a
 * dummy session, which is saved and expires like any other.
 *
 * The delay must survive snapshots and changes of leader, so the leader appends
 * the dummy to the log just before it ends the client's session. The dummy has
 * a random id that no client knows. Its TTL is half the delay, rounded up,
 * because a session expires only after twice its TTL.
 *
 * Until the dummy expires, the leader refuses to lock the keys that it lists,
 * except for a session that already holds the lock. The list must fit into one
 * network message. If there are more than 10,000 locks, or their internal keys
 * total more than 1 MiB, the list is empty, which stands for all keys. */

/* Marks a session as a dummy: its description (`about`) is this text, a NUL,
 * and then the blocked keys, each followed by a NUL. The text makes older
 * releases show a session named "lock-delay". Do not add a closing brace:
 * existing data files contain these exact bytes. */
#define KV_DELAY_TEXT "{\"Name\":\"lock-delay\""

/* Writes a session's fixed-size settings, such as its time to live, to `bytes`.
 * To build the value of a KV_SESSION_CREATE operation, append the session's
 * free-form description (`about`). */
void kv_session_encode(const struct kv_session *session,
                       uint8_t bytes[KV_SESSION_BYTES]);

/* Decodes a session from the key-value pair that stores it, as passed to a
 * kv_read() callback. The pointers in the result are valid only as long as
 * value->bytes is. */
struct kv_session kv_session_of(const uint8_t *key,
                                const struct kv_value *value);

/* The size of the key under which a client session is stored: a 2-byte prefix
 * and the session id. */
enum { KV_SESSION_KEY_BYTES = 2 + 8 };

/* The kinds of internal record that the state machine keeps for sessions. The
 * records are ordinary pairs in the key-value map, so snapshots include them
 * automatically.
 *
 * A record's key starts with a NUL, then one of the letters below, then the
 * session id (8 bytes). No client key can collide with it, because client keys
 * contain no NUL. */
enum kv_internal_kind {
    /* A record that exists while a session holds a lock. In the record's key,
     * the name of the locked key follows the session id. The value is empty. */
    KV_INTERNAL_LOCK = 'h',
    /* A record of the session's latest command, to detect retries (section 8).
     * The value is empty. The pair holds the command's `sequence_number` (the
     * paper's serial number), its `result` (an enum kv_result), and its log
     * index in `changed_index`. Snapshots and kv_read() carry the first two as
     * `flags` and `lock_index`. */
    KV_INTERNAL_SEQUENCE = 'n',
    /* The record of the session itself. Its value encodes a struct kv_session,
     * which kv_session_of() decodes. */
    KV_INTERNAL_SESSION = 's'
};

struct kv_internal_range {
    uint8_t key[KV_SESSION_KEY_BYTES];
    /* Points into the `key` array above, so do not use it after this struct is
     * gone. */
    struct kv_range range;
};

/* Sets *range to select one kind of internal record, such as locks, for session
 * `id`. An `id` of 0 selects all sessions. The range can be passed to
 * kv_read(), or watched. */
void kv_internal_range(enum kv_internal_kind kind, uint64_t id,
                       struct kv_internal_range *range);

#endif
