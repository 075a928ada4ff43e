/* SPDX-License-Identifier: MIT
 *
 * print.c - decides what a walk says at each kind of stop. */
#include "cmd/raftsim/walk/print.h"

#include <inttypes.h>

#include "cmd/raftsim/recording/narrate_event.h"
#include "cmd/raftsim/walk/place.h"

/* More successful writes than this are summed up, to fit on the screen. */
enum { MAX_MENTIONED_WRITES = 2 };

/* ---- Between the stops --------------------------------------------------- */

static void add_heading(struct walk_printer *printer)
{
    caption_add(&printer->caption, CAPTION_NOTE, printer->heading);
    printer->has_heading = true;
}

static void add_mentions(struct walk_printer *printer)
{
    struct narration *mentioned = &printer->mentioned;
    /* The only minor sentence among them is a write's success. */
    const size_t writes =
        mentioned->count - narration_count(mentioned, SENTENCE_MAJOR);
    enum sentence_importance least = SENTENCE_MINOR;

    if (writes > MAX_MENTIONED_WRITES) {
        caption_add(&printer->caption, CAPTION_PAST, "Several writes succeed.");
        least = SENTENCE_MAJOR;
    }
    caption_add_sentences(&printer->caption, CAPTION_PAST, mentioned, least);
    mentioned->count = 0;
}

void walk_mention_annotation(struct walk_printer *printer,
                             struct recording *recording,
                             const struct scenario_event *annotation)
{
    if (annotation->verb == SCENARIO_MARK) {
        printer->heading =
            recording_printf(recording, "== %s ==", annotation->words[0]);
        add_heading(printer);
    } else {
        caption_add(&printer->caption, CAPTION_COMMENT, annotation->words[0]);
    }
}

void walk_mention_event(struct walk_printer *printer,
                        const struct sim_event *event)
{
    narrate_sim_event(&printer->mentioned, event);
}

/* Returns true for a fault or a repair that no sentence describes in full. */
static bool is_silent_fault(const struct scenario_event *event)
{
    const enum scenario_verb verb = event->verb;

    return verb == SCENARIO_CUT || verb == SCENARIO_HEAL ||
           verb == SCENARIO_HOLD || verb == SCENARIO_RELEASE ||
           verb == SCENARIO_DROP || verb == SCENARIO_DUP ||
           verb == SCENARIO_DISK ||
           (verb == SCENARIO_CRASH && event->word_count > 1);
}

void walk_mention_line(struct walk_printer *printer,
                       const struct walk_line *line)
{
    const struct recording_event *event = line->event;

    if (event->has_ignored_failure || is_silent_fault(event->event)) {
        caption_add(&printer->caption, CAPTION_PAST,
                    recording_printf(
                        line->recording, "Line %d%s: %s.", event->event->line,
                        event->has_ignored_failure ? " fails (ignored)" : "",
                        recording_event_text(line->recording, event->event)));
    }
    narrate_missing_quorum(&printer->mentioned, line->recording, event);
    add_mentions(printer);
}

void walk_print_end(struct walk_printer *printer)
{
    add_mentions(printer);
    fprintf(printer->out, "end - %s\n", caption_take(&printer->caption));
    caption_free(&printer->caption);
}

/* ---- At a stop ----------------------------------------------------------- */

/* Prints the stop's place, what has been said since the last stop, and the
 * scenario's line. With WALK_NO_RULE, the place is the step's handler. */
static void begin_stop(struct walk_printer *printer,
                       const struct walk_line *line,
                       const struct walk_step *step, enum raft_rule rule)
{
    const struct scenario_event *event = line->event->event;

    add_mentions(printer);
    const char *earlier = caption_take(&printer->caption);

    if (printer->heading != NULL && !printer->has_heading) {
        add_heading(printer);
    }
    fprintf(printer->out, "%" PRIu64 " %s %s%s\n", step->number,
            rule == WALK_NO_RULE ? step->handler : raft_rule_text(rule)->tag,
            caption_take(&printer->caption), earlier);
    caption_add(&printer->caption, CAPTION_NOTE,
                recording_printf(line->recording, "Line %d: %s", event->line,
                                 recording_event_text(line->recording, event)));
}

static void end_stop(struct walk_printer *printer, const char *failure)
{
    if (failure != NULL) {
        caption_add(&printer->caption, CAPTION_FUTURE, failure);
    }
    if (++printer->stop_count == WALK_MAX_ORDINARY_STOPS) {
        caption_add(&printer->caption, CAPTION_NOTE,
                    "From here on, the walk stops only at a question, a "
                    "failure or the end.");
    }
    fprintf(printer->out, "%s\n", caption_take(&printer->caption));
    printer->has_heading = false;
}

static void add_input(struct caption *caption, const struct walk_step *step)
{
    struct narration input = {0};

    if (step->input != NULL) {
        narrate_sim_event(&input, step->input);
    }
    caption_add_sentences(caption, CAPTION_PRESENT, &input, SENTENCE_ROUTINE);
}

/* A prediction must not be taken for one about correct Raft. */
static void add_disabled_rule(struct caption *caption,
                              struct recording *recording)
{
    const char *rule = recording_disabled_rule(recording);

    if (rule != NULL) {
        caption_add(
            caption, CAPTION_NOTE,
            recording_printf(recording, "This run is without %s.", rule));
    }
}

/* Says what the server has done when it reaches the step's rule, and what it
 * will do there. */
static void add_decision(struct caption *caption, const struct walk_step *step)
{
    /* The core marks LDR_2 and MB_5 only once the entry is in the log. */
    const bool is_done = step->quiet_sentence != NULL || step->rule == LDR_2 ||
                         step->rule == MB_5;

    if (narration_count(&step->outcome, step->least) == 0) {
        add_input(caption, step);
    }
    caption_add_sentences(caption, is_done ? CAPTION_PRESENT : CAPTION_FUTURE,
                          &step->outcome, step->least);
    if (step->quiet_sentence != NULL) {
        caption_add(caption, CAPTION_FUTURE, step->quiet_sentence);
    }
}

void walk_print_stops(struct walk_printer *printer,
                      const struct walk_line *line,
                      const struct walk_step *step, struct walk_stops stops)
{
    struct caption *caption = &printer->caption;

    /* The step's last stop announces a failure. At a question, that would give
     * the answer away, and the run reports it anyway, unless it never ends. */
    if (stops.at_input) {
        const bool is_last = !stops.at_rule && !stops.at_deletion;
        const bool may_tell = !stops.is_question || step->is_endless;

        begin_stop(printer, line, step,
                   walk_rule_precedes_handler(step->rule) ? step->rule
                                                          : WALK_NO_RULE);
        add_input(caption, step);
        if (stops.is_question) {
            add_disabled_rule(caption, line->recording);
        }
        end_stop(printer, is_last && may_tell ? step->failure : NULL);
    }
    if (stops.at_rule) {
        begin_stop(printer, line, step, step->rule);
        add_decision(caption, step);
        end_stop(printer, stops.at_deletion ? NULL : step->failure);
    } else if (stops.at_input) {
        caption_add_sentences(caption, CAPTION_PAST, &step->outcome,
                              step->least);
    }
    if (stops.at_deletion) {
        begin_stop(printer, line, step, AE_3);
        caption_add_sentences(caption, CAPTION_FUTURE, &step->deletion,
                              step->least);
        end_stop(printer, step->failure);
    }
}
