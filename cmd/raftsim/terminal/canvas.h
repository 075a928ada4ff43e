/* SPDX-License-Identifier: MIT
 *
 * canvas.h - a grid of styled characters, on which the terminal UI is drawn
 * before it is displayed.
 *
 * A canvas has a fixed width and grows downward; text is always written to its
 * last row. Each cell holds one printable character that is one column wide,
 * whatever bytes the text contained. A scenario therefore cannot inject escape
 * sequences into the user's terminal. A canvas is not thread-safe.
 */
#ifndef RAFTSIM_TERMINAL_CANVAS_H
#define RAFTSIM_TERMINAL_CANVAS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

/* Text styles, combined with |. A style may have any of BOLD, DIM and REVERSE,
 * and at most one colour. BRIGHT selects that colour's bright variant. */
enum {
    CANVAS_PLAIN = 0,
    CANVAS_BOLD = 1,
    CANVAS_DIM = 2,
    CANVAS_REVERSE = 4,
    CANVAS_RED = 8,
    CANVAS_GREEN = 16,
    CANVAS_YELLOW = 24,
    CANVAS_BLUE = 32,
    CANVAS_MAGENTA = 40,
    CANVAS_CYAN = 48,
    CANVAS_COLOURS = 56, /* the mask for the colour bits */
    CANVAS_BRIGHT = 64
};

/* Non-ASCII symbols, in UTF-8. Each has an ASCII fallback for terminals without
 * UTF-8. */
#define CANVAS_ELLIPSIS "\xe2\x80\xa6"
#define CANVAS_LINE     "\xe2\x94\x80"
#define CANVAS_CHECK    "\xe2\x9c\x93"

struct canvas_cell {
    uint32_t character;
    uint8_t style;
};

struct canvas {
    size_t columns;
    size_t rows;
    size_t row_capacity;
    struct canvas_cell *cells; /* rows * columns cells, row by row */
    /* The column in the last row at which the next text is written. */
    size_t column;
};

/* canvas_init() makes an empty canvas of the given width. The caller must
 * release its memory with canvas_free(). */
void canvas_init(struct canvas *canvas, size_t columns);
void canvas_free(struct canvas *canvas);

/* Returns the cells of a row. The pointer is valid until a row is added. */
const struct canvas_cell *canvas_row(const struct canvas *canvas, size_t row);

/* Appends an empty row, and moves the write position to its start. */
void canvas_new_row(struct canvas *canvas);
/* Moves the write position right to `column`. Does nothing if the position is
 * already past that column. */
void canvas_move_to(struct canvas *canvas, size_t column);

/* These functions write text at the write position. Text that does not fit in
 * the row is truncated with an ellipsis. */
void canvas_text(struct canvas *canvas, unsigned style, const char *text);
__attribute__((format(printf, 3, 4))) void
canvas_printf(struct canvas *canvas, unsigned style, const char *format, ...);

/* Writes text as canvas_text() does, but truncates it at column `limit`. */
void canvas_text_to(struct canvas *canvas, size_t limit, unsigned style,
                    const char *text);

/* Writes text with word wrapping, separated by a space from any earlier text in
 * the row. Continuation rows start at column `indent`. */
void canvas_wrap(struct canvas *canvas, size_t indent, unsigned style,
                 const char *text);

/* Returns the number of columns that `text` occupies. */
size_t canvas_text_width(const char *text);

/* Appends a copy of one row of the canvas `from`. */
void canvas_copy_row(struct canvas *canvas, const struct canvas *from,
                     size_t row);

/* Writes right-aligned text in the last row, overwriting what is there. */
void canvas_text_right(struct canvas *canvas, unsigned style, const char *text);

/* ---- Printing ------------------------------------------------------------ */

struct canvas_capabilities {
    bool utf8;
    bool colours;
};

/* Returns whether to use UTF-8 and colours, according to $LC_ALL, $LC_CTYPE,
 * $LANG and $NO_COLOR. */
struct canvas_capabilities canvas_detect_capabilities(void);

/* Prints the canvas as plain text, one line per row, without styles or trailing
 * spaces. */
void canvas_print_text(const struct canvas *canvas,
                       const struct canvas_capabilities *capabilities,
                       FILE *out);

/* The escape sequence that ends every redraw. It tells the terminal that the
 * screen is complete. Tests that read the output wait for it too. */
#define CANVAS_END "\033[?2026l"

/* Prints the escape sequences that draw the whole canvas on a terminal, and
 * puts the cursor at `cursor_column` in the last row. The output ends with
 * CANVAS_END. */
void canvas_print_screen(const struct canvas *canvas,
                         const struct canvas_capabilities *capabilities,
                         size_t cursor_column, bool cursor_visible, FILE *out);

#endif
