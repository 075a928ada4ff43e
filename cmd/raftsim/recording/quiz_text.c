/* SPDX-License-Identifier: MIT
 *
 * quiz_text.c - puts quiz questions and their answers into English, by filling
 * in sentence templates.
 *
 * In a template, "@" stands for the server that the question is about, and "*"
 * stands for the answer. Some questions also name a follower or a key, for
 * which "#" stands. */
#include <ctype.h>
#include <string.h>

#include "cmd/raftsim/recording/recording.h"

/* Sentence templates for quiz questions and their solutions. Each row is for
 * one part of a server's state, such as its role or term (see expect.h). */
static const struct {
    const char *field;
    const char *prompt_text;
    const char *solution_text;
} fields[] = {
    {"role", "What role will @ have?", "@ is *."},
    {"vote", "Which server will @ have voted for?", "@ has voted for *."},
    {"leader", "Which server will @ consider the leader?",
     "@ considers * the leader."},
    {"members", "Which servers will be in @'s configuration?",
     "@'s configuration consists of *."},
    {"term", "Which term will @ be in?", "@ is in term *."},
    {"commit", "What will @'s commit_index be?", "@'s commit_index is *."},
    {"applied", "Which will be the last entry that @ has applied?",
     "@ has applied its log up to entry *."},
    {"durable", "Which will be the last entry on @'s disk?",
     "The last entry on @'s disk is entry *."},
    {"snapshot", "Which will be the last entry that @'s snapshot covers?",
     "@'s snapshot covers the log up to entry *."},
    {"first", "Which will be the first entry in @'s log?",
     "The first entry in @'s log is entry *."},
    {"last", "Which will be the last entry in @'s log?",
     "The last entry in @'s log is entry *."},
    {"last_term", "Which term will the last entry in @'s log have?",
     "The last entry in @'s log has term *."},
    {"log", "Which terms will the entries in @'s log have?",
     "The entries in @'s log have the terms *."},
    {"match", "What will @'s match_index for # be?",
     "@'s match_index for # is *: the two logs are known to match up to that "
     "index."},
    {"next", "What will @'s next_index for # be?",
     "@'s next_index for # is *."},
    {"key", "What value will # have on @?", "On @, # is *."},
    {"read", "How will @ respond to the client's read?",
     "@ responds with the value *."},
    {"in_flight", "How many messages from @ will be in flight?",
     "Messages in flight from @: *."},
};

/* Special wording for answers such as "none" or "0", which would read badly in
 * the normal templates. */
static const struct {
    const char *field;
    const char *answer;
    const char *says;
    /* The sentence that reveals the quiz solution if `answer` is correct, such
     * as "@ has no snapshot." ("@" is the server). NULL selects the usual
     * sentence from fields[]. */
    const char *solution_text;
} answers[] = {
    {"role", "leader", "a leader", NULL},
    {"role", "follower", "a follower", NULL},
    {"role", "candidate", "a candidate", NULL},
    {"vote", "none", "nobody", "@ has not voted in its current term."},
    {"leader", "none", "nobody", "@ knows of no leader."},
    {"members", "none", "nobody", "@ has no configuration yet."},
    {"commit", "0", "none yet",
     "@'s commit_index is 0: it knows of no committed entry yet."},
    {"applied", "0", "none yet", "@ has applied nothing yet."},
    {"durable", "0", "none yet", "@ has no entry on disk yet."},
    {"snapshot", "0", "no snapshot", "@ has no snapshot."},
    {"last", "0", "empty log", "@'s log is empty."},
    {"last_term", "0", "empty log", "@'s log is empty."},
    {"log", "none", "empty log", "@'s log is empty."},
    {"match", "0", "none yet",
     "@'s match_index for # is 0: no entry is known to match yet."},
    {"in_flight", "0", "none", NULL},
    {"key", "none", "not set", NULL},
    {"read", "none", "not set", "@ responds that the key is not set."},
    {"read", "pending", "not yet", "@ has not responded to the client yet."},
    {"read", "refused", "a rejection", "@ rejects the read."},
};

static bool is_field(const char *what, const char *field)
{
    const char *dot = strchr(what, '.') + 1;

    return strcspn(dot, "[") == strlen(field) &&
           strncmp(dot, field, strlen(field)) == 0;
}

/* Returns the sentence template `text` with its placeholders filled in. `what`
 * is the subject of the quiz question, such as "S1.match[S2]". If the scenario
 * disables a rule, the sentence begins by saying so. */
static const char *fill_template(struct recording *recording, const char *text,
                                 const char *what, const char *answer)
{
    const char *disabled_rule = recording_disabled_rule(recording);
    FILE *out = arena_text_open(&recording->arena);

    if (disabled_rule != NULL) {
        fprintf(out, "Without %s, ", disabled_rule);
        if (isupper((unsigned char)*text)) {
            fputc(tolower((unsigned char)*text++), out);
        }
    }
    for (; *text != '\0'; text++) {
        if (*text == '@') {
            /* Insert the server's name: "S1" in "S1.match[S2]". */
            fprintf(out, "%.*s", (int)strcspn(what, "."), what);
        } else if (*text == '#') {
            /* A '#' in the sentence template stands for the text in brackets in
             * `what`. That is a follower in "S1.match[S2]", or a key of the
             * key-value store in "S1.key[x]". */
            const char *argument = strchr(what, '[') + 1;

            fprintf(out, "%.*s", (int)strlen(argument) - 1, argument);
        } else if (*text == '*') {
            fputs(answer, out);
        } else {
            fputc(*text, out);
        }
    }
    return arena_text_close(&recording->arena, out);
}

void quiz_format_question(struct recording *recording,
                          struct question *question)
{
    const char *const right = question->answers[question->right - 1];
    const char *solution_text = NULL;
    size_t field = 0;

    while (!is_field(question->what, fields[field].field)) {
        /* This search always finds a match, because fields[] lists every server
         * field that a quiz can ask about. */
        field++;
    }
    solution_text = fields[field].solution_text;
    for (size_t i = 0; i < question->answer_count; i++) {
        question->says[i] = question->answers[i];
        for (size_t k = 0; k < sizeof(answers) / sizeof(answers[0]); k++) {
            if (strcmp(fields[field].field, answers[k].field) == 0 &&
                strcmp(question->answers[i], answers[k].answer) == 0) {
                question->says[i] = answers[k].says;
                if (question->answers[i] == right &&
                    answers[k].solution_text != NULL) {
                    solution_text = answers[k].solution_text;
                }
            }
        }
    }
    question->prompt_text = fill_template(recording, fields[field].prompt_text,
                                          question->what, NULL);
    question->solution_text =
        fill_template(recording, solution_text, question->what,
                      question->says[question->right - 1]);
}
