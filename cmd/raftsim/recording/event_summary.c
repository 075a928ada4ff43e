/* SPDX-License-Identifier: MIT
 *
 * event_summary.c - summarizes one scenario event as lines of text and as a
 * list of the Raft rules that were evaluated.
 */
#include "cmd/raftsim/recording/event_summary.h"

#include <string.h>

#include "cmd/narrate/escape.h"
#include "cmd/raftsim/recording/rule_explanation.h"

typedef unsigned long long ull;

/* ---- Lines of text ------------------------------------------------------- */

static void print_client_result(FILE *out, size_t server,
                                const struct player_client_result *answer)
{
    const char *outcome = answer->outcome == PLAYER_REJECTED  ? "refused"
                          : answer->outcome == PLAYER_UNKNOWN ? "unknown"
                          : answer->verb == SCENARIO_GET      ? "answered"
                                                              : "done";
    char value[ESCAPE_TERMINAL_BYTES];

    fprintf(out, "%-9s S%zu %s%s%s", outcome, server,
            scenario_verb_text(answer->verb), answer->asked[0] ? " " : "",
            answer->asked);
    if (answer->reason != NULL) {
        fprintf(out, ": %s", answer->reason);
    } else if (answer->verb == SCENARIO_GET) {
        fprintf(out, ": %s",
                answer->value == NULL ? "none"
                                      : escape_terminal(answer->value, value));
    }
}

static void print_sim_event(FILE *out, struct recording *recording,
                            const struct sim_event *sim_event)
{
    static const char *const deliveries[] = {[SIM_ARRIVED] = "arrives",
                                             [SIM_RECEIVER_DOWN] = "discarded",
                                             [SIM_LOST] = "lost"};

    switch (sim_event->what) {
    case SIM_SENT:
        if (sim_event->number == 0) {
            fprintf(out, "%-9s ", deliveries[SIM_LOST]);
            fputs(recording_routed_message_text(recording, sim_event->message),
                  out);
        }
        break;
    case SIM_RECEIVED:
        fprintf(out, "%-9s ", deliveries[sim_event->delivery]);
        fputs(recording_routed_message_text(recording, sim_event->message),
              out);
        break;
    case SIM_PROPOSED:
        fprintf(out, "proposed  by S%zu: new log entry %llu in term %llu",
                sim_event->server_index + 1, (ull)sim_event->index,
                (ull)sim_event->term);
        break;
    case SIM_APPLIED:
        fprintf(out, "applied   S%zu entry %llu: %s",
                sim_event->server_index + 1, (ull)sim_event->index,
                sim_event->text);
        break;
    case SIM_INSTALLED:
        fprintf(out, "installed on S%zu: a snapshot of entries 1 to %llu",
                sim_event->server_index + 1, (ull)sim_event->index);
        break;
    case SIM_CLIENT_RESULT:
        print_client_result(out, sim_event->server_index + 1,
                            sim_event->answer);
        break;
    case SIM_STOPPED:
        if (sim_event->disk_failed) {
            fprintf(out,
                    "stopped   S%zu: a disk write failed, so the server cannot "
                    "continue",
                    sim_event->server_index + 1);
        }
        break;
    case SIM_STEPPED:
    case SIM_STARTED:
        break;
    }
}

static void add_line(struct event_summary *event_summary,
                     struct recording *recording,
                     const struct sim_event *sim_event)
{
    FILE *out = arena_text_open(&recording->arena);
    const char *line;

    print_sim_event(out, recording, sim_event);
    line = arena_text_close(&recording->arena, out);
    if (line[0] != '\0') {
        event_summary->lines[event_summary->line_count++] = line;
    }
}

/* ---- Rules --------------------------------------------------------------- */

static bool strings_equal(const char *a, const char *b)
{
    return a == b || (a != NULL && b != NULL && strcmp(a, b) == 0);
}

/* Adds the outcome of a Raft rule, such as "vote granted", to the summary.
 * Servers with the same outcome and the same explanation share one item. */
static void add_rule(struct event_summary *event_summary,
                     const struct event_summary_rule *new)
{
    for (size_t i = 0; i < event_summary->rule_count; i++) {
        struct event_summary_rule *known = &event_summary->rules[i];

        if (strings_equal(known->values, new->values) &&
            known->rule == new->rule && known->taken == new->taken) {
            known->servers |= new->servers;
            return;
        }
    }
    event_summary->rules[event_summary->rule_count++] = *new;
}

/* Adds to the summary the Raft rules that a server evaluated while handling one
 * input. */
static void add_rules(struct event_summary *event_summary,
                      struct recording *recording, const struct sim_event *step)
{
    /* A scenario can disable one Raft rule to show what goes wrong without it.
     * Leave that rule out of the summary, because the server is not really
     * following it. */
    const uint32_t disabled_rule = recording->settings.options.without.rule;

    for (size_t i = 0; i < step->rule_count; i++) {
        const struct raft_rule_event *rule = &step->rules[i];

        if (rule_is_worth_showing(rule) && rule->rule + 1 != disabled_rule) {
            const struct event_summary_rule new = {
                .rule = rule->rule,
                .taken = rule->taken,
                .values = rule_explanation_text(recording, step, rule),
                .servers = 1u << step->server_index};

            add_rule(event_summary, &new);
        }
    }
}

struct event_summary event_summary_create(struct recording *recording,
                                          const struct recording_event *event)
{
    const struct sim_event *sim_events = &recording->sim_events[event->first];
    struct event_summary event_summary = {0};
    size_t max_rules = 0;

    for (size_t i = 0; i < event->count; i++) {
        max_rules += sim_events[i].rule_count;
    }
    event_summary.lines = arena_calloc(&recording->arena, event->count,
                                       sizeof(event_summary.lines[0]));
    event_summary.rules = arena_calloc(&recording->arena, max_rules,
                                       sizeof(event_summary.rules[0]));
    for (size_t i = 0; i < event->count; i++) {
        add_line(&event_summary, recording, &sim_events[i]);
        add_rules(&event_summary, recording, &sim_events[i]);
    }
    return event_summary;
}
