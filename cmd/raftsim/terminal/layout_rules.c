/* SPDX-License-Identifier: MIT
 *
 * layout_rules.c - draws the terminal UI's "why" panel: the rules of the Raft
 * paper that the current event evaluated, and the C functions that implement
 * them.
 */
#include <stdio.h>

#include "cmd/narrate/merge_lines.h"
#include "cmd/raftsim/recording/rule_explanation.h"
#include "cmd/raftsim/terminal/layout.h"
#include "cmd/raftsim/terminal/rule_sites.h"

/* The column at which the list of Raft rules starts. It is further left than
 * the text of other panels, because the rules' descriptions are long. */
enum { WHY_COLUMN = 5 };

/* ---- One rule ------------------------------------------------------------ */

static void put_sites(struct canvas *canvas, const struct rule_site *sites)
{
    char text[100];

    for (size_t i = 0; i < RULE_MAX_SITES && sites[i].function[0] != '\0';
         i++) {
        snprintf(text, sizeof(text), "%s() %s", sites[i].function,
                 sites[i].file);
        canvas_wrap(canvas, WHY_COLUMN + 2, CANVAS_DIM, text);
    }
}

/* Returns true if the same Raft rule, with the same outcome, appears before `r`
 * in event_summary->rules. */
static bool is_repeated(const struct event_summary *event_summary,
                        const struct event_summary_rule *r)
{
    for (const struct event_summary_rule *other = event_summary->rules;
         other < r; other++) {
        if (other->rule == r->rule && other->taken == r->taken) {
            return true;
        }
    }
    return false;
}

/* Draws one Raft rule that servers checked during the current event. Shows
 * those servers, the values that they compared, and the rule's description and
 * place in the paper. If `has_sites` is true, also lists the C functions that
 * implement the rule. */
static void put_rule(struct canvas *canvas,
                     const struct event_summary *event_summary,
                     const struct event_summary_rule *r, bool is_first,
                     bool has_sites)
{
    const struct raft_rule_text *text = raft_rule_text(r->rule);
    char servers[SERVER_SET_TEXT_BYTES];

    canvas_new_row(canvas);
    canvas_move_to(canvas, 1);
    canvas_text(canvas, CANVAS_BOLD, is_first ? "why" : "");
    canvas_move_to(canvas, WHY_COLUMN);
    canvas_printf(canvas, CANVAS_BOLD, "%s ",
                  server_set_text(r->servers, servers));
    canvas_printf(canvas, CANVAS_CYAN, "%s ", text->tag);
    if (r->values != NULL) {
        canvas_wrap(canvas, WHY_COLUMN + 2, CANVAS_BOLD, r->values);
    } else if (!r->taken) {
        canvas_text(canvas, CANVAS_BOLD, "no: ");
    }
    if (r->values == NULL || !is_repeated(event_summary, r)) {
        canvas_wrap(canvas, WHY_COLUMN + 2, CANVAS_PLAIN, text->says);
    }
    if (has_sites) {
        put_sites(canvas, rule_sites[r->rule]);
    }
}

void layout_draw_all_rules(struct canvas *canvas,
                           const struct timeline *timeline)
{
    for (size_t i = 0; i < timeline->event_summary.rule_count; i++) {
        put_rule(canvas, &timeline->event_summary,
                 &timeline->event_summary.rules[i], i == 0, true);
    }
}

/* ---- Choosing which Raft rules to explain when the screen is small ------- */

/* Categories of Raft rules, from most to least interesting to a student. A
 * small screen explains only the most interesting rules. */
enum interest {
    /* Rules that keep the cluster safe by rejecting something, such as a
     * message with a stale term. */
    KEEPS_SAFE,
    /* Rules that let the cluster make progress, such as granting a vote or
     * committing an entry. */
    DECIDES,
    OTHER, /* rules that fit no other category */
    /* Rules that apply so often that they are of little interest, such as
     * choosing a random election timeout. */
    ROUTINE,
    INTEREST_COUNT
};

static enum interest interest_of(const struct event_summary_rule *r)
{
    if (!r->taken) {
        return KEEPS_SAFE;
    }
    switch ((int)r->rule) {
    case AE_1:
    case AE_2:
    case AE_3:
    case RV_1:
    case MB_8:
    case CQ_1:
        return KEEPS_SAFE;
    case RV_2:
    case CND_2:
    case PV_3:
    case CM_1:
    case CL_4:
    case LS_1:
        return DECIDES;
    case CL_1:
        return ROUTINE;
    default:
        return rule_is_routine(r->rule) ? ROUTINE : OTHER;
    }
}

/* Iterates over the Raft rules that an event evaluated, from most to least
 * interesting to the user. Returns the rule after `r`, the first rule if `r` is
 * NULL, or NULL after the last rule. */
static const struct event_summary_rule *
next_rule(const struct event_summary *event_summary,
          const struct event_summary_rule *r)
{
    int interest = r == NULL ? 0 : (int)interest_of(r);
    size_t i = r == NULL ? 0 : (size_t)(r - event_summary->rules) + 1;

    for (; interest < INTEREST_COUNT; interest++, i = 0) {
        for (; i < event_summary->rule_count; i++) {
            if ((int)interest_of(&event_summary->rules[i]) == interest) {
                return &event_summary->rules[i];
            }
        }
    }
    return NULL;
}

void layout_draw_rules(struct canvas *canvas, const struct timeline *timeline,
                       size_t line_count)
{
    const struct event_summary *event_summary = &timeline->event_summary;
    const struct event_summary_rule *r = next_rule(event_summary, NULL);

    for (size_t left = event_summary->rule_count; r != NULL; left--) {
        const size_t rows = canvas->rows;

        put_rule(canvas, event_summary, r, rows == 0, rows == 0);
        if (rows > 0 && canvas->rows + (left > 1 ? 1 : 0) > line_count) {
            canvas->rows = rows;
            canvas_new_row(canvas);
            canvas_move_to(canvas, WHY_COLUMN);
            canvas_printf(canvas, CANVAS_DIM, CANVAS_ELLIPSIS " %zu more (w)",
                          left);
            return;
        }
        r = next_rule(event_summary, r);
    }
}
