/* SPDX-License-Identifier: MIT
 *
 * sweep_input.c - converts a sweep's input to an input of raft_step().
 */
#include "tests/unit/core/sweep_internal.h"

/* Returns the entries after `index`, with the commands that given() uses. */
static const struct raft_entry *entries_after(const struct log *log, int index)
{
    static struct raft_entry entries[MAX_LENGTH];

    for (int i = index + 1; i <= log->last; i++) {
        const char term[] = {(char)('0' + log->term[i]), '\0'};

        entries_of(term, (raft_index)i, &entries[i - index - 1]);
    }
    return entries;
}

static struct raft_message core_message(struct message m)
{
    static const uint8_t chunk[CHUNK_BYTES];
    const raft_index last_index = (raft_index)m.log.last;
    const raft_term last_term = (raft_term)m.log.term[m.log.last];
    struct raft_message rpc = {.type = m.type,
                               .from = (raft_server_id)m.from,
                               .to = 1,
                               .term = (raft_term)m.term};

    if (m.type == RAFT_REQUEST_VOTE) {
        rpc.request_vote =
            (struct raft_request_vote){.candidate_id = rpc.from,
                                       .last_log_index = last_index,
                                       .last_log_term = last_term,
                                       .asked_term = rpc.term};
    } else if (m.type == RAFT_REQUEST_VOTE_RESULT) {
        rpc.request_vote_result = (struct raft_request_vote_result){
            .vote_granted = m.vote_granted, .asked_term = rpc.term};
    } else if (m.type == RAFT_APPEND_ENTRIES) {
        rpc.append_entries = (struct raft_append_entries){
            .leader_id = rpc.from,
            .prev_log_index = (raft_index)m.prev_log_index,
            .prev_log_term = (raft_term)m.log.term[m.prev_log_index],
            .entries = entries_after(&m.log, m.prev_log_index),
            .entry_count = (size_t)(m.log.last - m.prev_log_index),
            .leader_commit = (raft_index)m.leader_commit};
    } else if (m.type == RAFT_APPEND_ENTRIES_RESULT) {
        rpc.append_entries_result = (struct raft_append_entries_result){
            .success = m.success,
            .match_index = m.success ? (raft_index)m.index : 0,
            .prev_log_index = (raft_index)m.index,
            .conflict_index = m.success ? 0 : 1,
            .sent_tick = s1.raft->now};
    } else if (m.type == RAFT_INSTALL_SNAPSHOT) {
        rpc.install_snapshot =
            (struct raft_install_snapshot){.leader_id = rpc.from,
                                           .last_included_index = last_index,
                                           .last_included_term = last_term,
                                           .offset = m.done ? CHUNK_BYTES : 0,
                                           .bytes = chunk,
                                           .byte_count = CHUNK_BYTES,
                                           .done = m.done,
                                           .file_bytes = TEST_FILE_BYTES};
    } else {
        rpc.install_snapshot_result = (struct raft_install_snapshot_result){0};
    }
    return rpc;
}

struct raft_input core_input(const struct input *in)
{
    static struct raft_snapshot snapshot = {.byte_count = TEST_FILE_BYTES};
    struct raft_input result = {.type = in->type};

    if (in->type == RAFT_IN_MESSAGE) {
        result.message = core_message(in->message);
    } else if (in->type == RAFT_IN_TICK) {
        result.ticks = (uint32_t)in->ticks;
    } else if (in->type == RAFT_IN_PERSISTED) {
        result.persisted = s1.raft->last_write_seq;
    } else if (in->type == RAFT_IN_APPLIED) {
        result.applied = s1.raft->applying_index;
    } else if (in->type == RAFT_IN_PROPOSE) {
        struct log longer = now.log;

        longer.term[++longer.last] = now.current_term;
        result.propose = (struct raft_propose){
            .entries = entries_after(&longer, now.log.last), .count = 1};
    } else {
        snapshot.last_index = (raft_index)in->index;
        snapshot.last_term = (raft_term)in->term;
        snapshot.config = s1.config;
        snapshot.config.index = in->type == RAFT_IN_SNAPSHOT_STORED ? 1 : 0;
        result.snapshot = &snapshot;
    }
    return result;
}
