/* SPDX-License-Identifier: MIT
 *
 * escape.h - escapes arbitrary bytes for JSON, XML, Mermaid and terminals.
 *
 * Whatever bytes a string contains, the output is valid UTF-8 and valid in the
 * target format. Invalid UTF-8, and control characters that XML forbids, become
 * U+FFFD. A tab in XML, and any control character in Mermaid, becomes a space.
 * The functions keep no state, so any thread may call them.
 */
#ifndef NARRATE_ESCAPE_H
#define NARRATE_ESCAPE_H

#include <stdio.h>

/* Prints `text` as a JSON string, including the quotes. */
void escape_json(FILE *out, const char *text);
/* Prints a comma and then the JSON field "name":"text". If `text` is NULL, the
 * value is null. The name is not escaped. */
void escape_json_field(FILE *out, const char *name, const char *text);
/* Returns the separator to print before element i of a JSON array: "" for the
 * first element, and "," for the others. */
const char *json_separator(size_t i);
/* These functions print `text`, or its first `byte_count` bytes, escaped for
 * use as XML element content or as a double-quoted attribute value. */
void escape_xml(FILE *out, const char *text);
void escape_xml_bytes(FILE *out, const char *text, size_t byte_count);
/* Prints `text` escaped for use as a Mermaid label or note. */
void escape_mermaid(FILE *out, const char *text);
/* Copies as much of `text` as fits into `to`, and returns `to`. Each byte of a
 * control character or of invalid UTF-8 is written as \xNN instead. */
enum { ESCAPE_TERMINAL_BYTES = 2048 };
const char *escape_terminal(const char *text, char to[ESCAPE_TERMINAL_BYTES]);

/* Returns the number of characters in the first `byte_count` bytes of `text`.
 * Each byte that is not valid UTF-8 counts as one character. */
size_t text_character_count(const char *text, size_t byte_count);

#endif
