/* SPDX-License-Identifier: MIT
 *
 * narration.c - collects the sentences that describe an event, merges identical
 * sentences about different servers, and fills in the server names.
 */
#include "cmd/narrate/narration.h"

#include <stdarg.h>
#include <string.h>

typedef unsigned long long ull;

void narration_add(struct narration *narration,
                   enum sentence_importance importance, size_t server_index,
                   const char *format, ...)
{
    struct draft new = {.importance = importance,
                        .servers = 1u << server_index};
    va_list values;

    va_start(values, format);
    vsnprintf(new.text, sizeof(new.text), format, values);
    va_end(values);
    for (size_t i = 0; i < narration->count; i++) {
        if (strcmp(narration->draft[i].text, new.text) == 0) {
            narration->draft[i].servers |= new.servers;
            return;
        }
    }
    /* If the list of sentences is full, drop the oldest. That can happen when
     * one simulator command advances the clock by many ticks. */
    if (narration->count == NARRATION_MAX_SENTENCES) {
        narration->count--;
        memmove(narration->draft, narration->draft + 1,
                narration->count * sizeof(narration->draft[0]));
    }
    narration->draft[narration->count++] = new;
}

const char *narrate_entry_range(raft_index first, raft_index last, char *text)
{
    snprintf(text, NARRATE_ENTRY_RANGE_BYTES,
             first == last       ? "entry %llu"
             : first + 1 == last ? "entries %llu and %llu"
                                 : "entries %llu to %llu",
             (ull)first, (ull)last);
    return text;
}

size_t server_set_count(server_set servers)
{
    size_t count = 0;

    for (; servers != 0; servers &= servers - 1) {
        count++;
    }
    return count;
}

void narrate_server_set(FILE *out, server_set servers)
{
    size_t left = server_set_count(servers);

    for (size_t i = 0; i < SERVER_SET_CAPACITY; i++) {
        if (server_set_has(servers, i)) {
            left--;
            fprintf(out, "S%zu%s", i + 1,
                    left == 0   ? ""
                    : left == 1 ? " and "
                                : ", ");
        }
    }
}

const char *narration_text(struct arena *arena, const struct draft *draft)
{
    FILE *out = arena_text_open(arena);
    bool has_servers = false;
    bool has_verb = false;

    for (const char *at = draft->text; *at != '\0'; at++) {
        if (*at == '@' && !has_servers) {
            narrate_server_set(out, draft->servers);
            has_servers = true;
        } else if (!has_verb && (strncmp(at, "(s)", 3) == 0 ||
                                 strncmp(at, "(es)", 4) == 0)) {
            /* Make the verb agree with its subject: "@ crash(es)" becomes "S1
             * crashes", but "S1 and S2 crash". */
            if (server_set_count(draft->servers) <= 1) {
                fputs(at[1] == 'e' ? "es" : "s", out);
            }
            at = strchr(at, ')');
            has_verb = true;
        } else {
            /* In a template such as "@ vote(s) for S1", only the word after '@'
             * is a verb to inflect. Set has_verb after that word, so that a
             * later "(s)" in a user's key or value is printed unchanged. */
            has_verb = has_verb || (has_servers && *at == ' ' && at[-1] != '@');
            fputc(*at, out);
        }
    }
    return arena_text_close(arena, out);
}
