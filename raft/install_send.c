/* SPDX-License-Identifier: MIT
 *
 * install_send.c - a leader sends InstallSnapshot (section 7, Figure 13).
 *
 * If a follower needs an entry that the leader has already compacted, the
 * leader sends its snapshot instead, one chunk at a time:
 *
 * 1. raft_send_chunk() sends the chunk at sending.offset. This file sets only
 *    the offset; the I/O layer (raft/node/) fills in the bytes and `done`.
 * 2. The follower replies with the number of bytes that it has stored.
 *    update_send_offset() makes that the new offset, and step 1 repeats.
 * 3. When the follower has every byte, the leader waits. Once the snapshot is
 *    durable, the follower replies `installed`. The leader then raises
 *    match_index and goes back to AppendEntries.
 *
 * Throughout, the leader's heartbeats are InstallSnapshot requests without a
 * chunk. Their replies also report the bytes stored, which reveals a lost
 * chunk.
 *
 * Heartbeats queue up behind the chunk, so the transport must deliver it, or
 * report that part of it has arrived, within an election timeout. Otherwise
 * the follower would start an election.
 *
 * `slot` is the follower's position in config.members.
 */
#include "raft/internal.h"

/* ---- The timeout for acknowledging a snapshot chunk ---------------------- */

/* Special values of ticks_left, the timer for a snapshot chunk's
 * acknowledgment. The timer counts down to 1 and stays there. That leaves 0
 * free to mean that no chunk is in flight. */
enum { NO_CHUNK_IN_FLIGHT = 0, CHUNK_OVERDUE = 1 };

static bool chunk_is_in_flight(const struct raft_sending *sending)
{
    return sending->ticks_left != NO_CHUNK_IN_FLIGHT;
}

/* Returns true if a snapshot chunk is in flight to the follower, and its
 * acknowledgment is not overdue yet. */
static bool chunk_may_still_arrive(const struct raft_sending *sending)
{
    return sending->ticks_left > CHUNK_OVERDUE;
}

void raft_install_tick(struct raft *r, uint32_t ticks)
{
    for (size_t slot = 0; slot < r->config.member_count; slot++) {
        struct raft_sending *sending = &r->peer[slot].sending;

        if (chunk_may_still_arrive(sending)) {
            const uint32_t left = raft_count_down(sending->ticks_left, ticks);

            sending->ticks_left = (uint32_t)raft_max(left, CHUNK_OVERDUE);
        }
    }
}

/* ---- Requests ------------------------------------------------------------ */

/* Returns true if the next entry that a follower needs has been compacted away.
 * base_index is the index of the last compacted entry, or 0 if there is
 * none. */
bool raft_needs_snapshot(const struct raft *r, size_t slot,
                         struct raft_effects *out)
{
    return r->log.base_index > 0 &&
           rule_if(out, SN_2, r->next_index[slot] <= r->log.base_index);
}

/* Adds an InstallSnapshot request for our newest snapshot to the outgoing
 * messages in `out`, and returns the request. */
static struct raft_install_snapshot *new_request(struct raft *r, size_t slot,
                                                 struct raft_effects *out)
{
    const struct raft_snapshot *s = &r->snapshot;
    struct raft_message *m = raft_new_message(r, RAFT_INSTALL_SNAPSHOT,
                                              r->config.members[slot].id, out);

    m->install_snapshot =
        (struct raft_install_snapshot){.leader_id = r->settings.id,
                                       .last_included_index = s->last_index,
                                       .last_included_term = s->last_term,
                                       .file_bytes = s->byte_count,
                                       .checksum = s->checksum,
                                       .read_round = r->read_round,
                                       .sent_tick = r->now};
    return &m->install_snapshot;
}

void raft_send_install_heartbeat(struct raft *r, size_t slot,
                                 struct raft_effects *out)
{
    new_request(r, slot, out)->is_heartbeat = true;
}

void raft_send_chunk(struct raft *r, size_t slot, struct raft_effects *out)
{
    struct raft_sending *sending = &r->peer[slot].sending;

    /* Start at offset 0 if this is the first chunk, or if we have taken a newer
     * snapshot since the last chunk. */
    if (sending->last_index != r->snapshot.last_index) {
        sending->last_index = r->snapshot.last_index;
        sending->offset = 0;
        sending->ticks_left = NO_CHUNK_IN_FLIGHT;
    }
    if (chunk_is_in_flight(sending)) {
        return;
    }
    if (sending->offset == r->snapshot.byte_count) {
        return; /* The follower has the whole snapshot, and is installing it. */
    }
    new_request(r, slot, out)->offset = sending->offset;

    /* Give the follower one minimum election timeout to acknowledge the chunk.
     * Add CHUNK_OVERDUE because the countdown ends at that value, not at 0. */
    sending->ticks_left = CHUNK_OVERDUE + r->settings.election_ticks_min;
}

/* ---- Replies ------------------------------------------------------------- */

/* Makes the next snapshot chunk start after the bytes that the follower says it
 * has stored. The offset can move backward, for example if the follower
 * restarted. */
static void
update_send_offset(struct raft *r, size_t slot,
                   const struct raft_install_snapshot_result *result)
{
    struct raft_sending *sending = &r->peer[slot].sending;
    const uint64_t stored = result->bytes_stored;

    if (result->last_included_index != sending->last_index ||
        stored > r->snapshot.byte_count) {
        return; /* the reply is not about the snapshot that we are sending */
    }
    if (stored == sending->offset && chunk_may_still_arrive(sending)) {
        /* The follower lacks the latest chunk, but it may still be on its way.
         * Resending too early would only slow the network further. */
        return;
    }
    raft_record_snapshot_progress(r, slot, stored);
    sending->offset = stored;
    sending->ticks_left = NO_CHUNK_IN_FLIGHT;
}

void raft_on_install_snapshot_result(struct raft *r,
                                     const struct raft_message *m,
                                     struct raft_effects *out)
{
    const struct raft_install_snapshot_result *result =
        &m->install_snapshot_result;
    const int slot = raft_config_slot(&r->config, m->from);

    if (r->role != RAFT_LEADER || m->term < r->current_term || slot < 0) {
        /* Ignore the reply if we are no longer the leader, if it is from an
         * earlier term, or if its sender is not in the configuration. */
        return;
    }
    if (result->last_included_index > r->snapshot.last_index) {
        /* Ignore an invalid reply that names a newer snapshot than any that we
         * have. */
        return;
    }
    /* Record that the follower is alive and still accepts us as leader. Stop
     * here if the reply turns out to be invalid or outdated. */
    if (!raft_record_reply(r, (size_t)slot, result->read_round,
                           result->sent_tick)) {
        return;
    }
    if (result->installed) {
        raft_take_match(r, (size_t)slot, result->last_included_index, out);
    } else {
        update_send_offset(r, (size_t)slot, result);
    }
    /* Send the next chunk, or log entries if the snapshot is installed. */
    raft_send_entries(r, (size_t)slot, out);
}
