/* SPDX-License-Identifier: MIT
 *
 * merge_lines.h - shortens output by merging consecutive lines about similar
 * Raft messages.
 *
 * Suppose that server S1 sends the same message to S2, S3, S4 and S5. The four
 * lines "S1>S2 append" to "S1>S5 append" then become "S1>S2..S5 append". Merged
 * lines may differ in the sender or in the receiver, but not in both.
 *
 * Any thread may call these functions. */
#ifndef NARRATE_MERGE_LINES_H
#define NARRATE_MERGE_LINES_H

#include "cmd/narrate/server_state.h"

/* Prints lines[0], merged with as many of the following lines as possible,
 * without a newline. Returns the number of lines consumed. `count` must be at
 * least 1. */
size_t merge_lines_print(FILE *out, const char *const *lines, size_t count);

/* Formats a set of servers compactly, such as "S2..S5" or "S1,S3". Returns
 * `text`, which must have space for SERVER_SET_TEXT_BYTES. */
enum { SERVER_SET_TEXT_BYTES = 64 };
char *server_set_text(server_set servers, char *text);

#endif
