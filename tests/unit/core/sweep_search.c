/* SPDX-License-Identifier: MIT
 *
 * sweep_search.c - repeats a test until it has made every choice. This is a
 * depth-first search, whose stack has an element for each call of any().
 */
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "tests/unit/core/sweep_internal.h"

enum { MAX_CHOICES = 40 };
enum outcome { PASSED, SKIPPED, FAILED };

struct sweep_case this_case;

static struct choice {
    int value, highest;
} choices[MAX_CHOICES];
static int choice_count;
static int next_choice;  /* the one that the next call of any() returns */
static int marked_count; /* 0 if a marked choice has changed */
static sigjmp_buf end_of_case;
static int real_stdout;

int any(int lowest, int highest)
{
    if (next_choice == choice_count) {
        only_if(lowest <= highest);
        assert_true(choice_count < MAX_CHOICES);
        choices[choice_count++] = (struct choice){lowest, highest};
    }
    return choices[next_choice++].value;
}

/* Increments the last choice that has values left, and forgets the later ones.
 * Returns false if there is none. */
static bool advance_choices(void)
{
    for (; choice_count > 0; choice_count--) {
        struct choice *last = &choices[choice_count - 1];

        if (choice_count == marked_count) {
            marked_count = 0;
        }
        if (last->value < last->highest) {
            last->value++;
            return true;
        }
    }
    return false;
}

void mark_choices(void)
{
    marked_count = next_choice;
}

bool skip_marked_choices(void)
{
    if (marked_count > 0) {
        next_choice = marked_count;
    }
    return marked_count > 0;
}

void only_if(bool condition)
{
    if (!condition) {
        siglongjmp(end_of_case, SKIPPED);
    }
}

void then(bool condition, const char *format, ...)
{
    if (!condition) {
        struct phrase *word = &this_case.expectation;
        va_list arguments;

        va_start(arguments, format);
        vsnprintf(word->text, sizeof word->text, format, arguments);
        va_end(arguments);
        siglongjmp(end_of_case, FAILED);
    }
}

static enum outcome run_case(void (*test)(void))
{
    next_choice = 0;
    switch (sigsetjmp(end_of_case, 0)) {
    case SKIPPED:
        return SKIPPED;
    case FAILED:
        return FAILED;
    default:
        test();
        return PASSED;
    }
}

/* Closes `file`, after making it the standard output. */
static void redirect_stdout(int file)
{
    fflush(stdout);
    assert_int_equal(dup2(file, STDOUT_FILENO), STDOUT_FILENO);
    close(file);
}

void sweep(const char *name, void (*test)(void))
{
    bool has_passed_a_case = false;

    /* A student's printf() in the core would print a million lines. */
    real_stdout = dup(STDOUT_FILENO);
    redirect_stdout(open("/dev/null", O_WRONLY));

    this_case = (struct sweep_case){
        .test_name = name, .expectation = {"ok"}, .is_unreported = true};
    choice_count = marked_count = 0;
    do {
        const enum outcome outcome = run_case(test);

        if (outcome == FAILED) {
            replay_this_case();
        }
        has_passed_a_case = has_passed_a_case || outcome == PASSED;
    } while (advance_choices());
    this_case.is_unreported = false;
    if (!has_passed_a_case) {
        /* rule_tests.awk matches this line. */
        fail_msg("%s", "only_if() has skipped every case of this sweep");
    }
}

int teardown_sweep(void **state)
{
    (void)state;
    redirect_stdout(real_stdout);
    if (this_case.is_replayed) {
        coverage_print_reached();
    }
    print_this_case(); /* in case the core has crashed */
    return 0;
}
