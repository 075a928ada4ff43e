/* SPDX-License-Identifier: MIT
 *
 * key_params.c - decodes and validates the key and value of a request.
 */
#include "http/routes/key_params.h"

#include <stdio.h>
#include <string.h>

#include "http/encoding/url.h"
#include "http/response/response.h"

int key_decode(struct http_request *request, const char *from, size_t bytes,
               bool in_query, struct key *key)
{
    switch (url_decode(from, bytes, in_query, key->bytes, KV_MAX_KEY_BYTES,
                       &key->byte_count)) {
    case URL_BAD_ESCAPE:
        return respond_error(request, ERR_INVALID_KEY_ESCAPE);
    case URL_NUL:
        return respond_error_with(request, ERR_INVALID_KEY,
                                  "a key cannot hold a zero byte (%00)");
    case URL_TOO_LONG:
        return request->error_format == ERROR_CONSUL
                   ? respond_error_as(request, 400, ERR_KEY_TOO_LONG, "")
                   : respond_error(request, ERR_KEY_TOO_LONG);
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
    char limit[24];

    if (put->key_bytes > KV_MAX_KEY_BYTES) {
        return respond_error(request, ERR_KEY_TOO_LONG);
    }
    if (put->value_bytes <= max) {
        return 0;
    }
    (void)snprintf(limit, sizeof(limit), "%zu", max);
    return respond_error_with(request, ERR_VALUE_TOO_LONG, limit);
}
