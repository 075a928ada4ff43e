/* SPDX-License-Identifier: MIT
 *
 * web_ui.c - GET /, which serves the web UI with security headers that keep
 * other sites from framing it.
 */
#include <string.h>

#include "http/response/response.h"
#include "http/routes/routes.h"

int web_ui_get(struct http_request *request)
{
    const char *page = request->http->settings.page;

    if (page == NULL) {
        return respond_not_found(request);
    }
    return response_send(
        request, &(struct http_response){
                     .status = 200,
                     .content_type = "text/html; charset=utf-8",
                     /* Keep other sites from showing the page in a frame. The
                      * rest of the Content-Security-Policy is in the HTML
                      * itself, but browsers honor frame-ancestors only in an
                      * HTTP header. */
                     .extra_headers =
                         "Content-Security-Policy: frame-ancestors 'none'\r\n"
                         "X-Content-Type-Options: nosniff\r\n"
                         "Referrer-Policy: no-referrer\r\n"
                         "Cache-Control: no-cache\r\n",
                     .body = page,
                     .body_bytes = strlen(page)});
}
