/* SPDX-License-Identifier: MIT
 *
 * caption.c - joins a caption's sentences into labelled paragraphs. */
#include "cmd/raftsim/walk/caption.h"

#include <string.h>

#include "cmd/narrate/escape.h"

static void print_text(FILE *out, const char *text)
{
    char plain[ESCAPE_TERMINAL_BYTES], escaped[ESCAPE_TERMINAL_BYTES];

    snprintf(plain, sizeof(plain), "%s", text);
    for (char *tab = strchr(plain, '\t'); tab != NULL;
         tab = strchr(tab, '\t')) {
        *tab = ' ';
    }
    fputs(escape_terminal(plain, escaped), out);
}

void caption_add(struct caption *caption, enum caption_part part,
                 const char *text)
{
    static const char *const labels[] = {
        [CAPTION_NOTE] = "",
        [CAPTION_COMMENT] = "",
        [CAPTION_PAST] = "Just happened: ",
        [CAPTION_PRESENT] = "Now: ",
        [CAPTION_FUTURE] = "About to happen: ",
    };

    if (caption->out == NULL) {
        caption->out = arena_text_open(&caption->texts);
    }
    if (part == caption->last_part && part != CAPTION_NOTE) {
        fputc(' ', caption->out);
    } else {
        fprintf(caption->out, "\t%s", labels[part]);
    }
    print_text(caption->out, text);
    caption->last_part = part;
}

void caption_add_sentences(struct caption *caption, enum caption_part part,
                           const struct narration *narration,
                           enum sentence_importance least)
{
    for (size_t i = 0; i < narration->count; i++) {
        const struct draft *draft = &narration->draft[i];

        if (draft->importance >= least) {
            caption_add(caption, part,
                        narration_text(&caption->sentences, draft));
        }
    }
    arena_rewind(&caption->sentences, 0);
}

const char *caption_take(struct caption *caption)
{
    FILE *out = caption->out;

    caption->out = NULL;
    caption->last_part = CAPTION_NOTE;
    return out == NULL ? "" : arena_text_close(&caption->texts, out);
}

void caption_free(struct caption *caption)
{
    arena_rewind(&caption->texts, 0);
}
