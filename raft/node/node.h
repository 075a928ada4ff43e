/* SPDX-License-Identifier: MIT
 *
 * node.h - the node drives the Raft core: it passes each input to raft_step()
 * and carries out the resulting effects in order.
 *
 * The node does no I/O itself. Your program supplies storage, a network
 * transport, a state machine and a snapshot store (storage.h, transport.h,
 * machine.h, snapshots.h). It also runs an event loop like this one, where the
 * functions in capitals are yours:
 *
 *     struct raft_node *node = raft_node_create(&settings, &parts);
 *
 *     raft_node_start(node, &state_from_disk);
 *     for (;;) {
 *         WAIT_FOR_EVENTS(10); // up to 10 ms, for messages, disk or clients
 *         raft_node_tick(node, TICKS_SINCE_LAST_TIME());
 *         while (RECEIVE(&message)) {
 *             raft_node_receive(node, &message);
 *         }
 *         raft_node_persisted(node, LAST_FINISHED_WRITE());
 *         if (TAKE_COMMANDS(&entries, &count) &&
 *             raft_node_propose(node, entries, count, &index, &term) ==
 *                 RAFT_OK) {
 *             REMEMBER(index, term); // done if applied with this same term
 *         }
 *         raft_node_apply_more(node);
 *         START_WRITING(); // write everything queued, as one batch
 *     }
 *
 * For a real loop, see net/server/event_loop.c.
 *
 * Only one thread may use a node. The node is not reentrant: your callbacks
 * must not call raft_node_propose() or any other input function. Arguments are
 * borrowed only for the call, unless noted otherwise. */
#ifndef RAFT_NODE_NODE_H
#define RAFT_NODE_NODE_H

#include "raft/node/machine.h"
#include "raft/node/snapshots.h"
#include "raft/node/storage.h"
#include "raft/node/transport.h"
#include "raft/raft.h"

struct raft_node;

/* An optional callback for tracing and tests. It runs after every raft_step(),
 * before the resulting writes and messages are carried out. Both fields may be
 * NULL. */
struct raft_observer {
    void *self;
    void (*stepped)(void *self, const struct raft_input *in,
                    enum raft_error error, const struct raft_effects *out);
};

/* The interfaces that the program must supply to run a Raft server, such as
 * storage, network and state machine. */
struct raft_node_parts {
    struct raft_storage storage;
    struct raft_transport transport;
    struct raft_machine machine;
    struct raft_snapshots snapshots;
    struct raft_observer observer;
};

/* Creates a node, which the caller frees with raft_node_destroy(). `settings`
 * and `parts` are copied, but the objects that `parts` points to must outlive
 * the node. Returns NULL with errno set if the settings are invalid (EINVAL) or
 * memory runs out. */
struct raft_node *raft_node_create(const struct raft_settings *settings,
                                   const struct raft_node_parts *parts);
/* Frees the node, including its Raft state and log. Accepts NULL. */
void raft_node_destroy(struct raft_node *node);

/* Each input function below passes its input to raft_step(), and returns the
 * result. It also carries out the actions that the step requests, so your
 * callbacks may run before it returns.
 *
 * If a disk write cannot be queued, the result is RAFT_EDISK. After that error,
 * you must destroy the node. */

/* Starts the node from the state loaded from disk. Call this before giving the
 * node any other input. */
enum raft_error raft_node_start(struct raft_node *node,
                                const struct raft_start *start);
/* Advances the node's clock by `ticks`, which may fire election and heartbeat
 * timeouts. */
enum raft_error raft_node_tick(struct raft_node *node, uint32_t ticks);
/* Handles an RPC request or response from another server. */
enum raft_error raft_node_receive(struct raft_node *node,
                                  const struct raft_message *message);
/* Reports that all writes up to sequence number `seq` are durable, and sends
 * the messages that were waiting for them. */
enum raft_error raft_node_persisted(struct raft_node *node, raft_write_seq seq);
/* Requests a linearizable read (section 8). The callback
 * machine.read_answered() later receives the same read_id, and says whether the
 * state machine may be read.
 *
 * With RAFT_READ_CONSISTENT, the leader first confirms its leadership with
 * heartbeats. With RAFT_READ_LEASE, it skips them while it knows that no newer
 * leader can be elected. */
enum raft_error raft_node_read(struct raft_node *node, uint64_t read_id,
                               enum raft_read_level level);
/* Starts a leadership transfer to server `to`. If `to` is RAFT_NO_SERVER, the
 * most up-to-date follower is chosen. */
enum raft_error raft_node_transfer(struct raft_node *node, raft_server_id to);

/* Starts a membership change (section 6). On RAFT_OK, machine.change_ended()
 * later reports the outcome, unless the server stops first.
 *
 * Returns RAFT_EBUSY during another change or a leadership transfer. A new
 * leader also returns RAFT_EBUSY until it has committed an entry from its own
 * term. */
enum raft_error raft_node_change(struct raft_node *node,
                                 const struct raft_change *change);

/* Reports that a snapshot of this server's state machine is durable, so that
 * the log can be compacted (section 7).
 *
 * Get the metadata for `snapshot` from raft_snapshot_now(), at the moment when
 * you capture the state machine's state. Save the two together. */
enum raft_error raft_node_snapshot_taken(struct raft_node *node,
                                         const struct raft_snapshot *snapshot);
/* Reports that the snapshot received from the leader is durable and that the
 * state machine is ready to install it. */
enum raft_error raft_node_snapshot_stored(struct raft_node *node,
                                          const struct raft_snapshot *snapshot);
/* Reports that the snapshot chunks received so far are lost and must be sent
 * again. */
enum raft_error raft_node_snapshot_failed(struct raft_node *node);

/* Returns true if committed entries are still waiting to be applied. That can
 * happen because the node applies at most one batch of entries per call. While
 * this function returns true, keep calling raft_node_apply_more() between other
 * work. */
bool raft_node_has_more(const struct raft_node *node);
/* Applies the next batch of committed entries, if there is one. Returns RAFT_OK
 * or RAFT_EDISK. After RAFT_EDISK, the storage has failed, and you must destroy
 * the node. */
enum raft_error raft_node_apply_more(struct raft_node *node);

/* Proposes a batch of commands. On RAFT_OK they occupy consecutive log indexes
 * from *first_index, all with term *term.
 *
 * To learn a command's outcome, wait until the entry at its index is applied.
 * If that entry has term *term, the command has succeeded. Otherwise the
 * command was overwritten, and never takes effect. */
enum raft_error raft_node_propose(struct raft_node *node,
                                  const struct raft_entry *entries,
                                  size_t count, raft_index *first_index,
                                  raft_term *term);

/* Returns true if the disk has completed no write for so long that it counts as
 * hung. A leader then tries to transfer leadership (hung_disk.c). */
bool raft_node_disk_hangs(const struct raft_node *node);

/* Copies the server's role, term, log indexes and other status into *status. */
void raft_node_status(const struct raft_node *node, struct raft_status *status);
/* Returns the current cluster configuration. The pointer is valid until the
 * node handles its next message, tick or other input. */
const struct raft_config *raft_node_config(const struct raft_node *node);
/* Returns the Raft state inside the node, for the read-only queries of raft.h.
 * The node keeps ownership of it. */
const struct raft *raft_node_core(const struct raft_node *node);

/* Counts how often this server has used one of the Raft rules in rules.h.
 *
 * Some rules test a condition, such as "is the candidate's log up to date?".
 * `taken` counts the true results, and `declined` the false ones. For a rule
 * with no condition, `taken` counts every use. */
struct raft_rule_count {
    uint64_t taken;
    uint64_t declined;
};
/* Returns how often this server has used `rule`, such as a step of Figure 2.
 * The result points into the node, which keeps it up to date. */
const struct raft_rule_count *raft_node_rule_count(const struct raft_node *node,
                                                   enum raft_rule rule);

#endif
