/* SPDX-License-Identifier: MIT
 *
 * caption.h - collects the text that a walk shows at its next stop.
 *
 * A caption is one line, in which a tab begins each paragraph. It has no other
 * control characters, whatever the scenario contains. */
#ifndef RAFTSIM_WALK_CAPTION_H
#define RAFTSIM_WALK_CAPTION_H

#include "cmd/narrate/narration.h"

enum caption_part {
    CAPTION_NOTE,    /* a paragraph of its own, such as a heading */
    CAPTION_COMMENT, /* the text of a `say` */
    CAPTION_PAST,    /* what has happened before the stop */
    CAPTION_PRESENT, /* what the server is in the middle of */
    CAPTION_FUTURE   /* what it will do next */
};

struct caption { /* A zeroed struct is an empty caption. */
    FILE *out;
    enum caption_part last_part;
    struct arena texts;     /* owns the results of caption_take() */
    struct arena sentences; /* working memory */
};

/* Appends text. Except for notes, it continues a paragraph of the same kind. */
void caption_add(struct caption *caption, enum caption_part part,
                 const char *text);

/* Appends the sentences that are at least as important as `least`. */
void caption_add_sentences(struct caption *caption, enum caption_part part,
                           const struct narration *narration,
                           enum sentence_importance least);

/* Returns the text so far, and empties the caption. The text is valid until
 * caption_free(). */
const char *caption_take(struct caption *caption);

/* Frees the memory of a caption that is empty. */
void caption_free(struct caption *caption);

#endif
