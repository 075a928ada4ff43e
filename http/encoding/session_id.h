/* SPDX-License-Identifier: MIT
 *
 * session_id.h - converts session ids to and from the UUIDs that clients see.
 *
 * It also parses the header "Idempotency-Key: UUID:NUMBER". That header gives a
 * write's session and sequence number, so that a retry is not applied twice.
 * Any thread may call these functions. */
#ifndef HTTP_ENCODING_SESSION_ID_H
#define HTTP_ENCODING_SESSION_ID_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { SESSION_ID_TEXT_BYTES = 37 }; /* includes the NUL */

/* Formats a session id as a NUL-terminated UUID. */
void session_id_format(uint64_t id, char text[SESSION_ID_TEXT_BYTES]);

/* Parses a UUID, ignoring case. Returns the session id, or 0 if the text is not
 * a UUID that session_id_format() could have produced. */
uint64_t session_id_parse(const char *text, size_t bytes);

/* Returns true if session_id_parse() accepts some part of the text. */
bool session_id_occurs_in(const char *text);

/* Parses the value of an Idempotency-Key header. Returns false unless it is a
 * session UUID, a colon, and a sequence number from 1 to 2^64 - 1. */
bool idempotency_key_parse(const char *text, uint64_t *session,
                           uint64_t *number);

#endif
