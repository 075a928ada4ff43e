/* SPDX-License-Identifier: MIT
 *
 * module.c - the functions that the simulator's WebAssembly module exports to
 * the web UI. */
#include <stdlib.h>

#include "cmd/raftsim/cluster/sim_memory.h"
#include "cmd/raftsim/diagrams/draw.h"
#include "cmd/raftsim/web/web_view.h"

/* Declares and begins the definition of a function that is exported to
 * JavaScript. */
#define FOR_PAGES(type, name, parameters)                     \
    __attribute__((export_name(#name))) type name parameters; \
    type name parameters

/* Defines an exported function that returns a string to JavaScript. The macro
 * opens a stream named `out`, and runs the statement `print`, which must write
 * the string there.
 *
 * The string is valid until the next call of any such function. answer_bytes()
 * returns its length. */
#define ANSWER(name, parameters, print)       \
    FOR_PAGES(const char *, name, parameters) \
    {                                         \
        FILE *out = answer_open();            \
                                              \
        print;                                \
        return answer_close(out);             \
    }

static struct {
    char *scenario_text;
    struct web_view web_view;
    char *answer;
    size_t answer_bytes;
} module;

static FILE *answer_open(void)
{
    free(module.answer);
    FILE *out = open_memstream(&module.answer, &module.answer_bytes);

    if (out == NULL) {
        sim_out_of_memory();
    }
    return out;
}

static const char *answer_close(FILE *out)
{
    if (fclose(out) != 0) {
        sim_out_of_memory();
    }
    return module.answer;
}

FOR_PAGES(size_t, answer_bytes, (void))
{
    return module.answer_bytes;
}

/* Returns a buffer of byte_count bytes, into which JavaScript copies a
 * NUL-terminated scenario. */
FOR_PAGES(char *, room, (size_t byte_count))
{
    module.scenario_text = sim_realloc(module.scenario_text, byte_count);
    return module.scenario_text;
}

static void play_scenario(FILE *out)
{
    struct scenario_error error;

    /* If the text has a syntax error, the previous scenario stays loaded. */
    (void)web_view_play(&module.web_view, module.scenario_text, &error);
    fputs(error.text, out);
}

/* Exports a function play() to JavaScript. It plays the scenario text that
 * JavaScript has copied into the module's buffer (see room()). Returns "" on
 * success, or a message describing the syntax error. */
ANSWER(play, (void), play_scenario(out))

/* Returns JSON for the event at `position`, or for the last event if the
 * position is past the end (see web_view.h). */
ANSWER(look, (size_t position, size_t max_entries),
       web_view_print(out, &module.web_view, position, max_entries))

/* Runs the cluster for `ticks` more ticks, and returns its new state as JSON.
 *
 * The loaded scenario must end with a command like `run 10 delay=2`. This call
 * rewrites that command: 3 more ticks make it `run 13 delay=2`. */
ANSWER(go_on, (size_t ticks, size_t max_entries),
       web_view_advance_and_print(out, &module.web_view, ticks, max_entries))

ANSWER(diagram, (void), draw_svg(out, module.web_view.timeline.recording))

/* Returns the recorded events in the format of `raftsim --format json`. */
ANSWER(events, (void), draw_json(out, module.web_view.timeline.recording))

ANSWER(verbs, (void), web_view_print_verbs(out))
