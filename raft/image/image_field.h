/* SPDX-License-Identifier: MIT
 *
 * image_field.h - helpers for serializing a server's state, one field at a
 * time.
 *
 * The same helper both writes a field and reads it back. The `mode` in struct
 * image chooses which. */
#ifndef RAFT_IMAGE_FIELD_H
#define RAFT_IMAGE_FIELD_H

#include "raft/base/bytes.h"
#include "raft/image/image.h"

enum image_mode { MEASURE, WRITE, READ };
enum { IMAGE_VERSION = 4 };

/* Tells the serializer how to hide irrelevant details of a server's state, such
 * as the number of past disk writes. The model checker can then recognize a
 * state that it has already explored by comparing bytes. */
struct image_normalization {
    /* A table that maps each server id to the id to write in its place. If
     * NULL, the real ids are written. */
    const raft_server_id *renamed;
    size_t renamed_count;
    /* The sequence number of the last completed disk write. If it is 40,
     * pending writes 41 and 42 are encoded as 1 and 2. This hides how many
     * writes came before. */
    raft_write_seq persisted;
};

/* The state of one pass over a server's fields. The pass serializes the fields,
 * deserializes them, or only measures their size. */
struct image {
    enum image_mode mode;
    uint8_t *to;         /* the output buffer, in WRITE mode */
    const uint8_t *from; /* the input buffer, in READ mode */
    size_t limit;        /* the input's length in bytes, in READ mode */
    size_t offset;
    bool bad; /* true once the input has proved invalid */
    /* If true, saves space by leaving out most command data. Only the last
     * RAFT_IMAGE_BRIEF_ENTRIES log entries keep their commands, each cut to
     * RAFT_IMAGE_BRIEF_BYTES. */
    bool brief;
    /* Set only for the model checker, which needs equivalent states to be
     * serialized to the same bytes. If NULL, the exact state is serialized. */
    const struct image_normalization *normalization;
};

/* Advances the offset by byte_count. In READ mode, returns false if the input
 * is too short or has already proved invalid. */
static inline bool advance(struct image *im, size_t byte_count)
{
    if (im->mode == READ && (im->bad || im->limit - im->offset < byte_count)) {
        im->bad = true;
        return false;
    }
    im->offset += byte_count;
    return true;
}

static inline void u64(struct image *im, uint64_t *value)
{
    const size_t at = im->offset;

    if (!advance(im, 8)) {
        return;
    }
    if (im->mode == WRITE) {
        put_u64(im->to + at, *value);
    } else if (im->mode == READ) {
        *value = get_u64(im->from + at);
    }
}

static inline void u32(struct image *im, uint32_t *value)
{
    uint64_t wide = *value;

    u64(im, &wide);
    im->bad = im->bad || wide > UINT32_MAX;
    *value = (uint32_t)wide;
}

/* Serializes or deserializes a count or an enum, and returns its value. If the
 * value is above `max`, marks the serialized state as invalid and returns 0. */
static inline size_t bounded(struct image *im, size_t value, size_t max)
{
    uint64_t wide = value;

    u64(im, &wide);
    if (wide > max) {
        im->bad = true;
        return 0;
    }
    return (size_t)wide;
}

static inline void flag(struct image *im, bool *value)
{
    *value = bounded(im, *value ? 1 : 0, 1) == 1;
}

/* ---- Helpers that hide irrelevant details from the model checker --------- */

/* Serializes or deserializes *value. When serializing for the model checker,
 * writes `normalized` in place of *value. The caller passes the value with
 * irrelevant detail removed, such as 0 for an unused timer. */
static inline void u64_normalized(struct image *im, uint64_t *value,
                                  uint64_t normalized)
{
    u64(im, im->normalization == NULL ? value : &normalized);
}

static inline raft_server_id
renamed(const struct image_normalization *normalization, raft_server_id id)
{
    return normalization != NULL && normalization->renamed != NULL &&
                   id < normalization->renamed_count
               ? normalization->renamed[id]
               : id;
}

static inline void server_id(struct image *im, raft_server_id *id)
{
    u64_normalized(im, id, renamed(im->normalization, *id));
}

/* Serializes or deserializes the sequence number of a disk write. */
static inline void write_seq(struct image *im, raft_write_seq *seq)
{
    const raft_write_seq done =
        im->normalization == NULL ? 0 : im->normalization->persisted;

    /* For the model checker, count from the last completed write: if that is
     * write 40, then 41 becomes 1, and earlier writes become 0. Two states that
     * differ only in their number of past writes then compare equal. */
    u64_normalized(im, seq, *seq > done ? *seq - done : 0);
}

/* Serializes or deserializes a 64-bit field. `matters` says whether the field
 * can affect the server's behavior. When serializing for the model checker, a
 * field that does not matter is written as 0. Equivalent states then have the
 * same bytes. */
static inline void u64_if(struct image *im, uint64_t *value, bool matters)
{
    u64_normalized(im, value, matters ? *value : 0);
}

static inline void u32_if(struct image *im, uint32_t *value, bool matters)
{
    uint32_t zero = 0;

    u32(im, im->normalization == NULL || matters ? value : &zero);
}

/* Fills `order` with the indexes of config->members[]. For the model checker,
 * they are sorted by renamed server id, so that equal sets of members serialize
 * alike. Otherwise they are simply 0, 1, 2, and so on. */
void raft_image_order(const struct image *im, const struct raft_config *config,
                      size_t order[RAFT_MAX_SLOTS]);

/* Serializes or deserializes every field of struct raft, or only counts the
 * bytes needed. im->mode chooses which. */
void raft_image_fields(struct image *im, struct raft *r);

/* Returns true if a deserialized server state satisfies the invariants that
 * raft_step() asserts. */
bool raft_image_is_valid(const struct raft *r);

#endif
