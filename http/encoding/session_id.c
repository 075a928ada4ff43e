/* SPDX-License-Identifier: MIT
 *
 * session_id.c - converts session ids to and from the UUIDs that clients see.
 *
 * We use UUID version 8 (RFC 9562), whose layout is up to the implementation.
 * 64 bits hold the session id, and the rest are constant.
 */
#include "http/encoding/session_id.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

void session_id_format(uint64_t id, char text[SESSION_ID_TEXT_BYTES])
{
    (void)snprintf(text, SESSION_ID_TEXT_BYTES, "%08x-%04x-8000-8000-%012x",
                   (unsigned)(id >> 32), (unsigned)(id >> 16 & 0xffff),
                   (unsigned)(id & 0xffff));
}

uint64_t session_id_parse(const char *text, size_t bytes)
{
    char copy[SESSION_ID_TEXT_BYTES] = "";
    char again[SESSION_ID_TEXT_BYTES];

    if (bytes != sizeof(copy) - 1) {
        return 0;
    }
    memcpy(copy, text, bytes);
    const uint64_t id = (uint64_t)strtoul(copy, NULL, 16) << 32 |
                        (uint64_t)(strtoul(copy + 9, NULL, 16) & 0xffff) << 16 |
                        (uint64_t)(strtoul(copy + 24, NULL, 16) & 0xffff);

    session_id_format(id, again);
    return strcasecmp(copy, again) == 0 ? id : 0;
}

bool session_id_occurs_in(const char *text)
{
    const size_t id_bytes = SESSION_ID_TEXT_BYTES - 1;
    const size_t bytes = strlen(text);

    for (size_t at = 0; at + id_bytes <= bytes; at++) {
        if (session_id_parse(text + at, id_bytes) != 0) {
            return true;
        }
    }
    return false;
}

bool idempotency_key_parse(const char *text, uint64_t *session,
                           uint64_t *number)
{
    const size_t bytes = strcspn(text, ":");
    char *end;

    *session = session_id_parse(text, bytes);
    if (*session == 0 || text[bytes] != ':' || text[bytes + 1] < '0' ||
        text[bytes + 1] > '9') {
        return false;
    }
    errno = 0;
    *number = strtoumax(text + bytes + 1, &end, 10);
    return errno == 0 && *number > 0 && end[strspn(end, " ")] == 0;
}
