/* SPDX-License-Identifier: MIT
 *
 * test_tui_typed.c - tests events typed at the terminal UI's `:` prompt, which
 * extend the scenario and can be saved.
 */
#include "tests/t.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "tests/unit/raftsim/pty.h"
#include "tests/unit/raftsim/temp_path.h"
#include "tests/unit/raftsim/tui_fixture.h"

static const char original[] = "title  Example\n"
                               "servers 3\r\n"
                               "\n"
                               "elect  S1  # one\n"
                               "mark   two\n"
                               "put S1 x=1; put S1 x=2 # both\n"
                               "say    Hello\n"
                               "say    there\n"
                               "mark   three\n"
                               "run\n";

/* The text of `original` up to and including its first event. Typing a command
 * must preserve this text byte for byte. */
#define PREFIX "title  Example\nservers 3\r\n\nelect  S1  # one"

TEST(typed_command_replaces_the_rest_of_the_scenario)
{
    static const struct {
        const char *keys;
        const char *sees;
        const char *text; /* the resulting scenario; NULL if unchanged */
    } rows[] = {
        {"n:crash S3\r", " event 2/2 ", PREFIX "\ncrash S3\n"},
        {"nn:crash S3\r", " event 3/3 ",
         PREFIX "\nmark   two\nput S1 x=1\ncrash S3\n"},
        {"nnn:  run 1; tick # so\r", " event 5/5 ",
         PREFIX "\nmark   two\nput S1 x=1; put S1 x=2 # both\nsay    Hello\n"
                "say    there\nrun 1; tick # so\n"},
        {":servers 5\r", "\n S5 -", "title  Example\nservers 3\r\nservers 5\n"},
        {"n:say Gr\303\274\303\237e\r", " say          Gr\u00fc\u00dfe\n",
         PREFIX "\nsay Gr\303\274\303\237e\n"},
        {"h:tick\r", " event 1/1 ", "title  Example\nservers 3\r\ntick\n"},
        {"n:crash S3\r:crash S2\ruu", " event 1/4 ", NULL},
        {"nu", "nothing to undo", NULL},
        {"n:\r", "[q]uit", NULL},
        {"n:tic\303\274\bk\r", " event 2/2 ", PREFIX "\ntick\n"},
        {"n:crash S3\ru:tick\r", "press u to undo", PREFIX "\ntick\n"},
        {"n:crahs S3\r",
         "\n 'crahs': no such command; the closest match is crash\n", NULL},
        {"n:crash S4\r", "\n 'S4': no such server; ", NULL},
        {"n:deliver S2>S1\r", "\n 'S2>S1': no such message is in", NULL},
        {"n:crash S1; crash S1\r", "\n 'S1': S1 is already down", NULL},
        {"n:expect S2.role=leader\r:tick\r", " event 2/2 ", PREFIX "\ntick\n"},
        {"n:servers 5\r", "\n 'servers': this setup line must come before",
         NULL},
        {":save\r", "\n save needs a file name", NULL},
        {":save /nowhere/a.raft\r", "\n /nowhere/a.raft: No such file", NULL},
    };

    for (size_t i = 0; i < T_COUNT(rows); i++) {
        const char *text = rows[i].text == NULL ? original : rows[i].text;
        struct tui_fixture tui;

        tui_open_text(&tui, original);
        tui_press(&tui, rows[i].keys);
        tui_assert_shows(&tui, rows[i].sees);
        if (strcmp(tui.controller.timeline.scenario->source, text) != 0) {
            fail_msg("%s: the scenario is\n%s", rows[i].keys,
                     tui.controller.timeline.scenario->source);
        }
        tui_close(&tui);
    }
}

/* The failed `expect` line is removed from the scenario, so it no longer
 * affects the exit code. */
TUI_TEST(typed_command_replaces_a_failed_assertion_in_the_scenario, tui)
{
    tui_open_text(tui, "servers 1\ntick\nexpect S1.term=7\n");
    tui_press(tui, "nn");
    tui_assert_shows(tui, "expectation FAILED");
    assert_int_equal(tui->controller.worst_result, PLAYER_FAILED);
    tui_press(tui, ":tick\r");
    tui_assert_shows(tui, " event 2/2 ");
    assert_int_equal(tui->controller.worst_result, PLAYER_OK);
}

TEST(quitting_with_unsaved_changes_requires_confirmation)
{
    struct tui_fixture tui;

    tui_open_text(&tui, original);
    tui_press(&tui, ":tick\rq");
    tui_assert_shows(&tui, "\n the scenario is not saved");
    assert_false(tui.controller.done);
    tui_press(&tui, "q");
    assert_true(tui.controller.done);
    tui_close(&tui);
    tui_open_text(&tui, original);
    tui_press(&tui, ":tick\ruq"); /* after undo there is nothing to save */
    assert_true(tui.controller.done);
    tui_close(&tui);
}

static void check_file(const char *path, const char *text)
{
    char read[256] = "";
    FILE *file = fopen(path, "r");

    assert_non_null(file);
    read[fread(read, 1, sizeof(read) - 1, file)] = '\0';
    fclose(file);
    assert_string_equal(read, text);
}

/* raftsim is started without a file, so it begins with an empty scenario. */
TEST(save_command_overwrites_an_existing_file_only_when_forced)
{
    char path[TEMP_PATH_BYTES];
    char line[TEMP_PATH_BYTES + 32];
    struct pty pty;

    close(mkstemp(temp_path_template(path)));
    pty_open(&pty, NULL, NULL);
    pty_wait_for(&pty, "press ':' and type the first command");
    pty_type(&pty, ":elect S1\r");
    pty_wait_event(&pty, 1);
    /* Widen the window, because the messages below include the path. */
    pty_resize(&pty, 24, PTY_MAX_COLUMNS);
    snprintf(line, sizeof(line), ":save %s\r", path);
    pty_type(&pty, line);
    pty_wait_for(&pty, " already exists; use :save!");
    check_file(path, "");
    snprintf(line, sizeof(line), ":save! %s \r", path);
    pty_type(&pty, line);
    pty_wait_for(&pty, "saved as ");
    check_file(path, "servers  3\nelect S1\n");
    unlink(path);
    snprintf(line, sizeof(line), ":save %s\r", path);
    pty_type(&pty, line);
    pty_wait_for(&pty, "saved as ");
    pty_quit(&pty, 0);
    check_file(path, "servers  3\nelect S1\n");
    unlink(path);
}
