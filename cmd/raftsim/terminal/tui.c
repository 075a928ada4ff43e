/* SPDX-License-Identifier: MIT
 *
 * tui.c - the main loop of the terminal UI, which reads key presses and draws
 * frames.
 */
#include "cmd/raftsim/terminal/tui.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/raftsim/program.h"
#include "cmd/raftsim/terminal/controller.h"
#include "cmd/raftsim/terminal/key_decoder.h"
#include "cmd/raftsim/terminal/terminal.h"

/* The bytes of one escape sequence are assumed to arrive within KEY_MS
 * milliseconds of each other. */
enum { KEY_MS = 50, MAX_BYTES = 256 };

struct keyboard {
    char bytes[MAX_BYTES];
    size_t count;
};

static void draw(struct controller *controller,
                 const struct canvas_capabilities *capabilities)
{
    char *bytes = NULL;
    size_t count = 0;
    FILE *out = open_memstream(&bytes, &count);
    struct canvas canvas;
    size_t rows;
    size_t columns;

    if (out == NULL) {
        return;
    }
    terminal_size(&rows, &columns);
    controller_draw(controller, rows, columns, &canvas);
    canvas_print_screen(&canvas, capabilities, controller->bounds.cursor_column,
                        controller->question != PROMPT_NONE, out);
    canvas_free(&canvas);
    if (fclose(out) == 0) {
        terminal_write(bytes, count);
    }
    free(bytes);
}

/* Passes every complete key in the input buffer to the controller. If
 * `timed_out` is true, no more bytes are coming, so an incomplete escape
 * sequence is consumed too. */
static void press_keys(struct controller *controller, struct keyboard *keyboard,
                       bool timed_out)
{
    while (keyboard->count > 0 && !controller->done) {
        size_t used;
        const int key =
            key_decoder_next(keyboard->bytes, keyboard->count,
                             timed_out || keyboard->count == MAX_BYTES, &used);

        if (key == KEY_INCOMPLETE) {
            return;
        }
        controller_handle_key(controller, key);
        keyboard->count -= used;
        memmove(keyboard->bytes, keyboard->bytes + used, keyboard->count);
    }
}

static void run(struct controller *controller)
{
    const struct canvas_capabilities capabilities =
        canvas_detect_capabilities();
    struct keyboard keyboard = {.count = 0};
    bool stale = true;

    while (!controller->done) {
        size_t count = MAX_BYTES - keyboard.count;

        if (stale) {
            draw(controller, &capabilities);
        }
        stale = true;
        switch (terminal_wait(keyboard.count > 0 ? KEY_MS : -1,
                              keyboard.bytes + keyboard.count, &count)) {
        case TERMINAL_BYTES:
            keyboard.count += count;
            press_keys(controller, &keyboard, false);
            stale = keyboard.count == 0;
            break;
        case TERMINAL_TIMEOUT:
            press_keys(controller, &keyboard, true);
            break;
        case TERMINAL_REDRAW:
            break;
        case TERMINAL_ENDED:
            return;
        }
    }
}

static int exit_code_of(const struct controller *controller, FILE *err)
{
    if (controller->worst_result == PLAYER_OK) {
        return RAFTSIM_OK;
    }
    fprintf(err, "%s\n", controller->failure.text);
    return controller->worst_result == PLAYER_FAILED ? RAFTSIM_FAILED
                                                     : RAFTSIM_BAD_SCENARIO;
}

static int run_on_terminal(struct controller *controller, FILE *err)
{
    if (terminal_open() != 0) {
        fprintf(err, "raftsim: cannot set up the terminal: %s\n",
                strerror(errno));
        return RAFTSIM_OUTPUT_ERROR;
    }
    run(controller);
    terminal_close();
    return exit_code_of(controller, err);
}

int tui_run(const char *path, bool continues_on_failure, FILE *err)
{
    struct controller controller;
    struct scenario_error error;
    struct scenario *scenario =
        path != NULL ? scenario_read(path, &error)
                     : scenario_parse("new scenario", "servers  3\n", &error);
    int code;

    if (scenario == NULL) {
        fprintf(err, "%s\n", error.text);
        return RAFTSIM_BAD_SCENARIO;
    }
    scenario->continues_on_failure = continues_on_failure;
    controller_open(&controller, scenario);
    code = controller.worst_result == PLAYER_OK
               ? run_on_terminal(&controller, err)
               : exit_code_of(&controller, err);
    controller_close(&controller);
    return code;
}

int tui_replay(char *const directories[], size_t count, bool on_terminal,
               FILE *out, FILE *err)
{
    char error[REPLAY_ERROR_BYTES];
    struct replay *replay;
    struct controller controller;
    int code = RAFTSIM_OK;

    if (on_terminal) {
        fputs("raftsim: reading the traces; long traces take a while\n", err);
    }
    replay = replay_open(directories, count, error);
    if (replay == NULL) {
        fprintf(err, "raftsim: %s\n", error);
        return RAFTSIM_BAD_SCENARIO;
    }
    controller_open_replay(&controller, replay);
    if (on_terminal) {
        code = run_on_terminal(&controller, err);
    } else {
        trace_view_print(replay, out);
    }
    for (size_t i = 0; i < count; i++) {
        if (replay->servers[i].is_truncated) {
            fprintf(err,
                    "raftsim: %s: events are missing: a trace file is corrupt "
                    "or truncated\n",
                    directories[i]);
        }
    }
    if (replay->difference[0] != '\0') {
        fprintf(err, "raftsim: %s\n", replay->difference);
        code = RAFTSIM_FAILED;
    }
    controller_close(&controller);
    return code;
}
