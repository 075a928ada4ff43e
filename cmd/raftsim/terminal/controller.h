/* SPDX-License-Identifier: MIT
 *
 * controller.h - the state of the terminal UI, and how key presses change it.
 *
 * These functions do no terminal I/O, so tests can call them without a
 * terminal. They are not thread-safe. */
#ifndef RAFTSIM_TERMINAL_CONTROLLER_H
#define RAFTSIM_TERMINAL_CONTROLLER_H

#include "cmd/raftsim/terminal/layout.h"
#include "cmd/raftsim/terminal/trace_view.h"

enum controller_prompt {
    PROMPT_NONE = 0,
    /* The prompt for an event number to go to, opened by the g key. */
    PROMPT_EVENT,
    /* The r key's prompt. It asks for a condition, such as S1.commit=2, and
     * jumps to the next event at which the condition holds. */
    PROMPT_CONDITION,
    PROMPT_SEARCH, /* The prompt for a search term, opened by the / key. */
    /* The prompt for an event to add to the scenario, opened by the : key. */
    PROMPT_LINE
};

enum { CONTROLLER_MAX_INPUT = 1000 };

struct controller {
    struct timeline timeline;
    /* The scenario being shown, or NULL if traces from real servers are shown.
     * Adding an event creates a new scenario, whose `previous` field points to
     * the old one for undo. */
    struct scenario *scenario;
    /* The traces from real servers that are being shown, or NULL if a scenario
     * is shown. */
    struct replay *replay;
    /* True if the user has added events to the scenario and not saved it
     * since. */
    bool unsaved;
    struct layout_view view;
    /* How far the user can scroll, as computed when the screen was last
     * drawn. */
    struct layout_bounds bounds;
    /* The user's answer to each quiz question: 1 for the first choice, and so
     * on, or 0 if unanswered. Keeping the answers here lets them survive when
     * the user edits the scenario. */
    size_t given[QUIZ_MAX_QUESTIONS];
    /* The prompt that is open. `typed` holds the user's input so far. */
    enum controller_prompt question;
    char typed[CONTROLLER_MAX_INPUT];
    char word[CONTROLLER_MAX_INPUT]; /* the most recent search term */
    /* A message to show in the bottom row, or "". */
    char note[160];
    bool done; /* true once the user has quit */
    /* Determines raftsim's exit code. It is PLAYER_OK until the user steps to
     * an event that fails. It then keeps that result, even if the user steps
     * back. */
    enum player_result worst_result;
    /* Why the scenario failed, such as an `expect` line that was false. It is
     * set when the UI shows the failure. */
    struct scenario_error failure;
};

/* These functions initialize the UI to show the start of a scenario, or of
 * traces recorded by real servers. The controller takes ownership of `scenario`
 * or `replay`, and controller_close() frees it. */
void controller_open(struct controller *controller, struct scenario *scenario);
void controller_open_replay(struct controller *controller,
                            struct replay *replay);
void controller_close(struct controller *controller);

/* Handles one key press. `key` is a value from key_decoder_next(). */
void controller_handle_key(struct controller *controller, int key);

/* Draws the current event at the given terminal size. The function initializes
 * `canvas`, and the caller frees it with canvas_free(). */
void controller_draw(struct controller *controller, size_t rows, size_t columns,
                     struct canvas *canvas);

#endif
