/* SPDX-License-Identifier: MIT
 *
 * svg.h - internal declarations for drawing a simulation as an SVG diagram.
 *
 * Each server is a horizontal bar, and time runs to the right in steps called
 * columns. A long diagram wraps into rows, called strips.
 *
 * Nothing here is thread-safe. */
#ifndef RAFTSIM_DIAGRAMS_SVG_H
#define RAFTSIM_DIAGRAMS_SVG_H

#include "cmd/raftsim/recording/recording.h"

/* Dimensions of the diagram, in pixels. */
enum {
    SVG_LEFT = 56,
    SVG_COLUMN = 24,
    SVG_BAR = 28,
    SVG_LINE = 15, /* line height of an event's label */
    SVG_MARK_FONT = 14
};

struct svg_event {
    /* The scenario event to draw. NULL in two placeholders: one that opens the
     * diagram with the initial state, and one that ends it with the scenario's
     * closing remarks. */
    const struct recording_event *event;
    const struct scenario_event **annotations;
    size_t annotation_count;
    /* The section heading (`mark` line) that precedes this event in the
     * scenario, or "". */
    const char *mark;
    /* The commentary (`say` lines) that precedes this event in the scenario, or
     * "". */
    const char *says;
    /* The column at which the event begins. */
    int column;
    int logs_column;
    /* The column at which the next event begins. */
    int end;
    /* Each server's state after this event, for drawing its log. An element is
     * NULL if that server's log is not drawn after this event. */
    const struct server_state *logs[CLUSTER_MAX_SERVERS];
};

/* A server's state after it has handled one input. */
struct svg_step {
    size_t server_index;
    int column;
    const struct server_state *state;
    bool disk_failed;
};

/* The `delivery` of a message that is still in flight at the end. */
#define SVG_IN_FLIGHT ((enum sim_delivery)0)

struct svg_arrow {
    const struct raft_message *message;
    uint64_t number;
    bool is_idle_heartbeat;
    enum sim_delivery delivery;
    /* The columns at which the arrow starts and ends. */
    int from;
    int to;
};

struct svg_strip {
    /* The strip shows the columns from `first` up to, but excluding, `end`. */
    int first;
    int end;
    int prefix_columns;
    /* The y coordinate of the top of the strip, where section headings go. */
    int top;
    /* The y coordinate of the event labels, such as "crash S1", which stand
     * side by side above the servers. */
    int labels;
    /* The y coordinate of the middle of the topmost bar. */
    int bars;
    int bottom;
};

struct svg {
    FILE *out;
    /* The simulation to draw. It also owns all of the diagram's memory, which
     * is freed with it. */
    struct recording *recording;
    size_t server_count;
    struct svg_event *events;
    size_t event_count;
    struct svg_step *steps;
    size_t step_count;
    /* One arrow for each Raft message, in the order of sending. */
    struct svg_arrow *arrows;
    size_t arrow_count;
    struct svg_strip *strips;
    size_t strip_count;
    int width;
    /* The vertical distance between two adjacent servers in the diagram, in
     * pixels. */
    int lane;
};

/* Fills in svg->events, svg->steps and svg->arrows, and gives each element a
 * column. An effect never lies to the left of its cause. Two actions in one
 * column need not be simultaneous. */
void svg_assign_columns(struct svg *svg);
/* Returns a server's last change of state before `column`, or NULL if there is
 * none. */
const struct svg_step *svg_step_before(const struct svg *svg,
                                       size_t server_index, int column);
/* Returns the scenario event that is drawn at `column`, which must be within
 * the diagram. */
const struct svg_event *svg_event_at(const struct svg *svg, int column);

/* Fills in svg->strips, svg->width and svg->lane. Call svg_assign_columns()
 * first. */
void svg_find_strips(struct svg *svg);
/* Returns the strip that shows `column`, or the last strip if `column` is past
 * the end. */
const struct svg_strip *svg_strip_of(const struct svg *svg, int column);
/* svg_x() returns the x coordinate of the middle of a column, and svg_y() the y
 * coordinate of the middle of a server's bar. */
int svg_x(const struct svg_strip *strip, int column);
int svg_y(const struct svg *svg, const struct svg_strip *strip,
          size_t server_index);

/* Prints to svg->out as fprintf() does, but turns single quotes into double
 * quotes. Callers can thus write XML attributes without backslashes. Does
 * nothing while svg->out is NULL. */
__attribute__((format(printf, 2, 3))) void svg_printf(const struct svg *svg,
                                                      const char *format, ...);
/* Returns a generous estimate of the width of `text`, in pixels. */
int svg_text_width(const char *text, int font_size);
/* Draws the label that describes a scenario event and its results. Draws
 * nothing if svg->out is NULL.
 *
 * Returns the label's height in lines, or 99 if the label is too wide. The
 * layout code keeps widening the event's space while this result is large. */
int svg_draw_event_label(const struct svg *svg, const struct svg_event *event,
                         int x, int y);
/* Draws the scenario's commentary (its `say` lines) as numbered footnotes,
 * starting at `y`. Returns the y coordinate below the last footnote. If
 * svg->out is NULL, only computes that coordinate. */
int svg_draw_notes(const struct svg *svg, int y);
/* Draws a footnote's number in a circle. */
void svg_draw_note_number(const struct svg *svg, int number, int x, int y);

/* Returns the fill colour for a term, as a CSS colour. */
const char *svg_term_colour(raft_term term);
/* Returns the width of the picture of a server's log, in units of SVG_COLUMN
 * pixels. If `with_role` is true, includes space for the name of the server's
 * role. */
int svg_log_columns(const struct server_state *state, bool with_role);
/* Returns true if two states of a server have the same role and term. The
 * diagram draws such states as one rectangle. */
bool svg_same_role_and_term(const struct server_state *a,
                            const struct server_state *b);
/* These functions draw the servers' bars in one strip, and the logs on them. */
void svg_draw_bars(const struct svg *svg, const struct svg_strip *strip);
void svg_draw_logs(const struct svg *svg, const struct svg_strip *strip);

/* These functions draw the arrows of all messages, and the arrows' labels. */
void svg_draw_arrows(const struct svg *svg);
void svg_draw_arrow_texts(const struct svg *svg);

/* The fixed parts of every diagram: the style sheet, the arrowheads and
 * patterns, and the legend. */
extern const char svg_style[];
extern const char svg_definitions[];
extern const char svg_legend[];

#endif
