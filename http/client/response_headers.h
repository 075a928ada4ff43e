/* SPDX-License-Identifier: MIT
 *
 * response_headers.h - parses the status line and headers of an HTTP response.
 *
 * Used by request forwarding, by raftd when it joins a cluster, and by
 * raftbench. The input is untrusted. Any thread may call these functions.
 */
#ifndef HTTP_CLIENT_RESPONSE_HEADERS_H
#define HTTP_CLIENT_RESPONSE_HEADERS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum headers_state {
    /* The blank line that ends the headers has not arrived yet. */
    HEADERS_INCOMPLETE = 1,
    HEADERS_COMPLETE,
    HEADERS_INVALID
};

struct response_headers {
    /* The size of the headers including the final blank line, which is also the
     * offset of the body. */
    size_t bytes;
    int status; /* status code, 200 to 599 */
    /* True if the server will accept another request on this connection. */
    bool keep_alive;
    bool is_chunked;
    bool has_length;
    uint64_t length; /* Content-Length */
    /* The value of the Raft-Index header (a log index), or 0 if it is
     * missing. */
    uint64_t index;
    bool has_index; /* Raft-Index is present; a new server sends 0 */
    /* The value of the X-Consul-Index header, or 0 if it is missing. */
    uint64_t consul_index;
    bool reports_staleness; /* X-Consul-LastContact is present */
    /* The Content-Type, Location, Raft-Error and Raft-Outcome headers. Each is
     * "" if the header is missing, too long, or not printable ASCII. */
    char type[96];
    char location[768];
    char error_code[32];
    char outcome[16];
};

/* Parses the response headers at the start of `text`. The output is valid only
 * if the result is HEADERS_COMPLETE. */
enum headers_state response_headers_parse(const char *text, size_t bytes,
                                          struct response_headers *headers);

/* Parses an unsigned number in the given base (at most 16). Returns false if
 * the text is empty, contains anything but digits, or is too large. */
bool response_headers_parse_number(const char *text, size_t bytes, size_t base,
                                   uint64_t *number);

#endif
