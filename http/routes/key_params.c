/* SPDX-License-Identifier: MIT
 *
 * key_params.c - decodes and validates the key and value of a request.
 */
#include "http/routes/key_params.h"

#include <stdio.h>
#include <string.h>

#include "http/response.h"
#include "http/url.h"

int key_decode(struct http_request *request, const char *from, size_t bytes,
               bool in_query, struct key *key)
{
    switch (url_decode(from, bytes, in_query, key->bytes, KV_MAX_KEY_BYTES,
                       &key->byte_count)) {
    case URL_BAD_ESCAPE:
        return respond_error(
            request, 400,
            "a % in the key without two hexadecimal digits: the key's "
            "percent-encoding is invalid; write a literal % as %25");
    case URL_NUL:
        return respond_error(request, 400,
                             "a key cannot hold a zero byte (%00)");
    case URL_TOO_LONG:
        return respond_error(request,
                             request->error_format == ERROR_CONSUL ? 400 : 413,
                             "a key has at most 4096 bytes");
    case URL_OK:
        break;
    }
    key->bytes[key->byte_count] = 0;
    return 0;
}

int key_from_path_suffix(struct http_request *request, struct key *key)
{
    const char *path_suffix = request->path_suffix;
    const size_t length = strlen(path_suffix);
    const size_t slash = length > 0 && path_suffix[length - 1] == '/' ? 1 : 0;

    return key_decode(request, path_suffix, length - slash, false, key);
}

int key_check_limits(struct http_request *request,
                     const struct kv_operation *put)
{
    const size_t max = request->http->settings.max_value_bytes;
    char reason[96];

    if (put->key_bytes > KV_MAX_KEY_BYTES) {
        return respond_error(request, 413, "a key has at most 4096 bytes");
    }
    if (put->value_bytes <= max) {
        return 0;
    }
    (void)snprintf(reason, sizeof(reason),
                   "a value has at most %zu bytes: raise the limit with raftd "
                   "--max-value-bytes",
                   max);
    return respond_error(request, 413, reason);
}

int respond_not_utf8(struct http_request *request)
{
    return respond_error(request, 422,
                         "the key or its value is not UTF-8 text, which JSON "
                         "needs: to read the value as raw bytes, use "
                         "/key?key=K, where K is the percent-encoded key");
}
