/* SPDX-License-Identifier: MIT
 *
 * send_window.c - decides which chunks of a snapshot may be in flight.
 */
#include "net/server/snapshots/send_window.h"

#include "raft/base/numbers.h"

void send_window_on_reply(struct send_window *window,
                          const struct raft_install_snapshot_result *reply,
                          raft_tick now, raft_tick max_delay)
{
    const raft_tick round_trip = now - reply->sent_tick + 1;

    window->echoed_tick = reply->sent_tick;
    if (window->min_round_trip == 0 || round_trip < window->min_round_trip) {
        window->min_round_trip = round_trip;
    }
    if (reply->bytes_stored <= window->acked) {
        return;
    }
    /* One more chunk for each that is acknowledged doubles the window in a
     * round trip. One fewer means that a late chunk is not replaced. */
    if (round_trip <= window->min_round_trip + max_delay) {
        window->extra_bytes =
            raft_min(window->extra_bytes + SNAPSHOTS_CHUNK_BYTES,
                     SEND_WINDOW_MAX_BYTES - SEND_WINDOW_MIN_BYTES);
    } else if (window->extra_bytes > 0) {
        window->extra_bytes -= SNAPSHOTS_CHUNK_BYTES;
    }
}

/* Returns true if the chunks in flight will never be acknowledged, because the
 * follower has answered a later request. The core's timeout does not prove
 * that: the link may have slowed down, and duplicates would slow it further. So
 * the timeout decides only if no reply has told us its time. */
static bool are_chunks_lost(const struct send_window *window, uint64_t offset)
{
    if (window->echoed_tick == 0) {
        return offset == window->acked;
    }
    return offset < window->sent && window->echoed_tick > window->sent_tick;
}

bool send_window_on_request(struct send_window *window, uint64_t offset)
{
    /* The offset moves backward if the follower has restarted, or if we have
     * been elected again. */
    if (offset < window->acked || are_chunks_lost(window, offset)) {
        *window = (struct send_window){0};
    }
    window->acked = offset;
    window->sent = raft_max(window->sent, offset);
    return window->sent == offset;
}

bool send_window_has_room(const struct send_window *window, uint64_t file_bytes)
{
    return window->sent < file_bytes &&
           window->sent - window->acked + SNAPSHOTS_CHUNK_BYTES <=
               SEND_WINDOW_MIN_BYTES + window->extra_bytes;
}

void send_window_on_sent(struct send_window *window,
                         const struct raft_install_snapshot *chunk)
{
    window->sent = chunk->offset + chunk->byte_count;
    window->sent_tick = chunk->sent_tick;
}
