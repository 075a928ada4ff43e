/* SPDX-License-Identifier: MIT
 *
 * escape.c - escapes arbitrary bytes for JSON, XML, Mermaid and terminals.
 */
#include "cmd/narrate/escape.h"

#include <stdbool.h>
#include <string.h>

/* U+FFFD, the Unicode replacement character, in UTF-8. */
static const char replacement[] = "\xEF\xBF\xBD";

static bool is_in_range(unsigned char byte, unsigned char min,
                        unsigned char max)
{
    return byte >= min && byte <= max;
}

/* Returns true if `b` starts with the UTF-8 encoding of U+FFFE or U+FFFF, which
 * XML forbids. */
static bool is_noncharacter(const unsigned char *b)
{
    return b[0] == 0xEF && b[1] == 0xBF && b[2] >= 0xBE;
}

/* Returns the length in bytes (1 to 4) of the first character of `text`, or 0
 * if it is not valid UTF-8. As in table 3-7 of the Unicode Standard, surrogates
 * and overlong forms are invalid. The function never reads past the terminating
 * NUL, because NUL is not a valid continuation byte. */
static size_t character_bytes(const char *text)
{
    const unsigned char *b = (const unsigned char *)text;
    const unsigned char min = b[0] == 0xE0 ? 0xA0 : b[0] == 0xF0 ? 0x90 : 0x80;
    const unsigned char max = b[0] == 0xED ? 0x9F : b[0] == 0xF4 ? 0x8F : 0xBF;
    size_t count = 0;

    if (b[0] < 0x80) {
        return 1;
    }
    if (b[0] >= 0xC2 && b[0] <= 0xDF) {
        count = 2;
    } else if ((b[0] & 0xF0) == 0xE0) {
        count = 3;
    } else if (b[0] >= 0xF0 && b[0] <= 0xF4) {
        count = 4;
    }
    if (count == 0 || !is_in_range(b[1], min, max)) {
        return 0;
    }
    for (size_t i = 2; i < count; i++) {
        if (!is_in_range(b[i], 0x80, 0xBF)) {
            return 0;
        }
    }
    return is_noncharacter(b) ? 0 : count;
}

/* Prints the first character of `text`, or U+FFFD if that character is invalid.
 * Returns the number of input bytes consumed. */
static size_t print_character(FILE *out, const char *text)
{
    const size_t count = character_bytes(text);

    if (count == 0) {
        fputs(replacement, out);
        return 1;
    }
    fwrite(text, 1, count, out);
    return count;
}

size_t text_character_count(const char *text, size_t byte_count)
{
    size_t length = 0;

    for (size_t i = 0; i < byte_count; length++) {
        const size_t count = character_bytes(text + i);

        i += count == 0 ? 1 : count;
    }
    return length;
}

void escape_json(FILE *out, const char *text)
{
    fputc('"', out);
    while (*text != '\0') {
        const unsigned char byte = (unsigned char)*text;

        if (byte == '"' || byte == '\\') {
            fprintf(out, "\\%c", byte);
            text++;
        } else if (byte < 0x20 || byte == 0x7F) {
            fprintf(out, "\\u%04x", byte);
            text++;
        } else {
            text += print_character(out, text);
        }
    }
    fputc('"', out);
}

void escape_xml_bytes(FILE *out, const char *text, size_t byte_count)
{
    for (const char *end = text + byte_count; text < end;) {
        const unsigned char byte = (unsigned char)*text;

        switch (byte) {
        case '&':
            fputs("&amp;", out);
            break;
        case '<':
            fputs("&lt;", out);
            break;
        case '>':
            fputs("&gt;", out);
            break;
        case '"':
            fputs("&quot;", out);
            break;
        case '\t':
            fputc(' ', out);
            break;
        default:
            if (byte < 0x20 || byte == 0x7F) {
                fputs(replacement, out);
                break;
            }
            text += print_character(out, text);
            continue;
        }
        text++;
    }
}

void escape_xml(FILE *out, const char *text)
{
    escape_xml_bytes(out, text, strlen(text));
}

/* Escapes text for the diagram language Mermaid. Letters, digits and a few safe
 * punctuation marks are printed unchanged. Other ASCII characters may be
 * Mermaid syntax, so they are written as #NUMBER;. */
void escape_mermaid(FILE *out, const char *text)
{
    static const char plain[] = " .,=()/'+*_|!?-:[]";

    while (*text != '\0') {
        const unsigned char byte = (unsigned char)*text;

        if (byte >= 0x80) {
            text += print_character(out, text);
            continue;
        }
        if (byte < 0x20 || byte == 0x7F) {
            fputc(' ', out);
        } else if ((byte >= '0' && byte <= '9') ||
                   (byte >= 'A' && byte <= 'Z') ||
                   (byte >= 'a' && byte <= 'z') ||
                   strchr(plain, byte) != NULL) {
            fputc(byte, out);
        } else {
            fprintf(out, "#%u;", byte);
        }
        text++;
    }
}

const char *escape_terminal(const char *text, char to[ESCAPE_TERMINAL_BYTES])
{
    size_t used = 0;

    while (*text != '\0' && used + sizeof("\\xNN") <= ESCAPE_TERMINAL_BYTES) {
        const unsigned char *b = (const unsigned char *)text;
        const size_t count = character_bytes(text);
        const bool is_control =
            b[0] < 0x20 || b[0] == 0x7F || (b[0] == 0xC2 && b[1] < 0xA0);

        if (count == 0 || is_control) {
            used +=
                (size_t)snprintf(to + used, sizeof("\\xNN"), "\\x%02x", b[0]);
            text++;
        } else {
            memcpy(to + used, text, count);
            used += count;
            text += count;
        }
    }
    to[used] = '\0';
    return to;
}

void escape_json_field(FILE *out, const char *name, const char *text)
{
    fprintf(out, ",\"%s\":", name);
    if (text == NULL) {
        fputs("null", out);
    } else {
        escape_json(out, text);
    }
}

const char *json_separator(size_t i)
{
    return i == 0 ? "" : ",";
}
