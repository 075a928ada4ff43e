/* SPDX-License-Identifier: MIT
 *
 * svg_strips.c - wraps a long SVG diagram into rows, called strips.
 *
 * The row breaks are chosen like the line breaks in a paragraph, by minimizing
 * a total cost. Unused space at the end of a row adds to the cost. So does a
 * break inside a scenario event or through a message's arrow. The best place
 * for a break is at a section heading. */
#include <limits.h>

#include "cmd/raftsim/diagrams/svg.h"

enum {
    /* The maximum width of one row of the diagram, in columns, for up to five
     * servers. Each further server adds EXTRA_COLUMNS. */
    MAX_COLUMNS = 62,
    EXTRA_COLUMNS = 4,
    /* A long diagram wraps into rows, as text wraps into lines. Each way to
     * wrap it gets penalty points, and the way with the fewest wins. A row with
     * n empty columns at its end gets n * n points. */

    /* Penalty points for wrapping a long diagram anywhere but at a section
     * heading. For comparison, a row with 14 empty columns at its end also gets
     * 14 * 14 points. */
    NO_MARK = 14 * 14,
    /* Extra penalty points for wrapping a long diagram in the middle of a
     * scenario event. For comparison, a row with 12 empty columns at its end
     * also gets 12 * 12 points. */
    IN_EVENT = 12 * 12,
    /* Wrapping a long diagram can split a message's arrow between two rows.
     * Each split arrow adds this many penalty points, and the wrapping with the
     * fewest points is chosen. */
    ARROW = 5 * 5,
    /* Wrapping the diagram can split a message's arrow between two rows. For a
     * heartbeat that hardly matters, so the penalty is small. */
    HEARTBEAT_ARROW = 2 * 2,
    /* The penalty for wrapping in the middle of a heading or a picture of the
     * logs. It is so large that the diagram wraps there only as a last
     * resort. */
    NEVER = 1000 * 1000,
    /* An event's label begins in the event's first columns. To avoid splitting
     * the label, wrapping the diagram within this many columns of the event's
     * start gets the huge penalty NEVER. */
    LABEL_COLUMNS = 10
};

static int max_of(int a, int b)
{
    return a > b ? a : b;
}

/* ---- Breaks -------------------------------------------------------------- */

/* A long diagram wraps into rows, like text. Returns an array that scores each
 * column as a place to wrap: the higher the cost, the uglier the break. */
static long *find_costs(const struct svg *svg, int count)
{
    long *costs =
        arena_calloc(&svg->recording->arena, (size_t)count + 1, sizeof(*costs));

    for (size_t i = 0; i < svg->event_count; i++) {
        const struct svg_event *event = &svg->events[i];

        const int name = svg_text_width(event->mark, SVG_MARK_FONT);

        costs[event->column] += name == 0 ? NO_MARK : 0;
        for (int k = 1; k * SVG_COLUMN <= name && event->column + k < count;
             k++) {
            /* Keep the diagram from wrapping in the middle of a heading. */
            costs[event->column + k] += NEVER;
        }
        for (int k = event->column + 1; k < event->end; k++) {
            const bool is_unbreakable =
                k < event->column + LABEL_COLUMNS || k >= event->logs_column;

            costs[k] += is_unbreakable ? NEVER : NO_MARK + IN_EVENT;
        }
    }
    for (size_t i = 0; i < svg->arrow_count; i++) {
        const struct svg_arrow *arrow = &svg->arrows[i];

        for (int k = arrow->from + 1; k <= arrow->to && k < count; k++) {
            costs[k] += arrow->is_idle_heartbeat ? HEARTBEAT_ARROW : ARROW;
        }
    }
    costs[count] = 0;
    return costs;
}

/* Chooses where to wrap a diagram of `count` columns into rows. Returns an
 * array that maps the column where a row ends to the best column for its start.
 *
 * Read the rows from last to first. The last row starts at breaks[count], which
 * is also where the row before it ends. */
static int *find_breaks(const struct svg *svg, int count)
{
    const int servers = (int)svg->server_count;
    const int max_columns =
        MAX_COLUMNS + (servers > 5 ? servers - 5 : 0) * EXTRA_COLUMNS;
    long *costs = find_costs(svg, count);
    int *breaks = arena_calloc(&svg->recording->arena, (size_t)count + 1,
                               sizeof(*breaks));

    for (int end = 1; end <= count; end++) {
        long best = LONG_MAX;

        for (int first = max_of(0, end - max_columns); first < end; first++) {
            const int unused = max_columns - (end - first);
            /* Prefer to wrap the diagram into rows that are nearly full.
             * Squaring the unused width makes one large gap worse than several
             * small ones. */
            const long cost = costs[first] + unused * unused;

            if (cost < best) {
                best = cost;
                breaks[end] = first;
            }
        }
        costs[end] += best;
    }
    return breaks;
}

/* ---- Positions ----------------------------------------------------------- */

enum { TOP = 48, MARKS = 22, BELOW_LABELS = 32, BELOW_BARS = 30, GAP = 22 };

/* Each row of the diagram has a left margin that shows the servers' roles and
 * logs. Returns the margin's width, in units of SVG_COLUMN pixels. `column` is
 * the point in time at which the row begins. */
static int prefix_columns_at(const struct svg *svg, int column)
{
    int widest = 0;

    for (size_t i = 0; i < svg->server_count; i++) {
        const struct svg_step *step = svg_step_before(svg, i, column);

        if (step != NULL && server_state_is_running(step->state)) {
            widest = max_of(widest, svg_log_columns(step->state, true));
        }
    }
    return widest;
}

static void position_strip(const struct svg *svg, struct svg_strip *strip,
                           int y)
{
    int lines = 0;
    bool has_marks = false;

    for (size_t i = 0; i < svg->event_count; i++) {
        const struct svg_event *event = &svg->events[i];

        if (event->column >= strip->first && event->column < strip->end) {
            lines = max_of(lines, svg_draw_event_label(svg, event, 0, 0));
            has_marks = has_marks || event->mark[0] != '\0';
        }
    }
    strip->prefix_columns = prefix_columns_at(svg, strip->first);
    strip->top = y;
    strip->labels = y + (has_marks ? MARKS : 0);
    strip->bars = strip->labels + (lines + 1) * SVG_LINE + BELOW_LABELS;
    strip->bottom = strip->bars +
                    max_of(0, (int)svg->server_count - 1) * svg->lane +
                    BELOW_BARS;
}

void svg_find_strips(struct svg *svg)
{
    const int count = svg->events[svg->event_count - 1].end;
    const int *breaks = find_breaks(svg, count);
    int y = TOP;

    for (int end = count; end > 0; end = breaks[end]) {
        svg->strip_count++;
    }
    svg->strips = arena_calloc(&svg->recording->arena, svg->strip_count,
                               sizeof(*svg->strips));
    for (int end = count, i = (int)svg->strip_count; end > 0;
         end = breaks[end]) {
        svg->strips[--i] = (struct svg_strip){.first = breaks[end], .end = end};
    }
    svg->lane = svg->strip_count > 1 ? 72 : 100;
    svg->width = 960;
    for (size_t i = 0; i < svg->strip_count; i++) {
        struct svg_strip *strip = &svg->strips[i];

        position_strip(svg, strip, y);
        y = strip->bottom + GAP;
        svg->width = max_of(svg->width,
                            /* Leave two extra columns. The arrow of a lost
                             * message can extend past the end of the row. */
                            svg_x(strip, strip->end + 2));
    }
}

const struct svg_strip *svg_strip_of(const struct svg *svg, int column)
{
    const struct svg_strip *strip = svg->strips;
    const struct svg_strip *const last = strip + svg->strip_count - 1;

    /* A long diagram wraps into rows. Find the row that contains `column`, but
     * stop at the last row. The arrow of an undelivered message can point to a
     * column past the end of the diagram. */
    while (strip < last && strip->end <= column) {
        strip++;
    }
    return strip;
}

int svg_x(const struct svg_strip *strip, int column)
{
    return SVG_LEFT + SVG_COLUMN / 2 +
           (strip->prefix_columns + column - strip->first) * SVG_COLUMN;
}

int svg_y(const struct svg *svg, const struct svg_strip *strip,
          size_t server_index)
{
    return strip->bars + (int)server_index * svg->lane;
}
