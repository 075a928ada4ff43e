/* SPDX-License-Identifier: MIT
 *
 * transcript.h - prints a recorded scenario as plain text, for people to read
 * and for tests to compare with golden files.
 *
 * For each event, the transcript shows deliveries, applied entries and client
 * results. It also lists the changed servers, the evaluated Raft rules, and the
 * new messages in flight. */
#ifndef RAFTSIM_RECORDING_TRANSCRIPT_H
#define RAFTSIM_RECORDING_TRANSCRIPT_H

#include "cmd/raftsim/recording/recording.h"

enum transcript_kind {
    /* Lists the Raft rules that the servers followed, and explains each at its
     * first mention. */
    TRANSCRIPT_WITH_RULES,
    /* Lists no rules, but shows every server after the last event. */
    TRANSCRIPT_OF_FAILURE
};

/* Prints a recorded scenario to `out` as plain text.
 *
 * Allocates memory that is freed with the recording. Not thread-safe. */
void transcript_print(FILE *out, struct recording *recording,
                      enum transcript_kind kind);

#endif
