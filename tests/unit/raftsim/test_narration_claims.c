/* SPDX-License-Identifier: MIT
 *
 * test_narration_claims.c - tries to refute the narrator when it says that a
 * candidate cannot win, that a leader cannot commit, or that a vote is split.
 *
 * After each such claim in a random scenario, the test plays the scenario again
 * up to that event, and then delivers every message that can arrive. It heals
 * no link, restarts no server and advances no clock. */
#include "tests/t.h"

#include <stdlib.h>
#include <string.h>

#include "cmd/raftsim/cluster/sim_random.h"
#include "cmd/raftsim/recording/narrate_event.h"
#include "tests/unit/common/temp_file.h"
#include "tests/unit/raftsim/diagram_helpers.h"

enum { SEEDS = 1500, LINES = 30 };

enum claim_kind { CANNOT_WIN, CANNOT_COMMIT, IS_SPLIT, CLAIM_KINDS };

struct claim {
    enum claim_kind kind;
    const struct server_state *server; /* NULL for a split vote */
    raft_term term;
    raft_index index; /* for CANNOT_COMMIT */
};

static size_t claim_count[CLAIM_KINDS];

/* Returns the text of a scenario, which the caller frees. */
static char *random_scenario(unsigned seed)
{
    /* Each ? becomes the number of a server. */
    static const char *const lines[] = {"timeout S?",
                                        "timeout S?",
                                        "elect S?",
                                        "put S? x=1",
                                        "put S? x=2",
                                        "deliver S?>*",
                                        "deliver S?>*",
                                        "deliver *>S?",
                                        "deliver S?>S?",
                                        "cut S?>S?",
                                        "cut S?>*",
                                        "cut *>S?",
                                        "heal",
                                        "crash S?",
                                        "restart S?",
                                        "change S? S?,S?",
                                        "change S? S?,S?,S?",
                                        "snapshot S?",
                                        "run ?"};
    struct sim_random random = {seed};
    const unsigned servers = 3 + seed % 3;
    char *text = NULL;
    FILE *out = text_stream_open(&text);

    /* with= disables no rule, but makes the player skip impossible lines. */
    fprintf(out, "servers %u\noptions %s with=CM_1 seed=%u\n", servers,
            seed % 4 == 0 ? "default" : "paper", seed);
    if (seed % 2 == 0 || seed % 5 < 2) {
        fputs("elect S1\nput S1 x=0\nrun\nchange S1 S?,S?,S?\n", out);
    }
    for (int i = 0; i < LINES; i++) {
        fprintf(out, "%s\n", lines[sim_random_below(&random, T_COUNT(lines))]);
    }
    assert_int_equal(fclose(out), 0);
    for (char *at = text; (at = strchr(at, '?')) != NULL;) {
        *at = (char)('1' + sim_random_below(&random, servers));
    }
    return text;
}

/* Returns the number that follows `words` in a sentence, or 0. */
static uint64_t number_after(const char *sentence, const char *words)
{
    const char *at = strstr(sentence, words);

    return at == NULL ? 0 : strtoull(at + strlen(words), NULL, 10);
}

/* Fills in *claim, and returns true, if the sentence makes one. */
static bool parse_claim(const char *sentence, const struct cluster_state *now,
                        struct claim *claim)
{
    *claim = (struct claim){
        .kind = IS_SPLIT,
        .term = number_after(sentence, "The vote is split in term "),
        .index = number_after(sentence, " cannot commit entry ")};
    if (claim->index > 0 || strstr(sentence, " cannot win") != NULL) {
        claim->kind = claim->index > 0 ? CANNOT_COMMIT : CANNOT_WIN;
        claim->server = &now->servers[number_after(sentence, "S") - 1];
        claim->term = claim->server->current_term;
    }
    return claim->term > 0;
}

/* Returns true if a server's step contradicts the claim. */
static bool refutes(const struct sim_event *step, const struct claim *claim)
{
    const struct server_state *server = step->state;

    if (step->what != SIM_STEPPED || server == NULL ||
        server->current_term != claim->term ||
        (claim->server != NULL && server->id != claim->server->id)) {
        return false;
    }
    return claim->kind == CANNOT_COMMIT ? server->commit_index >= claim->index
                                        : server->role == SERVER_ROLE_LEADER;
}

/* `text` ends with the event after which the claim was made, and a `run`. */
static void check_claim(const char *text, const char *sentence,
                        const struct claim *claim)
{
    struct scenario *scenario = parse_scenario_or_fail(text);
    struct recording *recording = recording_create(scenario);
    const struct recording_event *run =
        &recording->events[recording->event_count - 1];

    assert_int_equal(recording->result, PLAYER_OK);
    assert_false(run->has_ignored_failure);
    for (size_t i = run->first; i < run->first + run->count; i++) {
        if (refutes(&recording->sim_events[i], claim)) {
            fputs(text, stderr);
            fail_msg("the last line refutes: %s", sentence);
        }
    }
    claim_count[claim->kind]++;
    recording_free(recording);
    scenario_free(scenario);
}

static void check_event(struct recording *recording,
                        const struct recording_event *event)
{
    struct sentence *sentences;
    const size_t count = narrate_event(recording, event, &sentences);
    const char *source = recording->scenario->source;
    const char *end = source;
    struct claim claim;

    for (int line = 0; line < event->event->line; line++) {
        end = strchr(end, '\n') + 1;
    }
    for (size_t i = 0; i < count; i++) {
        if (parse_claim(sentences[i].text, &event->after, &claim)) {
            check_claim(recording_printf(recording, "%.*srun\n",
                                         (int)(end - source), source),
                        sentences[i].text, &claim);
        }
    }
}

TEST(no_delivery_refutes_what_the_narrator_says_of_a_missing_majority)
{
    for (unsigned seed = 1; seed <= SEEDS; seed++) {
        char *text = random_scenario(seed);
        struct scenario *scenario = parse_scenario_or_fail(text);
        struct recording *recording = recording_create(scenario);

        assert_int_equal(recording->result, PLAYER_OK);
        for (size_t i = 0; i < recording->event_count; i++) {
            check_event(recording, &recording->events[i]);
        }
        recording_free(recording);
        scenario_free(scenario);
        free(text);
    }
    for (size_t kind = 0; kind < CLAIM_KINDS; kind++) {
        assert_true(claim_count[kind] > 0);
    }
}
