/* SPDX-License-Identifier: MIT
 *
 * describe.c - finds a step's input, deciding rule, outcome and failure in the
 * recording. */
#include "cmd/raftsim/walk/describe.h"

#include <string.h>

#include "cmd/narrate/merge_lines.h"
#include "cmd/raftsim/cluster/sim_guard.h"
#include "cmd/raftsim/recording/narrate_event.h"
#include "cmd/raftsim/walk/place.h"

/* Returns the line's first event of a type from `from` on, or NULL. */
static const struct sim_event *find(const struct walk_line *line,
                                    const struct sim_event *from,
                                    enum sim_event_type what)
{
    for (const struct sim_event *event = from; event < line->end; event++) {
        if (event->what == what) {
            return event;
        }
    }
    return NULL;
}

/* Takes the step's input from the event just before `position`, if that is a
 * message's arrival or the server's start. */
static void find_input(const struct walk_line *line,
                       const struct sim_event *position, struct walk_step *step)
{
    if (position == line->begin) {
        return;
    }
    const struct sim_event *event = position - 1;

    if (event->what == SIM_RECEIVED && event->delivery == SIM_ARRIVED) {
        step->input = event;
        step->handler = walk_message_handler(event->message);
    } else if (event->what == SIM_STARTED) {
        step->input = event;
    }
}

/* ---- The outcome --------------------------------------------------------- */

bool walk_is_late_result(const struct walk_line *line,
                         const struct sim_event *event)
{
    return event->what == SIM_CLIENT_RESULT &&
           event->answer->verb == SCENARIO_PUT &&
           (line->event->event->verb != SCENARIO_PUT ||
            event->answer->outcome == PLAYER_UNKNOWN ||
            find(line, line->begin, SIM_PROPOSED) != NULL);
}

/* The narrator is silent if a follower has all the entries of a request. A
 * student's code may do otherwise, so this checks the log too. */
static void narrate_known_entries(const struct sim_event *stepped,
                                  struct narration *outcome)
{
    const struct server_state *before = stepped->before;
    const bool keeps_log = stepped->state == NULL ||
                           (stepped->log_only_appended &&
                            stepped->state->entry_count == before->entry_count);

    if (!walk_has_only_failed(stepped, AE_2) || !keeps_log) {
        return;
    }
    const struct raft_append_entries *ae = &stepped->message->append_entries;
    const raft_index last = ae->prev_log_index + ae->entry_count;
    char entries[NARRATE_ENTRY_RANGE_BYTES];

    if (ae->entry_count > 0 && last <= before->entry_count &&
        (last <= before->snapshot_index ||
         server_state_entry(before, last)->term ==
             ae->entries[ae->entry_count - 1].term)) {
        narration_add(
            outcome, SENTENCE_MINOR, stepped->server_index,
            "S%zu keeps its log as it is: it already has %s.",
            stepped->server_index + 1,
            narrate_entry_range(ae->prev_log_index + 1, last, entries));
    }
}

void walk_narrate_outcome(const struct walk_line *line,
                          const struct sim_event *stepped,
                          struct narration *outcome)
{
    /* A write is reported after its effects, at the end of its line. */
    const struct sim_event *write = stepped->input_type == RAFT_IN_PROPOSE
                                        ? find(line, stepped, SIM_PROPOSED)
                                        : NULL;

    if (write != NULL) {
        narrate_sim_event(outcome, write);
    }
    narrate_sim_event(outcome, stepped);
    if (line->event->event->verb == SCENARIO_DELIVER &&
        stepped->message != NULL &&
        stepped->message->type == RAFT_APPEND_ENTRIES) {
        narrate_known_entries(stepped, outcome);
    }
    for (const struct sim_event *event = stepped + 1;
         event < line->end && event->what != SIM_STEPPED; event++) {
        if (event->what == SIM_INSTALLED ||
            (event->what == SIM_CLIENT_RESULT &&
             !walk_is_late_result(line, event))) {
            narrate_sim_event(outcome, event);
        }
    }
}

/* Moves all sentences but the first from `outcome` to `deletion`. The first is
 * the change of role, which narrate_step() describes before the log. */
static void split_off_deletion(struct walk_step *step)
{
    step->deletion.count = step->outcome.count - 1;
    memcpy(step->deletion.draft, step->outcome.draft + 1,
           step->deletion.count * sizeof(*step->deletion.draft));
    step->outcome.count = 1;
}

/* ---- Whole steps --------------------------------------------------------- */

/* Describes the violation if this is the last step before it, or returns NULL.
 */
static const char *violation_at(const struct walk_line *line,
                                const struct sim_event *stepped)
{
    struct recording *recording = line->recording;

    if (!recording->has_stopped ||
        line->end != recording->sim_events + recording->sim_event_count ||
        find(line, stepped + 1, SIM_STEPPED) != NULL) {
        return NULL;
    }
    return recording_printf(
        recording, "The run violates %s.",
        checker_violation(player_cluster(recording->player)->checker));
}

void walk_describe_step(const struct walk_line *line,
                        const struct sim_event *stepped, struct walk_step *step)
{
    *step =
        (struct walk_step){.number = stepped->step_number,
                           .handler = walk_input_handler(stepped->input_type),
                           .rule = walk_rule_of(stepped),
                           .least = SENTENCE_MINOR,
                           .failure = violation_at(line, stepped)};
    find_input(line, stepped, step);
    walk_narrate_outcome(line, stepped, &step->outcome);

    const bool is_major = narration_count(&step->outcome, SENTENCE_MAJOR) > 0;
    const struct walk_quiet_rule quiet = walk_quiet_rule_of(stepped);

    /* A leader first learns what a follower has stored, which is minor news. A
     * stop for major news comes later in the step, and so leaves that out. */
    if (walk_has_rule(stepped, LDR_3A) && is_major) {
        step->least = SENTENCE_MAJOR;
    } else if (walk_has_rule(stepped, LDR_3A)) {
        step->rule = LDR_3A;
    }
    if (quiet.rule != WALK_NO_RULE && step->failure == NULL && !is_major &&
        (step->rule == WALK_NO_RULE || step->rule == LDR_3A)) {
        step->rule = quiet.rule;
        step->quiet_sentence =
            recording_printf(line->recording, "S%zu %s.",
                             stepped->server_index + 1, quiet.sentence);
    }
    if ((step->rule == ALL_2 || step->rule == CND_3) &&
        walk_has_rule(stepped, AE_3) && step->outcome.count > 1) {
        split_off_deletion(step);
    }
}

bool walk_describe_omitted_step(const struct walk_line *line,
                                struct walk_step *step)
{
    const struct sim_event *recorded = find(line, line->begin, SIM_STEPPED);
    const enum raft_input_type type = line->event->first_input_type;

    *step = (struct walk_step){.number = line->event->first_step_number,
                               .handler = walk_input_handler(type),
                               .rule = WALK_NO_RULE};
    return step->number > 0 &&
           (recorded == NULL ||
            (recorded->step_number != step->number && type != RAFT_IN_TICK));
}

void walk_describe_unfinished_step(const struct walk_line *line,
                                   struct walk_step *step)
{
    struct recording *recording = line->recording;
    const bool is_endless = sim_guard_failure_class() == FAILURE_TIMEOUT;

    *step = (struct walk_step){
        .number = player_cluster(recording->player)->totals.steps + 1,
        .handler = "raft_step",
        .rule = WALK_NO_RULE,
        .failure = recording_printf(
            recording,
            "The run fails at %s. To see where: continue, %sand type bt.",
            recording->error.text, is_endless ? "press Ctrl-C, " : ""),
        .is_endless = is_endless};
    find_input(line, line->end, step);
}
