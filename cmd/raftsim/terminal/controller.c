/* SPDX-License-Identifier: MIT
 *
 * controller.c - handles key presses in the terminal UI: navigation, search,
 * quiz answers, and events that the user types.
 */
#include "cmd/raftsim/terminal/controller.h"

#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/raftsim/cluster/sim_memory.h"
#include "cmd/raftsim/terminal/key_decoder.h"

__attribute__((format(printf, 2, 3))) static void
note(struct controller *controller, const char *format, ...)
{
    va_list values;

    va_start(values, format);
    vsnprintf(controller->note, sizeof(controller->note), format, values);
    va_end(values);
}

/* ---- Navigation ---------------------------------------------------------- */

/* Records the failure if the scenario fails at the event being shown. When the
 * user quits, raftsim reports that failure in its exit code. */
static void remember_failure(struct controller *controller)
{
    if (controller->timeline.result != PLAYER_OK) {
        controller->worst_result = controller->timeline.result;
        controller->failure = controller->timeline.failure;
    }
}

static void go_to(struct controller *controller, size_t position)
{
    if (controller->replay != NULL) {
        trace_view_seek(controller->replay, position, &controller->timeline);
    } else {
        timeline_seek(&controller->timeline, position);
    }
    remember_failure(controller);
    controller->view.scroll = 0;
}

static void go_forward(struct controller *controller)
{
    const struct timeline *timeline = &controller->timeline;

    if (timeline->result != PLAYER_OK) {
        note(controller, "the scenario stops here: %s", timeline->failure.text);
    } else if (timeline_absolute_position(timeline) == timeline->event_count) {
        note(controller, "this is the last event");
    } else {
        go_to(controller, timeline_absolute_position(timeline) + 1);
    }
}

static void go_back(struct controller *controller)
{
    if (controller->timeline.position == 0) {
        note(controller, "this is the start of the scenario");
    } else {
        go_to(controller,
              timeline_absolute_position(&controller->timeline) - 1);
    }
}

static void go_to_mark(struct controller *controller, bool forward)
{
    const struct timeline *timeline = &controller->timeline;
    size_t position = timeline_absolute_position(timeline);

    while (forward ? position < timeline->event_count : position > 0) {
        position += forward ? 1 : (size_t)-1;
        if (controller->replay != NULL
                ? controller->replay->order[position].is_notable
                : timeline_has_mark(timeline, position)) {
            go_to(controller, position);
            return;
        }
    }
    note(controller, "no mark %s",
         forward ? "after this event" : "before this event");
}

/* ---- Search -------------------------------------------------------------- */

/* Searches forwards or backwards for the search term, and goes to the first
 * match. The search wraps around, and checks the current event last. */
static void search(struct controller *controller, bool forward)
{
    const struct timeline *timeline = &controller->timeline;
    const size_t count = timeline->event_count + 1;

    if (controller->word[0] == '\0') {
        note(controller, "press / and type a word to search for");
        return;
    }
    for (size_t i = 1; i <= count; i++) {
        const size_t step = forward ? i : count - i;
        const size_t position = (timeline->position + step) % count;

        if (timeline_mentions(timeline, position, controller->word)) {
            const bool around = forward ? position <= timeline->position
                                        : position >= timeline->position;

            go_to(controller, position);
            if (around) {
                note(controller, "'%s': the search wrapped around",
                     controller->word);
            }
            return;
        }
    }
    note(controller, "'%s' was not found in the scenario", controller->word);
}

/* ---- Jumping to an event by its number, or by a condition ---------------- */

static void go_to_typed(struct controller *controller)
{
    const struct timeline *timeline = &controller->timeline;
    uint64_t position;

    if (!word_to_number(controller->typed, &position) ||
        position > timeline->event_count) {
        note(controller, "'%s': type an event number from 0 to %zu",
             controller->typed, timeline->event_count);
        return;
    }
    go_to(controller, (size_t)position);
}

static void run_to_typed(struct controller *controller)
{
    const char *problem;

    controller->view.scroll = 0;
    if (!timeline_run_to(&controller->timeline, controller->typed, &problem)) {
        note(controller, "'%s': %s", controller->typed, problem);
    }
    remember_failure(controller);
}

/* ---- Editing the scenario ------------------------------------------------ */

static void switch_scenario(struct controller *controller,
                            struct scenario *scenario, size_t position)
{
    timeline_close(&controller->timeline);
    timeline_open(&controller->timeline, scenario);
    for (size_t i = 0; i < controller->timeline.recording->question_count;
         i++) {
        controller->timeline.recording->questions[i].given =
            controller->given[i];
    }
    controller->scenario = scenario;
    /* Forget any failure in the scenario that is being replaced. */
    controller->worst_result = PLAYER_OK;
    go_to(controller, position);
}

static void undo(struct controller *controller)
{
    struct scenario *undone = controller->scenario;

    if (undone == NULL || undone->previous == NULL) {
        note(controller,
             "nothing to undo; press ':' to type a command, such as elect S1");
        return;
    }
    switch_scenario(controller, undone->previous, undone->left_at);
    controller->unsaved = controller->scenario->previous != NULL;
    undone->previous = NULL;
    scenario_free(undone);
}

/* Makes a new scenario that consists of the events up to the one on display,
 * followed by the event that the user typed. If `line` is invalid, shows the
 * error and changes nothing. */
static void try_line(struct controller *controller, const char *line)
{
    struct scenario *previous = controller->scenario;
    const size_t kept = timeline_source_length(&controller->timeline);
    const size_t size = kept + strlen(line) + sizeof("\n\n");
    char *text = sim_realloc(NULL, size);
    struct scenario_error error;
    struct scenario *fork;

    snprintf(text, size, "%.*s\n%s\n", (int)kept, previous->source, line);
    fork = scenario_parse(previous->name, text, &error);
    free(text);
    if (fork != NULL) {
        fork->continues_on_failure = previous->continues_on_failure;
    }
    if (fork == NULL || player_play(fork, &error) == PLAYER_INVALID) {
        /* Show the error without its "file:line: " prefix. */
        note(controller, "%s", strstr(error.text, ": ") + 2);
        scenario_free(fork);
        return;
    }
    fork->previous = previous;
    fork->left_at = controller->timeline.position;
    /* Switch to the main view, so that the user sees the new event's effect
     * even if the help screen was open. */
    controller->view.mode = LAYOUT_ALL;
    controller->unsaved = true;
    switch_scenario(controller, fork, SIZE_MAX);
    note(controller, "press u to undo the event, or type :save mine.raft to "
                     "save the scenario");
}

/* Handles the :save command. `words` is the text after "save": " a.raft" to
 * create a file, or "! a.raft" to allow overwriting one. */
static void save(struct controller *controller, const char *words)
{
    const char *path = words + strspn(words, "! ");
    FILE *file = fopen(path, *words == '!' ? "w" : "wx");
    const bool written =
        file != NULL && fputs(controller->scenario->source, file) >= 0;

    if (file != NULL && fclose(file) == 0 && written) {
        controller->unsaved = false;
        note(controller, "saved as %s", path);
    } else if (*path == '\0') {
        note(controller, "save needs a file name, as in :save mine.raft");
    } else if (errno == EEXIST) {
        note(controller, "%s already exists; use :save! to overwrite it", path);
    } else {
        note(controller, "%s: %s", path, strerror(errno));
    }
}

static void run_typed_line(struct controller *controller)
{
    char *line = controller->typed + strspn(controller->typed, " ");

    for (char *end = strchr(line, '\0'); end > line && end[-1] == ' ';) {
        *--end = '\0';
    }
    if (strncmp(line, "save", 4) == 0 && strcspn(line, " !") == 4) {
        save(controller, line + 4);
    } else if (*line != '\0') {
        try_line(controller, line);
    }
}

static void quit(struct controller *controller)
{
    controller->done = !controller->unsaved;
    controller->unsaved = false;
    note(controller, "the scenario is not saved: type :save mine.raft, or "
                     "press q again to quit");
}

/* ---- Prompts ------------------------------------------------------------- */

static void open_prompt(struct controller *controller,
                        enum controller_prompt question)
{
    if (controller->replay != NULL && question != PROMPT_EVENT) {
        note(controller, "that keystroke does not work on a recorded trace; "
                         "press n (next) or b (back)");
        return;
    }
    controller->question = question;
    controller->typed[0] = '\0';
}

static void submit_prompt(struct controller *controller)
{
    const enum controller_prompt question = controller->question;

    controller->question = PROMPT_NONE;
    if (controller->typed[0] == '\0' && question != PROMPT_SEARCH) {
        return;
    }
    if (strlen(controller->typed) + 1 == CONTROLLER_MAX_INPUT) {
        note(controller, "the input is too long; the limit is %d bytes",
             CONTROLLER_MAX_INPUT - 2);
        return;
    }
    switch (question) {
    case PROMPT_NONE:
        break;
    case PROMPT_EVENT:
        go_to_typed(controller);
        break;
    case PROMPT_CONDITION:
        run_to_typed(controller);
        break;
    case PROMPT_SEARCH:
        if (controller->typed[0] != '\0') {
            strcpy(controller->word, controller->typed);
        }
        search(controller, true);
        break;
    case PROMPT_LINE:
        run_typed_line(controller);
        break;
    }
}

static void edit_prompt(struct controller *controller, int key)
{
    size_t length = strlen(controller->typed);

    if (key == KEY_ENTER) {
        submit_prompt(controller);
    } else if (key == KEY_ESCAPE) {
        controller->question = PROMPT_NONE;
    } else if (key == KEY_KILL) {
        controller->typed[0] = '\0';
    } else if (key == KEY_BACKSPACE && length == 0) {
        controller->question = PROMPT_NONE;
    } else if (key == KEY_BACKSPACE) {
        while (--length > 0 && (controller->typed[length] & 0xc0) == 0x80) {
            /* Move back to the first byte of the last UTF-8 character, so that
             * the whole character is deleted. */
        }
        controller->typed[length] = '\0';
    } else if (key >= ' ' && key < KEY_UP &&
               length + 1 < CONTROLLER_MAX_INPUT) {
        controller->typed[length] = (char)key;
        controller->typed[length + 1] = '\0';
    }
}

/* ---- Keys ---------------------------------------------------------------- */

static void toggle_view(struct controller *controller, enum layout_mode mode)
{
    const bool is_shown = controller->view.mode == mode;

    controller->view.mode = is_shown ? LAYOUT_ALL : mode;
    controller->view.scroll = 0;
}

/* Increments *value if `by` is positive, or decrements it if `by` is negative,
 * keeping it between 0 and `max`. */
static void move(size_t *value, int by, size_t max)
{
    if (*value > max) {
        *value = max;
    }
    if (by < 0 && *value > 0) {
        (*value)--;
    } else if (by > 0 && *value < max) {
        (*value)++;
    }
}

/* If `key` selects an answer to an open quiz question, records the answer and
 * jumps to the event that reveals the solution. */
static void answer_question(struct controller *controller, int key)
{
    struct recording *recording = controller->timeline.recording;

    for (size_t i = 0; i < recording->question_count; i++) {
        struct question *question = &recording->questions[i];

        if (question->asked != controller->timeline.position ||
            question->given > 0) {
            continue;
        }
        for (size_t k = 0; k < question->answer_count; k++) {
            if (key == quiz_answer_key(question, k)) {
                question->given = controller->given[i] = k + 1;
                go_to(controller, question->revealed_at);
                return;
            }
        }
    }
}

static void press_special(struct controller *controller, int key)
{
    switch (key) {
    case KEY_HOME:
        go_to(controller, 0);
        break;
    case KEY_END:
        go_to(controller, controller->timeline.event_count);
        break;
    case KEY_UP:
        move(&controller->view.scroll, -1, controller->bounds.scroll_max);
        break;
    case KEY_DOWN:
        move(&controller->view.scroll, 1, controller->bounds.scroll_max);
        break;
    case '<':
        move(&controller->view.log_shift, 1, controller->bounds.log_shift_max);
        break;
    case '>':
        move(&controller->view.log_shift, -1, controller->bounds.log_shift_max);
        break;
    case KEY_ESCAPE:
        toggle_view(controller, LAYOUT_ALL);
        break;
    default:
        answer_question(controller, key);
    }
}

static void press(struct controller *controller, int key)
{
    switch (key) {
    case 'n':
    case ' ':
    case KEY_ENTER:
    case KEY_RIGHT:
        go_forward(controller);
        break;
    case 'b':
    case KEY_LEFT:
        go_back(controller);
        break;
    case 'N':
    case 'B':
    case KEY_PAGE_DOWN:
    case KEY_PAGE_UP:
        go_to_mark(controller, key == 'N' || key == KEY_PAGE_DOWN);
        break;
    case 'g':
        open_prompt(controller, PROMPT_EVENT);
        break;
    case 'r':
        open_prompt(controller, PROMPT_CONDITION);
        break;
    case '/':
        open_prompt(controller, PROMPT_SEARCH);
        break;
    case 'f':
    case 'F':
        search(controller, key == 'f');
        break;
    case ':':
        open_prompt(controller, PROMPT_LINE);
        break;
    case 'u':
        undo(controller);
        break;
    case 'w':
        toggle_view(controller, LAYOUT_RULES);
        break;
    case 'm':
        toggle_view(controller, LAYOUT_MESSAGES);
        break;
    case 'h':
    case '?':
        toggle_view(controller, LAYOUT_HELP);
        break;
    case 'q':
        quit(controller);
        break;
    default:
        press_special(controller, key);
    }
}

void controller_handle_key(struct controller *controller, int key)
{
    if (key == KEY_NONE) {
        return;
    }
    controller->note[0] = '\0';
    if (controller->question != PROMPT_NONE) {
        edit_prompt(controller, key);
    } else {
        press(controller, key);
    }
}

/* ---- Creating and freeing the UI state, and drawing the screen ----------- */

void controller_open(struct controller *controller, struct scenario *scenario)
{
    *controller = (struct controller){.scenario = scenario};
    timeline_open(&controller->timeline, scenario);
    remember_failure(controller);
    if (controller->timeline.event_count == 0) {
        note(controller, "press ':' and type the first command, such as elect "
                         "S1 (h lists all commands)");
    }
}

void controller_open_replay(struct controller *controller,
                            struct replay *replay)
{
    *controller = (struct controller){.replay = replay};
    go_to(controller, 0);
}

void controller_close(struct controller *controller)
{
    timeline_close(&controller->timeline);
    scenario_free(controller->scenario);
    replay_close(controller->replay);
}

void controller_draw(struct controller *controller, size_t rows, size_t columns,
                     struct canvas *canvas)
{
    static const char *const prompts[] = {
        [PROMPT_NONE] = NULL,
        [PROMPT_EVENT] = "go to event: ",
        [PROMPT_CONDITION] = "run until (e.g. S1.commit=2): ",
        [PROMPT_SEARCH] = "find: ",
        [PROMPT_LINE] = "next event (e.g. crash S3): "};
    struct layout_view *view = &controller->view;

    view->rows = rows > 0 ? rows : 1;
    view->columns = columns > 0 ? columns : 1;
    view->prompt = prompts[controller->question];
    view->typed = controller->typed;
    view->note = controller->note[0] != '\0' ? controller->note : NULL;
    controller->bounds = layout_draw(&controller->timeline, view, canvas);
}
