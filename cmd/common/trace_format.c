/* SPDX-License-Identifier: MIT
 *
 * trace_format.c - encodes and decodes traces, and names trace files.
 *
 * A trace has one record for each input to the Raft core. Every record is
 * encoded as a network message, so that traces need no format of their own. The
 * functions that write records explain which field holds what. */
#include "cmd/common/trace_format.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "raft/image/image.h"
#include "raft/storage/crc32c.h"
#include "raft/storage/file_ops.h"

uint32_t trace_state_checksum(const struct raft *core)
{
    struct raft_status s;

    raft_status(core, &s);
    const uint64_t seen[] = {s.current_term, s.voted_for,     s.role,
                             s.last_index,   s.last_term,     s.commit_index,
                             s.last_applied, s.durable_index, s.leader_id};

    return crc32c(0, seen, sizeof(seen));
}

/* ---- Writing ------------------------------------------------------------- */

/* Appends one record to the buffer. For an InstallSnapshot message, the record
 * omits the snapshot data and keeps only its size, `chunk_bytes`. */
static bool put(struct trace_buffer *to, uint64_t time_us,
                const struct raft *core, const struct raft_message *m,
                uint64_t chunk_bytes)
{
    const size_t end = to->used + frame_message_bytes(m);

    if (end > to->capacity) {
        uint8_t *bytes = realloc(to->bytes, 2 * end);

        if (bytes == NULL) {
            return false;
        }
        to->bytes = bytes;
        to->capacity = 2 * end;
    }
    /* In the message header, the cluster id field holds the timestamp. The
     * sequence number field holds chunk_bytes and a checksum of the core. */
    to->used +=
        frame_put_message(to->bytes + to->used, time_us,
                          chunk_bytes << 32 | trace_state_checksum(core), m);
    return true;
}

bool trace_encode_image(struct trace_buffer *to, uint64_t time_us,
                        const struct raft *core, bool starts)
{
    const uint32_t after = starts ? RAFT_IN_START : RAFT_IN_SNAPSHOT_TAKEN;
    const size_t byte_count = raft_image_encode(core, true, NULL);
    uint8_t *image =
        byte_count > TRACE_MAX_IMAGE_BYTES ? NULL : malloc(byte_count);
    const struct raft_entry entry = {1, RAFT_ENTRY_COMMAND,
                                     (uint32_t)byte_count, image};
    const struct raft_message m = {
        .type = RAFT_APPEND_ENTRIES,
        .from = after,
        .term = 1,
        .append_entries = {after, 0, 0, &entry, 1, 0, 0, 0}};

    if (image != NULL) {
        (void)raft_image_encode(core, true, image);
    }
    const bool done = image != NULL && put(to, time_us, core, &m, 0);

    free(image);
    return done;
}

/* ---- Inputs -------------------------------------------------------------- */

bool trace_encode_step(struct trace_buffer *to, uint64_t time_us,
                       const struct raft *core, const struct raft_input *in,
                       const struct raft_effects *out, uint64_t sequence)
{
    const bool is_change = in->type == RAFT_IN_CHANGE;
    const struct raft_entry entry = {
        1, RAFT_ENTRY_COMMAND,
        is_change ? sizeof(*in->change) : sizeof(in->read),
        is_change ? (const uint8_t *)in->change : (const uint8_t *)&in->read};
    /* An input that is not a message, such as a timer tick, is stored as a
     * dummy AppendEntries with `to` = 0. `from` holds the type of input, and
     * the log entries hold its arguments. */
    struct raft_message m = {
        .type = RAFT_APPEND_ENTRIES,
        .from = in->type,
        .term = UINT64_MAX,
        .append_entries = {in->type, 0, 0, &entry, 1, 0, 0, 0}};
    struct raft_install_snapshot *is = &m.install_snapshot;
    uint32_t chunk_bytes = 0;

    /* For a client's proposal, record the entries that the leader appended.
     * There are none if the proposal was rejected. */
    if (in->type == RAFT_IN_PROPOSE) {
        m.append_entries.entries = out->append.entries;
        m.append_entries.entry_count = out->append.count;
    } else if (in->type == RAFT_IN_MESSAGE) {
        m = in->message;
        /* The receiver is always this server, so `to` is free to store the
         * message's sequence number. */
        m.to = sequence;
        if (m.type == RAFT_INSTALL_SNAPSHOT && is->byte_count > 0) {
            chunk_bytes = is->byte_count;
            is->byte_count = 0;
            is->done = false;
            /* Traces omit snapshot data, but the decoder rejects an empty chunk
             * unless this flag is set. The flag is cleared again when the trace
             * is read. */
            is->is_heartbeat = true;
        }
    }
    return put(to, time_us, core, &m, chunk_bytes);
}

/* A trace stores every input that is not a message, such as a timer tick,
 * inside a dummy AppendEntries. This function unpacks the dummy `ae` into
 * `record`. */
static void get_input(const struct raft_append_entries *ae,
                      struct trace_record *record)
{
    static const struct raft_entry nothing;
    struct raft_input *in = &record->in;
    const size_t byte_count = ae->entry_count > 0 ? ae->entries->byte_count : 0;

    *in = (struct raft_input){.type = (enum raft_input_type)ae->leader_id};
    if (in->type == RAFT_IN_START || in->type == RAFT_IN_SNAPSHOT_TAKEN ||
        in->type == RAFT_IN_SNAPSHOT_STORED) {
        record->image = byte_count > 0 ? ae->entries : &nothing;
    } else if (in->type == RAFT_IN_PROPOSE) {
        in->propose = (struct raft_propose){ae->entries, ae->entry_count};
    } else if (in->type == RAFT_IN_CHANGE) {
        in->change = &record->change;
        /* In a corrupt trace, the stored membership change may have the wrong
         * size. It then stays all zeros, which Raft rejects as invalid. */
        if (byte_count == sizeof(record->change)) {
            memcpy(&record->change, ae->entries->bytes, byte_count);
        }
    } else if (byte_count == sizeof(in->read)) {
        memcpy(&in->read, ae->entries->bytes, byte_count);
    }
}

size_t trace_decode_record(const uint8_t *bytes, size_t byte_count,
                           struct frame_scratch *scratch,
                           struct trace_record *record)
{
    struct frame frame;
    struct raft_message *m = &frame.message;
    struct raft_install_snapshot *is = &m->install_snapshot;
    size_t used;

    if (frame_decode(bytes, byte_count, UINT32_MAX, scratch, &frame, &used) !=
            FRAME_OK ||
        frame.type >= FRAME_HELLO) {
        return 0;
    }
    const uint32_t chunk_bytes = (uint32_t)(frame.route.sequence >> 32);

    if (m->type == RAFT_INSTALL_SNAPSHOT && chunk_bytes > 0) {
        is->byte_count = chunk_bytes;
        is->is_heartbeat = false;
        is->done = is->offset + chunk_bytes == is->file_bytes;
    }
    *record = (struct trace_record){
        .time_us = frame.route.cluster_id,
        .sent_us = m->to & ((1ull << FRAME_VERSION_SHIFT) - 1),
        .state = (uint32_t)frame.route.sequence,
        .in = {RAFT_IN_MESSAGE, .message = *m}};
    if (m->to == 0 && m->type == RAFT_APPEND_ENTRIES) {
        get_input(&m->append_entries, record);
    }
    /* Return 0 if the record does not describe a valid input to the Raft
     * core. */
    return record->in.type >= RAFT_IN_START &&
                   record->in.type <= RAFT_IN_SNAPSHOT_FAILED &&
                   (record->in.type != RAFT_IN_MESSAGE || m->to != 0)
               ? used
               : 0;
}

/* ---- File names ---------------------------------------------------------- */

const char *trace_part_name(int number, char name[TRACE_NAME_BYTES])
{
    snprintf(name, TRACE_NAME_BYTES, "%d.trace", number);
    return name;
}

static int track_last_part(void *context, const char *name)
{
    int *last = context;
    char again[TRACE_NAME_BYTES];
    int number;

    if (sscanf(name, "%9d", &number) == 1 && number > *last &&
        strcmp(trace_part_name(number, again), name) == 0) {
        *last = number;
    }
    return 0;
}

int trace_last_part(int directory)
{
    int last = 0;

    return file_ops_posix.list(NULL, directory, track_last_part, &last) != 0
               ? -1
               : last;
}
