/* SPDX-License-Identifier: MIT
 *
 * held.h - a queue of outgoing messages that must wait until a disk write is
 * durable.
 *
 * Figure 2 requires a server to update stable storage before it responds to an
 * RPC. Only the thread that runs Raft uses the queue. */
#ifndef RAFT_NODE_HELD_H
#define RAFT_NODE_HELD_H

#include "raft/message.h"

enum { RAFT_MAX_HELD_MESSAGES = 4096 };

/* The messages waiting for a disk write, oldest first. A zeroed struct is an
 * empty queue. */
struct raft_held {
    struct raft_message *messages;
    size_t count;
    size_t capacity;
};

/* Frees the queue's memory. The queue must not be used afterwards. */
void raft_held_free(struct raft_held *held);

/* Adds a copy of the message to the queue. The message must not point to log
 * entries or snapshot data, because those are not copied. If the queue is full,
 * the oldest message is dropped. That is safe, because Raft tolerates message
 * loss. */
void raft_held_add(struct raft_held *held, const struct raft_message *message);

/* Each message in the queue is waiting for some disk write. This function sends
 * and dequeues those whose write has completed, oldest first. `persisted` is
 * the sequence number of the last completed write. The remaining messages keep
 * their order. */
void raft_held_release(struct raft_held *held, raft_write_seq persisted,
                       void (*send)(void *self,
                                    const struct raft_message *message),
                       void *self);

#endif
