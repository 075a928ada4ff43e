/* SPDX-License-Identifier: MIT
 *
 * session_expiry.c - keeps the session timers, and ends the sessions that their
 * clients have stopped renewing. */
#include "cmd/raftd/session_expiry.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/raftd/raftd.h"
#include "kv/session.h"
#include "raft/base/bytes.h"
#include "raft/base/check.h"
#include "raft/base/memory.h"
#include "raft/base/numbers.h"

enum {
    /* The maximum number of expired timers handled in one iteration of the
     * event loop. */
    MAX_EXPIRED_PER_POLL = 64
};

struct kv_operation sessions_first_operation(const uint8_t *bytes,
                                             size_t byte_count,
                                             struct kv_command_reader *reader)
{
    struct kv_operation op = {0};

    *reader = (struct kv_command_reader){0};
    if (kv_command_open(reader, bytes, byte_count)) {
        (void)kv_command_next(reader, &op);
    }
    return op;
}

/* ---- Timers -------------------------------------------------------------- */

/* Sets the timer for `key` to expire at time_ns, replacing any timer that it
 * has. The key is copied. */
static void set_deadline(struct sessions *s, const uint8_t *key,
                         size_t key_bytes, uint64_t time_ns)
{
    const struct kv_operation put = {
        .key = key, .key_bytes = key_bytes, .flags = time_ns};
    struct kv_pair *pair = kv_pair_create(&put, 0);
    struct kv_item *gone = NULL;

    if (pair == NULL) {
        raft_panic("out of memory while tracking a session", __FILE__,
                   __LINE__);
    }
    kv_tree_put(&s->deadlines, pair, &gone);
    (void)kv_tree_free(gone, SIZE_MAX);
    s->next_check_ns = raft_min(s->next_check_ns, time_ns);
}

static bool remove_deadline(struct sessions *s, const uint8_t *key,
                            size_t key_bytes)
{
    struct kv_item *gone = NULL;

    kv_tree_remove(&s->deadlines,
                   kv_tree_span(s->deadlines, key, key_bytes, false), &gone);
    const bool found = gone != NULL;

    (void)kv_tree_free(gone, SIZE_MAX);
    return found;
}

void sessions_delay_lock(struct sessions *sessions, const uint8_t *key,
                         size_t key_bytes, uint64_t until_ns)
{
    const struct kv_pair *running =
        kv_tree_find(sessions->deadlines, key, key_bytes);

    if (running == NULL || running->flags < until_ns) {
        set_deadline(sessions, key, key_bytes, until_ns);
    }
}

void sessions_delay_all_locks(struct sessions *sessions, uint64_t until_ns)
{
    sessions->all_locks_delayed_until_ns =
        raft_max(sessions->all_locks_delayed_until_ns, until_ns);
}

/* The state of start_timers() while it walks over the sessions in the store. */
struct setting {
    struct sessions *sessions;
    uint64_t from_ns;
    bool is_set;
};

static bool start(void *context, const uint8_t *key, size_t key_bytes,
                  const struct kv_value *value)
{
    struct setting *setting = context;
    const struct kv_session session = kv_session_of(key, value);
    const uint64_t end_ns =
        session.ttl_ms == 0 ? UINT64_MAX
                            : setting->from_ns + 2 * session.ttl_ms * NS_PER_MS;

    set_deadline(setting->sessions, key, key_bytes, end_ns);
    if (session.delayed != NULL && *session.delayed == '\0') {
        sessions_delay_all_locks(setting->sessions, end_ns);
    }
    for (const char *k = session.delayed; k != NULL && *k != '\0';
         k += strlen(k) + 1) {
        sessions_delay_lock(setting->sessions, (const uint8_t *)k, strlen(k),
                            end_ns);
    }
    setting->is_set = true;
    return true;
}

/* Starts the expiry timer of session `id`, or of every session if `id` is 0.
 * Returns false if no such session exists. */
static bool start_timers(struct raftd *raftd, uint64_t id, uint64_t now_ns)
{
    struct setting setting = {&raftd->sessions, now_ns, false};
    struct kv_internal_range range;

    kv_internal_range(KV_INTERNAL_SESSION, id, &range);
    (void)kv_read(raftd->kv, &range.range, start, &setting);
    return setting.is_set;
}

void sessions_free(struct sessions *sessions)
{
    kv_tree_release(sessions->deadlines);
}

/* ---- Expiring sessions on the leader ------------------------------------- */

bool sessions_check_leadership(struct raftd *raftd, uint64_t now_ns)
{
    struct sessions *s = &raftd->sessions;
    struct raft_status status;

    raft_node_status(raftd->server.node, &status);
    const raft_term term = status.role == RAFT_LEADER ? status.current_term : 0;

    if (s->term != term) {
        s->term = term;
        s->ended_index = UINT64_MAX;
        if (term != 0) {
            (void)start_timers(raftd, 0, now_ns);
        }
    }
    if (s->ended_index == UINT64_MAX) {
        s->ended_index = status.last_index;
    }
    s->has_earlier_lock = false;
    return term != 0;
}

enum kv_result sessions_renew(struct raftd *raftd, uint64_t id, uint64_t now_ns)
{
    struct kv_internal_range session;

    kv_internal_range(KV_INTERNAL_SESSION, id, &session);
    return remove_deadline(&raftd->sessions, session.key, sizeof session.key) &&
                   start_timers(raftd, id, now_ns)
               ? KV_DONE
               : KV_SESSION_ENDED;
}

bool sessions_propose(struct raftd *raftd, const struct kv_operation *op,
                      raft_index *index)
{
    const struct kv_command command = {.operations = op, .count = 1};
    const size_t size = kv_command_size(&command);
    uint8_t *bytes = malloc(size);
    const struct raft_entry entry = {.type = RAFT_ENTRY_COMMAND_2,
                                     .byte_count = (uint32_t)size,
                                     .bytes = bytes};
    raft_term term;

    if (bytes == NULL) {
        return false;
    }
    kv_command_encode(&command, bytes);
    const bool is_taken = server_check_step(
        &raftd->server,
        raft_node_propose(raftd->server.node, &entry, 1, index, &term));

    free(bytes);
    return is_taken;
}

/* Proposes the log entry that ends an expired client session. If a leader
 * change loses the entry, the new leader expires the session itself.
 *
 * The caller must first remove the session's timer, which prevents renewals. */
static void end_session(struct raftd *raftd, uint64_t id, uint64_t now_ns)
{
    const struct kv_operation end = {.type = KV_SESSION_END, .session = id};
    raft_index index;

    if (lock_delay_persist(raftd, id) &&
        sessions_propose(raftd, &end, &index)) {
        raftd->sessions.ended_index = index;
    } else {
        /* Restart the session's timer, so that we try again when it fires. */
        (void)start_timers(raftd, id, now_ns);
    }
}

struct expired {
    uint64_t now_ns;
    /* The earliest deadline among the timers that have not expired yet. */
    uint64_t next_ns;
    size_t count;
    const struct kv_pair *pairs[MAX_EXPIRED_PER_POLL];
};

static bool collect_expired(void *context, const struct kv_pair *pair)
{
    struct expired *expired = context;

    if (pair->flags <= expired->now_ns) {
        expired->pairs[expired->count++] = pair;
    } else {
        expired->next_ns = raft_min(expired->next_ns, pair->flags);
    }
    return expired->count < MAX_EXPIRED_PER_POLL;
}

/* Scanning all timers is expensive, so the function normally scans at most once
 * a second. A scan stops after finding MAX_EXPIRED_PER_POLL expired timers. In
 * that case the next call scans again without waiting. */
void sessions_poll(void *context, uint64_t now_ns)
{
    struct raftd *raftd = context;
    struct sessions *s = &raftd->sessions;
    struct expired expired = {.now_ns = now_ns, .next_ns = UINT64_MAX};
    const bool leads = sessions_check_leadership(raftd, now_ns);

    if (now_ns < s->next_check_ns) {
        return;
    }
    struct kv_item *deadlines = kv_tree_retain(s->deadlines);

    (void)kv_tree_walk(deadlines, KV_ALL_PAIRS, collect_expired, &expired);
    s->next_check_ns = expired.count == MAX_EXPIRED_PER_POLL
                           ? now_ns
                           : raft_max(expired.next_ns, now_ns + NS_PER_S);
    for (size_t i = 0; i < expired.count; i++) {
        (void)remove_deadline(s, expired.pairs[i]->bytes,
                              expired.pairs[i]->key_bytes);
    }
    /* The removed timers are still safe to read. The tree of timers is
     * copy-on-write, and `deadlines` keeps the old version alive until it is
     * released below. */
    for (size_t i = 0; i < expired.count; i++) {
        if (leads && expired.pairs[i]->bytes[0] == 0) {
            end_session(raftd, get_u64(expired.pairs[i]->bytes + 2), now_ns);
        }
    }
    kv_tree_release(deadlines);
}

/* ---- Applying entries ---------------------------------------------------- */

/* Returns the first operation of the command in `entry`. Returns all zeros if
 * the entry cannot involve client sessions: it is not a command, or uses the
 * oldest command format. */
static struct kv_operation first_operation(const struct raft_entry *entry,
                                           struct kv_command_reader *reader)
{
    if (entry->type < RAFT_ENTRY_COMMAND_2) {
        *reader = (struct kv_command_reader){0};
        return (struct kv_operation){0};
    }
    return sessions_first_operation(entry->bytes, entry->byte_count, reader);
}

void sessions_before_apply(struct raftd *raftd, raft_index index,
                           const struct raft_entry *entry, uint64_t now_ns)
{
    struct kv_command_reader reader;
    const struct kv_operation op = first_operation(entry, &reader);

    if (op.type == KV_SESSION_END && raftd->sessions.delayed_index < index) {
        raftd->sessions.delayed_index = index;
        lock_delay_begin(raftd, op.session, now_ns);
    }
}

void sessions_after_apply(struct raftd *raftd, raft_index index,
                          const struct raft_entry *entry,
                          const struct kv_outcome *outcome, uint64_t now_ns)
{
    if (outcome->result != KV_DONE || outcome->index != index) {
        /* The command failed or was a duplicate, so nothing changed. */
        return;
    }
    struct kv_command_reader reader;
    struct kv_operation op = first_operation(entry, &reader);
    struct kv_internal_range session;

    if (op.type == KV_SESSION_CREATE) {
        (void)start_timers(raftd, op.session, now_ns);
    } else if (op.type == KV_SESSION_END) {
        kv_internal_range(KV_INTERNAL_SESSION, op.session, &session);
        (void)remove_deadline(&raftd->sessions, session.key,
                              sizeof session.key);
    }
    do {
        if (op.type == KV_LOCK) {
            (void)remove_deadline(&raftd->sessions, op.key, op.key_bytes);
        }
    } while (reader.ticket != 0 && kv_command_next(&reader, &op));
}
