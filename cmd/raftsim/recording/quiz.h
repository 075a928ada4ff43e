/* SPDX-License-Identifier: MIT
 *
 * quiz.h - the multiple-choice questions that a scenario asks its reader.
 *
 * A scenario asks a question with two lines:
 *
 *   say Predict: whom will S2 vote for?
 *   ...
 *   expect S2.vote=none
 *
 * The word "Predict:" marks the question. The next `expect` line names the
 * server and field to ask about; if it names several servers, the first is
 * used. The correct answer is that field's value when the line is reached. A
 * question with no `expect` line of its own is dropped.
 *
 * All strings are freed with the struct recording that holds the questions.
 * These functions are not thread-safe. */
#ifndef RAFTSIM_RECORDING_QUIZ_H
#define RAFTSIM_RECORDING_QUIZ_H

#include <stdbool.h>
#include <stddef.h>

struct recording;
struct scenario_event;

enum {
    /* The most questions that one scenario can ask. Further ones are
     * ignored. */
    QUIZ_MAX_QUESTIONS = 100,
    QUIZ_MAX_ANSWERS = 4
};

struct question {
    /* The number of the event after which the question is asked, or 0 if it is
     * asked before the first event. */
    size_t asked;
    /* The answer is shown after this many events of the scenario have been
     * played. */
    size_t revealed_at;
    /* The server and field that the question is about, such as "S2.vote". */
    const char *what;
    /* The question, such as "Which server will S2 have voted for?". */
    const char *prompt_text;
    /* The correct answer as a sentence, such as "S2 has voted for S5." */
    const char *solution_text;
    /* The possible answers to this multiple-choice question, such as "none" or
     * "S2". They are sorted, and there are at least two. */
    const char *answers[QUIZ_MAX_ANSWERS];
    /* The same choices as in `answers`, in plain English for display. For
     * example, the vote "none" is shown as "nobody". */
    const char *says[QUIZ_MAX_ANSWERS];
    size_t answer_count;
    size_t right; /* The position of the correct choice, counted from 1. */
    /* The position of the choice that the reader picked, counted from 1, or 0
     * if the reader has not answered. */
    size_t given;
};

/* Returns true for a `say` line that contains "Predict:". */
bool quiz_is_question(const struct scenario_event *event);

/* Builds the quiz questions as a scenario is played. Call it before playing
 * each line. A line that says "Predict:" starts a question, and the next
 * `expect` line supplies the answer. */
void quiz_scan(struct recording *recording);

/* Generates the English text for a quiz question: its prompt, its solution and
 * its choices. Stores the text in *question. */
void quiz_format_question(struct recording *recording,
                          struct question *question);

/* Returns the keyboard key that selects question->answers[answer]. Normally '1'
 * selects the first choice, '2' the second, and so on. But if all choices are
 * single digits, such as 4, 5 and 6, each digit is its own key. */
char quiz_answer_key(const struct question *question, size_t answer);

/* Returns true if the scenario asks a question right after the given event. */
bool quiz_is_asked_at(const struct recording *recording, size_t event);

/* Returns true if the UI should show a quiz solution after event number
 * `event`. A solution is shown only if the user has answered its question. */
bool quiz_is_revealed_at(const struct recording *recording, size_t event);

#endif
