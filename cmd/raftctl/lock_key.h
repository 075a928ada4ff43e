/* SPDX-License-Identifier: MIT
 *
 * lock_key.h - the requests that implement `raftctl lock`.
 *
 * A lock is a key in the store, held by a client session. The key's value is
 * the holder's host name.
 *
 * Locking must never overwrite user data. So the key is read before each write,
 * and the write fails if the key has changed since that read.
 *
 * Only one thread at a time may use a lock. The functions print nothing. They
 * return an enum ctl_status, and leave any error message in lock->error. */
#ifndef RAFTCTL_LOCK_KEY_H
#define RAFTCTL_LOCK_KEY_H

#include "cmd/raftctl/ctl.h"

enum lock_state {
    LOCK_FREE,
    LOCK_OURS,
    LOCK_TAKEN,     /* another session holds the key */
    LOCK_NO_SESSION /* our session has expired or was destroyed */
};

struct lock {
    struct ctl client; /* sends the requests */
    const char *key;
    uint32_t ttl_seconds;
    char session[40];     /* the session's ID, or "" if there is none */
    char host_value[348]; /* this machine's name, in base64 */
    char error[CTL_ERROR_BYTES];

    /* When we sent the last successful renewal of the session. The session
     * lives for at least ttl_seconds from that time. */
    uint64_t renewed_ns;

    /* What the last read of the key found. */
    enum lock_state state;
    /* True if the key holds user data. Locking would overwrite that data,
     * because it stores the holder's host name in the key. */
    bool holds_data;
    /* True if the key is empty or holds only the host name that we stored.
     * Unlocking erases the key's value, so it would lose data if this is
     * false. */
    bool may_clear;
    /* The log index of the key's last change, or 0 if the key does not
     * exist. */
    uint64_t modify_index;
    /* If nonzero, the next read waits until the key has a change that is newer
     * than this log index. */
    uint64_t wait_index;
};

/* Initializes *lock, without sending any request. Later requests use the server
 * addresses and credentials from raftctl's options in `c`. */
void lock_init(struct lock *lock, const struct ctl *c, const char *key,
               uint32_t ttl_seconds);

/* Frees the lock's buffers. Does not release the lock on the servers. */
void lock_free(struct lock *lock);

/* Returns true if any server has ever responded, even with an error. */
bool lock_reached_server(const struct lock *lock);

/* Creates our client session on the first call, and renews it on later calls.
 *
 * If the session has ended, sets lock->state to LOCK_NO_SESSION and returns
 * CTL_OK. The next call then creates a new session. */
int lock_renew(struct lock *lock);

/* Reads the lock's key and updates lock->state. If the key is unchanged since
 * the last read, waits up to two seconds for a change. */
int lock_read(struct lock *lock);

/* Returns how long lock_read() asks the server to wait for a change. */
uint32_t lock_read_wait_seconds(const struct lock *lock);

/* Tries to acquire the lock. The last lock_read() must have found it free.
 * Returns CTL_OK even if another client was faster. Call lock_read() afterwards
 * to learn who holds the lock. */
int lock_try_acquire(struct lock *lock);

/* Unlocks the key if we hold it, and destroys our session. Locks are advisory,
 * so another client may have stored data in the key while we held it. That data
 * is kept. */
int lock_release(struct lock *lock);

#endif
