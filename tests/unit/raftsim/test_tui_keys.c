/* SPDX-License-Identifier: MIT
 *
 * test_tui_keys.c - tests how the terminal UI decodes and handles key presses.
 */
#include "tests/t.h"

#include <stdlib.h>
#include <string.h>

#include "cmd/raftsim/terminal/key_decoder.h"
#include "tests/unit/raftsim/tui_fixture.h"

static const char scenario_text[] = "title Example\n"
                                    "servers 3\n"
                                    "say before all\n"
                                    "elect S1 term=1\n"
                                    "mark one\n"
                                    "put S1 x=1\n"
                                    "say Hello there\n"
                                    "deliver S1>S2 append\n"
                                    "mark two\n"
                                    "run\n";

/* ---- Decoding ------------------------------------------------------------ */

TEST(escape_sequences_and_control_bytes_are_decoded_as_keys)
{
    static const struct {
        const char *bytes;
        int key;
        size_t used;
    } rows[] = {{"n", 'n', 1},
                {"\r", KEY_ENTER, 1},
                {"\n", KEY_ENTER, 1},
                {"\177", KEY_BACKSPACE, 1},
                {"\b", KEY_BACKSPACE, 1},
                {"\025", KEY_KILL, 1},
                {"\001", KEY_NONE, 1},
                {"\303\251", 0303, 1}, /* UTF-8 is passed on byte by byte */
                {"\033[An", KEY_UP, 3},
                {"\033OB", KEY_DOWN, 3},
                {"\033[C", KEY_RIGHT, 3},
                {"\033[D", KEY_LEFT, 3},
                {"\033[H", KEY_HOME, 3},
                {"\033OF", KEY_END, 3},
                {"\033[1~", KEY_HOME, 4},
                {"\033[4~", KEY_END, 4},
                {"\033[5~", KEY_PAGE_UP, 4},
                {"\033[6~", KEY_PAGE_DOWN, 4},
                {"\033[1;5C", KEY_NONE, 6}, /* Ctrl-Right is ignored */
                {"\033[55555~", KEY_NONE, 8},
                {"\033[\003", KEY_NONE, 3},
                {"\033n", KEY_NONE, 2}, /* Alt-n */
                {"\033\033[A", KEY_ESCAPE, 1},
                {"\033", KEY_INCOMPLETE, 1},
                {"\033[", KEY_INCOMPLETE, 2},
                {"\033[1", KEY_INCOMPLETE, 3},
                {"\033O", KEY_INCOMPLETE, 2}};

    for (size_t i = 0; i < T_COUNT(rows); i++) {
        size_t used = 0;
        const int key = key_decoder_next(rows[i].bytes, strlen(rows[i].bytes),
                                         false, &used);

        if (key != rows[i].key ||
            (key != KEY_INCOMPLETE && used != rows[i].used)) {
            fail_msg("row %zu: key %d, %zu bytes", i, key, used);
        }
    }
}

TEST(lone_escape_byte_is_the_escape_key_if_no_more_input_follows)
{
    size_t used;

    assert_int_equal(key_decoder_next("\033", 1, true, &used), KEY_ESCAPE);
    t_u64_eq(used, 1);
    assert_int_equal(key_decoder_next("\033[1", 3, true, &used), KEY_NONE);
    t_u64_eq(used, 3);
}

/* ---- Handling keys ------------------------------------------------------- */

TUI_TEST(closing_an_overlay_such_as_the_help_restores_the_previous_screen, tui)
{
    char *before;

    tui_open_text(tui, scenario_text);
    tui_press(tui, "nnn");
    before = strdup(tui->shown);
    tui_press(tui, "h");
    tui_assert_shows(tui, " Keys\n");
    tui_press(tui, "h");
    assert_string_equal(tui->shown, before);
    tui_press(tui, "?w");
    tui_assert_shows(tui, "raft_");
    tui_press_key(tui, KEY_ESCAPE);
    assert_string_equal(tui->shown, before);
    tui_press(tui, "mm");
    assert_string_equal(tui->shown, before);
    assert_false(tui->controller.done);
    tui_press(tui, "q");
    assert_true(tui->controller.done);
    free(before);
}

TUI_TEST(overlong_prompt_input_is_rejected, tui)
{
    char word[CONTROLLER_MAX_INPUT + 1] = "";

    tui_open_text(tui, scenario_text);
    memset(word, 'x', CONTROLLER_MAX_INPUT);
    tui_press(tui, "/");
    tui_press(tui, word);
    tui_press(tui, "\r");
    tui_assert_shows(tui, "\n the input is too long; ");
}
