/* SPDX-License-Identifier: MIT
 *
 * chaos_fault_scripts.c - fixed sequences of faults, called fault scripts, that
 * are played during a random run.
 *
 * Some bugs appear only after several faults in a specific order, which random
 * choice rarely produces. Random faults continue while a script runs, and often
 * keep the script from completing. */
#include "cmd/raftsim/random/chaos_internal.h"

enum { MAX_ELECTION_TIMEOUTS = 6 };

/* Returns true if the leader's configuration has at least three voters, so that
 * a majority remains if any one of them is lost. */
static bool can_do_without_one(const struct chaos *chaos, size_t leader)
{
    const struct raft_config *config =
        raft_node_config(chaos->driver.cluster->servers[leader].node);
    size_t count = 0;

    for (size_t i = 0; i < config->member_count; i++) {
        count += config->members[i].in_old;
    }
    return count > 2;
}

static bool leads(const struct chaos *chaos, size_t server_index,
                  struct raft_status *status)
{
    if (!chaos_is_up(chaos, server_index)) {
        return false;
    }
    cluster_status(chaos->driver.cluster, server_index, status);
    return status->role == RAFT_LEADER;
}

static size_t pick_other(struct chaos *chaos, size_t server_index)
{
    const size_t count = chaos->settings.server_count;

    return (server_index + 1 +
            (size_t)sim_random_below(&chaos->random, count - 1)) %
           count;
}

static void start_script(struct chaos *chaos, enum fault_script_kind kind,
                         size_t leader, size_t other)
{
    chaos->fault_script = (struct chaos_fault_script){
        .kind = kind,
        .leader = leader,
        .other = other,
        .until = chaos->clock +
                 MAX_ELECTION_TIMEOUTS * chaos->settings.election_ticks_max};
}

static void end_script(struct chaos *chaos)
{
    const struct chaos_fault_script fault_script = chaos->fault_script;

    chaos->fault_script.kind = FAULT_SCRIPT_NONE;
    if (fault_script.kind == FAULT_SCRIPT_SNAPSHOT_RACE &&
        chaos->servers[fault_script.other].slow_ticks == 0) {
        chaos_repair_disk(chaos, fault_script.other);
    }
}

/* Makes the server take a snapshot and make it durable immediately. Returns
 * false if no snapshot could be taken. */
static bool take_snapshot(struct chaos *chaos, size_t server_index)
{
    if (driver_snapshot(&chaos->driver, server_index) != RAFT_OK) {
        return false;
    }
    chaos_count(chaos, CHAOS_SNAPSHOTS);
    (void)driver_publish(&chaos->driver, server_index);
    return true;
}

/* ---- Redundant snapshots ------------------------------------------------- */

/* Starts a sequence of faults that gives a follower a snapshot of entries that
 * it already has (Figure 13, rule 6):
 * 1. Delay the AppendEntries to one follower, so that it falls behind.
 * 2. Compact the leader's log, so that the leader must send a snapshot.
 * 3. Deliver the delayed entries.
 * 4. Let the follower finish storing the snapshot. */
static void start_snapshot_race(struct chaos *chaos, size_t leader)
{
    const size_t other = pick_other(chaos, leader);

    if (!chaos_is_up(chaos, other) ||
        !chaos_is_member_of(chaos, leader, other)) {
        return;
    }
    start_script(chaos, FAULT_SCRIPT_SNAPSHOT_RACE, leader, other);
    if (!chaos->profile.manual_disks) {
        driver_snapshots_manual(&chaos->driver, other);
    }
}

/* Returns true if the leader is far enough ahead of the follower that, after
 * compacting its log, it would have to send the follower a snapshot. */
static bool is_ahead(const struct chaos *chaos)
{
    const struct chaos_fault_script *fault_script = &chaos->fault_script;
    struct raft_status leader;
    struct raft_status other;

    if (!leads(chaos, fault_script->leader, &leader) ||
        !chaos_is_up(chaos, fault_script->other)) {
        return false;
    }
    cluster_status(chaos->driver.cluster, fault_script->other, &other);
    return leader.last_applied >
           other.last_index + chaos->settings.options.keep_entries;
}

static bool step_snapshot_race(struct chaos *chaos)
{
    struct chaos_fault_script *fault_script = &chaos->fault_script;
    const struct cluster_server *other =
        &chaos->driver.cluster->servers[fault_script->other];
    const bool has_received = sim_disk_has_received(&other->disk);
    struct raft_status status;

    if (!fault_script->is_released) {
        fault_script->is_released = has_received;
        return !fault_script->has_snapshot && is_ahead(chaos) &&
               sim_random_chance(&chaos->random, 300) &&
               (fault_script->has_snapshot =
                    take_snapshot(chaos, fault_script->leader));
    }
    if (!has_received || !chaos_is_up(chaos, fault_script->other)) {
        end_script(chaos);
        return false;
    }
    cluster_status(chaos->driver.cluster, fault_script->other, &status);
    if (status.last_index < other->disk.received.meta.last_index ||
        !sim_random_chance(&chaos->random, 300)) {
        return false;
    }
    chaos_count(chaos, CHAOS_SNAPSHOT_RACES);
    (void)driver_publish(&chaos->driver, fault_script->other);
    end_script(chaos);
    return true;
}

/* ---- Interrupted membership changes -------------------------------------- */

/* Tests that installing a snapshot discards a stale configuration (Figure 13,
 * rules 7 and 8). The leader appends a configuration entry, and is partitioned
 * before it can replicate the entry. The other servers continue, and later send
 * the old leader a snapshot. */
static void start_isolated_change(struct chaos *chaos, size_t leader)
{
    const struct cluster *cluster = chaos->driver.cluster;
    struct raft_status status;

    if (chaos->profile.change == 0 ||
        !chaos_change_membership_at(chaos, leader) ||
        !leads(chaos, leader, &status)) {
        return;
    }
    start_script(chaos, FAULT_SCRIPT_ISOLATED_CHANGE, leader, leader);
    chaos->fault_script.index =
        raft_node_config(cluster->servers[leader].node)->index;
    if (chaos->fault_script.index <= status.commit_index) {
        /* Too late: the new configuration is already committed. The aim was to
         * partition the leader before that happened, so give up. */
        end_script(chaos);
        return;
    }
    chaos_count(chaos, CHAOS_ISOLATED_CHANGES);
    chaos_isolate(chaos, 1u << leader,
                  MAX_ELECTION_TIMEOUTS * chaos->settings.election_ticks_max);
}

static bool step_isolated_change(struct chaos *chaos)
{
    const struct chaos_fault_script *fault_script = &chaos->fault_script;
    const size_t server_index = chaos_pick_leader(chaos);
    struct raft_status status;

    /* Wait until a new leader has applied keep_entries entries beyond the index
     * of the old leader's membership change. Compaction keeps that many
     * entries, so any sooner the old leader could catch up without a
     * snapshot. */
    if (server_index == fault_script->leader ||
        !leads(chaos, server_index, &status) ||
        status.last_applied <
            fault_script->index + chaos->settings.options.keep_entries) {
        return false;
    }
    (void)take_snapshot(chaos, server_index);
    chaos->cut_ticks_left = 1;
    end_script(chaos);
    return true;
}

/* ---- Delayed leadership transfers ---------------------------------------- */

/* Starts a test for stale reads after a failed leadership transfer (Raft
 * dissertation, section 6.4):
 * 1. The leader sends TimeoutNow, which tells a follower to start an election.
 * 2. Delay that message until the leader has abandoned the transfer.
 * 3. Deliver it, and hold back all messages to the leader.
 * 4. Go on with step 2 of start_lease(), below.
 *
 * The follower can now be elected without the old leader's knowledge. A lease
 * lets a leader serve reads without asking a majority. If the old leader still
 * trusted its lease, it would serve stale data. */
static void start_late_transfer(struct chaos *chaos, size_t leader)
{
    const size_t other = pick_other(chaos, leader);

    if (chaos->settings.options.lease &&
        chaos_transfer_at(chaos, leader, other + 1)) {
        start_script(chaos, FAULT_SCRIPT_LATE_TRANSFER, leader, other);
    }
}

static bool step_late_transfer(struct chaos *chaos)
{
    const struct chaos_fault_script *fault_script = &chaos->fault_script;
    const struct sim_network *network = &chaos->driver.cluster->network;
    struct raft_status status;

    if (!leads(chaos, fault_script->leader, &status)) {
        end_script(chaos);
        return false;
    }
    if (status.transferring) {
        return false;
    }
    for (size_t i = 0; i < network->count; i++) {
        if (chaos_is_held(chaos, &network->in_flight[i]->message)) {
            chaos_count(chaos, CHAOS_LATE_TRANSFERS);
            chaos_deliver_at(chaos, i);
            chaos->fault_script.kind = FAULT_SCRIPT_LEASE;
            chaos->fault_script.election_is_forced = true;
            return true;
        }
    }
    end_script(chaos);
    return true;
}

/* ---- Functions that test reads from a deposed leader --------------------- */

/* Starts a test that a deposed leader serves no stale reads:
 * 1. Isolate the leader, and hold back the replies that are on their way to it.
 * 2. Wait for a new leader to commit a write.
 * 3. Read from the old leader, whose lease must have expired.
 * 4. Deliver the held replies, which must not renew the lease, and read
 *    again. */
static void start_lease(struct chaos *chaos, size_t leader)
{
    raft_index index;

    if (chaos->settings.options.lease) {
        start_script(chaos, FAULT_SCRIPT_LEASE, leader, leader);
        (void)chaos_write_at(chaos, leader, &index);
    }
}

/* Cuts the leader's outgoing links, to force an election. Sometimes also
 * restarts another server, to test that it still refuses to vote while the
 * leader's lease is valid. */
static void mute_leader(struct chaos *chaos)
{
    struct chaos_fault_script *fault_script = &chaos->fault_script;
    const size_t other = pick_other(chaos, fault_script->leader);

    fault_script->election_is_forced = true;
    chaos_cut_outbound(chaos, fault_script->leader,
                       MAX_ELECTION_TIMEOUTS *
                           chaos->settings.election_ticks_max);
    if (sim_random_chance(&chaos->random, 500) && chaos_is_up(chaos, other)) {
        /* A leader's lease relies on followers refusing to vote for a while
         * after each heartbeat. A restarted follower has forgotten the last
         * heartbeat, and may get a shorter election timeout. Test that it still
         * refuses. */
        chaos_crash(chaos, other);
        chaos_restart(chaos, other);
    }
}

/* Sends a client write to the new leader, meaning any leader whose term is
 * greater than old_term. Returns false if there is no new leader yet, or if it
 * rejects the write. */
static bool write_at_next_leader(struct chaos *chaos, raft_term old_term)
{
    struct chaos_fault_script *fault_script = &chaos->fault_script;
    struct raft_status status;

    for (size_t i = 0; i < chaos->settings.server_count; i++) {
        if (leads(chaos, i, &status) && status.current_term > old_term) {
            fault_script->other = i;
            return chaos_write_at(chaos, i, &fault_script->index);
        }
    }
    return false;
}

static void read_at_old_leader(struct chaos *chaos)
{
    const size_t leader = chaos->fault_script.leader;
    const struct sim_network *network = &chaos->driver.cluster->network;

    chaos_count(chaos, CHAOS_LEASES);
    chaos_read_at(chaos, leader, chaos->clients[0].key, RAFT_READ_LEASE);
    for (size_t i = 0; i < network->count;) {
        const struct raft_message *m = &network->in_flight[i]->message;

        if (m->to == leader + 1 && m->type == RAFT_APPEND_ENTRIES_RESULT) {
            chaos_deliver_at(chaos, i);
        } else {
            i++;
        }
    }
    if (chaos_is_up(chaos, leader)) {
        chaos_read_at(chaos, leader, chaos->clients[0].key, RAFT_READ_LEASE);
    }
}

static bool step_lease(struct chaos *chaos)
{
    struct chaos_fault_script *fault_script = &chaos->fault_script;
    struct raft_status old;
    struct raft_status next;

    if (!leads(chaos, fault_script->leader, &old)) {
        end_script(chaos);
        return false;
    }
    if (!fault_script->election_is_forced) {
        if (chaos_count_held(chaos) < chaos->settings.server_count) {
            return false;
        }
        mute_leader(chaos);
        return true;
    }
    if (fault_script->index == 0) {
        return write_at_next_leader(chaos, old.current_term);
    }
    if (!leads(chaos, fault_script->other, &next) ||
        next.last_applied < fault_script->index) {
        return false;
    }
    read_at_old_leader(chaos);
    chaos->cut_ticks_left = 1;
    end_script(chaos);
    return true;
}

/* ---- Starting and advancing the scripted fault sequences ----------------- */

bool chaos_is_held(const struct chaos *chaos,
                   const struct raft_message *message)
{
    const struct chaos_fault_script *fault_script = &chaos->fault_script;

    if (fault_script->kind == FAULT_SCRIPT_LEASE) {
        return message->to == fault_script->leader + 1;
    }
    if (fault_script->kind == FAULT_SCRIPT_NONE || fault_script->is_released ||
        message->to != fault_script->other + 1) {
        return false;
    }
    return fault_script->kind == FAULT_SCRIPT_SNAPSHOT_RACE
               ? message->type == RAFT_APPEND_ENTRIES &&
                     message->append_entries.entry_count > 0
               : fault_script->kind == FAULT_SCRIPT_LATE_TRANSFER &&
                     message->type == RAFT_TIMEOUT_NOW &&
                     message->from == fault_script->leader + 1;
}

size_t chaos_count_held(const struct chaos *chaos)
{
    const struct sim_network *network = &chaos->driver.cluster->network;
    size_t count = 0;

    for (size_t i = 0;
         chaos->fault_script.kind != FAULT_SCRIPT_NONE && i < network->count;
         i++) {
        count += chaos_is_held(chaos, &network->in_flight[i]->message);
    }
    return count;
}

void chaos_start_fault_script(struct chaos *chaos, enum fault_script_kind kind)
{
    const size_t leader = chaos_pick_leader(chaos);
    struct raft_status status;

    if (chaos->fault_script.kind != FAULT_SCRIPT_NONE ||
        !leads(chaos, leader, &status) || !can_do_without_one(chaos, leader)) {
        return;
    }
    switch (kind) {
    case FAULT_SCRIPT_SNAPSHOT_RACE:
        start_snapshot_race(chaos, leader);
        break;
    case FAULT_SCRIPT_ISOLATED_CHANGE:
        start_isolated_change(chaos, leader);
        break;
    case FAULT_SCRIPT_LATE_TRANSFER:
        start_late_transfer(chaos, leader);
        break;
    case FAULT_SCRIPT_LEASE:
        start_lease(chaos, leader);
        break;
    case FAULT_SCRIPT_NONE:
        break;
    }
}

bool chaos_step_fault_script(struct chaos *chaos)
{
    if (chaos->fault_script.kind != FAULT_SCRIPT_NONE &&
        chaos->fault_script.until <= chaos->clock) {
        end_script(chaos);
    }
    switch (chaos->fault_script.kind) {
    case FAULT_SCRIPT_SNAPSHOT_RACE:
        return step_snapshot_race(chaos);
    case FAULT_SCRIPT_ISOLATED_CHANGE:
        return step_isolated_change(chaos);
    case FAULT_SCRIPT_LATE_TRANSFER:
        return step_late_transfer(chaos);
    case FAULT_SCRIPT_LEASE:
        return step_lease(chaos);
    case FAULT_SCRIPT_NONE:
        break;
    }
    return false;
}
