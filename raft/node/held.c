/* SPDX-License-Identifier: MIT
 *
 * held.c - a queue of outgoing messages that must wait until a disk write is
 * durable. Figure 2 requires a server to update stable storage before it
 * responds. */
#include "raft/node/held.h"

#include <stdlib.h>
#include <string.h>

#include "raft/base/check.h"

void raft_held_free(struct raft_held *held)
{
    free(held->messages);
    held->messages = NULL;
}

/* Doubles the queue's capacity. Does nothing if that would exceed
 * RAFT_MAX_HELD_MESSAGES or if memory runs out. */
static void grow(struct raft_held *held)
{
    const size_t capacity = held->capacity == 0 ? 16 : 2 * held->capacity;
    struct raft_message *messages =
        capacity > RAFT_MAX_HELD_MESSAGES
            ? NULL
            : realloc(held->messages, capacity * sizeof(*messages));

    if (messages != NULL) {
        held->messages = messages;
        held->capacity = capacity;
    }
}

void raft_held_add(struct raft_held *held, const struct raft_message *message)
{
    raft_assert(message->type != RAFT_APPEND_ENTRIES ||
                message->append_entries.entry_count == 0);
    raft_assert(message->type != RAFT_INSTALL_SNAPSHOT);

    if (held->count == held->capacity) {
        grow(held);
    }
    if (held->capacity == 0) {
        return;
    }
    if (held->count == held->capacity) {
        held->count--;
        memmove(held->messages, held->messages + 1,
                held->count * sizeof(*message));
    }
    held->messages[held->count++] = *message;
}

/* Sends the queued messages whose disk writes have completed. Any message in
 * the queue may be ready, even if those ahead of it must still wait. */
void raft_held_release(struct raft_held *held, raft_write_seq persisted,
                       void (*send)(void *self,
                                    const struct raft_message *message),
                       void *self)
{
    size_t kept = 0;

    for (size_t i = 0; i < held->count; i++) {
        if (held->messages[i].needs_write <= persisted) {
            send(self, &held->messages[i]);
        } else {
            held->messages[kept++] = held->messages[i];
        }
    }
    held->count = kept;
}
