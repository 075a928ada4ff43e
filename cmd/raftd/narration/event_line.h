/* SPDX-License-Identifier: MIT
 *
 * event_line.h - writes one line of --events (event_file.h), and finds the
 * names of the servers in it. Only the event loop thread may call these
 * functions. */
#ifndef RAFTD_EVENT_LINE_H
#define RAFTD_EVENT_LINE_H

#include "raft/raft.h"

struct raftd;

enum {
    EVENT_MEMBER_BYTES = 32, /* a longer name in a list of servers is cut */
    /* Room for a whole configuration and its label, which always fit in a
     * line. */
    EVENT_CONFIG_BYTES =
        100 + RAFT_MAX_SLOTS * (EVENT_MEMBER_BYTES + sizeof "..., "),
    EVENT_LINE_BYTES = 200 + EVENT_CONFIG_BYTES
};

/* Appends a line that begins with this server's name to the file of --events,
 * and with --lab, keeps it for GET /lab. */
__attribute__((format(printf, 2, 3))) void event_say(struct raftd *raftd,
                                                     const char *format, ...);

/* These return a server's name, which is valid until the event loop goes on.
 * Without one, they return a member's address, or else "another server". */
const char *event_member_name(const struct raftd *raftd,
                              const struct raft_member *member);
const char *event_name_of(const struct raftd *raftd, raft_server_id id);

#endif
