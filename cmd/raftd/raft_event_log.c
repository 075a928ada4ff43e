/* SPDX-License-Identifier: MIT
 *
 * raft_event_log.c - logs votes, appended entries and commits, so that a
 * student can follow what a cluster does. The flag --lab turns this on. Unlike
 * debug logging, it leaves out heartbeats. */
#include "cmd/raftd/raftd.h"

#define MIN_INTERVAL_NS (1000 * NS_PER_MS)

void raft_event_log_votes(struct raftd *raftd, const struct raft_effects *out)
{
    if (!raftd->options->lab) {
        return;
    }
    for (size_t i = 0; i < out->message_count; i++) {
        const struct raft_message *reply = &out->messages[i];
        struct log_line line;

        if (reply->type != RAFT_REQUEST_VOTE_RESULT ||
            reply->request_vote_result.pre_vote ||
            !reply->request_vote_result.vote_granted) {
            continue;
        }
        const struct net_hello *candidate =
            net_hello_of(raftd->server.net, reply->to);

        log_begin(&line, LOG_INFO, "granted a vote");
        log_text(&line, "name", candidate != NULL ? candidate->name : "");
        log_id(&line, "id", reply->to);
        log_u64(&line, "vote_term", reply->term);
        log_end(&line);
    }
}

/* Writes a diagnostic line such as "committed entries first=5 last=9", but at
 * most once per second. Each line covers all entries since the previous line,
 * up to `index`. */
static void log_range(struct logged_range *logged, const char *message,
                      raft_index index)
{
    struct log_line line;

    if (index <= logged->last_index || net_clock_ns() < logged->next_line_ns) {
        return;
    }
    log_begin(&line, LOG_INFO, message);
    log_u64(&line, "first", logged->last_index + 1);
    log_u64(&line, "last", index);
    log_end(&line);
    logged->last_index = index;
    logged->next_line_ns = net_clock_ns() + MIN_INTERVAL_NS;
}

void raft_event_log_entries(struct raftd *raftd)
{
    struct raft_status status;

    if (!raftd->options->lab || raftd->server.node == NULL) {
        return;
    }
    raft_node_status(raftd->server.node, &status);
    if (status.role == RAFT_LEADER) {
        log_range(&raftd->logged_appends, "appended entries",
                  status.last_index);
    } else {
        /* Mark the entries received from a leader as already reported. If this
         * server becomes the leader, it should report only its own appends. */
        raftd->logged_appends =
            (struct logged_range){.last_index = status.last_index};
    }
    log_range(&raftd->logged_commits, "committed entries", status.commit_index);
}
