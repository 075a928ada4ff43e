/* SPDX-License-Identifier: MIT
 *
 * proxy.c - recognizes a proxy's web pages, and makes its errors printable. */
#include "cmd/raftctl/proxy.h"

#include <string.h>
#include <strings.h>

#include "cmd/common/user_input.h"

static bool has_type(const struct response_headers *headers, const char *prefix)
{
    return strncasecmp(headers->type, prefix, strlen(prefix)) == 0;
}

bool proxy_is_html(const struct response_headers *headers)
{
    return has_type(headers, "text/html") ||
           has_type(headers, "application/xhtml");
}

bool proxy_is_web_page(const struct ctl_request *request,
                       const struct response_headers *headers)
{
    if (headers->status >= 300) {
        return false;
    }
    if (request->format == CTL_FILE) {
        return !has_type(headers, "application/octet-stream");
    }
    if (strncmp(request->line, "GET ", 4) == 0) {
        return proxy_is_html(headers);
    }
    /* raftd confirms a write with JSON, or with an empty body, to which a proxy
     * may add its default type. */
    return proxy_is_html(headers) ||
           (headers->length > 0 && has_type(headers, "text/"));
}

size_t proxy_trim_error(const struct response_headers *headers, char *text)
{
    const char *line = text + strspn(text, " \t\r\n");
    const size_t bytes = strcspn(line, "\r\n");

    memmove(text, line, bytes);
    text[bytes] = '\0';
    if (headers->error_code[0] == '\0' && input_find_bad_char(text) != NULL) {
        for (char *at = text; *at != '\0'; at++) {
            if (*at < ' ' || *at > '~') {
                *at = '?';
            }
        }
    }
    return bytes;
}
