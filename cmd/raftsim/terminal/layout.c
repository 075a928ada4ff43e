/* SPDX-License-Identifier: MIT
 *
 * layout.c - lays out one frame of the terminal UI. It decides the order of the
 * panels, and which panels to shorten when the terminal is small.
 */
#include "cmd/raftsim/terminal/layout.h"

#include <string.h>

/* ---- The title and status rows ------------------------------------------- */

static void put_source_location(struct canvas *canvas,
                                const struct timeline *timeline)
{
    const int line =
        timeline->scenario->events[timeline->first_lines[timeline->position]]
            .line;
    char location[128];
    /* An event from a real server's trace has no line number. */
    const int length =
        snprintf(location, sizeof(location), line > 0 ? "  %s:%d" : "  %s",
                 timeline->scenario->name, line);

    if ((size_t)length < sizeof(location) &&
        canvas->column + canvas_text_width(location) < canvas->columns) {
        canvas_text_right(canvas, CANVAS_DIM, location);
    }
}

static void put_title(struct canvas *canvas, const struct timeline *timeline)
{
    const char *title = timeline_title(timeline);

    canvas_new_row(canvas);
    canvas_move_to(canvas, 1);
    canvas_text(canvas, CANVAS_BOLD,
                title == NULL ? timeline->scenario->name : title);
    put_source_location(canvas, timeline);
}

/* Returns a short label for the failure at the current event, or "" if there is
 * none. */
static const char *failure_label(const struct timeline *timeline)
{
    const bool is_violated = timeline->violated || timeline->now.is_violated;

    return is_violated                          ? "invariants VIOLATED"
           : timeline->result == PLAYER_FAILED  ? "expectation FAILED"
           : timeline->result == PLAYER_INVALID ? "scenario INVALID"
                                                : "";
}

static void put_status(struct canvas *canvas, const struct timeline *timeline)
{
    /* Show "invariants: ok" only for a simulated scenario. Safety properties
     * are not checked when traces from real servers are shown. */
    const char *ok_label =
        timeline->recording->scenario != NULL ? "  invariants: ok" : "";
    const char *failure = failure_label(timeline);
    const char *mark = timeline_mark(timeline);

    canvas_new_row(canvas);
    canvas_move_to(canvas, 1);
    canvas_printf(canvas, CANVAS_PLAIN, "event %zu/%zu  ",
                  timeline_absolute_position(timeline), timeline->event_count);
    if (failure[0] != '\0') {
        canvas_text(canvas, CANVAS_RED | CANVAS_BOLD | CANVAS_REVERSE, failure);
        canvas_text(canvas, CANVAS_PLAIN, "  ");
    }
    canvas_text(canvas, CANVAS_BOLD | CANVAS_YELLOW, mark == NULL ? "" : mark);
    if (failure[0] == '\0' &&
        canvas->column + canvas_text_width(ok_label) <= canvas->columns) {
        canvas_text_right(canvas, CANVAS_GREEN, ok_label);
    }
}

static void put_line(struct canvas *canvas, const char *text)
{
    canvas_new_row(canvas);
    while (canvas->column < canvas->columns) {
        canvas_text(canvas, CANVAS_DIM, CANVAS_LINE);
    }
    if (*text != '\0') {
        canvas_text_right(canvas, CANVAS_DIM, text);
    }
}

static void put_legend(struct canvas *canvas)
{
    put_line(canvas, " [term] on disk  (term) not on disk  " CANVAS_CHECK
                     " applied  c committed  * new ");
}

/* ---- The panels that share the screen below the table of servers --------- */

/* The panels below the table of servers, from top to bottom. SAY shows the
 * scenario's commentary. WHY shows the Raft rules that explain what the servers
 * just did. */
enum panel {
    FLIGHT,
    LINKS,
    EVENT,
    FAILURE,
    SAY,
    QUESTION,
    WHY,
    MARK,
    PANEL_COUNT
};

struct panels {
    struct canvas canvases[PANEL_COUNT];
    size_t granted[PANEL_COUNT];
    size_t left;
    /* The number of screen rows needed to explain the most important Raft rule
     * that the current event used. */
    size_t first_rule;
};

/* Priorities for sharing the screen among the panels. The steps in this table
 * run in order until the screen is full. For example, the step {EVENT, 3} lets
 * the EVENT panel grow to 3 rows. */
static const struct {
    enum panel panel;
    size_t up_to;
} rounds[] = {{EVENT, 1},   {MARK, 1},  {FAILURE, 4}, {QUESTION, 3},
              {SAY, 3},     {WHY, 1},   {EVENT, 3},   {FLIGHT, 1},
              {SAY, 20},    {LINKS, 2}, {EVENT, 5},   {WHY, 5},
              {FLIGHT, 2},  {EVENT, 6}, {WHY, 7},     {FLIGHT, 4},
              {EVENT, 10},  {LINKS, 9}, {WHY, 900},   {EVENT, 900},
              {FLIGHT, 900}};

static void share_rows(struct panels *panels)
{
    for (size_t i = 0; i < sizeof(rounds) / sizeof(rounds[0]); i++) {
        const enum panel panel = rounds[i].panel;
        const size_t rows = panels->canvases[panel].rows;
        size_t wanted = rounds[i].up_to;

        if (panel == WHY && wanted < panels->first_rule) {
            /* The WHY panel explains the Raft rules that the event used. Ask
             * for enough screen rows to explain at least the most important
             * rule in full. */
            wanted = panels->first_rule;
        }
        wanted = wanted < rows ? wanted : rows;

        if (wanted > panels->granted[panel]) {
            const size_t more = wanted - panels->granted[panel];
            const size_t given = more < panels->left ? more : panels->left;

            panels->granted[panel] += given;
            panels->left -= given;
        }
    }
}

/* Draws a panel, truncated to its share of the screen's rows. */
static void put_panel(struct canvas *canvas, struct panels *panels,
                      enum panel panel)
{
    const struct canvas *from = &panels->canvases[panel];
    const size_t count = panels->granted[panel];
    char more[48];

    for (size_t i = 0; i < count && i < from->rows; i++) {
        canvas_copy_row(canvas, from, i);
    }
    if (count > 0 && count < from->rows && panel != WHY) {
        snprintf(more, sizeof(more), " " CANVAS_ELLIPSIS " %zu more (%c) ",
                 from->rows - count,
                 panel == FLIGHT || panel == LINKS ? 'm' : 'w');
        canvas_text_right(canvas, CANVAS_BOLD, more);
    }
}

static void make_panels(struct panels *panels, const struct timeline *timeline,
                        size_t columns)
{
    for (int i = 0; i < PANEL_COUNT; i++) {
        canvas_init(&panels->canvases[i], columns);
    }
    layout_draw_in_flight(&panels->canvases[FLIGHT], timeline, false);
    layout_draw_links(&panels->canvases[LINKS], timeline);
    layout_draw_event(&panels->canvases[EVENT], timeline);
    layout_draw_failure(&panels->canvases[FAILURE], timeline);
    layout_draw_annotations(&panels->canvases[SAY], timeline, SCENARIO_SAY);
    layout_draw_questions(&panels->canvases[QUESTION], timeline);
    layout_draw_annotations(&panels->canvases[MARK], timeline, SCENARIO_MARK);
    layout_draw_rules(&panels->canvases[WHY], timeline, 0);
    panels->first_rule = panels->canvases[WHY].rows;
    panels->canvases[WHY].rows = 0;
    layout_draw_rules(&panels->canvases[WHY], timeline, SIZE_MAX);
    share_rows(panels);
    panels->canvases[WHY].rows = 0;
    layout_draw_rules(&panels->canvases[WHY], timeline, panels->granted[WHY]);
}

static void put_panels(struct canvas *canvas, const struct timeline *timeline,
                       size_t rows)
{
    struct panels panels = {.left =
                                rows > canvas->rows ? rows - canvas->rows : 0};

    make_panels(&panels, timeline, canvas->columns);
    for (int panel = 0; panel < PANEL_COUNT; panel++) {
        const bool has_gap = panel == EVENT || panel == SAY || panel >= WHY;

        if (has_gap && panels.left > 0 && panels.granted[panel] > 0) {
            panels.left--;
            canvas_new_row(canvas);
        }
        put_panel(canvas, &panels, (enum panel)panel);
        canvas_free(&panels.canvases[panel]);
    }
}

/* ---- Help ---------------------------------------------------------------- */

static void put_keys(struct canvas *canvas)
{
    static const char *const keys[] = {
        "[n]ext",  "[b]ack", "[N/B]mark",  "[:]try", "[r]un to",
        "[/]find", "[w]hy",  "[m]essages", "[h]elp", "[q]uit"};

    for (size_t i = 0; i < sizeof(keys) / sizeof(keys[0]); i++) {
        const size_t key_bytes = strcspn(keys[i], "]") + 1;

        canvas_text(canvas, CANVAS_PLAIN, i == 0 ? "" : " ");
        canvas_printf(canvas, CANVAS_BOLD | CANVAS_CYAN, "%.*s", (int)key_bytes,
                      keys[i]);
        canvas_text(canvas, CANVAS_DIM, keys[i] + key_bytes);
    }
}

struct help_line {
    /* The keys that this line of the help screen describes, or NULL for a
     * heading. */
    const char *keys;
    const char *description;
};

static const struct help_line lines[] = {
    {NULL, "Keys"},
    {"n right space", "go to the next event (Enter also works)"},
    {"b left", "go to the previous event"},
    {"N PageDown", "go to the next mark (section heading) in the scenario"},
    {"B PageUp", "go to the previous mark (section heading)"},
    {"Home End", "go to the initial state, or to the last event"},
    {"0 to 9", "answer the quiz question"},
    {"g", "go to an event by its number"},
    {"r", "run until a condition holds: S1.commit=2, S1..S3.role=follower"},
    {"/", "search the scenario; f finds the next match, F the previous one"},
    {":", "type your own next event, such as crash S3 (see the list below)"},
    {"u", "undo the last event that you typed"},
    {":save a.raft",
     "save the scenario to a file; :save! overwrites an existing file"},
    {"w", "show or hide the Raft rules used in this event, and their code"},
    {"m", "show or hide all messages in flight"},
    {"up down", "scroll the w, m and h views"},
    {"< >", "scroll long logs to older or newer entries"},
    {"q", "quit"},
    {NULL, ""},
    {NULL, "Servers"},
    {"L C F p down",
     "leader, candidate, follower, in a PreVote round, crashed"},
    {"el 12, hb 3",
     "ticks until the election timeout (el) or next heartbeat (hb)"},
    {"*", "marks a server changed, or a message sent, in this event"},
    {"[4]  (4)",
     "an entry from term 4: [4] is on disk, (4) is not on disk yet"},
    {"x=4  n  c",
     "the entry is a command (x=4), no-op (n) or configuration (c)"},
    {CANVAS_CHECK, "this log entry has been applied to the state machine"},
    {"c", "this log entry is committed, but not yet applied"},
    {"*  x", "this entry was added (*) or deleted (x) by the current event"},
    {"(4) (S1)", "a term or vote that is not yet on disk"},
    {NULL, ""},
    {NULL, "Rules"},
    {"AE_3", "Figure 2, AppendEntries, receiver step 3; see docs/paper-map.md"},
    {"no:", "this Raft rule did not fire, because its condition was false"},
    {NULL, ""},
    {NULL, "Commands for the : prompt and scenario files (see "
           "docs/scenarios.md)"},
#define VERB_LINE(verb, word, min, max, usage) {word, usage},
    SCENARIO_VERBS(VERB_LINE)
#undef VERB_LINE
};

static void put_help(struct canvas *canvas)
{
    for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++) {
        canvas_new_row(canvas);
        canvas_move_to(canvas, 1);
        if (lines[i].keys == NULL) {
            canvas_text(canvas, CANVAS_BOLD, lines[i].description);
            continue;
        }
        canvas_text(canvas, CANVAS_CYAN, lines[i].keys);
        canvas_move_to(canvas, 16);
        canvas_text(canvas, CANVAS_PLAIN, lines[i].description);
    }
}

/* ---- Full-size scrolling views ------------------------------------------- */

static void make_body(struct canvas *body, const struct timeline *timeline,
                      enum layout_mode mode)
{
    if (mode == LAYOUT_HELP) {
        put_help(body);
    } else if (mode == LAYOUT_MESSAGES) {
        layout_draw_in_flight(body, timeline, true);
        layout_draw_links(body, timeline);
    } else {
        layout_draw_event(body, timeline);
        layout_draw_failure(body, timeline);
        layout_draw_annotations(body, timeline, SCENARIO_SAY);
        layout_draw_questions(body, timeline);
        layout_draw_all_rules(body, timeline);
    }
}

/* Draws the scrollable text of the current view: the help, the Raft rules or
 * the messages. Returns how many rows the text can be scrolled down. */
static size_t put_body(struct canvas *canvas, const struct timeline *timeline,
                       const struct layout_view *view, size_t rows)
{
    const size_t available = rows > canvas->rows ? rows - canvas->rows : 0;
    struct canvas body;
    size_t scroll_max;
    size_t scroll;

    canvas_init(&body, canvas->columns);
    make_body(&body, timeline, view->mode);
    scroll_max = body.rows > available ? body.rows - available : 0;
    scroll = view->scroll < scroll_max ? view->scroll : scroll_max;
    for (size_t i = 0; i < available && scroll + i < body.rows; i++) {
        canvas_copy_row(canvas, &body, scroll + i);
    }
    if (scroll < scroll_max && available > 0) {
        canvas_text_right(canvas, CANVAS_BOLD,
                          " " CANVAS_ELLIPSIS " more (down) ");
    }
    canvas_free(&body);
    return scroll_max;
}

/* ---- The bottom row ------------------------------------------------------ */

/* Draws the bottom row, which shows the open prompt, a message, or the list of
 * keys. Returns the column for the cursor. */
static size_t put_last_row(struct canvas *canvas,
                           const struct layout_view *view)
{
    canvas_new_row(canvas);
    if (view->prompt != NULL) {
        const char *typed = view->typed;

        canvas_text(canvas, CANVAS_BOLD, " ");
        canvas_text(canvas, CANVAS_BOLD, view->prompt);
        while (canvas->column + canvas_text_width(typed) >= canvas->columns &&
               *typed) {
            typed++; /* if the input is too long, show its end */
        }
        canvas_text(canvas, CANVAS_PLAIN, typed);
        return canvas->column < canvas->columns ? canvas->column
                                                : canvas->columns - 1;
    }
    if (view->note != NULL) {
        canvas_text(canvas, CANVAS_YELLOW | CANVAS_BOLD, " ");
        canvas_text(canvas, CANVAS_YELLOW | CANVAS_BOLD, view->note);
    } else if (view->columns < LAYOUT_COLUMNS || view->rows < LAYOUT_ROWS) {
        canvas_printf(canvas, CANVAS_YELLOW,
                      " %zux%zu: enlarge to 80x24. h: help  q: quit",
                      view->columns, view->rows);
    } else {
        put_keys(canvas);
    }
    return 0;
}

/* Pads or truncates the canvas at the bottom to exactly `rows` rows. */
static void set_row_count(struct canvas *canvas, size_t rows)
{
    while (canvas->rows < rows) {
        canvas_new_row(canvas);
    }
    canvas->rows = rows;
}

struct layout_bounds layout_draw(const struct timeline *timeline,
                                 const struct layout_view *view,
                                 struct canvas *canvas)
{
    const size_t rows = view->rows > 0 ? view->rows - 1 : 0;
    struct layout_bounds bounds = {0};

    canvas_init(canvas, view->columns);
    put_title(canvas, timeline);
    put_status(canvas, timeline);
    if (view->mode == LAYOUT_HELP) {
        put_line(canvas, "");
        bounds.scroll_max = put_body(canvas, timeline, view, rows);
    } else {
        bounds.log_shift_max =
            layout_draw_servers(canvas, timeline, view->log_shift);
        put_legend(canvas);
        if (view->mode == LAYOUT_ALL) {
            put_panels(canvas, timeline, rows);
        } else {
            bounds.scroll_max = put_body(canvas, timeline, view, rows);
        }
    }
    set_row_count(canvas, rows);
    bounds.cursor_column = put_last_row(canvas, view);
    return bounds;
}
