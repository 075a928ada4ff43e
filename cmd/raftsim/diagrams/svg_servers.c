/* SPDX-License-Identifier: MIT
 *
 * svg_servers.c - draws each server in the SVG diagram as a bar that shows its
 * role, term and log.
 *
 * A follower's bar is light, a candidate's is hatched, and a leader's is dark.
 * The colour identifies the term. A gap in the bar means that the server is
 * down.
 */
#include <ctype.h>
#include <string.h>

#include "cmd/raftsim/diagrams/svg.h"

typedef unsigned long long ull;

enum { BAR_FONT = 13, BOX = 20, MAX_BOXES = 14, CONFIG_FONT = 12 };

/* Returns a term's index in the colour tables. Term 0 has its own colour, and
 * the other terms cycle through eight colours. */
static size_t colour_index(raft_term term)
{
    return term == 0 ? 0 : (size_t)((term - 1) % 8) + 1;
}

const char *svg_term_colour(raft_term term)
{
    static const char *const colours[] = {"#e8ebee", "#cfe2f7", "#fde0bf",
                                          "#cfeccf", "#e4d5f3", "#fbd5d5",
                                          "#c5ecec", "#f4e9b0", "#f3d3e6"};

    return colours[colour_index(term)];
}

static const char *dark_colour(raft_term term)
{
    static const char *const colours[] = {"#546e7a", "#1f5fa8", "#a85400",
                                          "#1c752d", "#6a3d9a", "#b3262a",
                                          "#0a6e72", "#6f5900", "#94336d"};

    return colours[colour_index(term)];
}

/* ---- Logs ---------------------------------------------------------------- */

/* A log is drawn as a row of boxes, with the name of the cluster configuration
 * underneath. The picture must be wide enough for both the boxes and the
 * name. */
int svg_log_columns(const struct server_state *state, bool with_role)
{
    const size_t count =
        state->entry_count < MAX_BOXES ? (size_t)state->entry_count : MAX_BOXES;
    const int boxes = (int)count * BOX;
    const int name = svg_text_width(state->config, CONFIG_FONT);
    const int role = with_role ? 11 * BAR_FONT * 62 / 100 : 0;

    return count == 0 && !with_role
               ? 0
               : 1 + (role + (boxes > name ? boxes : name)) / SVG_COLUMN;
}

/* Draws one log entry as a box. A term of 0 stands for an entry that was
 * compacted into a snapshot, and is drawn as "s". */
static void draw_entry(const struct svg *svg, int x, int y, raft_term term,
                       bool committed)
{
    svg_printf(svg,
               "<rect class='%s' x='%d' y='%d' width='18' height='20' "
               "fill='%s'/>\n<text class='entry' x='%d' y='%d'>",
               committed ? "committed" : "entry", x + 1, y - 10,
               svg_term_colour(term), x + 10, y + 4);
    svg_printf(svg, term == 0 ? "s</text>\n" : "%llu</text>\n", (ull)term);
}

/* Draws the newest entries of a server's log. An ellipsis stands for any older
 * entries. */
static void draw_log(const struct svg *svg, const struct server_state *state,
                     int x, int y)
{
    const bool is_long = state->entry_count > MAX_BOXES;
    const size_t shown = is_long ? MAX_BOXES : (size_t)state->entry_count;

    if (shown == 0) {
        return;
    }
    svg_printf(svg,
               "<rect class='log' x='%d' y='%d' width='%zu' height='26'/>\n",
               x - 2, y - 13, shown * BOX + 4);
    if (state->config[0] != '\0') {
        svg_printf(svg, "<text class='config' x='%d' y='%d'>%s</text>\n", x,
                   y + 26, state->config);
    }
    if (is_long) {
        svg_printf(svg, "<text class='entry' x='%d' y='%d'>...</text>\n",
                   x + 10, y + 4);
    }
    for (size_t i = is_long ? 1 : 0; i < shown; i++) {
        const raft_index index = state->entry_count - shown + i + 1;

        draw_entry(svg, x + (int)i * BOX, y, state->entries[index - 1].term,
                   index <= state->commit_index);
    }
}

/* ---- Bars ---------------------------------------------------------------- */

/* Each server is drawn as a horizontal bar. A segment is a part of that bar in
 * which the role and term do not change. It lies within one row of the
 * diagram. */
struct segment {
    const struct svg_step *step;
    int x;
    int y;
    int end;
    /* The width in pixels that is available for a label such as "leader, term
     * 2". The label must not run into a log that is drawn to its right. */
    int label_width;
    /* A long diagram wraps into rows, which can split the bar that shows a
     * server's role and term. True if this segment of the bar continues from
     * the previous row. */
    bool is_continuation;
};

static void draw_gap(const struct svg *svg, const struct segment *segment)
{
    svg_printf(svg, "<line class='gap' x1='%d' y1='%d' x2='%d' y2='%d'/>\n",
               segment->x, segment->y, segment->end, segment->y);
    if (!segment->is_continuation) {
        svg_printf(svg, "<path class='crash' d='M%d %dl14 14m0 -14l-14 14'/>\n",
                   segment->x - 7, segment->y - 7);
    }
    svg_printf(svg, "<text class='down' x='%d' y='%d'>%s</text>\n",
               segment->x + 11, segment->y + 4,
               segment->is_continuation     ? "down"
               : segment->step->disk_failed ? "disk failed"
                                            : "crash");
}

/* Returns the longest label that fits in the bar segment: "leader, term 2",
 * "leader 2" or "L2". */
static const char *role_text(const struct svg *svg,
                             const struct segment *segment)
{
    const struct server_state *state = segment->step->state;
    const char *role = state->role == SERVER_ROLE_PRE_VOTING
                           ? "PreVote"
                           : server_state_role_text(state);
    const ull term = (ull)state->current_term;
    const char *text =
        recording_printf(svg->recording, "%s, term %llu", role, term);

    if (svg_text_width(text, BAR_FONT) > segment->label_width) {
        text = recording_printf(svg->recording, "%s %llu", role, term);
    }
    return svg_text_width(text, BAR_FONT) <= segment->label_width
               ? text
               : recording_printf(svg->recording, "%c%llu",
                                  toupper((unsigned char)role[0]), term);
}

static void draw_bar(const struct svg *svg, const struct segment *segment)
{
    const struct server_state *state = segment->step->state;
    const raft_term term = state->current_term;
    const bool leads = state->role == SERVER_ROLE_LEADER;

    svg_printf(svg,
               "<rect class='bar' x='%d' y='%d' width='%d' height='28' "
               "fill='%s' stroke='%s'/>\n",
               segment->x, segment->y - 14, segment->end - segment->x,
               leads ? dark_colour(term) : svg_term_colour(term),
               dark_colour(term));
    if (state->role == SERVER_ROLE_CANDIDATE ||
        state->role == SERVER_ROLE_PRE_VOTING) {
        svg_printf(svg,
                   "<rect x='%d' y='%d' width='%d' height='28' "
                   "fill='url(#hatch)'/>\n",
                   segment->x, segment->y - 14, segment->end - segment->x);
    }
    svg_printf(svg, "<text class='role%s' x='%d' y='%d'>%s</text>\n",
               leads ? " leads" : "", segment->x + 5, segment->y + 4,
               role_text(svg, segment));
}

/* ---- Drawing one server in one row of the diagram ------------------------ */

/* Returns the column at which to start drawing a server's log in the diagram's
 * left margin. Logs there are right-aligned, so a longer log starts further
 * left. */
static int prefix_log_column(const struct svg_strip *strip,
                             const struct server_state *state)
{
    return strip->first - svg_log_columns(state, false);
}

static bool has_log(const struct svg_event *event,
                    const struct svg_strip *strip, size_t server_index)
{
    return event->logs[server_index] != NULL &&
           event->logs_column >= strip->first &&
           event->logs_column < strip->end;
}

static int log_x(const struct svg_strip *strip, int column)
{
    return svg_x(strip, column) - SVG_COLUMN / 2 + 4;
}

/* Returns the width in pixels that is available for a label such as "leader,
 * term 2". Each server is drawn as a horizontal bar, and the label names one
 * segment of that bar. The label must not run past the segment's end, or into a
 * log that is drawn on the bar. */
static int label_width_of(const struct svg *svg, const struct svg_strip *strip,
                          const struct segment *segment)
{
    const struct svg_step *step = segment->step;

    if (segment->is_continuation && step->state->entry_count > 0) {
        return log_x(strip, prefix_log_column(strip, step->state)) - segment->x;
    }
    for (size_t i = 0; i < svg->event_count; i++) {
        const int x = log_x(strip, svg->events[i].logs_column);

        if (has_log(&svg->events[i], strip, step->server_index) &&
            x > segment->x) {
            return (x < segment->end ? x : segment->end) - segment->x;
        }
    }
    return segment->end - segment->x;
}

static void draw_segment(const struct svg *svg, const struct svg_strip *strip,
                         struct segment *segment, int end)
{
    segment->end = end;
    if (segment->step == NULL || segment->x == end) {
        return;
    }
    if (server_state_is_running(segment->step->state)) {
        segment->label_width = label_width_of(svg, strip, segment) - 6;
        draw_bar(svg, segment);
    } else {
        draw_gap(svg, segment);
    }
}

bool svg_same_role_and_term(const struct server_state *a,
                            const struct server_state *b)
{
    return a->role == b->role && a->current_term == b->current_term;
}

static void draw_bars(const struct svg *svg, const struct svg_strip *strip,
                      size_t server_index)
{
    struct segment segment = {
        .step = svg_step_before(svg, server_index, strip->first),
        .x = SVG_LEFT - 8,
        .y = svg_y(svg, strip, server_index),
        .is_continuation = true};

    for (size_t i = 0; i < svg->step_count; i++) {
        const struct svg_step *step = &svg->steps[i];

        if (step->server_index == server_index &&
            step->column >= strip->first && step->column < strip->end &&
            (segment.step == NULL ||
             !svg_same_role_and_term(segment.step->state, step->state))) {
            draw_segment(svg, strip, &segment, svg_x(strip, step->column));
            segment.step = step;
            segment.x = segment.end;
            segment.is_continuation = false;
        }
    }
    draw_segment(svg, strip, &segment, svg_x(strip, strip->end));
}

void svg_draw_bars(const struct svg *svg, const struct svg_strip *strip)
{
    for (size_t i = 0; i < svg->server_count; i++) {
        draw_bars(svg, strip, i);
    }
}

void svg_draw_logs(const struct svg *svg, const struct svg_strip *strip)
{
    for (size_t i = 0; i < svg->server_count; i++) {
        const struct svg_step *before = svg_step_before(svg, i, strip->first);
        const int y = svg_y(svg, strip, i);

        if (before != NULL && server_state_is_running(before->state)) {
            draw_log(svg, before->state,
                     log_x(strip, prefix_log_column(strip, before->state)), y);
        }
        for (size_t k = 0; k < svg->event_count; k++) {
            if (has_log(&svg->events[k], strip, i)) {
                draw_log(svg, svg->events[k].logs[i],
                         log_x(strip, svg->events[k].logs_column), y);
            }
        }
    }
}
