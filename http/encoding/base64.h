/* SPDX-License-Identifier: MIT
 *
 * base64.h - padded base64 (RFC 4648), as used for values in Consul's and
 * etcd's JSON APIs. Like theirs, the decoder ignores line breaks (CR and LF).
 */
#ifndef HTTP_ENCODING_BASE64_H
#define HTTP_ENCODING_BASE64_H

#include <stdbool.h>
#include <stddef.h>

/* Encodes `bytes` as base64 into `text`: 4 characters for every 3 bytes,
 * rounded up, without a terminating NUL. Returns the number of characters. */
size_t base64_encode(const void *bytes, size_t byte_count, char *text);

/* Decodes at most `capacity` bytes, and returns their number. Stops at padding
 * or at the first invalid character. */
size_t base64_decode(const char *text, size_t text_bytes, void *bytes,
                     size_t capacity);

/* Decodes a NUL-terminated text in place. If the text is not valid base64,
 * returns false and leaves it unchanged. */
bool base64_decode_in_place(char *text, size_t *byte_count);

#endif
