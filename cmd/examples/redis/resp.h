/* SPDX-License-Identifier: MIT
 *
 * resp.h - parses commands in the Redis protocol (RESP).
 *
 * A command starts with '*' and its number of words. Each word is preceded by
 * '$' and its length. For example, "GET color" is sent as
 * "*2\r\n$3\r\nGET\r\n$5\r\ncolor\r\n". */
#ifndef EXAMPLE_RESP_H
#define EXAMPLE_RESP_H

#include <stdbool.h>
#include <stddef.h>

enum { MAX_WORDS = 8, MAX_WORD_BYTES = 4096 };

/* A string that may contain any bytes, and has no terminating NUL. */
struct word {
    const char *bytes;
    size_t size;
};

struct command {
    struct word words[MAX_WORDS]; /* the name, then the arguments */
    size_t word_count;
    size_t size; /* the length of the encoded command */
};

enum parse_result {
    PARSE_OK,
    PARSE_INCOMPLETE, /* call again when more input has arrived */
    /* The input is not in the Redis protocol, or has too many or too long
     * words. */
    PARSE_INVALID
};

/* Parses the first command in `input`. The words point into `input`. */
enum parse_result parse_command(const char *input, size_t size,
                                struct command *command);

/* Returns true if the command has this name, in upper or lower case, and this
 * number of arguments. */
bool command_is(const struct command *command, const char *name,
                size_t argument_count);

#endif
