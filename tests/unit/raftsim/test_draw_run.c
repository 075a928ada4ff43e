/* SPDX-License-Identifier: MIT
 *
 * test_draw_run.c - tests the abridged run and the list of waits that a lab
 * shows for a failure. */
#include "tests/t.h"

#include <stdio.h>
#include <string.h>

#include "cmd/raftsim/draw_run/abridge.h"
#include "cmd/raftsim/draw_run/waits.h"
#include "cmd/raftsim/recording/transcript.h"
#include "tests/unit/common/line_cases.h"
#include "tests/unit/raftsim/diagram_helpers.h"

static void explain(const char *line, char *text)
{
    struct scenario *scenario = parse_scenario_or_fail(line);
    struct recording *recording = recording_create_until_failure(scenario);
    FILE *out = fmemopen(text, LINE_CASES_MAX_BYTES, "w");

    recording->shows_read_rounds = true;
    waits_print(out, recording);
    (void)abridge_recording(recording);
    transcript_print(out, recording, TRANSCRIPT_OF_FAILURE);
    assert_true(ftell(out) < 16000);
    fclose(out);
    recording_free(recording);
    scenario_free(scenario);
}

TEST(failing_run_is_short_and_says_who_waits_for_whom)
{
    line_cases_run("tests/text/lines/draw_run.txt", explain);
}

TEST(long_run_shows_its_last_events_that_do_something)
{
    static char lines[LINE_CASES_MAX_BYTES], text[LINE_CASES_MAX_BYTES];
    FILE *out = fmemopen(lines, sizeof(lines), "w");

    fputs("servers 3; elect S1\n", out);
    for (int i = 0; i < 500; i++) {
        fputs(i < 50 ? "put S2 x=1\n" : "run 1\n", out);
    }
    fclose(out);
    explain(lines, text);
    assert_null(strstr(text, " 12  put"));
    assert_non_null(strstr(text, " 13  put"));
    assert_null(strstr(text, "500  run"));
    assert_non_null(strstr(text, "501  run"));
}
