/* SPDX-License-Identifier: MIT
 *
 * trace_writer.h - `raftd --trace`, which records every input to the Raft core
 * so that `raftsim --replay` can replay it.
 *
 * A trace is a series of files, each starting with a copy of the core's whole
 * state. Call these functions on the event loop thread. */
#ifndef RAFTD_TRACE_WRITER_H
#define RAFTD_TRACE_WRITER_H

#include "cmd/common/trace_format.h"

struct raftd;

struct trace {
    bool on; /* true if tracing is enabled and has not failed */
    int directory;
    int file; /* the current trace file, or -1 if none is open yet */
    /* Each trace file begins with a copy of the Raft core's state. This is the
     * size of that copy in the current file. */
    int64_t image_bytes;
    int64_t written; /* bytes written to the current file */
    /* The records to write at the end of this iteration of the event loop. */
    struct trace_buffer bytes;
};

/* Opens and locks the trace directory if --trace was given. Call this before
 * the Raft core gets its first input; `context` is the struct raftd. Any
 * tracing error stops the trace but not the server. */
void trace_open(void *context);
/* Adds to the trace the input that the Raft core has just handled. */
void trace_step(struct raftd *raftd, const struct raft_input *in,
                const struct raft_effects *out);
/* Writes the buffered records to the trace file. Call this in every iteration
 * of the event loop. */
void trace_flush(struct trace *trace);
/* Closes the trace, discarding any records that are still buffered. */
void trace_close(struct trace *trace);

/* Returns true if the current trace file is too long. The caller should then
 * take a snapshot, because each snapshot starts a new trace file. */
bool trace_wants_snapshot(const struct trace *trace);

#endif
