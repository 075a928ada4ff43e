/* SPDX-License-Identifier: MIT
 *
 * recovered_state.c - works out which log entries and which configuration a
 * data directory holds. It follows the same rules as a starting server. */
#include "net/server/recovery/recovered_state.h"

/* Stores the log's latest configuration in recovered_state->config, whether or
 * not it is committed (section 6). Returns 0 on success. If the configuration
 * entry cannot be decoded, returns that entry's index. */
static raft_index read_config(const struct raft_slice *log,
                              struct recovered_state *recovered_state)
{
    for (size_t i = log->count; i > 0; i--) {
        const struct raft_entry *const entry = &log->entries[i - 1];
        const raft_index index = log->first_index + i - 1;

        if (index <= recovered_state->snapshot_index) {
            /* The log has no configuration newer than the snapshot, so keep the
             * snapshot's configuration. */
            break;
        }
        if (entry->type == RAFT_ENTRY_CONFIG) {
            if (!raft_config_decode(entry->bytes, entry->byte_count,
                                    &recovered_state->config)) {
                return index;
            }
            recovered_state->config.index = index;
            break;
        }
    }
    return 0;
}

raft_index recovered_state_read(const struct raft_start *start,
                                struct recovered_state *recovered_state)
{
    const struct raft_snapshot *const snapshot = start->snapshot;
    struct raft_slice log = start->log;

    recovered_state->current_term = start->current_term;
    recovered_state->snapshot_index =
        snapshot == NULL ? 0 : snapshot->last_index;
    recovered_state->snapshot_term = snapshot == NULL ? 0 : snapshot->last_term;
    recovered_state->config =
        snapshot == NULL ? (struct raft_config){0} : snapshot->config;
    if (snapshot != NULL && !storage_log_continues(&log, snapshot)) {
        log = (struct raft_slice){.first_index = snapshot->last_index + 1};
    }
    recovered_state->first_index = log.first_index;
    recovered_state->last_index = log.first_index + log.count - 1;
    recovered_state->last_term = log.count == 0
                                     ? recovered_state->snapshot_term
                                     : log.entries[log.count - 1].term;
    return read_config(&log, recovered_state);
}

bool recovered_state_is_sole_voter(
    const struct recovered_state *recovered_state)
{
    const struct raft_config *const config = &recovered_state->config;
    size_t voter_count = 0;

    for (size_t slot = 0; slot < config->member_count; slot++) {
        voter_count += config->members[slot].in_old ? 1u : 0u;
    }
    return !config->is_joint && voter_count == 1 &&
           raft_config_is_voter(config, recovered_state->identity.server_id);
}

bool recovered_state_needs_recovery(
    const struct recovered_state *recovered_state)
{
    return !recovered_state_is_sole_voter(recovered_state) ||
           recovered_state->is_unfinished || *recovered_state->left_out != '\0';
}

const char *
recovered_state_address(const struct recovered_state *recovered_state,
                        const char *given)
{
    const int slot = raft_config_slot(&recovered_state->config,
                                      recovered_state->identity.server_id);

    if (given != NULL) {
        return given;
    }
    return slot < 0 ? "" : recovered_state->config.members[slot].address;
}
