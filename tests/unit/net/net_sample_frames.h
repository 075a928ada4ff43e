/* SPDX-License-Identifier: MIT
 *
 * net_sample_frames.h - a sample frame of each type, for the tests of the frame
 * format.
 */
#ifndef NET_NET_SAMPLE_FRAMES_H
#define NET_NET_SAMPLE_FRAMES_H

#include "net/frames/frame.h"

enum {
    SAMPLE_KINDS = 14,
    SAMPLE_FIRST_EMPTY = 8, /* the first kind after the Raft messages */
    SAMPLE_MAX_BYTES = 1024,
    SAMPLE_MAX_BODY = 1024 * 1024
};

/* Writes a sample frame of at most SAMPLE_MAX_BYTES, and returns its size.
 *
 * Kind 0 is a HELLO, and kinds 1 to 7 are the Raft message types. The frames
 * without a body follow, and the last kind is APPLIED. The sender is server 7.
 * Most other numeric fields are `value`, adjusted where the frame would be
 * invalid. */
size_t sample_frame(uint8_t *to, int kind, uint64_t value);

/* Sets the body length in the header, and recomputes both checksums. */
void sample_fix_checksums(uint8_t *bytes, size_t body_bytes);

/* Decodes a copy of the bytes in a heap block of the exact size, and reads
 * every payload that the frame points to. A sanitizer thus catches any access
 * past the end. */
enum frame_error sample_decode(const uint8_t *bytes, size_t count,
                               struct frame *frame, size_t *used);
/* Like sample_decode(), but discards the frame. */
enum frame_error sample_decode_error(const uint8_t *bytes, size_t count);

#endif
