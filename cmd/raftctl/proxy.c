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

/* Returns true if the `count` bytes that have arrived agree with `prefix`. */
static bool may_start_with(const char *body, size_t count, const char *prefix)
{
    const size_t length = strlen(prefix);

    return memcmp(body, prefix, count < length ? count : length) == 0;
}

/* Returns true if a server may confirm the request `line` with this body. It
 * confirms only a few writes with a JSON object, so for the others an object is
 * a gateway's notice. */
static bool may_confirm(const char *line, const char *body, size_t count)
{
    const bool gets_object = strstr(line, " /cluster") != NULL ||
                             strstr(line, " /v1/txn") != NULL ||
                             strstr(line, " /v1/session/create") != NULL;

    return may_start_with(body, count, gets_object ? "{" : "[") ||
           may_start_with(body, count, "true") ||
           may_start_with(body, count, "false");
}

static bool reads_keys(const char *line)
{
    return strstr(line, "GET /v1/kv/") == line;
}

static bool lists_keys(const char *line)
{
    return reads_keys(line) &&
           (strstr(line, "?recurse") != NULL || strstr(line, "?keys") != NULL);
}

bool proxy_is_web_page(const struct ctl_request *request,
                       const struct response_headers *headers, const char *body,
                       size_t count)
{
    if (headers->has_index || headers->consul_index > 0) {
        return false;
    }
    /* A proxy may replace a server's 404 with its own page, so believe that for
     * one key. Believing it for a list would make every key seem deleted. */
    if (headers->status >= 300) {
        return headers->status == 404 && lists_keys(request->line);
    }
    if (headers->length == 0 || reads_keys(request->line)) {
        return true;
    }
    if (request->format == CTL_FILE) { /* a backup is a snapshot file */
        return !may_start_with(body, count, "RAFTSNAP");
    }
    if (strncmp(request->line, "GET ", 4) == 0) {
        return proxy_is_html(headers);
    }
    return has_type(headers, "text/") ||
           !may_confirm(request->line, body, count);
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
