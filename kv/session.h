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
    /* The keys that clients may not lock until this session expires. Only the
     * server's placeholder sessions have such a list (see KV_DELAY_TEXT). NULL
     * for a client's session. */
    const char *delayed;
};

/* Marks a placeholder session. The leader creates one when a client's session
 * ends, to keep others from locking that client's keys for a while. See
 * "Sessions" in docs/storage.md.
 *
 * A placeholder's description is this text and then the blocked keys, each
 * ending in a NUL. The text is stored on disk, so do not add the missing
 * brace. */
#define KV_DELAY_TEXT "{\"Name\":\"lock-delay\""

/* Encodes a session's fixed-size settings, such as its time to live. To build
 * the value for a KV_SESSION_CREATE operation, append the free-form description
 * (session->about) to these bytes. */
void kv_session_encode(const struct kv_session *session,
                       uint8_t bytes[KV_SESSION_BYTES]);

/* Decodes a session, which is stored as an internal key-value pair. Pass the
 * key and value as they come from kv_read(). The result points into the
 * value. */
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
    /* An internal record which says that a session has locked a client's key.
     * The client's key is appended to the record's key. The record has no
     * value. */
    KV_INTERNAL_LOCK = 'h',
    /* A record of a session's latest write, used to detect retries. It reuses
     * fields of struct kv_pair: the write's sequence number is in `flags`, the
     * result code in `lock_index`, and the log index in `changed_index`. */
    KV_INTERNAL_SEQUENCE = 'n',
    /* An internal record that holds a session's settings and description.
     * kv_session_of() decodes it. */
    KV_INTERNAL_SESSION = 's'
};

struct kv_internal_range {
    uint8_t key[KV_SESSION_KEY_BYTES];
    /* range.key points to the `key` array above. A copy of `range` is therefore
     * valid only as long as that array is. */
    struct kv_range range;
};

/* Data about sessions is stored under special keys. Builds the range of those
 * keys for session `id`, or for all sessions if `id` is 0. `kind` selects which
 * data, such as the session's locks. */
void kv_internal_range(enum kv_internal_kind kind, uint64_t id,
                       struct kv_internal_range *range);

#endif
