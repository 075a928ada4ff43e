/* SPDX-License-Identifier: MIT
 *
 * response_headers.c - parses the status line and headers of an HTTP response.
 */
#include "http/client/response_headers.h"

#include <ctype.h>
#include <stdint.h>
#include <string.h>
#include <strings.h>

enum { MAX_BYTES = 16384 };

bool response_headers_parse_number(const char *text, size_t bytes, size_t base,
                                   uint64_t *number)
{
    static const char digits[] = "0123456789abcdef";

    *number = 0;
    for (size_t i = 0; i < bytes; i++) {
        const char *digit =
            memchr(digits, tolower((unsigned char)text[i]), base);

        if (digit == NULL || *number > UINT64_MAX / 16 - 1) {
            return false;
        }
        *number = *number * base + (size_t)(digit - digits);
    }
    return bytes > 0;
}

/* One "name: value" header line, with the whitespace around the value
 * trimmed. */
struct field {
    const char *name, *value;
    size_t name_bytes, value_bytes;
};

static bool is_named(const struct field *field, const char *name)
{
    return field->name_bytes == strlen(name) &&
           strncasecmp(field->name, name, field->name_bytes) == 0;
}

static bool has_value(const struct field *field, const char *word)
{
    return field->value_bytes == strlen(word) &&
           strncasecmp(field->value, word, field->value_bytes) == 0;
}

static bool is_blank(char c)
{
    return c == ' ' || c == '\t';
}

/* Splits a header line into name and value. Returns false if there is no colon,
 * or if the name contains a line feed. */
static bool split_field(const char *line, size_t bytes, struct field *field)
{
    const char *colon = memchr(line, ':', bytes);
    const char *end = line + bytes;

    if (colon == NULL || memchr(line, '\n', (size_t)(colon - line)) != NULL) {
        return false;
    }
    field->name = line;
    field->name_bytes = (size_t)(colon - line);
    field->value = colon + 1;
    while (field->value < end && is_blank(*field->value)) {
        field->value++;
    }
    while (end > field->value && is_blank(end[-1])) {
        end--;
    }
    field->value_bytes = (size_t)(end - field->value);
    return true;
}

static void copy_value(const struct field *field, char *to, size_t capacity)
{
    for (size_t i = 0; i < field->value_bytes; i++) {
        const char c = field->value[i];

        if ((c < ' ' && c != '\t') || c > '~') {
            return;
        }
    }
    if (field->value_bytes < capacity) {
        memcpy(to, field->value, field->value_bytes);
        to[field->value_bytes] = 0;
    }
}

/* Records one header in *headers. Returns false for a repeated or malformed
 * Content-Length, or a Transfer-Encoding other than chunked. */
static bool parse_field(const struct field *field,
                        struct response_headers *headers)
{
    if (is_named(field, "Content-Length")) {
        const bool is_first = !headers->has_length;

        headers->has_length = true;
        return is_first &&
               response_headers_parse_number(field->value, field->value_bytes,
                                             10, &headers->length);
    }
    if (is_named(field, "Transfer-Encoding")) {
        headers->is_chunked = has_value(field, "chunked");
        return headers->is_chunked;
    }
    if (is_named(field, "Connection")) {
        headers->keep_alive =
            has_value(field, "keep-alive") ||
            (headers->keep_alive && !has_value(field, "close"));
    } else if (is_named(field, "Content-Type")) {
        copy_value(field, headers->type, sizeof(headers->type));
    } else if (is_named(field, "Location")) {
        copy_value(field, headers->location, sizeof(headers->location));
    } else if (is_named(field, "Raft-Error")) {
        copy_value(field, headers->error_code, sizeof(headers->error_code));
    } else if (is_named(field, "Raft-Outcome")) {
        copy_value(field, headers->outcome, sizeof(headers->outcome));
    } else if (is_named(field, "Raft-Index")) {
        headers->has_index = true;
        (void)response_headers_parse_number(field->value, field->value_bytes,
                                            10, &headers->index);
    } else if (is_named(field, "X-Consul-Index")) {
        (void)response_headers_parse_number(field->value, field->value_bytes,
                                            10, &headers->consul_index);
    } else if (is_named(field, "X-Consul-LastContact")) {
        headers->reports_staleness = true;
    }
    return true;
}

/* Parses a status line such as "HTTP/1.1 200 OK". Returns false if it is
 * invalid. */
static bool parse_status_line(const char *line, size_t bytes,
                              struct response_headers *headers)
{
    uint64_t status = 0;

    if (bytes < 12 || memcmp(line, "HTTP/1.", 7) != 0 || line[8] != ' ' ||
        !response_headers_parse_number(line + 9, 3, 10, &status)) {
        return false;
    }
    headers->status = (int)status;
    headers->keep_alive = line[7] == '1';
    /* Reject a 1xx status. A server sends one only on request (as with the
     * Expect header), and we never ask for one. */
    return status >= 200 && status <= 599;
}

/* Returns the first occurrence of `wanted` in the text, or NULL. */
static const char *find(const char *text, size_t bytes, const char *wanted)
{
    const size_t wanted_bytes = strlen(wanted);
    const char *end = text + bytes;

    while ((text = memchr(text, wanted[0], (size_t)(end - text))) != NULL &&
           (size_t)(end - text) >= wanted_bytes) {
        if (memcmp(text, wanted, wanted_bytes) == 0) {
            return text;
        }
        text++;
    }
    return NULL;
}

enum headers_state response_headers_parse(const char *text, size_t bytes,
                                          struct response_headers *headers)
{
    const char *end = find(text, bytes, "\r\n\r\n");
    const char *line = text;
    struct field field;

    *headers = (struct response_headers){0};
    if (end == NULL) {
        return bytes > MAX_BYTES ? HEADERS_INVALID : HEADERS_INCOMPLETE;
    }
    headers->bytes = (size_t)(end - text) + 4;
    while (line < end + 2) {
        const char *stop = find(line, (size_t)(end + 2 - line), "\r\n");
        const size_t line_bytes = (size_t)(stop - line);

        if (line == text ? !parse_status_line(line, line_bytes, headers)
                         : !split_field(line, line_bytes, &field) ||
                               !parse_field(&field, headers)) {
            return HEADERS_INVALID;
        }
        line = stop + 2;
    }
    return headers->has_length && headers->is_chunked ? HEADERS_INVALID
                                                      : HEADERS_COMPLETE;
}
