/* SPDX-License-Identifier: MIT
 *
 * state_codec_entry.c - encodes a log entry's type and data as one byte, to
 * keep the model checker's states small.
 *
 * A no-op is encoded as 0, and a client write as a number from 1 to 9. A
 * configuration is encoded as STATE_CODEC_FIRST_CONFIG or higher. */
#include <string.h>

#include "cmd/raftsim/model_check/state_codec_internal.h"
#include "raft/base/check.h"

/* ---- Configurations ------------------------------------------------------ */

/* The five roles that a server can have in a configuration: non-member,
 * non-voting member, voter in C_old, voter in C_new, and voter in both.
 *
 * A configuration is encoded as a base-5 number, with one digit for each
 * server's role. */
enum part { ABSENT, LEARNER, IN_OLD, IN_NEW, IN_BOTH, PARTS };

enum { CONFIG_CODES = PARTS * PARTS * PARTS };

static uint8_t digit_weight(raft_server_id id)
{
    uint8_t weight = 1;

    raft_assert(id >= 1 && id <= EXPLORE_SERVERS);
    for (raft_server_id i = 1; i < id; i++) {
        weight *= PARTS;
    }
    return weight;
}

static enum part part_of(const struct raft_member *member)
{
    if (member->in_old) {
        return member->in_new ? IN_BOTH : IN_OLD;
    }
    return member->in_new ? IN_NEW : LEARNER;
}

uint8_t state_codec_encode_config(const struct raft_config *config,
                                  const raft_server_id *renamed)
{
    unsigned code = STATE_CODEC_FIRST_CONFIG;

    for (size_t slot = 0; slot < config->member_count; slot++) {
        const struct raft_member *member = &config->members[slot];
        const raft_server_id id =
            renamed == NULL ? member->id : renamed[member->id];

        code += digit_weight(id) * (unsigned)part_of(member);
    }
    return (uint8_t)code;
}

static enum part part_in(uint8_t code, raft_server_id id)
{
    return (enum part)((code - STATE_CODEC_FIRST_CONFIG) / digit_weight(id) %
                       PARTS);
}

struct raft_config state_codec_decode_config(uint8_t code)
{
    struct raft_config config = {.index = 0};

    for (raft_server_id id = 1; id <= EXPLORE_SERVERS; id++) {
        const enum part part = part_in(code, id);
        struct raft_member *member = &config.members[config.member_count];

        if (part == ABSENT) {
            continue;
        }
        config.member_count++;
        member->id = id;
        member->in_old = part == IN_OLD || part == IN_BOTH;
        member->in_new = part == IN_NEW || part == IN_BOTH;
        config.is_joint = config.is_joint || member->in_new;
    }
    return config;
}

uint8_t state_codec_without_learners(uint8_t code)
{
    unsigned voters = code;

    for (raft_server_id id = 1; id <= EXPLORE_SERVERS; id++) {
        if (part_in(code, id) == LEARNER) {
            voters -= digit_weight(id) * (unsigned)LEARNER;
        }
    }
    return (uint8_t)voters;
}

/* ---- Entries ------------------------------------------------------------- */

static const uint8_t payloads[] = {0, 1, 2, 3, 4, 5, 6, 7, 8, 9};

struct raft_entry state_codec_command(uint8_t number)
{
    raft_assert(number > 0 && number < sizeof(payloads));
    return (struct raft_entry){.type = RAFT_ENTRY_COMMAND,
                               .byte_count = 1,
                               .bytes = &payloads[number]};
}

bool state_codec_is_command(uint8_t payload)
{
    return payload > 0 && payload < sizeof(payloads);
}

/* Decodes the byte `code` into a configuration log entry. The entry's data is
 * in static storage. The members are sorted by id, as everywhere in the model
 * checker. */
static struct raft_entry configuration(uint8_t code)
{
    static struct {
        uint8_t bytes[RAFT_MAX_CONFIG_BYTES];
        uint32_t byte_count;
    } made[CONFIG_CODES];
    const size_t at = code - (size_t)STATE_CODEC_FIRST_CONFIG;

    raft_assert(at < CONFIG_CODES);
    if (made[at].byte_count == 0) {
        const struct raft_config config = state_codec_decode_config(code);

        made[at].byte_count =
            (uint32_t)raft_config_encode(&config, made[at].bytes);
    }
    return (struct raft_entry){.type = RAFT_ENTRY_CONFIG,
                               .byte_count = made[at].byte_count,
                               .bytes = made[at].bytes};
}

struct raft_entry state_codec_decode_entry(uint8_t payload)
{
    if (payload == 0) {
        return (struct raft_entry){.type = RAFT_ENTRY_NO_OP};
    }
    return payload < STATE_CODEC_FIRST_CONFIG ? state_codec_command(payload)
                                              : configuration(payload);
}

static uint8_t config_payload(const struct raft_entry *entry)
{
    struct raft_config config;

    raft_assert(raft_config_decode(entry->bytes, entry->byte_count, &config));

    const uint8_t code = state_codec_encode_config(&config, NULL);
    const struct raft_entry same = configuration(code);

    raft_assert(same.byte_count == entry->byte_count);
    raft_assert(memcmp(same.bytes, entry->bytes, same.byte_count) == 0);
    return code;
}

uint8_t state_codec_encode_entry(const struct raft_entry *entry)
{
    if (entry->type == RAFT_ENTRY_CONFIG) {
        return config_payload(entry);
    }
    return entry->byte_count == 0 ? 0 : entry->bytes[0];
}

void state_codec_entry_fields(struct image *im, struct raft_entry *entry)
{
    size_t payload = im->mode == READ ? 0 : state_codec_encode_entry(entry);

    u64(im, &entry->term);
    payload = bounded(im, payload, UINT8_MAX);
    if (im->mode == READ) {
        const raft_term term = entry->term;

        *entry = state_codec_decode_entry((uint8_t)payload);
        entry->term = term;
    }
}
