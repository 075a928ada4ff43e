/* SPDX-License-Identifier: MIT
 *
 * mermaid.c - writes a recorded scenario as a Mermaid sequence diagram, which
 * GitHub can display.
 *
 * A message is drawn when it is received, so that reordering is visible. A lost
 * message ends in a cross. GitHub accepts at most 50,000 characters, so a
 * diagram that would exceed MAX_BYTES omits heartbeats and their successful
 * replies, and includes a note that says so. */
#include <stdlib.h>

#include "cmd/narrate/escape.h"
#include "cmd/raftsim/cluster/sim_memory.h"
#include "cmd/raftsim/diagrams/draw.h"

typedef unsigned long long ull;

enum { MAX_BYTES = 49000, MAX_ENTRIES_SHOWN = 20, ALL = CLUSTER_MAX_SERVERS };

struct mermaid {
    FILE *out;
    struct recording *recording;
    /* True if heartbeats (AppendEntries without entries) and their successful
     * replies are drawn too. */
    bool includes_heartbeats;
    /* For each message number, true if that message is a heartbeat or a
     * successful reply to one. */
    bool *is_idle;
    /* Each server's state after the events drawn so far. */
    const struct server_state *shown[CLUSTER_MAX_SERVERS];
};

/* Starts a Mermaid note over the server at `server_index`, or across all
 * servers if `server_index` is ALL. */
static void begin_note(const struct mermaid *m, size_t server_index)
{
    const size_t count = m->recording->settings.server_count;

    fprintf(m->out, "    Note over S%zu",
            server_index == ALL ? 1 : server_index + 1);
    if (server_index == ALL && count > 1) {
        fprintf(m->out, ",S%zu", count);
    }
    fputs(": ", m->out);
}

static void print_note(const struct mermaid *m, size_t server_index,
                       const char *text)
{
    begin_note(m, server_index);
    escape_mermaid(m->out, text);
    fputc('\n', m->out);
}

static void print_annotations(const struct mermaid *m,
                              const struct scenario_event **annotations,
                              size_t count)
{
    for (size_t i = 0; i < count; i++) {
        const char *text = annotations[i]->words[0];

        print_note(m, ALL,
                   annotations[i]->verb == SCENARIO_MARK
                       ? recording_printf(m->recording, "== %s ==", text)
                       : text);
    }
}

/* ---- Simulator events ---------------------------------------------------- */

/* Draws a message as an arrow. If the diagram omits heartbeats, does nothing
 * for a heartbeat or a successful reply to one. */
static void print_message(const struct mermaid *m,
                          const struct sim_event *sim_event)
{
    const enum raft_message_type type = sim_event->message->type;
    const bool is_reply =
        type == RAFT_REQUEST_VOTE_RESULT || type == RAFT_APPEND_ENTRIES_RESULT;

    if (m->includes_heartbeats || !m->is_idle[sim_event->number]) {
        fprintf(m->out, "    S%llu%s%sS%llu: ", (ull)sim_event->message->from,
                is_reply ? "--" : "-",
                sim_event->delivery == SIM_ARRIVED ? ">>" : "x",
                (ull)sim_event->message->to);
        escape_mermaid(
            m->out, recording_message_text(m->recording, sim_event->message));
        fputc('\n', m->out);
    }
}

static void print_role(const struct mermaid *m, size_t server_index,
                       const struct server_state *now)
{
    const struct server_state *before = m->shown[server_index];

    if (server_state_is_running(now) &&
        (before == NULL || before->role != now->role ||
         before->current_term != now->current_term)) {
        print_note(m, server_index,
                   recording_printf(m->recording, "%s, term %llu",
                                    now->role == SERVER_ROLE_PRE_VOTING
                                        ? "PreVote round"
                                        : server_state_role_text(now),
                                    (ull)now->current_term));
    }
}

static void print_sim_event(struct mermaid *m,
                            const struct sim_event *sim_event)
{
    const char *text = NULL;

    if (sim_event->what == SIM_SENT) {
        m->is_idle[sim_event->number] = sim_event->is_idle_heartbeat;
    }
    if (sim_event->what == SIM_RECEIVED ||
        (sim_event->what == SIM_SENT && sim_event->number == 0)) {
        print_message(m, sim_event);
    } else if (sim_event->what == SIM_CLIENT_RESULT) {
        text = recording_result_text(m->recording, sim_event->answer);
    } else if (sim_event->what == SIM_STOPPED) {
        text = sim_event->disk_failed ? "stops after a disk failure" : "crash";
    } else if (sim_event->what == SIM_STARTED) {
        text = "restart";
    }
    if (text != NULL) {
        print_note(m, sim_event->server_index, text);
    }
    if (sim_event->state != NULL) {
        print_role(m, sim_event->server_index, sim_event->state);
        m->shown[sim_event->server_index] = sim_event->state;
    }
}

/* ---- Scenario events ----------------------------------------------------- */

/* Prints the terms of a server's log entries. The diagram repeats the log after
 * every change, so long logs are abbreviated, as in "(980 earlier) 1,1,2".
 * A compacted entry appears as "s". */
static void print_terms(FILE *out, const struct server_state *server)
{
    raft_index omitted = 0;

    if (server->entry_count == 0) {
        fputc('-', out);
    } else if (server->entry_count > MAX_ENTRIES_SHOWN) {
        omitted = server->entry_count - MAX_ENTRIES_SHOWN;
        fprintf(out, "(%llu earlier) ", (ull)omitted);
    }
    for (raft_index i = omitted; i < server->entry_count; i++) {
        fprintf(out, server->entries[i].mark == 's' ? "%ss" : "%s%llu",
                i == omitted ? "" : ",", (ull)server->entries[i].term);
    }
}

/* Shows a server's log and commit_index in a diagram note, if either has
 * changed. Called at the end of each scenario event. */
static void print_log(const struct mermaid *m, size_t server_index,
                      const struct server_state *before)
{
    const struct server_state *now = m->shown[server_index];

    if (now != NULL && server_state_is_running(now) && before != NULL &&
        server_state_log_changed(before, now)) {
        begin_note(m, server_index);
        fputs("log ", m->out);
        print_terms(m->out, now);
        fprintf(m->out, "<br/>commit %llu%s%s\n", (ull)now->commit_index,
                now->config[0] == '\0' ? "" : "<br/>", now->config);
    }
}

static void print_event(struct mermaid *m, const struct recording_event *event)
{
    const struct mermaid before = *m;

    print_annotations(m, event->annotations, event->annotation_count);
    if (event->event->verb != SCENARIO_EXPECT) {
        print_note(
            m, ALL,
            recording_printf(m->recording, "%d. %s", event->number,
                             recording_event_text(m->recording, event->event)));
    }
    for (size_t i = 0; i < event->count; i++) {
        print_sim_event(m, &m->recording->sim_events[event->first + i]);
    }
    for (size_t i = 0; i < m->recording->settings.server_count; i++) {
        print_log(m, i, before.shown[i]);
    }
}

static void print_all(struct mermaid *m)
{
    const struct recording *recording = m->recording;

    fputs("sequenceDiagram\n    title ", m->out);
    escape_mermaid(m->out, recording->title);
    fputc('\n', m->out);
    for (size_t i = 0; i < recording->settings.server_count; i++) {
        m->shown[i] = recording->first[i];
        fprintf(m->out, "    participant S%zu\n", i + 1);
    }
    if (!m->includes_heartbeats) {
        print_note(m, ALL,
                   "routine heartbeats are omitted so that the diagram is "
                   "small enough for GitHub to display");
    }
    for (size_t i = 0; i < recording->event_count; i++) {
        print_event(m, &recording->events[i]);
    }
    print_annotations(m, recording->annotations, recording->annotation_count);
    if (recording->result != PLAYER_OK) {
        print_note(
            m, ALL,
            recording_printf(m->recording, "FAILS: %s", recording->error.text));
    }
}

void draw_mermaid(FILE *out, struct recording *recording)
{
    struct mermaid m = {
        .recording = recording,
        .includes_heartbeats = true,
        .is_idle = arena_calloc(&recording->arena,
                                (size_t)recording->message_count + 1, 1)};
    char *text = NULL;
    size_t size = 0;

    m.out = open_memstream(&text, &size);
    if (m.out == NULL) {
        sim_out_of_memory();
    }
    print_all(&m);
    if (fclose(m.out) == 0 && size <= MAX_BYTES) {
        fwrite(text, 1, size, out);
    } else {
        m.out = out;
        m.includes_heartbeats = false;
        print_all(&m);
    }
    free(text);
}
