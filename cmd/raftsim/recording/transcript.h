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

/* Prints a recorded scenario to `out` as plain text, including the Raft rules
 * that the servers followed. If `describe_rules` is true, the first mention of
 * a rule also explains it.
 *
 * Allocates memory that is freed with the recording. Not thread-safe. */
void transcript_print(FILE *out, struct recording *recording,
                      bool describe_rules);

#endif
