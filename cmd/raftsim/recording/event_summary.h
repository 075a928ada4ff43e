/* SPDX-License-Identifier: MIT
 *
 * event_summary.h - summarizes one scenario event as lines of text and as a
 * list of the Raft rules that were evaluated. The transcript and the terminal
 * UI display the summary.
 */
#ifndef RAFTSIM_RECORDING_EVENT_SUMMARY_H
#define RAFTSIM_RECORDING_EVENT_SUMMARY_H

#include "cmd/raftsim/recording/recording.h"
#include "cmd/raftsim/scenario/parse_words.h"

struct event_summary_rule {
    enum raft_rule rule;
    /* True if the server applied the rule. False if the rule says "if X, then
     * do Y" and X did not hold. */
    bool taken;
    /* A sentence that explains the server's decision with concrete values, or
     * NULL. For example: "rejected: S4 has no entry 2." */
    const char *values;
    server_set servers;
};

struct event_summary {
    size_t line_count;
    /* What happened, as lines of text. For example, "arrives S1>S2 append ..."
     * means that S2 received an AppendEntries from S1. */
    const char **lines;
    size_t rule_count;
    /* The Raft rules to show the user, in the order in which they were first
     * evaluated. */
    struct event_summary_rule *rules;
};

/* Returns the summary of `event`. Its memory is freed with the recording. Not
 * thread-safe. */
struct event_summary event_summary_create(struct recording *recording,
                                          const struct recording_event *event);

#endif
