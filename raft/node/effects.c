/* SPDX-License-Identifier: MIT
 *
 * effects.c - carries out the actions (effects) that each raft_step() asks for:
 * disk writes, outgoing messages, and calls to the state machine.
 *
 * Figure 2 requires term, vote and log to be on stable storage before a server
 * responds to an RPC. raft_step() marks each message with the disk write that
 * it depends on. This file holds the message back until that write is
 * durable. */
#include "raft/base/check.h"
#include "raft/node/internal.h"
#include "raft/rule_events.h"

/* ---- Disk writes -------------------------------------------------------- */

/* Queues the disk writes that the latest raft_step() asked for. They are
 * queued, and reach the disk, in the order of their sequence numbers. Returns
 * 0, or -1 if a write could not be queued. */
static int write_effects(struct raft_node *node)
{
    const struct raft_storage *storage = &node->parts.storage;
    const struct raft_effects *out = &node->out;

    if (out->save_hard_state_seq != 0 &&
        storage->save_hard_state(storage->self, out->save_hard_state_seq,
                                 out->current_term, out->voted_for) != 0) {
        return -1;
    }
    if (out->truncate_seq != 0 &&
        storage->truncate(storage->self, out->truncate_seq,
                          out->truncate_from) != 0) {
        return -1;
    }
    if (out->reset_seq != 0 &&
        storage->reset(storage->self, out->reset_seq, out->reset_index,
                       out->reset_term) != 0) {
        return -1;
    }
    if (out->append_seq != 0 &&
        storage->append(storage->self, out->append_seq, &out->append) != 0) {
        return -1;
    }
    return out->compact_through == 0
               ? 0
               : storage->compact(storage->self, out->compact_through);
}

/* ---- Messages ------------------------------------------------------------ */

/* Sends an InstallSnapshot request. raft_step() gives only the chunk's offset,
 * so the chunk's data is fetched here. A request that is only a heartbeat needs
 * no data. */
static void send_snapshot_chunk(struct raft_node *node,
                                const struct raft_message *message)
{
    const struct raft_snapshots *snapshots = &node->parts.snapshots;
    struct raft_message with_bytes = *message;

    if (message->install_snapshot.is_heartbeat ||
        snapshots->fetch(snapshots->self, message->to,
                         &with_bytes.install_snapshot)) {
        node->parts.transport.send(node->parts.transport.self, &with_bytes);
    }
}

static void send_or_hold(struct raft_node *node)
{
    const struct raft_transport *to = &node->parts.transport;

    for (size_t i = 0; i < node->out.message_count; i++) {
        const struct raft_message *message = &node->out.messages[i];

        if (message->needs_write > node->persisted) {
            raft_held_add(&node->held, message); /* PS_1 */
        } else if (message->type == RAFT_INSTALL_SNAPSHOT) {
            send_snapshot_chunk(node, message);
        } else {
            to->send(to->self, message);
        }
    }
}

/* ---- The state machine --------------------------------------------------- */

/* Installs the received snapshot in the state machine. Committed entries that
 * were still waiting to be applied are skipped, because the snapshot covers
 * them. */
static void install(struct raft_node *node)
{
    const struct raft_snapshot *snapshot = raft_snapshot_of(node->core);

    node->parts.machine.install(node->parts.machine.self, snapshot);
    node->apply_next = snapshot->last_index + 1;
    node->apply_last = snapshot->last_index;
}

static void report_results(struct raft_node *node)
{
    const struct raft_machine *machine = &node->parts.machine;
    const struct raft_effects *out = &node->out;

    for (size_t i = 0; i < out->read_count; i++) {
        machine->read_answered(machine->self, &out->reads[i]);
    }
    if (out->change_outcome != RAFT_CHANGE_NONE) {
        machine->change_ended(machine->self, out->change_id,
                              out->change_outcome);
    }
}

/* ---- Running one step --------------------------------------------------- */

static void count_rules(struct raft_node *node)
{
    for (size_t i = 0; i < node->out.rule_event_count; i++) {
        const struct raft_rule_event *event = &node->out.rule_events[i];
        struct raft_rule_count *count = &node->rule_counts[event->rule];

        if (event->taken) {
            count->taken += event->count;
        } else {
            count->declined += event->count;
        }
    }
}

enum raft_error node_step(struct raft_node *node, const struct raft_input *in)
{
    const enum raft_error error = raft_step(node->core, in, &node->out);

    for (size_t i = 0; i < node->applied.rule_event_count; i++) {
        const struct raft_rule_event *event = &node->applied.rule_events[i];

        for (uint32_t n = 0; n < event->count; n++) {
            rule_event(&node->out, event->rule, event->taken);
        }
    }
    node->applied.rule_event_count = 0;
    node->applied.without = node->out.without;
    count_rules(node);
    if (node->parts.observer.stepped != NULL) {
        node->parts.observer.stepped(node->parts.observer.self, in, error,
                                     &node->out);
    }
    return error;
}

/* Carries out the disk writes, messages and other actions that the latest
 * raft_step() asked for. Returns 0, or -1 if a disk write could not be
 * queued. */
static int carry_out(struct raft_node *node)
{
    const struct raft_effects *out = &node->out;

    if (write_effects(node) != 0) {
        node->disk_failed = true;
        return -1;
    }
    send_or_hold(node);
    if (out->store != NULL) {
        node->parts.snapshots.store(node->parts.snapshots.self, out->store);
    }
    if (out->install) {
        install(node);
    }
    if (out->apply.count > 0) {
        node->apply_next = out->apply.first_index;
        node->apply_last = node->apply_next + out->apply.count - 1;
    }
    report_results(node);
    if (out->config_changed) {
        node->parts.transport.configure(node->parts.transport.self,
                                        raft_config_of(node->core));
    }
    return 0;
}

/* Applies one batch of committed entries, and reports the progress to
 * raft_step(). If more entries are committed, they wait for the next call, so
 * that the server can send heartbeats in between. */
int node_apply_batch(struct raft_node *node)
{
    const struct raft_machine *machine = &node->parts.machine;
    const raft_index first = node->apply_next;

    while (node->apply_next <= node->apply_last &&
           machine->apply(machine->self, node->apply_next,
                          raft_entry_at(node->core, node->apply_next),
                          &node->applied)) {
        node->apply_next++;
    }
    if (node->apply_next == first) {
        return 0;
    }
    const struct raft_input applied = {.type = RAFT_IN_APPLIED,
                                       .applied = node->apply_next - 1};

    /* raft_step() must accept our report that the entries were applied.
     * Otherwise last_applied would fall out of step with the state machine. */
    raft_assert(node_step(node, &applied) == RAFT_OK);
    return carry_out(node);
}

enum raft_error node_finish(struct raft_node *node, enum raft_error error)
{
    if (carry_out(node) != 0 || node_apply_batch(node) != 0) {
        return RAFT_EDISK;
    }
    return error;
}
