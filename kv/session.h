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
    /* The keys that nobody may lock until this session expires, each followed
     * by a NUL. Only the leader's own dummy sessions block keys (see
     * KV_DELAY_TEXT). In a client's session, this is NULL. */
    const char *delayed;
};

/* A dummy session is a timer that the leader creates. Until it expires, the
 * leader refuses to lock the keys that it lists. See "The lock-delay after a
 * session ends" in docs/storage.md. */

/* The text that starts a dummy session's description. Do not add the missing
 * closing brace: existing data files contain these exact bytes. */
#define KV_DELAY_TEXT "{\"Name\":\"lock-delay\""

/* Writes a client session's fixed-size settings, such as its time to live, to
 * `bytes`. The value of a KV_SESSION_CREATE operation must be these bytes
 * followed by session->about. */
void kv_session_encode(const struct kv_session *session,
                       uint8_t bytes[KV_SESSION_BYTES]);

/* Decodes a session from the key-value pair that stores it, as passed to a
 * kv_read() callback. The pointers in the result are valid only as long as
 * value->bytes is. */
struct kv_session kv_session_of(const uint8_t *key,
                                const struct kv_value *value);

/* The size of the key under which the map stores a session: a 2-byte prefix and
 * the session id. */
enum { KV_SESSION_KEY_BYTES = 2 + 8 };

/* The kinds of internal record that the state machine keeps for sessions. The
 * records are ordinary pairs in the key-value map, so snapshots include them
 * automatically.
 *
 * A record's key starts with a NUL, then one of the letters below, then the
 * session id. No client key can collide with it, because client keys contain no
 * NUL. */
enum kv_internal_kind {
    /* A hidden key that exists while a client session holds a lock. It ends
     * with the name of the locked key, and has an empty value. */
    KV_INTERNAL_LOCK = 'h',
    /* An internal record that holds the sequence number and outcome of a
     * client's latest write, to detect retries (section 8). For its layout, see
     * "Internal keys" in docs/storage.md. */
    KV_INTERNAL_SEQUENCE = 'n',
    /* An internal record that holds a session's settings and description.
     * kv_session_of() decodes it. */
    KV_INTERNAL_SESSION = 's'
};

struct kv_internal_range {
    uint8_t key[KV_SESSION_KEY_BYTES];
    /* Points into the `key` array above, so do not use it after this struct is
     * gone. */
    struct kv_range range;
};

/* Client sessions and their locks are stored under hidden keys. Sets *range to
 * select the hidden keys of one `kind` for session `id`, or for all sessions if
 * `id` is 0. */
void kv_internal_range(enum kv_internal_kind kind, uint64_t id,
                       struct kv_internal_range *range);

#endif
