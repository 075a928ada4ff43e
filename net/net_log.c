/* SPDX-License-Identifier: MIT
 *
 * net_log.c - the transport's log messages, with deduplication and rate
 * limiting for messages about rejected connections. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "net/internal.h"

enum {
    MAX_LINES_PER_SECOND = 5,
    /* The rejection of a connection is not logged if an identical rejection
     * happened within this many milliseconds before it. */
    QUIET_MS = 60 * 1000
};

void net_log_line(struct net *net, bool is_warning, const char *format, ...)
{
    char line[512];
    va_list arguments;

    if (net->events.log == NULL) {
        return;
    }
    va_start(arguments, format);
    vsnprintf(line, sizeof line, format, arguments);
    va_end(arguments);
    net->events.log(net->events.self, is_warning, line);
}

const char *net_error_text(struct net *net, int error)
{
    if (strerror_r(error, net->error_text, sizeof net->error_text) != 0) {
        snprintf(net->error_text, sizeof net->error_text, "error %d", error);
    }
    return net->error_text;
}

const char *net_message_name(enum raft_message_type type)
{
    switch (type) {
    case RAFT_REQUEST_VOTE:
        return "RequestVote";
    case RAFT_REQUEST_VOTE_RESULT:
        return "RequestVoteResult";
    case RAFT_APPEND_ENTRIES:
        return "AppendEntries";
    case RAFT_APPEND_ENTRIES_RESULT:
        return "AppendEntriesResult";
    case RAFT_TIMEOUT_NOW:
        return "TimeoutNow";
    case RAFT_INSTALL_SNAPSHOT:
        return "InstallSnapshot";
    case RAFT_INSTALL_SNAPSHOT_RESULT:
        return "InstallSnapshotResult";
    }
    return "unknown";
}

static size_t host_bytes(const char *from)
{
    const char *const colon = strrchr(from, ':');

    return colon == NULL ? strlen(from) : (size_t)(colon - from);
}

/* Returns the table slot in which to record that `host` was rejected for
 * `reason`. An existing slot for that pair is reused; otherwise the oldest slot
 * is chosen.
 *
 * Sets *is_known to true if the same rejection also happened within the last
 * QUIET_MS. */
static struct net_rejection *find_rejection(struct net *net, const char *host,
                                            const char *reason, bool *is_known)
{
    struct net_rejection *oldest = &net->rejections[0];

    for (size_t i = 0; i < NET_REJECTIONS_KEPT; i++) {
        struct net_rejection *const rejection = &net->rejections[i];

        if (strcmp(rejection->host, host) == 0 &&
            strcmp(rejection->reason, reason) == 0) {
            *is_known = net->now_ms - rejection->last_ms < QUIET_MS;
            return rejection;
        }
        if (rejection->last_ms < oldest->last_ms) {
            oldest = rejection;
        }
    }
    *is_known = false;
    return oldest;
}

bool net_is_repeated_rejection(struct net *net, const char *address,
                               const char *reason)
{
    struct net_rejection current = {.last_ms = net->now_ms};
    bool is_known;

    snprintf(current.host, sizeof current.host, "%.*s",
             (int)sizeof current.host - 1, address);
    snprintf(current.reason, sizeof current.reason, "%s", reason);
    *find_rejection(net, current.host, current.reason, &is_known) = current;
    return is_known;
}

/* Logs a rejected connection, unless the same host was recently rejected for
 * the same reason. The number of messages per second is limited too, because
 * anyone who can connect can trigger them. */
void net_log_rejection(struct net *net, const char *from, const char *reason)
{
    const uint64_t second = net->now_ms / 1000;
    struct net_rejection current = {.last_ms = net->now_ms};
    bool is_known;

    snprintf(current.host, sizeof current.host, "%.*s", (int)host_bytes(from),
             from);
    snprintf(current.reason, sizeof current.reason, "%s", reason);
    struct net_rejection *const kept =
        find_rejection(net, current.host, current.reason, &is_known);
    if (is_known) {
        kept->last_ms = net->now_ms;
        return;
    }
    if (net->log_second != second) {
        net->log_second = second;
        net->log_lines = 0;
    }
    if (net->log_lines++ < MAX_LINES_PER_SECOND) {
        *kept = current;
        net_log(net, "connection rejected from=%s reason=\"%s\"", from, reason);
    }
}
