/* SPDX-License-Identifier: MIT
 *
 * trace_format.h - the format of the files that `raftd --trace` writes and
 * `raftsim --replay` reads.
 *
 * A trace is a directory of files, called parts, named 1.trace, 2.trace, and so
 * on. Each part starts with an image, which is the serialized state of the Raft
 * core. It continues with one record for each input that the core was given. */
#ifndef COMMON_TRACE_FORMAT_H
#define COMMON_TRACE_FORMAT_H

#include "net/frames/frame.h"
#include "raft/raft.h"

enum {
    TRACE_MAX_PARTS = 1000,
    TRACE_MAX_IMAGE_BYTES = 128 << 20,
    TRACE_NAME_BYTES = 24
};

/* A growable buffer. Initialize it to {0}, and free() `bytes` when done. */
struct trace_buffer {
    uint8_t *bytes;
    size_t used;
    size_t capacity;
};

/* Appends the first record of a trace file, which is a copy of the Raft core's
 * whole state. `starts` is true if the server has just started. Returns false
 * if memory runs out or the state exceeds TRACE_MAX_IMAGE_BYTES. */
bool trace_encode_image(struct trace_buffer *to, uint64_t time_us,
                        const struct raft *core, bool starts);
/* Appends a trace record for one input that the Raft core has handled. Returns
 * false if memory runs out.
 *
 * For a received message, `sequence` is the sequence number from its network
 * header. That number doubles as the sender's timestamp. */
bool trace_encode_step(struct trace_buffer *to, uint64_t time_us,
                       const struct raft *core, const struct raft_input *in,
                       const struct raft_effects *out, uint64_t sequence);

struct trace_record {
    uint64_t time_us; /* microseconds since the Unix epoch */
    /* For a message, the time at which it was sent, by the sender's clock. */
    uint64_t sent_us;
    /* A checksum of the Raft core's state after it handled this record's input.
     * A replay uses it to detect that it differs from the recorded run. */
    uint32_t state;
    /* The input that the Raft core was given. Do not use in.message.to: traces
     * store a sequence number there, instead of the receiver's id. */
    struct raft_input in;
    /* image->bytes is a serialized copy of the Raft core's state; the entry
     * struct serves only as a buffer. `image` is NULL except in a trace file's
     * first record. */
    const struct raft_entry *image;
    /* If this record is a request to change the membership, `in.change` points
     * to this field. */
    struct raft_change change;
};

/* Decodes the record at the start of `bytes`. The decoded record contains
 * pointers into `bytes` and `scratch`. Returns the record's length, or 0 if it
 * is missing, corrupt or truncated. */
size_t trace_decode_record(const uint8_t *bytes, size_t byte_count,
                           struct frame_scratch *scratch,
                           struct trace_record *record);

/* Returns a checksum of the Raft core's term, vote, role, leader and log
 * indexes. A replay uses the checksum to detect that it differs from the
 * recorded run. */
uint32_t trace_state_checksum(const struct raft *core);

/* Returns the number of the newest trace file in an open directory, 0 if there
 * is none, or -1 with errno set. */
int trace_last_part(int directory);
/* Formats the name of trace file `number`, such as "3.trace". Returns
 * `name`. */
const char *trace_part_name(int number, char name[TRACE_NAME_BYTES]);

#endif
