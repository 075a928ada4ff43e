/* SPDX-License-Identifier: MIT
 *
 * svg_text.c - draws the text of the SVG diagram: the label above each event,
 * and the footnotes below the diagram.
 */
#include <stdarg.h>
#include <string.h>

#include "cmd/narrate/escape.h"
#include "cmd/raftsim/diagrams/svg.h"

enum { WORDS_FONT = 12, NOTE_FONT = 14, NOTE_LINE = 20, TOO_MANY = 99 };

void svg_printf(const struct svg *svg, const char *format, ...)
{
    /* The buffer must be large enough for svg_legend, the longest text
     * printed. */
    char text[4096];
    va_list values;

    if (svg->out == NULL) {
        return;
    }
    va_start(values, format);
    vsnprintf(text, sizeof(text), format, values);
    va_end(values);
    for (const char *c = text; *c != '\0'; c++) {
        fputc(*c == '\'' ? '"' : *c, svg->out);
    }
}

/* ---- Line wrapping ------------------------------------------------------- */

/* The estimate assumes that a sans-serif character is 0.62 times as wide as the
 * font size, which is a generous average. */
int svg_text_width(const char *text, int font_size)
{
    return (int)text_character_count(text, strlen(text)) * font_size * 62 / 100;
}

static size_t characters_in(int width, int font_size)
{
    return (size_t)width * 100 / ((size_t)font_size * 62);
}

/* Returns the end of the first line when `text` is wrapped at `max_characters`.
 * Words are never split, so a long word can exceed the limit. */
static const char *end_of_line(const char *text, size_t max_characters)
{
    const char *end = text + strcspn(text, " ");

    while (*end == ' ') {
        const char *next = end + 1 + strcspn(end + 1, " ");

        if (text_character_count(text, (size_t)(next - text)) >
            max_characters) {
            break;
        }
        end = next;
    }
    return end;
}

struct lines {
    const char *class;
    int x;
    int y; /* y coordinate of the next line */
    int height;
    size_t max_characters; /* per line */
};

/* Draws `text` with word wrapping, and moves lines->y down past it. Returns
 * false if a word is too long for a line. To measure text without drawing it,
 * set svg->out to NULL; lines->y still moves. */
static bool put_lines(const struct svg *svg, struct lines *lines,
                      const char *text)
{
    bool fits = true;

    for (const char *end; *text != '\0'; text = end + (*end == ' ' ? 1 : 0)) {
        end = end_of_line(text, lines->max_characters);
        fits = fits && text_character_count(text, (size_t)(end - text)) <=
                           lines->max_characters;
        if (svg->out != NULL) {
            svg_printf(svg, "<text class='%s' x='%d' y='%d'>", lines->class,
                       lines->x, lines->y);
            escape_xml_bytes(svg->out, text, (size_t)(end - text));
            fputs("</text>\n", svg->out);
        }
        lines->y += lines->height;
    }
    return fits;
}

/* ---- Event labels -------------------------------------------------------- */

/* Limits for an event's label, which shows the event's text and the results
 * that clients received. */
enum {
    /* A label shows at most this many client results. */
    MAX_RESULTS = 3,
    /* The label above a scenario event includes the replies that clients
     * received. A reply of at most this many bytes always stays on one line. If
     * necessary, the event is drawn wider to make room. */
    SHORT_RESULT = 32,
    /* The diagram shows at most this many bytes of a scenario command, or of a
     * reply to a client. */
    MAX_BYTES = 400
};

int svg_draw_event_label(const struct svg *svg, const struct svg_event *event,
                         int x, int y)
{
    const size_t max_characters = characters_in(
        (event->end - event->column) * SVG_COLUMN - 8, WORDS_FONT);
    struct lines lines = {"words", x, y, SVG_LINE, max_characters};
    int result_count = 0;

    if (event->event == NULL) {
        return 0;
    }
    const char *words =
        recording_event_text(svg->recording, event->event->event);
    bool fits =
        put_lines(svg, &lines,
                  recording_printf(svg->recording, "%.*s", MAX_BYTES, words));

    lines.class = "answer";
    for (size_t i = 0; i < event->event->count && result_count < MAX_RESULTS;
         i++) {
        const struct sim_event *sim_event =
            &svg->recording->sim_events[event->event->first + i];
        const char *says =
            sim_event->what == SIM_CLIENT_RESULT
                ? recording_result_text(svg->recording, sim_event->answer)
                : NULL;

        if (says != NULL) {
            says =
                recording_printf(svg->recording, "S%zu %.*s",
                                 sim_event->server_index + 1, MAX_BYTES, says);
            fits =
                put_lines(svg, &lines, says) && fits &&
                (strlen(says) <= max_characters || strlen(says) > SHORT_RESULT);
            result_count++;
        }
    }
    return fits ? (lines.y - y) / SVG_LINE : TOO_MANY;
}

/* ---- Footnotes ----------------------------------------------------------- */

void svg_draw_note_number(const struct svg *svg, int number, int x, int y)
{
    svg_printf(svg,
               "<circle class='note' cx='%d' cy='%d' r='9'/>\n"
               "<text class='note' x='%d' y='%d'>%d</text>\n",
               x, y, x, y + 4, number);
}

int svg_draw_notes(const struct svg *svg, int y)
{
    struct lines lines = {"said", SVG_LEFT, y, NOTE_LINE,
                          characters_in(svg->width - 2 * SVG_LEFT, NOTE_FONT)};
    int number = 0;

    for (size_t i = 0; i < svg->event_count; i++) {
        if (svg->events[i].says[0] != '\0') {
            svg_draw_note_number(svg, ++number, SVG_LEFT - 22, lines.y - 5);
            (void)put_lines(svg, &lines, svg->events[i].says);
            lines.y += 6;
        }
    }
    return lines.y;
}
