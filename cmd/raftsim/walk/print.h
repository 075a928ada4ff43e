/* SPDX-License-Identifier: MIT
 *
 * print.h - prints the stops that plan.c has chosen, in the format of plan.h.
 * Whatever is mentioned between two stops goes into the second one's caption.
 */
#ifndef RAFTSIM_WALK_PRINT_H
#define RAFTSIM_WALK_PRINT_H

#include "cmd/raftsim/walk/caption.h"
#include "cmd/raftsim/walk/describe.h"

/* Each stop costs the debugger a breakpoint. After this many, only questions
 * and a failure get one. */
enum { WALK_MAX_ORDINARY_STOPS = 200 };

/* The stops of one step, in the order in which the server reaches them. */
struct walk_stops {
    bool at_input;    /* before the server has decided anything */
    bool is_question; /* that stop asks for a prediction */
    bool at_rule;     /* at the step's rule, or else at its handler */
    bool at_deletion; /* at AE_3 */
};

struct walk_printer { /* Set `out`, and leave the rest zeroed. */
    FILE *out;
    size_t stop_count;
    struct caption caption;
    const char *heading; /* of the latest `mark`, or NULL */
    bool has_heading;    /* the caption already shows it */
    /* Crashes and the results of writes, which happen outside any step. */
    struct narration mentioned;
};

/* Mentions a `mark` or a `say`. */
void walk_mention_annotation(struct walk_printer *printer,
                             struct recording *recording,
                             const struct scenario_event *annotation);

/* Mentions an event that gets no stop, such as a crash. */
void walk_mention_event(struct walk_printer *printer,
                        const struct sim_event *event);

/* Mentions a fault or an ignored failure of the line, and why a server then has
 * no majority. Call it after the line's stops. */
void walk_mention_line(struct walk_printer *printer,
                       const struct walk_line *line);

void walk_print_stops(struct walk_printer *printer,
                      const struct walk_line *line,
                      const struct walk_step *step, struct walk_stops stops);

/* Prints the plan's last line, and frees the printer's memory. */
void walk_print_end(struct walk_printer *printer);

#endif
