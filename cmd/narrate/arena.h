/* SPDX-License-Identifier: MIT
 *
 * arena.h - an arena allocator: memory blocks and strings that are freed
 * together.
 *
 * The arena owns everything that it returns. No function returns NULL: the
 * process exits if memory runs out. An arena is not thread-safe.
 */
#ifndef NARRATE_ARENA_H
#define NARRATE_ARENA_H

#include <stdio.h>

struct arena { /* A zeroed struct is an empty arena. */
    void **blocks;
    size_t count, capacity;
    size_t bytes; /* total bytes handed out by arena_calloc() */
    /* The buffer of the stream that arena_text_open() returned. */
    char *text;
    size_t text_bytes;
};

/* Allocates a zeroed array of `count` items, as calloc() does. */
void *arena_calloc(struct arena *arena, size_t count, size_t item_bytes);
/* arena_text_open() returns a stream that builds a string. arena_text_close()
 * closes the stream and returns the string. An arena can have only one such
 * stream open at a time. */
FILE *arena_text_open(struct arena *arena);
const char *arena_text_close(struct arena *arena, FILE *out);
/* Frees everything that was allocated since arena->count had the value `count`.
 * Pass 0 to free all of the arena's memory. */
void arena_rewind(struct arena *arena, size_t count);

enum { SIM_EXIT_OUT_OF_MEMORY = 71 }; /* EX_OSERR in sysexits.h */

/* Prints "out of memory" to stderr, and exits with SIM_EXIT_OUT_OF_MEMORY. */
_Noreturn void sim_out_of_memory(void);

#endif
