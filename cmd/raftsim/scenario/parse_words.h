/* SPDX-License-Identifier: MIT
 *
 * parse_words.h - parsers for the arguments in a scenario: numbers, servers,
 * links and lists of terms.
 *
 * Each word_to_*() function returns false if the word is malformed, or names a
 * server beyond `server_count`. Servers are returned as zero-based indexes, so
 * S1 is 0. */
#ifndef RAFTSIM_SCENARIO_PARSE_WORDS_H
#define RAFTSIM_SCENARIO_PARSE_WORDS_H

#include "cmd/narrate/server_state.h"

enum { PARSE_MAX_TERMS = 64 };

#define PARSE_MAX_NUMBER UINT64_C(999999999999999)

struct term_list {
    size_t count;
    raft_term terms[PARSE_MAX_TERMS];
    /* The contents of each log entry, or NULL if only its term was given. For
     * the entry "4:x=7", the contents are "x=7".
     *
     * These point into the original comma-separated list, so each ends at a
     * comma or a NUL. */
    const char *words[PARSE_MAX_TERMS];
};

/* Parses a decimal number of at most PARSE_MAX_NUMBER, without a sign. Leaves
 * *number unchanged on failure. */
bool word_to_number(const char *word, uint64_t *number);

/* Parses a range of numbers, such as "10..20". */
bool word_to_range(const char *word, uint64_t *first, uint64_t *last);

/* Parses "SESSION:NUMBER", a client session id and a write's sequence number.
 * SESSION is hexadecimal, as raftctl prints it. "SESSION:begin" asks to create
 * the session, and sets *number to 0. Leaves both outputs unchanged on
 * failure. */
bool word_to_session(const char *word, uint64_t *session, uint64_t *number);

/* Parses exactly `count` comma-separated numbers, such as "2,0,1". */
bool word_to_numbers(const char *word, uint64_t *numbers, size_t count);

/* Parses the name of one server, such as "S1". */
bool word_to_server(const char *word, size_t server_count,
                    size_t *server_index);

/* Parses a set of servers, such as "S1", "S1..S3", "S1,S4..S5", or "*" for all
 * servers. */
bool word_to_server_set(const char *word, size_t server_count,
                        server_set *servers);

/* Parses two sets of servers joined by '>', such as "S1>S2", "S1>*" or
 * "S1,S2>S3". The word denotes every link from a server in the first set to a
 * server in the second. */
bool word_to_link(const char *word, size_t server_count, server_set *from,
                  server_set *to);

/* Parses a list of at most PARSE_MAX_TERMS terms, such as "1,1,4"; the list may
 * be empty. A term may be followed by a colon and the entry's contents, as in
 * "1,1:x=47,4". On failure, terms->count is the number of terms parsed. */
bool word_to_term_list(const char *word, struct term_list *terms);

/* If `word` has the form "NAME=VALUE" with the given name, returns a pointer to
 * the value. Otherwise returns NULL. */
const char *word_option_value(const char *word, const char *name);

#endif
