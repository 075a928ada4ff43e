/* SPDX-License-Identifier: MIT
 *
 * plan.c - decides at which steps a walk stops, and what it says there.
 *
 * It stops where the narrator has news, and where the run fails. The narrator
 * is silent if Raft rightly does nothing, so the walk also stops at the first
 * step after a "Predict:", at the first step of a `deliver`, and at a restart.
 */
#include "cmd/raftsim/walk/plan.h"

#include <inttypes.h>
#include <string.h>

#include "cmd/raftsim/cluster/sim_guard.h"
#include "cmd/raftsim/recording/narrate_event.h"
#include "cmd/raftsim/walk/caption.h"
#include "cmd/raftsim/walk/place.h"

/* Each stop costs the debugger a breakpoint. After this many, only questions
 * and a failure get one. */
enum { MAX_ORDINARY_STOPS = 200 };

struct plan {
    FILE *out;
    struct recording *recording;
    size_t stop_count;
    struct caption caption;
    const char *mark;  /* the latest, or NULL */
    bool has_heading;  /* the caption already shows that mark */
    bool has_question; /* a "Predict:" is waiting for a server to act */

    /* The scenario's current line, and the range of its sim_events. */
    const struct recording_event *line;
    const struct sim_event *begin, *end;
    struct narration told;      /* the news that this line has had so far */
    struct narration mentioned; /* see mention() */
};

/* One call of raft_step(). */
struct step {
    uint64_t number;
    /* A message's arrival or the server's start. NULL for other inputs. */
    const struct sim_event *input;
    const char *handler; /* used unless `input` is a message */
    enum raft_rule rule;
    struct narration outcome;
    enum sentence_importance least; /* of the sentences worth showing */
    const char *failure;            /* how the run fails here, or NULL */
};

/* ---- Printing a stop ----------------------------------------------------- */

static void add_heading(struct plan *plan)
{
    caption_add(&plan->caption, CAPTION_NOTE,
                recording_printf(plan->recording, "== %s ==", plan->mark));
    plan->has_heading = true;
}

static void add_mentions(struct plan *plan)
{
    caption_add_sentences(&plan->caption, CAPTION_PAST, &plan->mentioned,
                          SENTENCE_MAJOR);
    plan->mentioned.count = 0;
}

static const char *handler_of(const struct step *step)
{
    return step->input != NULL && step->input->what == SIM_RECEIVED
               ? walk_message_handler(step->input->message)
               : step->handler;
}

/* Prints the stop's place, what has been said since the last stop, and the
 * scenario's line. */
static void begin_stop(struct plan *plan, const struct step *step,
                       bool is_at_rule)
{
    const struct scenario_event *line = plan->line->event;

    add_mentions(plan);
    const char *earlier = caption_take(&plan->caption);

    if (plan->mark != NULL && !plan->has_heading) {
        add_heading(plan);
    }
    fprintf(plan->out, "%" PRIu64 " %s %s%s\n", step->number,
            is_at_rule ? raft_rule_text(step->rule)->tag : handler_of(step),
            caption_take(&plan->caption), earlier);
    caption_add(&plan->caption, CAPTION_NOTE,
                recording_printf(plan->recording, "Line %d: %s", line->line,
                                 recording_event_text(plan->recording, line)));
}

static void end_stop(struct plan *plan, const struct step *step)
{
    /* The failure would answer the question. The run reports it anyway. */
    if (step->failure != NULL && !plan->has_question) {
        caption_add(&plan->caption, CAPTION_FUTURE, step->failure);
    }
    if (++plan->stop_count == MAX_ORDINARY_STOPS) {
        caption_add(&plan->caption, CAPTION_NOTE,
                    "From here on, the walk stops only at a question or a "
                    "failure.");
    }
    fprintf(plan->out, "%s\n", caption_take(&plan->caption));
    plan->has_heading = false;
    plan->has_question = false;
}

/* Stops before the server has decided anything, and describes only the input.
 * The outcome goes into the next caption. */
static void stop_at_input(struct plan *plan, const struct step *step)
{
    struct narration input = {0};

    if (step->input != NULL) {
        narrate_sim_event(&input, step->input);
    }
    begin_stop(plan, step, walk_rule_precedes_handler(step->rule));
    caption_add_sentences(&plan->caption, CAPTION_PRESENT, &input,
                          SENTENCE_ROUTINE);
    end_stop(plan, step);
    caption_add_sentences(&plan->caption, CAPTION_PAST, &step->outcome,
                          step->least);
}

static void stop_at_outcome(struct plan *plan, const struct step *step)
{
    /* The core marks LDR_2 only once the entry is in the log. */
    const enum caption_part part =
        step->rule == LDR_2 ? CAPTION_PRESENT : CAPTION_FUTURE;

    begin_stop(plan, step, step->rule != WALK_NO_RULE);
    caption_add_sentences(&plan->caption, part, &step->outcome, step->least);
    end_stop(plan, step);
}

/* ---- Describing a step --------------------------------------------------- */

/* Returns the current line's first event of a type from `from` on, or NULL. */
static const struct sim_event *find(const struct plan *plan,
                                    const struct sim_event *from,
                                    enum sim_event_type what)
{
    for (const struct sim_event *event = from; event < plan->end; event++) {
        if (event->what == what) {
            return event;
        }
    }
    return NULL;
}

/* Returns the input that was recorded just before this position, or NULL. */
static const struct sim_event *input_before(const struct plan *plan,
                                            const struct sim_event *position)
{
    if (position == plan->begin) {
        return NULL;
    }
    const struct sim_event *event = position - 1;
    const bool has_arrived =
        event->what == SIM_RECEIVED && event->delivery == SIM_ARRIVED;

    return has_arrived || event->what == SIM_STARTED ? event : NULL;
}

/* Returns true for the result of a write that a leader had accepted. The player
 * reports those at the end of a line, whichever step decided them. */
static bool is_late_result(const struct plan *plan,
                           const struct sim_event *event)
{
    return event->what == SIM_CLIENT_RESULT &&
           event->answer->verb == SCENARIO_PUT &&
           (plan->line->event->verb != SCENARIO_PUT ||
            find(plan, plan->begin, SIM_PROPOSED) != NULL);
}

static void narrate_outcome(const struct plan *plan,
                            const struct sim_event *stepped,
                            struct narration *outcome)
{
    /* A write is reported after its effects, at the end of its line. */
    const struct sim_event *write = stepped->input_type == RAFT_IN_PROPOSE
                                        ? find(plan, stepped, SIM_PROPOSED)
                                        : NULL;

    if (write != NULL) {
        narrate_sim_event(outcome, write);
    }
    narrate_sim_event(outcome, stepped);
    for (const struct sim_event *event = stepped + 1;
         event < plan->end && event->what != SIM_STEPPED; event++) {
        if (event->what == SIM_INSTALLED || (event->what == SIM_CLIENT_RESULT &&
                                             !is_late_result(plan, event))) {
            narrate_sim_event(outcome, event);
        }
    }
}

static bool has_major_sentence(const struct narration *narration)
{
    for (size_t i = 0; i < narration->count; i++) {
        if (narration->draft[i].importance == SENTENCE_MAJOR) {
            return true;
        }
    }
    return false;
}

/* Describes the violation if this is the last step before it, or returns NULL.
 */
static const char *violation_at(const struct plan *plan,
                                const struct sim_event *stepped)
{
    struct recording *recording = plan->recording;

    if (!recording->has_stopped ||
        plan->end != recording->sim_events + recording->sim_event_count ||
        find(plan, stepped + 1, SIM_STEPPED) != NULL) {
        return NULL;
    }
    return recording_printf(
        recording, "The run violates %s.",
        checker_violation(player_cluster(recording->player)->checker));
}

static void describe_step(const struct plan *plan,
                          const struct sim_event *stepped, struct step *step)
{
    *step = (struct step){.number = stepped->step_number,
                          .input = input_before(plan, stepped),
                          .handler = walk_input_handler(stepped->input_type),
                          .rule = walk_rule_of(stepped),
                          .least = SENTENCE_MINOR,
                          .failure = violation_at(plan, stepped)};
    narrate_outcome(plan, stepped, &step->outcome);

    /* A leader first learns what a follower has stored, which is minor news. A
     * stop for major news comes later in the step, and so leaves that out. */
    if (walk_has_rule(stepped, LDR_3A)) {
        if (has_major_sentence(&step->outcome)) {
            step->least = SENTENCE_MAJOR;
        } else {
            step->rule = LDR_3A;
        }
    }
}

/* ---- Choosing the steps -------------------------------------------------- */

/* A minor sentence, such as a vote, is news only for the first server. */
static bool was_told(const struct plan *plan, const struct draft *draft)
{
    for (size_t i = 0; i < plan->told.count; i++) {
        const struct draft *told = &plan->told.draft[i];

        if (strcmp(told->text, draft->text) == 0) {
            return draft->importance == SENTENCE_MINOR ||
                   (told->servers & draft->servers) != 0;
        }
    }
    return false;
}

static bool has_news(const struct plan *plan, const struct step *step)
{
    for (size_t i = 0; i < step->outcome.count; i++) {
        const struct draft *draft = &step->outcome.draft[i];

        if (draft->importance >= step->least && !was_told(plan, draft)) {
            return true;
        }
    }
    return false;
}

/* Mentions in the next caption an event that gets no stop, such as a crash. */
static void mention(struct plan *plan, const struct sim_event *event)
{
    if (plan->stop_count < MAX_ORDINARY_STOPS) {
        narrate_sim_event(&plan->mentioned, event);
    }
}

static void plan_step(struct plan *plan, const struct sim_event *stepped)
{
    const bool has_room = plan->stop_count < MAX_ORDINARY_STOPS;
    const enum scenario_verb verb = plan->line->event->verb;
    /* The scenario names these inputs one by one, so each has a purpose. */
    const bool is_named =
        stepped->input_type == RAFT_IN_START ||
        stepped->input_type == RAFT_IN_PROPOSE ||
        (verb == SCENARIO_DELIVER &&
         stepped->step_number == plan->line->first_step_number);
    struct step step;

    describe_step(plan, stepped, &step);
    const bool is_notable =
        step.failure != NULL || (has_room && has_news(plan, &step));

    if (is_notable && !plan->has_question) {
        stop_at_outcome(plan, &step);
    } else if (plan->has_question || (has_room && is_named)) {
        stop_at_input(plan, &step);
    }
    narrate_outcome(plan, stepped, &plan->told);
}

/* Stops at the line's first step, if the recording has omitted that step. It
 * omits those that change nothing, such as most ticks. */
static void plan_omitted_step(struct plan *plan)
{
    const struct sim_event *recorded = find(plan, plan->begin, SIM_STEPPED);
    const struct step step = {
        .number = plan->line->first_step_number,
        .handler = walk_input_handler(plan->line->first_input_type),
        .rule = WALK_NO_RULE};

    if (step.number > 0 &&
        (recorded == NULL || recorded->step_number != step.number)) {
        stop_at_input(plan, &step);
    }
}

/* Stops in the step that a failed assertion or a crash has cut short. */
static void plan_unfinished_step(struct plan *plan)
{
    const char *hint =
        sim_guard_failure_class() == FAILURE_TIMEOUT
            ? " To see where: continue, press Ctrl-C, and type bt."
            : " To see where: continue, and type bt.";
    const struct step step = {
        .number = player_cluster(plan->recording->player)->totals.steps + 1,
        .handler = "raft_step",
        .input = input_before(plan, plan->end),
        .rule = WALK_NO_RULE,
        .failure = recording_printf(plan->recording, "The run fails at %s.%s",
                                    plan->recording->error.text, hint)};

    stop_at_input(plan, &step);
}

static void plan_line(struct plan *plan, const struct recording_event *line)
{
    plan->line = line;
    plan->begin = plan->recording->sim_events + line->first;
    plan->end = plan->begin + line->count;
    plan->told.count = 0;

    if (plan->has_question && line->event->verb == SCENARIO_EXPECT) {
        /* No server has acted between the question and its answer. */
        plan->has_question = false;
        caption_add(&plan->caption, CAPTION_NOTE, "");
    }
    if (plan->has_question) {
        plan_omitted_step(plan);
    }
    for (const struct sim_event *event = plan->begin; event < plan->end;
         event++) {
        if (event->what == SIM_STEPPED) {
            plan_step(plan, event);
        } else if (event->what == SIM_STOPPED || is_late_result(plan, event)) {
            mention(plan, event);
        }
    }
    add_mentions(plan);
    if (!line->ended && !plan->recording->has_stopped) {
        plan_unfinished_step(plan);
    }
}

static void add_annotations(struct plan *plan,
                            const struct scenario_event **annotations,
                            size_t count)
{
    for (size_t i = 0; i < count; i++) {
        const struct scenario_event *annotation = annotations[i];

        if (annotation->verb == SCENARIO_MARK) {
            plan->mark = annotation->words[0];
            add_heading(plan);
        } else {
            caption_add(&plan->caption, CAPTION_COMMENT, annotation->words[0]);
        }
        if (quiz_is_question(annotation)) {
            plan->has_question = true;
        }
    }
}

void walk_print_plan(FILE *out, struct recording *recording)
{
    struct plan plan = {.out = out, .recording = recording};

    for (size_t i = 0; i < recording->event_count; i++) {
        const struct recording_event *line = &recording->events[i];

        add_annotations(&plan, line->annotations, line->annotation_count);
        plan_line(&plan, line);
    }
    add_annotations(&plan, recording->annotations, recording->annotation_count);
    fprintf(out, "end - %s\n", caption_take(&plan.caption));
    caption_free(&plan.caption);
}
