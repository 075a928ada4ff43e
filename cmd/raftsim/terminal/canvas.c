/* SPDX-License-Identifier: MIT
 *
 * canvas.c - a grid of styled characters on which the terminal UI is drawn, and
 * its output as plain text or ANSI escape sequences.
 */
#include "cmd/raftsim/terminal/canvas.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "cmd/raftsim/cluster/sim_memory.h"

enum { ELLIPSIS = 0x2026 };

void canvas_init(struct canvas *canvas, size_t columns)
{
    *canvas = (struct canvas){.columns = columns > 0 ? columns : 1};
}

void canvas_free(struct canvas *canvas)
{
    free(canvas->cells);
    *canvas = (struct canvas){0};
}

const struct canvas_cell *canvas_row(const struct canvas *canvas, size_t row)
{
    return canvas->cells + row * canvas->columns;
}

static struct canvas_cell *last_row(struct canvas *canvas)
{
    if (canvas->rows == 0) {
        canvas_new_row(canvas);
    }
    return canvas->cells + (canvas->rows - 1) * canvas->columns;
}

void canvas_new_row(struct canvas *canvas)
{
    canvas->cells = sim_grow(canvas->cells, canvas->rows, &canvas->row_capacity,
                             canvas->columns * sizeof(*canvas->cells));
    canvas->rows++;
    canvas->column = 0;
    for (size_t i = 0; i < canvas->columns; i++) {
        last_row(canvas)[i] = (struct canvas_cell){.character = ' '};
    }
}

void canvas_move_to(struct canvas *canvas, size_t column)
{
    if (canvas->column < column) {
        canvas->column = column;
    }
}

/* ---- Characters ---------------------------------------------------------- */

/* Returns true for a printable character that is one column wide in every
 * terminal. */
static bool is_narrow(uint32_t character)
{
    return (character >= 0x20 && character <= 0x7e) ||
           (character >= 0xa1 && character <= 0x2ff && character != 0xad) ||
           (character >= 0x370 && character <= 0x482) ||
           (character >= 0x2010 && character <= 0x2027) ||
           (character >= 0x2030 && character <= 0x205e) ||
           (character >= 0x2190 && character <= 0x22ff) ||
           (character >= 0x2500 && character <= 0x25ff) || character == 0x2713;
}

/* Decodes the first UTF-8 character of `text` into *character, and returns its
 * length in bytes. A character that is invalid or cannot be displayed safely
 * becomes '?'. */
static size_t decode_character(const char *text, uint32_t *character)
{
    const unsigned char first = (unsigned char)text[0];
    const size_t more = first >= 0xf0   ? 3
                        : first >= 0xe0 ? 2
                        : first >= 0xc0 ? 1
                                        : 0;
    uint32_t value = more == 0 ? first : first & (0x3fu >> more);

    for (size_t i = 1; i <= more; i++) {
        const unsigned char next = (unsigned char)text[i];

        if ((next & 0xc0) != 0x80) {
            *character = '?';
            return i;
        }
        value = value << 6 | (next & 0x3fu);
    }
    *character = is_narrow(value) ? value : '?';
    return more + 1;
}

static size_t width_of_bytes(const char *text, size_t byte_count)
{
    size_t width = 0;
    uint32_t character;

    for (size_t i = 0; i < byte_count; width++) {
        i += decode_character(text + i, &character);
    }
    return width;
}

size_t canvas_text_width(const char *text)
{
    return width_of_bytes(text, strlen(text));
}

/* ---- Writing ------------------------------------------------------------- */

static void put_character(struct canvas *canvas, unsigned style,
                          uint32_t character)
{
    last_row(canvas)[canvas->column++] =
        (struct canvas_cell){.character = character, .style = (uint8_t)style};
}

static void put_bytes(struct canvas *canvas, size_t limit, unsigned style,
                      const char *text, size_t byte_count)
{
    const char *end = text + byte_count;

    last_row(canvas);
    limit = limit < canvas->columns ? limit : canvas->columns;
    while (text < end && *text != '\0') {
        uint32_t character;

        if (canvas->column >= limit) {
            if (limit > 0) {
                canvas->cells[(canvas->rows - 1) * canvas->columns + limit - 1]
                    .character = ELLIPSIS;
            }
            return;
        }
        text += decode_character(text, &character);
        put_character(canvas, style, character);
    }
}

void canvas_text_to(struct canvas *canvas, size_t limit, unsigned style,
                    const char *text)
{
    put_bytes(canvas, limit, style, text, strlen(text));
}

void canvas_text(struct canvas *canvas, unsigned style, const char *text)
{
    canvas_text_to(canvas, canvas->columns, style, text);
}

void canvas_printf(struct canvas *canvas, unsigned style, const char *format,
                   ...)
{
    char text[512];
    va_list values;

    va_start(values, format);
    vsnprintf(text, sizeof(text), format, values);
    va_end(values);
    canvas_text(canvas, style, text);
}

void canvas_wrap(struct canvas *canvas, size_t indent, unsigned style,
                 const char *text)
{
    while (*text != '\0') {
        const struct canvas_cell *row = last_row(canvas);
        const size_t byte_count = strcspn(text, " ");
        const size_t width = width_of_bytes(text, byte_count);
        const size_t gap =
            canvas->column <= indent || row[canvas->column - 1].character == ' '
                ? 0
                : 1;

        if (canvas->column + gap + width > canvas->columns &&
            canvas->column > indent) {
            canvas_new_row(canvas);
            canvas_move_to(canvas, indent);
        } else if (gap > 0) {
            put_character(canvas, style, ' ');
        }
        put_bytes(canvas, canvas->columns, style, text, byte_count);
        text += byte_count + (text[byte_count] == ' ' ? 1 : 0);
    }
}

void canvas_copy_row(struct canvas *canvas, const struct canvas *from,
                     size_t row)
{
    const size_t count =
        from->columns < canvas->columns ? from->columns : canvas->columns;

    canvas_new_row(canvas);
    memcpy(last_row(canvas), canvas_row(from, row),
           count * sizeof(struct canvas_cell));
    canvas->column = count;
}

void canvas_text_right(struct canvas *canvas, unsigned style, const char *text)
{
    const size_t width = canvas_text_width(text);

    last_row(canvas);
    canvas->column = width < canvas->columns ? canvas->columns - width : 0;
    canvas_text(canvas, style, text);
}

/* ---- Output as text or as ECMA-48 (ANSI) escape sequences ---------------- */

struct canvas_capabilities canvas_detect_capabilities(void)
{
    static const char *const names[] = {"LC_ALL", "LC_CTYPE", "LANG"};
    const char *no_color = getenv("NO_COLOR");
    struct canvas_capabilities capabilities = {.colours = no_color == NULL ||
                                                          *no_color == '\0'};

    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        const char *locale = getenv(names[i]);

        if (locale == NULL || *locale == '\0') {
            continue; /* POSIX treats an empty locale variable as unset */
        }
        for (; *locale != '\0' && !capabilities.utf8; locale++) {
            capabilities.utf8 = strncasecmp(locale, "UTF-8", 5) == 0 ||
                                strncasecmp(locale, "utf8", 4) == 0;
        }
        break;
    }
    return capabilities;
}

static void print_utf8(uint32_t c, FILE *out)
{
    if (c < 0x80) {
        fputc((int)c, out);
    } else if (c < 0x800) {
        fprintf(out, "%c%c", (int)(0xc0 | c >> 6), (int)(0x80 | (c & 0x3f)));
    } else {
        fprintf(out, "%c%c%c", (int)(0xe0 | c >> 12),
                (int)(0x80 | (c >> 6 & 0x3f)), (int)(0x80 | (c & 0x3f)));
    }
}

static char ascii_fallback(uint32_t c)
{
    switch (c) {
    case 0x2026: /* ellipsis */
        return '~';
    case 0x2500: /* horizontal line */
        return '-';
    /* Without UTF-8, the check mark on applied log entries is printed as
     * 'a'. */
    case 0x2713:
        return 'a';
    default:
        return c < 0x80 ? (char)c : '?';
    }
}

static void print_character(uint32_t c, bool utf8, FILE *out)
{
    if (utf8) {
        print_utf8(c, out);
    } else {
        fputc(ascii_fallback(c), out);
    }
}

/* Returns the width of a row without its trailing invisible cells. */
static size_t used_columns(const struct canvas *canvas, size_t row)
{
    const struct canvas_cell *cells = canvas_row(canvas, row);
    size_t count = canvas->columns;

    while (count > 0 && cells[count - 1].character == ' ' &&
           (cells[count - 1].style & CANVAS_REVERSE) == 0) {
        count--;
    }
    return count;
}

void canvas_print_text(const struct canvas *canvas,
                       const struct canvas_capabilities *capabilities,
                       FILE *out)
{
    for (size_t row = 0; row < canvas->rows; row++) {
        const size_t count = used_columns(canvas, row);

        for (size_t i = 0; i < count; i++) {
            print_character(canvas_row(canvas, row)[i].character,
                            capabilities->utf8, out);
        }
        fputc('\n', out);
    }
}

static void print_style(unsigned style, bool colours, FILE *out)
{
    static const int colour_codes[] = {39, 31, 32, 33, 34, 35, 36};

    fputs("\033[0", out);
    if ((style & CANVAS_BOLD) != 0) {
        fputs(";1", out);
    }
    if ((style & CANVAS_DIM) != 0) {
        fputs(";2", out);
    }
    if ((style & CANVAS_REVERSE) != 0) {
        fputs(";7", out);
    }
    if (colours && (style & CANVAS_COLOURS) != 0) {
        fprintf(out, ";%d",
                colour_codes[(style & CANVAS_COLOURS) / CANVAS_RED] +
                    ((style & CANVAS_BRIGHT) != 0 ? 60 : 0));
    }
    fputc('m', out);
}

static void print_row(const struct canvas *canvas, size_t row,
                      const struct canvas_capabilities *capabilities, FILE *out)
{
    const size_t count = used_columns(canvas, row);
    unsigned style = CANVAS_PLAIN;

    fprintf(out, "\033[%zu;1H\033[2K", row + 1);
    for (size_t i = 0; i < count; i++) {
        const struct canvas_cell *cell = &canvas_row(canvas, row)[i];

        if (cell->style != style) {
            style = cell->style;
            print_style(style, capabilities->colours, out);
        }
        print_character(cell->character, capabilities->utf8, out);
    }
    if (style != CANVAS_PLAIN) {
        fputs("\033[0m", out);
    }
}

void canvas_print_screen(const struct canvas *canvas,
                         const struct canvas_capabilities *capabilities,
                         size_t cursor_column, bool cursor_visible, FILE *out)
{
    fputs("\033[?2026h\033[?25l", out);
    for (size_t row = 0; row < canvas->rows; row++) {
        print_row(canvas, row, capabilities, out);
    }
    fprintf(out, "\033[%zu;%zuH%s" CANVAS_END, canvas->rows, cursor_column + 1,
            cursor_visible ? "\033[?25h" : "");
}
