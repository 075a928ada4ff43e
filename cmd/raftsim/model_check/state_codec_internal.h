/* SPDX-License-Identifier: MIT
 *
 * state_codec_internal.h - the serialization functions that the state_codec*.c
 * files share. Each function can both encode and decode. Its first argument, a
 * struct image, holds the buffer and selects the direction. */
#ifndef RAFTSIM_MODEL_CHECK_STATE_CODEC_INTERNAL_H
#define RAFTSIM_MODEL_CHECK_STATE_CODEC_INTERNAL_H

#include "cmd/raftsim/model_check/intern.h"
#include "cmd/raftsim/model_check/state_codec.h"
#include "raft/image/image_field.h"

/* Encodes or decodes a log entry, depending on im->mode. A decoded entry's data
 * is in static storage. */
void state_codec_entry_fields(struct image *im, struct raft_entry *entry);

/* Encodes or decodes a message. When decoding, `owner` provides the memory for
 * the message's entries or snapshot chunk. It may be NULL if the message has
 * neither. */
void state_codec_message_fields(struct image *im, struct raft_message *message,
                                struct decoded_message *owner);

/* Encodes or decodes a snapshot. Pass is_received as true if the snapshot comes
 * from the leader. In that case, some of its chunks may still be missing. */
void state_codec_snapshot_fields(struct image *im,
                                 struct sim_snapshot *snapshot,
                                 bool is_received);

#endif
