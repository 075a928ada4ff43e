/* SPDX-License-Identifier: MIT
 *
 * merge_lines.c - shortens output by merging consecutive lines about similar
 * Raft messages. The lines may differ in the sender or in the receiver, but not
 * in both. */
#include "cmd/narrate/merge_lines.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

/* One or more similar output lines, split into parts. The line "arrives S1>S2
 * append" has lead "arrives ", sender S1, receiver S2 and rest " append". */
struct group {
    const char *lead;
    size_t lead_bytes;
    server_set from; /* the senders; 0 if the line is not about a message */
    server_set to;   /* the receivers */
    const char *rest;
};

/* Parses a server name such as "S3" into a set of one server. Returns the text
 * after the name, or NULL if `text` does not start with a valid name. */
static const char *parse_server(const char *text, server_set *server)
{
    char *end;
    unsigned long id;

    if (text[0] != 'S' || !isdigit((unsigned char)text[1])) {
        return NULL;
    }
    id = strtoul(text + 1, &end, 10);
    if (id < 1 || id > SERVER_SET_CAPACITY) {
        return NULL;
    }
    *server = 1u << (id - 1);
    return end;
}

static struct group parse_line(const char *line)
{
    struct group group = {.lead = line, .rest = line};
    const char *arrow = strchr(line, '>');
    const char *from = arrow;

    while (from != NULL && from > line && from[-1] != ' ') {
        from--;
    }
    if (from != NULL && parse_server(from, &group.from) == arrow) {
        group.rest = parse_server(arrow + 1, &group.to);
        group.lead_bytes = (size_t)(from - line);
    }
    if (group.to == 0 || group.rest == NULL) {
        return (struct group){.lead = line, .rest = line};
    }
    return group;
}

/* Tries to merge `line` into `group`, and returns true on success. The two must
 * differ only in the sender or only in the receiver, like "S1>S2 append" and
 * "S1>S3 append". */
static bool merge_into_group(struct group *group, const struct group *line)
{
    if (group->from == 0 || line->from == 0 ||
        group->lead_bytes != line->lead_bytes ||
        memcmp(group->lead, line->lead, line->lead_bytes) != 0 ||
        strcmp(group->rest, line->rest) != 0) {
        return false;
    }
    /* A merged line lists servers in ascending order. Merge only messages that
     * came in that order, or the output would misstate their order. */
    if (group->from == line->from && line->to > group->to) {
        group->to |= line->to;
        return true;
    }
    if (group->to == line->to && line->from > group->from) {
        group->from |= line->from;
        return true;
    }
    return false;
}

size_t merge_lines_print(FILE *out, const char *const *lines, size_t count)
{
    struct group group = parse_line(lines[0]);
    char from[SERVER_SET_TEXT_BYTES];
    char to[SERVER_SET_TEXT_BYTES];
    size_t joined = 1;

    for (; joined < count; joined++) {
        const struct group line = parse_line(lines[joined]);

        if (!merge_into_group(&group, &line)) {
            break;
        }
    }
    if (joined == 1) {
        fputs(lines[0], out);
    } else {
        fprintf(out, "%.*s%s>%s%s", (int)group.lead_bytes, group.lead,
                server_set_text(group.from, from),
                server_set_text(group.to, to), group.rest);
    }
    return joined;
}

char *server_set_text(server_set servers, char *text)
{
    const char *comma = "";

    text[0] = '\0';
    for (unsigned i = 0; i < SERVER_SET_CAPACITY; i++) {
        unsigned end = i;
        const size_t length = strlen(text);

        if (!server_set_has(servers, i)) {
            continue;
        }
        while (server_set_has(servers, end + 1)) {
            end++;
        }
        /* Three or more consecutive servers are printed as a range. */
        if (end > i + 1) {
            snprintf(text + length, SERVER_SET_TEXT_BYTES - length,
                     "%sS%u..S%u", comma, i + 1, end + 1);
            i = end;
        } else {
            snprintf(text + length, SERVER_SET_TEXT_BYTES - length, "%sS%u",
                     comma, i + 1);
        }
        comma = ",";
    }
    return text;
}
