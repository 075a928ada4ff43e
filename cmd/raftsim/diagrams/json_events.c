/* SPDX-License-Identifier: MIT
 *
 * json_events.c - writes a recorded scenario as JSON Lines: a header line that
 * describes the scenario, and then one line for each event.
 *
 * The format `json` prints a server's whole log whenever the server changes,
 * so its size is quadratic in the number of writes. The format `json-delta`
 * prints only the changes to each log.
 *
 * docs/scenarios.md documents the fields. Increase JSON_VERSION for any change
 * that programs reading the output would notice.
 */
#include "cmd/raftsim/diagrams/draw.h"
#include "cmd/raftsim/diagrams/json_writer.h"
#include "cmd/raftsim/scenario/sim_text.h"

enum { JSON_VERSION = 1 };

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

/* ---- Messages ------------------------------------------------------------ */

#define MESSAGE_FIELD(type, part, member, kind)              \
    {                                                        \
        type, FIELD(struct raft_message, part, member, kind) \
    }

/* The JSON fields that are specific to each type of Raft message. All messages
 * also have a kind, a sender, a receiver and a term. */
static const struct {
    enum raft_message_type type;
    struct field field;
} message_fields[] = {
    MESSAGE_FIELD(RAFT_REQUEST_VOTE, request_vote., last_log_index, 64),
    MESSAGE_FIELD(RAFT_REQUEST_VOTE, request_vote., last_log_term, 64),
    MESSAGE_FIELD(RAFT_REQUEST_VOTE_RESULT, request_vote_result., vote_granted,
                  SWITCH),
    MESSAGE_FIELD(RAFT_APPEND_ENTRIES, append_entries., prev_log_index, 64),
    MESSAGE_FIELD(RAFT_APPEND_ENTRIES, append_entries., prev_log_term, 64),
    MESSAGE_FIELD(RAFT_APPEND_ENTRIES, append_entries., leader_commit, 64),
    MESSAGE_FIELD(RAFT_APPEND_ENTRIES_RESULT, append_entries_result., success,
                  SWITCH),
    MESSAGE_FIELD(RAFT_APPEND_ENTRIES_RESULT, append_entries_result.,
                  match_index, 64),
    MESSAGE_FIELD(RAFT_APPEND_ENTRIES_RESULT, append_entries_result.,
                  prev_log_index, 64),
    MESSAGE_FIELD(RAFT_APPEND_ENTRIES_RESULT, append_entries_result.,
                  conflict_term, 64),
    MESSAGE_FIELD(RAFT_APPEND_ENTRIES_RESULT, append_entries_result.,
                  conflict_index, 64),
    MESSAGE_FIELD(RAFT_INSTALL_SNAPSHOT, install_snapshot., last_included_index,
                  64),
    MESSAGE_FIELD(RAFT_INSTALL_SNAPSHOT, install_snapshot., last_included_term,
                  64),
    MESSAGE_FIELD(RAFT_INSTALL_SNAPSHOT, install_snapshot., offset, 64),
    MESSAGE_FIELD(RAFT_INSTALL_SNAPSHOT, install_snapshot., byte_count, 32),
    MESSAGE_FIELD(RAFT_INSTALL_SNAPSHOT, install_snapshot., done, SWITCH),
    MESSAGE_FIELD(RAFT_INSTALL_SNAPSHOT_RESULT, install_snapshot_result.,
                  last_included_index, 64),
    MESSAGE_FIELD(RAFT_INSTALL_SNAPSHOT_RESULT, install_snapshot_result.,
                  installed, SWITCH),
    MESSAGE_FIELD(RAFT_INSTALL_SNAPSHOT_RESULT, install_snapshot_result.,
                  bytes_stored, 64)};

static void put_message(struct json *json, const struct sim_event *sim_event)
{
    const struct raft_message *m = sim_event->message;

    json_number(json, "number", sim_event->number);
    json_text(json, "kind", sim_message_kind(m));
    json_number(json, "from", m->from);
    json_number(json, "to", m->to);
    json_number(json, "term", m->term);
    for (size_t i = 0; sim_event->what == SIM_SENT && i < COUNT(message_fields);
         i++) {
        if (message_fields[i].type == m->type) {
            json_fields(json, m, &message_fields[i].field, 1);
        }
    }
    if (sim_event->what == SIM_SENT && m->type == RAFT_APPEND_ENTRIES) {
        json_open(json, "entries", '[');
        for (size_t i = 0; i < m->append_entries.entry_count; i++) {
            json_number(json, NULL, m->append_entries.entries[i].term);
        }
        json_close(json, ']');
    }
}

/* ---- Servers ------------------------------------------------------------- */

#define SERVER(member) FIELD(struct server_state, , member, 64)

static const struct field disk_fields[] = {SERVER(current_term),
                                           SERVER(voted_for)};
static const struct field core_fields[] = {
    SERVER(commit_index), SERVER(last_applied), SERVER(leader_id)};

/* Writes the leader's next_index (if `next` is true) or match_index for S1, S2,
 * ... as a JSON array. A server that is not a member gets 0. */
static void put_indexes(struct json *json, const struct server_state *leader,
                        bool next, size_t count)
{
    json_open(json, next ? "next_index" : "match_index", '[');
    for (size_t i = 0; i < count; i++) {
        const struct server_state_peer *peer =
            server_state_find_peer(leader, i + 1);

        json_number(json, NULL,
                    peer == NULL ? 0
                    : next       ? peer->next_index
                                 : peer->match_index);
    }
    json_close(json, ']');
}

/* The state for printing the servers' logs, either whole or as changes since
 * they were last printed. */
struct log_printer {
    /* If true, print only how each log has changed since it was last
     * printed. */
    bool is_delta;
    /* The most recently printed state of each server, or NULL. */
    const struct server_state *printed[CLUSTER_MAX_SERVERS];
};

/* Writes the terms of the log entries after the first `skipped` ones. */
static void put_terms(struct json *json, const char *name,
                      const struct server_state *state, size_t skipped)
{
    json_open(json, name, '[');
    for (size_t i = skipped; i < state->entry_count; i++) {
        json_number(json, NULL, state->entries[i].term);
    }
    json_close(json, ']');
}

/* Writes how a server's log has changed since the state `before`, which may be
 * NULL. The log is described as three consecutive parts. "compacted" is the
 * number of entries in the snapshot. "unchanged" is the number of entries that
 * are the same as before. "appended" lists the terms of the remaining
 * entries. */
static void put_log_delta(struct json *json, const struct server_state *before,
                          const struct server_state *now)
{
    size_t shared = before == NULL ? 0 : (size_t)before->entry_count;
    size_t compacted = 0;

    if (shared > now->entry_count) {
        shared = (size_t)now->entry_count;
    }
    while (compacted < now->entry_count && now->entries[compacted].term == 0) {
        compacted++;
    }
    size_t end = compacted;

    /* Find the first entry at which the old and new logs differ. If both point
     * to the same array, as when a log has only grown, their common entries are
     * identical. Skip comparing those. */
    if (end < shared && before->entries == now->entries) {
        end = shared;
    }
    while (end < shared &&
           before->entries[end].term == now->entries[end].term) {
        end++;
    }
    json_open(json, "log_delta", '{');
    json_number(json, "compacted", compacted);
    json_number(json, "unchanged", end - compacted);
    put_terms(json, "appended", now, end);
    json_close(json, '}');
}

static void put_server(struct json *json, struct log_printer *logs,
                       const struct server_state *state, size_t server_index,
                       size_t count)
{
    json_open(json, NULL, '{');
    json_number(json, "server", server_index + 1);
    json_text(json, "role", server_state_role_text(state));
    json_fields(json, state, disk_fields, COUNT(disk_fields));
    if (logs->is_delta) {
        put_log_delta(json, logs->printed[server_index], state);
    } else {
        put_terms(json, "log", state, 0);
    }
    logs->printed[server_index] = state;
    json_number(json, "durable_index", state->durable_index);
    if (server_state_is_running(state)) {
        json_fields(json, state, core_fields, COUNT(core_fields));
        json_boolean(json, "pre_voting", state->role == SERVER_ROLE_PRE_VOTING);
    }
    if (state->role == SERVER_ROLE_LEADER) {
        put_indexes(json, state, true, count);
        put_indexes(json, state, false, count);
    }
    json_close(json, '}');
}

static void put_servers(struct json *json, struct log_printer *logs,
                        const char *name,
                        const struct server_state *const *states, size_t count)
{
    json_open(json, name, '[');
    for (size_t i = 0; i < count; i++) {
        if (states[i] != NULL) {
            put_server(json, logs, states[i], i, count);
        }
    }
    json_close(json, ']');
}

/* ---- Simulator events ---------------------------------------------------- */

static void put_rules(struct json *json, const struct sim_event *sim_event)
{
    json_open(json, "rules", '[');
    for (size_t i = 0; i < sim_event->rule_count; i++) {
        json_open(json, NULL, '{');
        json_text(json, "rule",
                  raft_rule_text(sim_event->rules[i].rule)->place);
        json_boolean(json, "taken", sim_event->rules[i].taken);
        json_number(json, "count", sim_event->rules[i].count);
        json_close(json, '}');
    }
    json_close(json, ']');
}

static void put_client_result(struct json *json,
                              const struct player_client_result *answer)
{
    static const char *const outcomes[] = {[PLAYER_DONE] = "done",
                                           [PLAYER_REJECTED] = "refused",
                                           [PLAYER_UNKNOWN] = "unknown"};

    json_text(json, "verb", scenario_verb_text(answer->verb));
    json_text(json, "asked", answer->asked);
    json_text(json, "outcome", outcomes[answer->outcome]);
    if (answer->verb == SCENARIO_GET && answer->outcome == PLAYER_DONE) {
        json_text(json, "value", answer->value);
    }
    if (answer->reason != NULL) {
        json_text(json, "reason", answer->reason);
    }
}

static void put_sim_event(struct json *json, const struct sim_event *sim_event)
{
    static const char *const names[] = {[SIM_SENT] = "sent",
                                        [SIM_RECEIVED] = "received",
                                        [SIM_STEPPED] = "stepped",
                                        [SIM_PROPOSED] = "taken",
                                        [SIM_APPLIED] = "applied",
                                        [SIM_INSTALLED] = "installed",
                                        [SIM_CLIENT_RESULT] = "answered",
                                        [SIM_STARTED] = "started",
                                        [SIM_STOPPED] = "stopped"};
    static const char *const deliveries[] = {[SIM_ARRIVED] = "arrived",
                                             [SIM_RECEIVER_DOWN] = "nobody",
                                             [SIM_LOST] = "lost"};

    json_open(json, NULL, '{');
    json_text(json, "what", names[sim_event->what]);
    json_number(json, "server", sim_event->server_index + 1);
    if (sim_event->message != NULL && sim_event->what != SIM_STEPPED) {
        put_message(json, sim_event);
    }
    if (sim_event->what == SIM_RECEIVED) {
        json_text(json, "fate", deliveries[sim_event->delivery]);
    } else if (sim_event->what == SIM_STEPPED) {
        put_rules(json, sim_event);
    } else if (sim_event->what == SIM_CLIENT_RESULT) {
        put_client_result(json, sim_event->answer);
    } else if (sim_event->what == SIM_STOPPED) {
        json_boolean(json, "disk_failed", sim_event->disk_failed);
    } else if (sim_event->index > 0) {
        /* This is the log index of a proposed or applied entry, or the last
         * index in an installed snapshot. */
        json_number(json, "index", sim_event->index);
    }
    if (sim_event->term > 0) {
        json_number(json, "term", sim_event->term);
    }
    if (sim_event->what == SIM_APPLIED) {
        json_text(json, "type",
                  sim_event->entry->type == RAFT_ENTRY_NO_OP ? "no-op"
                  : sim_event->entry->type == RAFT_ENTRY_CONFIG
                      ? "configuration"
                      : "command");
        json_text(json, "entry", sim_event->text);
    }
    json_close(json, '}');
}

/* ---- Output lines -------------------------------------------------------- */

static void put_annotations(struct json *json, const char *name,
                            const struct scenario_event **annotations,
                            size_t count)
{
    json_open(json, name, '[');
    for (size_t i = 0; i < count; i++) {
        json_open(json, NULL, '{');
        json_text(json, scenario_verb_text(annotations[i]->verb),
                  annotations[i]->words[0]);
        json_close(json, '}');
    }
    json_close(json, ']');
}

static void put_event(struct json *json, struct log_printer *logs,
                      const struct recording *recording, size_t i)
{
    const struct recording_event *event = &recording->events[i];
    const struct server_state *changed[CLUSTER_MAX_SERVERS] = {NULL};

    json_number(json, "event", (uint64_t)event->number);
    json_number(json, "line", (uint64_t)event->event->line);
    json_open(json, "words", '[');
    json_text(json, NULL, scenario_verb_text(event->event->verb));
    for (size_t k = 0; k < event->event->word_count; k++) {
        json_text(json, NULL, event->event->words[k]);
    }
    json_close(json, ']');
    put_annotations(json, "before", event->annotations,
                    event->annotation_count);
    json_open(json, "happened", '[');
    for (size_t k = 0; k < event->count; k++) {
        const struct sim_event *sim_event =
            &recording->sim_events[event->first + k];

        put_sim_event(json, sim_event);
        changed[sim_event->server_index] =
            sim_event->state != NULL ? sim_event->state
                                     : changed[sim_event->server_index];
    }
    json_close(json, ']');
    put_servers(json, logs, "changed", changed,
                recording->settings.server_count);
    if (i + 1 == recording->event_count) {
        put_annotations(json, "after", recording->annotations,
                        recording->annotation_count);
        if (recording->result != PLAYER_OK) {
            json_text(json, "failed", recording->error.text);
        }
    }
}

static void put_options(struct json *json, const struct cluster_settings *s)
{
#define SETTING(member, kind) FIELD(struct cluster_settings, , member, kind)
    static const struct field settings[] = {
        SETTING(seed, 64), SETTING(election_ticks_min, 32),
        SETTING(election_ticks_max, 32), SETTING(heartbeat_ticks, 32),
        SETTING(config_in_log, SWITCH)};
#undef SETTING

    json_open(json, "options", '{');
    json_fields(json, s, settings, COUNT(settings));
    json_fields(json, &s->options, option_fields, OPTION_FIELDS);
    json_close(json, '}');
}

static void put_recording(FILE *out, const struct recording *recording,
                          bool is_delta)
{
    struct log_printer logs = {.is_delta = is_delta};
    const size_t count = recording->settings.server_count;
    struct json json = {.out = out};

    json_open(&json, NULL, '{');
    json_text(&json, "format", is_delta ? "raftsim-delta" : "raftsim");
    json_number(&json, "version", JSON_VERSION);
    json_text(&json, "scenario", recording->scenario->name);
    json_text(&json, "title", recording->title);
    json_number(&json, "servers", count);
    put_options(&json, &recording->settings);
    put_servers(&json, &logs, "start", recording->first, count);
    json_number(&json, "events", recording->event_count);
    json_close(&json, '}');
    for (size_t i = 0; i < recording->event_count; i++) {
        fputc('\n', out);
        json.needs_comma = false;
        json_open(&json, NULL, '{');
        put_event(&json, &logs, recording, i);
        json_close(&json, '}');
    }
    fputc('\n', out);
}

void draw_json(FILE *out, struct recording *recording)
{
    put_recording(out, recording, false);
}

void draw_json_delta(FILE *out, struct recording *recording)
{
    put_recording(out, recording, true);
}
