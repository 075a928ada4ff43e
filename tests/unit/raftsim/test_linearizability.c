/* SPDX-License-Identifier: MIT
 *
 * test_linearizability.c - tests the linearizability checker on handwritten
 * histories.
 *
 * A history lists its events in order. "w1" starts a write of 1, "w1."
 * completes it, and "w1!" rejects it. "ra" starts a read by client a, "ra1"
 * returns 1, and "ra0" returns no value. All operations use one key unless
 * stated otherwise.
 */
#include "tests/t.h"

#include <stdio.h>
#include <string.h>

#include "cmd/raftsim/random/linearizability.h"

enum { MAX_CLIENTS = 26, MAX_VALUES = 10 };

static void tell_word(struct history *history, const char *word,
                      size_t reads[MAX_CLIENTS], size_t writes[MAX_VALUES])
{
    const size_t who = (size_t)(word[1] - (word[0] == 'w' ? '0' : 'a'));

    if (word[0] == 'w' && word[2] == '\0') {
        writes[who] = history_invoke_write(history, 7, who);
    } else if (word[0] == 'w' && word[2] == '.') {
        history_write_succeeded(history, writes[who]);
    } else if (word[0] == 'w') {
        history_write_rejected(history, writes[who]);
    } else if (word[2] == '\0') {
        reads[who] = history_invoke_read(history, 7);
    } else {
        history_read_returned(history, reads[who], (uint64_t)(word[2] - '0'));
    }
}

static bool is_possible(const char *story, char *violation,
                        size_t violation_bytes)
{
    struct history *history = history_create();
    size_t reads[MAX_CLIENTS] = {0};
    size_t writes[MAX_VALUES] = {0};
    char copy[200];

    snprintf(copy, sizeof(copy), "%s", story);
    for (char *word = strtok(copy, " "); word != NULL;
         word = strtok(NULL, " ")) {
        tell_word(history, word, reads, writes);
    }
    const bool possible =
        history_is_linearizable(history, violation, violation_bytes);

    history_destroy(history);
    return possible;
}

static void possible(const char *story)
{
    char violation[300] = "";

    if (!is_possible(story, violation, sizeof(violation))) {
        fail_msg("'%s': %s", story, violation);
    }
}

static void impossible(const char *story, const char *why)
{
    char violation[300] = "";

    if (is_possible(story, violation, sizeof(violation))) {
        fail_msg("'%s' should not be possible", story);
    }
    if (strstr(violation, why) == NULL) {
        fail_msg("'%s': %s", story, violation);
    }
}

/* ---- One after the other ------------------------------------------------- */

TEST(a_read_sees_the_latest_write)
{
    possible("");
    possible("ra ra0");
    possible("w1 w1. ra ra1");
    possible("w1 w1. w2 w2. ra ra2");
    impossible("w1 w1. ra ra0", "no single order");
    impossible("w1 w1. w2 w2. ra ra1", "no single order");
    impossible("w1 w1. w2 w2. ra ra2 rb rb1", "no single order");
}

TEST(what_overlaps_may_happen_in_any_order)
{
    possible("w1 ra ra0 w1.");
    possible("w1 ra ra1 w1.");
    possible("w1 w2 w1. w2. ra ra1");
    possible("w1 w2 w1. w2. ra ra2");
    possible("w1 w1. w2 ra rb ra2 rb1 w2.");
    impossible("w1 w1. w2 ra ra2 rb rb1 w2.", "no single order");
    impossible("w1 w2 w1. w2. ra ra1 rb rb2", "no single order");
    impossible("w1 ra ra1 rb rb0 w1.", "no single order");
}

/* ---- Outcomes ------------------------------------------------------------ */

TEST(an_unknown_write_may_happen_late_or_never)
{
    possible("w1 ra ra0 rb rb0");
    possible("w1 ra ra0 rb rb1");
    possible("w1 w2 w2. ra ra2 rb rb1 rc rc1");
    impossible("w1 ra ra1 rb rb0", "no single order");
    impossible("w1 w2 w2. ra ra1 rb rb2 rc rc1", "no single order");
    impossible("w1 ra ra1 w2 w2. rb rb1", "no single order");
}

TEST(a_refused_write_never_happens)
{
    possible("w1 w1! ra ra0");
    possible("w1 w1. w2 w2! ra ra1");
    impossible("w1 w1! ra ra1", "rejected write");
    impossible("w1 ra ra1 w1!", "rejected write");
}

TEST(values_come_from_somewhere_and_not_from_the_future)
{
    impossible("ra ra5", "never written");
    impossible("ra ra1 w1 w1.", "before its write began");
    impossible("ra ra1 w1", "before its write began");
}

TEST(a_read_without_an_answer_says_nothing)
{
    possible("w1 w1. ra w2 w2.");
    possible("ra");
}

TEST(keys_are_judged_apart)
{
    struct history *history = history_create();
    char violation[300];

    history_write_succeeded(history, history_invoke_write(history, 1, 1));
    history_write_succeeded(history, history_invoke_write(history, 2, 2));
    history_read_returned(history, history_invoke_read(history, 1), 1);
    history_read_returned(history, history_invoke_read(history, 2), 2);
    t_u64_eq(history_completed_count(history), 4);
    assert_true(history_is_linearizable(history, violation, sizeof(violation)));
    history_destroy(history);

    history = history_create();
    history_write_succeeded(history, history_invoke_write(history, 1, 1));
    history_write_succeeded(history, history_invoke_write(history, 2, 2));
    history_read_returned(history, history_invoke_read(history, 2), 1);
    assert_false(
        history_is_linearizable(history, violation, sizeof(violation)));
    assert_string_equal(violation, "Linearizable: a read returned a value that "
                                   "was never written (key 2, value 1)");
    history_destroy(history);
}
