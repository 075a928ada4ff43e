/* SPDX-License-Identifier: MIT
 *
 * svg_messages.c - draws each Raft message in the SVG diagram as an arrow from
 * its sender to its receiver.
 *
 * Requests are solid lines, and replies are dashed. A lost message stops short
 * of its receiver, and is marked with a cross. A message still in flight when
 * the scenario ends is a dotted line without an arrowhead. */
#include <stdlib.h>
#include <string.h>

#include "cmd/narrate/escape.h"
#include "cmd/raftsim/diagrams/svg.h"

typedef unsigned long long ull;

enum { STOP_SHORT = 20, LATE_COLUMNS = 40, TEXT_FONT = 12, BOX = 15 };

struct line {
    int x1, y1, x2, y2;
};

/* Computes the line segments of a message's arrow, and returns how many there
 * are. An arrow normally has one segment. It has two if it wraps into a later
 * row of the diagram. */
static int lines_of(const struct svg *svg, const struct svg_arrow *arrow,
                    struct line lines[2])
{
    const size_t sender = (size_t)arrow->message->from - 1;
    const size_t receiver = (size_t)arrow->message->to - 1;
    const struct svg_strip *from = svg_strip_of(svg, arrow->from);
    const struct svg_strip *to = svg_strip_of(svg, arrow->to);
    const int side = receiver > sender ? 1 : -1;
    const int y1 = svg_y(svg, from, sender) + side * SVG_BAR / 2;
    const int y2 = svg_y(svg, from, receiver) - side * SVG_BAR / 2;

    lines[0] =
        (struct line){svg_x(from, arrow->from), y1, svg_x(from, arrow->to), y2};
    if (arrow->delivery != SIM_ARRIVED) {
        lines[0].y2 -= side * STOP_SHORT;
        return 1;
    }
    if (from == to) {
        return 1;
    }
    const int cut =
        y1 + (y2 - y1) * (from->end - arrow->from) / (arrow->to - arrow->from);
    const int lower = to->bars - from->bars;

    lines[0].x2 = svg_x(from, from->end);
    lines[0].y2 = cut;
    lines[1] = (struct line){svg_x(to, to->first - 1), cut + lower,
                             svg_x(to, arrow->to), y2 + lower};
    return 2;
}

/* ---- Arrow styles -------------------------------------------------------- */

/* Returns a short label for a message's arrow. AppendEntries gets "", because
 * its entries are drawn as boxes instead. */
static const char *label(struct recording *recording,
                         const struct raft_message *m)
{
    switch (m->type) {
    case RAFT_REQUEST_VOTE:
        return m->request_vote.pre_vote ? "PreVote" : "RequestVote";
    case RAFT_REQUEST_VOTE_RESULT:
        return "yes";
    case RAFT_APPEND_ENTRIES:
        return "";
    case RAFT_APPEND_ENTRIES_RESULT:
        return recording_printf(recording, "match %llu",
                                (ull)m->append_entries_result.match_index);
    case RAFT_INSTALL_SNAPSHOT:
        return recording_printf(recording, "snapshot %llu",
                                (ull)m->install_snapshot.last_included_index);
    case RAFT_INSTALL_SNAPSHOT_RESULT:
        return m->install_snapshot_result.installed ? "installed"
                                                    : "next chunk";
    case RAFT_TIMEOUT_NOW:
        break;
    }
    return "TimeoutNow";
}

struct style {
    const char *kind; /* a CSS class defined in svg_style */
    bool is_reply;
    const char *label;
};

static struct style style_of(struct recording *recording,
                             const struct svg_arrow *arrow)
{
    static const struct style styles[] = {
        [RAFT_REQUEST_VOTE] = {"vote", false, ""},
        [RAFT_REQUEST_VOTE_RESULT] = {"vote", true, ""},
        [RAFT_APPEND_ENTRIES] = {"append", false, ""},
        [RAFT_APPEND_ENTRIES_RESULT] = {"append", true, ""},
        [RAFT_INSTALL_SNAPSHOT] = {"append", false, ""},
        [RAFT_INSTALL_SNAPSHOT_RESULT] = {"append", true, ""},
        [RAFT_TIMEOUT_NOW] = {"order", false, ""}};
    const struct raft_message *m = arrow->message;
    struct style style = styles[m->type];

    if (arrow->is_idle_heartbeat) {
        style.kind = "quiet";
    } else if ((m->type == RAFT_REQUEST_VOTE_RESULT &&
                !m->request_vote_result.vote_granted) ||
               (m->type == RAFT_APPEND_ENTRIES_RESULT &&
                !m->append_entries_result.success)) {
        style.kind = "refusal";
        style.label = "no";
    } else {
        style.label = label(recording, m);
    }
    return style;
}

/* ---- Arrows -------------------------------------------------------------- */

static void draw_arrow(const struct svg *svg, const struct svg_arrow *arrow)
{
    static const char *const deliveries[] = {
        [SVG_IN_FLIGHT] = "still in flight",
        [SIM_ARRIVED] = "arrives",
        [SIM_RECEIVER_DOWN] = "the receiver is down",
        [SIM_LOST] = "lost"};
    const struct style style = style_of(svg->recording, arrow);
    struct line lines[2];
    const int count = lines_of(svg, arrow, lines);
    /* A message that arrives late has a long arrow, which may wrap into another
     * row (count > 1). Draw it translucent, so that it hides less of the
     * diagram. */
    const bool is_late = count > 1 || arrow->to - arrow->from > LATE_COLUMNS;

    svg_printf(
        svg, "<g class='message' data-number='%llu'><title>S%llu to S%llu: ",
        (ull)arrow->number, (ull)arrow->message->from, (ull)arrow->message->to);
    escape_xml(svg->out,
               recording_message_text(svg->recording, arrow->message));
    svg_printf(svg, " (%s)</title>", deliveries[arrow->delivery]);
    for (int i = 0; i < count; i++) {
        svg_printf(svg, "<line class='%s%s%s' x1='%d' y1='%d' x2='%d' y2='%d'",
                   style.kind,
                   arrow->delivery == SVG_IN_FLIGHT ? " under-way"
                   : style.is_reply                 ? " answer"
                                                    : "",
                   is_late ? " late" : "", lines[i].x1, lines[i].y1,
                   lines[i].x2, lines[i].y2);
        if (i + 1 == count && arrow->delivery == SIM_ARRIVED) {
            svg_printf(svg, " marker-end='url(#head-%s)'", style.kind);
        }
        svg_printf(svg, "/>");
    }
    if (arrow->delivery == SIM_LOST || arrow->delivery == SIM_RECEIVER_DOWN) {
        svg_printf(svg,
                   "<path class='cross %s' d='M%d %dl10 10m0 -10l-10 10'/>",
                   style.kind, lines[0].x2 - 5, lines[0].y2 - 5);
    }
    svg_printf(svg, "</g>\n");
}

void svg_draw_arrows(const struct svg *svg)
{
    /* Draw the faint heartbeat arrows first, so that the other arrows cover
     * them. */
    for (int quiet = 1; quiet >= 0; quiet--) {
        for (size_t i = 0; i < svg->arrow_count; i++) {
            if (svg->arrows[i].is_idle_heartbeat == (quiet == 1)) {
                draw_arrow(svg, &svg->arrows[i]);
            }
        }
    }
}

/* ---- Arrow labels -------------------------------------------------------- */

/* The position of the label on a message's arrow. Positions are recorded so
 * that labels do not overlap. */
struct text {
    int x, y, width; /* x and y are the centre of the label */
};

struct texts {
    const struct svg *svg;
    struct text *taken;
    size_t count;
};

static bool is_free(const struct texts *texts, const struct text *text)
{
    for (size_t i = texts->count; i-- > 0;) {
        const struct text *other = &texts->taken[i];

        if (abs(other->y - text->y) < 15 &&
            abs(other->x - text->x) < (other->width + text->width) / 2 + 4) {
            return false;
        }
    }
    return true;
}

/* Finds and reserves a free position for a label along an arrow, starting from
 * the arrow's end. A position is free if it covers no other label and no
 * server's horizontal bar. Returns false if none is free. */
static bool find_label_position(struct texts *texts,
                                const struct svg_strip *strip,
                                const struct line *line, int width,
                                struct text *text)
{
    const int height = abs(line->y2 - line->y1);
    const int lane = texts->svg->lane;

    text->width = width;
    for (int back = 12; width > 0 && back < height; back += 8) {
        text->x = line->x2 + (line->x1 - line->x2) * back / height;
        text->y = line->y2 + (line->y1 - line->y2) * back / height;

        const int below = (text->y - strip->bars + lane) % lane;

        if (below > SVG_BAR / 2 + 8 && below < lane - SVG_BAR / 2 - 8 &&
            is_free(texts, text)) {
            texts->taken[texts->count++] = *text;
            return true;
        }
    }
    return false;
}

static void put_text(struct texts *texts, const struct svg_strip *strip,
                     const struct line *line, const char *kind,
                     const char *label)
{
    struct text text;

    if (find_label_position(texts, strip, line,
                            svg_text_width(label, TEXT_FONT), &text)) {
        svg_printf(texts->svg,
                   "<text class='says %s' x='%d' y='%d'>%s</text>\n", kind,
                   text.x, text.y + 4, label);
    }
}

/* Draws the entries in an AppendEntries request as boxes that show their terms.
 * At most six boxes are drawn. */
static void put_entries(struct texts *texts, const struct svg_strip *strip,
                        const struct line *line,
                        const struct raft_append_entries *ae)
{
    const int shown = ae->entry_count < 6 ? (int)ae->entry_count : 6;
    struct text text;

    if (!find_label_position(texts, strip, line, shown * BOX, &text)) {
        return;
    }
    for (int i = 0; i < shown; i++) {
        const int x = text.x - text.width / 2 + i * BOX;
        const bool is_rest = i == 5 && ae->entry_count > 6;

        svg_printf(texts->svg,
                   "<rect class='carried' x='%d' y='%d' width='15' height='15' "
                   "fill='%s'/>\n<text class='carried' x='%d' y='%d'>",
                   x, text.y - 7,
                   is_rest ? "#fff" : svg_term_colour(ae->entries[i].term),
                   x + 7, text.y + 4);
        svg_printf(texts->svg, is_rest ? "...</text>\n" : "%llu</text>\n",
                   (ull)ae->entries[i].term);
    }
}

/* Returns true if an earlier arrow of the same broadcast already has the label
 * of arrow i. When a server sends several messages at once, the diagram labels
 * only one of them. */
static bool is_already_labelled(const struct svg *svg, size_t i,
                                const char *kind, const char *text)
{
    const struct svg_arrow *arrow = &svg->arrows[i];

    while (i-- > 0 && svg->arrows[i].from == arrow->from &&
           svg->arrows[i].message->from == arrow->message->from) {
        const struct style style = style_of(svg->recording, &svg->arrows[i]);

        if (strcmp(style.kind, kind) == 0 && strcmp(style.label, text) == 0) {
            return true;
        }
    }
    return false;
}

static void put_texts(struct texts *texts, size_t i)
{
    const struct svg *svg = texts->svg;
    const struct svg_arrow *arrow = &svg->arrows[i];
    const struct raft_message *m = arrow->message;
    const struct style style = style_of(svg->recording, arrow);
    const struct svg_strip *from = svg_strip_of(svg, arrow->from);
    const struct svg_strip *to = svg_strip_of(svg, arrow->to);
    struct line lines[2];
    const int count = lines_of(svg, arrow, lines);
    const struct line back = {lines[0].x2, lines[0].y2, lines[0].x1,
                              lines[0].y1};

    if (arrow->is_idle_heartbeat) {
        return;
    }
    if (!is_already_labelled(svg, i, style.kind, style.label)) {
        if (m->type == RAFT_APPEND_ENTRIES) {
            put_entries(texts, to, &lines[count - 1], &m->append_entries);
        } else {
            put_text(texts, to, &lines[count - 1], style.kind, style.label);
        }
    }
    if (count == 2) {
        put_text(texts, from, &back, style.kind,
                 recording_printf(svg->recording, "to S%llu (%d)", (ull)m->to,
                                  svg_event_at(svg, arrow->to)->event->number));
        put_text(
            texts, to, &lines[1], style.kind,
            recording_printf(svg->recording, "from S%llu (%d)", (ull)m->from,
                             svg_event_at(svg, arrow->from)->event->number));
    }
}

void svg_draw_arrow_texts(const struct svg *svg)
{
    struct texts texts = {.svg = svg,
                          .taken = arena_calloc(&svg->recording->arena,
                                                3 * svg->arrow_count + 1,
                                                sizeof(*texts.taken))};

    for (size_t i = 0; i < svg->arrow_count; i++) {
        put_texts(&texts, i);
    }
}
