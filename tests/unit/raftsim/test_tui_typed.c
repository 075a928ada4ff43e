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
#include "tests/unit/raftsim/tui_fixture.h"

static const char story[] = "title  A story\n"
                            "servers 3\r\n"
                            "\n"
                            "elect  S1  # one\n"
                            "mark   two\n"
                            "put S1 x=1; put S1 x=2 # both\n"
                            "say    Hello\n"
                            "say    there\n"
                            "mark   three\n"
                            "run\n";

/* What was kept of the story is as it was written. */
#define TOLD "title  A story\nservers 3\r\n\nelect  S1  # one"

TEST(a_typed_line_is_how_the_story_goes_on)
{
    static const struct {
        const char *keys;
        const char *sees;
        const char *text; /* NULL: as before */
    } rows[] = {
        {"n:crash S3\r", " event 2/2 ", TOLD "\ncrash S3\n"},
        {"nn:crash S3\r", " event 3/3 ",
         TOLD "\nmark   two\nput S1 x=1\ncrash S3\n"},
        {"nnn:  run 1; tick # so\r", " event 5/5 ",
         TOLD "\nmark   two\nput S1 x=1; put S1 x=2 # both\nsay    Hello\n"
              "say    there\nrun 1; tick # so\n"},
        {":servers 5\r", "\n S5 -", "title  A story\nservers 3\r\nservers 5\n"},
        {"n:say Gr\303\274\303\237e\r", " say          Gr\u00fc\u00dfe\n",
         TOLD "\nsay Gr\303\274\303\237e\n"},
        {"h:tick\r", " event 1/1 ", "title  A story\nservers 3\r\ntick\n"},
        {"n:crash S3\r:crash S2\ruu", " event 1/4 ", NULL},
        {"nu", "nothing to undo", NULL},
        {"n:\r", "[q]uit", NULL},
        {"n:tic\303\274\bk\r", " event 2/2 ", TOLD "\ntick\n"},
        {"n:crash S3\ru:tick\r", "press u to undo", TOLD "\ntick\n"},
        {"n:crahs S3\r",
         "\n 'crahs': no such command; the closest match is crash\n", NULL},
        {"n:crash S4\r", "\n 'S4': no such server; ", NULL},
        {"n:deliver S2>S1\r", "\n 'S2>S1': no such message is in", NULL},
        {"n:crash S1; crash S1\r", "\n 'S1': S1 is already down", NULL},
        {"n:expect S2.role=leader\r:tick\r", " event 2/2 ", TOLD "\ntick\n"},
        {"n:servers 5\r", "\n 'servers': this setup line must come before",
         NULL},
        {":save\r", "\n save needs a file name", NULL},
        {":save /nowhere/a.raft\r", "\n /nowhere/a.raft: No such file", NULL},
    };

    for (size_t i = 0; i < T_COUNT(rows); i++) {
        const char *text = rows[i].text == NULL ? story : rows[i].text;
        struct tui_fixture tui;

        tui_open_text(&tui, story);
        tui_press(&tui, rows[i].keys);
        tui_assert_shows(&tui, rows[i].sees);
        if (strcmp(tui.controller.timeline.scenario->source, text) != 0) {
            fail_msg("%s: the story is\n%s", rows[i].keys,
                     tui.controller.timeline.scenario->source);
        }
        tui_close(&tui);
    }
}

/* What failed is no part of the story that goes on, nor of the result. */
TEST(a_line_takes_the_place_of_the_event_that_failed)
{
    struct tui_fixture tui;

    tui_open_text(&tui, "servers 1\ntick\nexpect S1.term=7\n");
    tui_press(&tui, "nn");
    tui_assert_shows(&tui, "expectation FAILED");
    assert_int_equal(tui.controller.worst_result, PLAYER_FAILED);
    tui_press(&tui, ":tick\r");
    tui_assert_shows(&tui, " event 2/2 ");
    assert_int_equal(tui.controller.worst_result, PLAYER_OK);
    tui_close(&tui);
}

TEST(a_story_that_is_not_saved_is_left_at_the_second_q)
{
    struct tui_fixture tui;

    tui_open_text(&tui, story);
    tui_press(&tui, ":tick\rq");
    tui_assert_shows(&tui, "\n the scenario is not saved");
    assert_false(tui.controller.done);
    tui_press(&tui, "q");
    assert_true(tui.controller.done);
    tui_close(&tui);
    tui_open_text(&tui, story);
    tui_press(&tui, ":tick\ruq"); /* nothing is left of it */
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

/* A person at a terminal needs no file to begin with. */
TEST(a_new_story_is_saved_and_no_file_is_lost)
{
    char path[] = "/tmp/typed-XXXXXX";
    char line[64];
    struct pty pty;

    close(mkstemp(path));
    pty_open(&pty, NULL, NULL);
    pty_wait_for(&pty, "press ':' and type the first command");
    pty_type(&pty, ":elect S1\r");
    pty_wait_event(&pty, 1);
    snprintf(line, sizeof(line), ":save %s\r", path);
    pty_type(&pty, line);
    pty_wait_for(&pty, " already exists; use :save!");
    check_file(path, "");
    snprintf(line, sizeof(line), ":save! %s \r", path);
    pty_type(&pty, line);
    pty_wait_for(&pty, "saved as /tmp/");
    check_file(path, "servers  3\nelect S1\n");
    unlink(path);
    snprintf(line, sizeof(line), ":save %s\r", path);
    pty_type(&pty, line);
    pty_wait_for(&pty, "saved as /tmp/");
    pty_quit(&pty, 0);
    check_file(path, "servers  3\nelect S1\n");
    unlink(path);
}
