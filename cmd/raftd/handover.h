/* SPDX-License-Identifier: MIT
 *
 * handover.h - decides what a server does while the others cannot use its HTTPS
 * certificate. Followers forward some requests to the leader over HTTPS, so
 * such a leader would make those requests fail on every server.
 *
 * Such a server does not offer to lead (net/server/membership/successor.h), and
 * hands over only to one that does. Leadership therefore cannot move in
 * circles, and it stays where it is if every certificate is unusable.
 *
 * This module only decides. It does no I/O, and reads no clock. */
#ifndef RAFTD_HANDOVER_H
#define RAFTD_HANDOVER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    /* How long a server waits before it relies on the others' offers. If all
     * certificates expire together, the others need a second to notice. */
    HANDOVER_GRACE_MS = 3000,
    /* A transfer delays writes, so the pause between attempts doubles, up to
     * this limit. */
    HANDOVER_MAX_PAUSE_MS = 60000
};

struct handover_input {
    uint64_t now_ms; /* must not be 0 */
    bool is_unusable, is_leader;
    bool has_offer; /* another voter offers to lead */
};

/* All zeros is the initial state. */
struct handover {
    /* Since when the certificate has been unusable, and since when the server
     * has also been the leader; 0 if it is not. */
    uint64_t unusable_since_ms, leader_since_ms;
    uint64_t offer_seen_ms; /* when an offer was last relied on, or 0 */
    uint64_t attempt_ms, pause_ms;
    size_t attempt_count;
};

/* Updates the state. Returns true if leadership should be transferred now. */
bool handover_step(struct handover *handover, const struct handover_input *in);

/* Returns true if our certificate is unusable, and clients have a better server
 * to turn to. The short gap in offers during an election does not count. */
bool handover_has_alternative(const struct handover *handover, uint64_t now_ms);

#endif
