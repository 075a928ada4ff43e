/* SPDX-License-Identifier: MIT
 *
 * self_address.c - decides whether an address refers to this server.
 *
 * Only three addresses count: our listen address, our announced address, and
 * the request's Host header. Even 127.0.0.1 with our port number may be a
 * different server, such as one in a container. */
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "http/https/relayed_client.h"
#include "net/address.h"

static struct endpoint endpoint_of(const struct http_request *request,
                                   const char *address)
{
    /* An address without a port means the default port of its scheme. */
    struct endpoint endpoint = {.port = request_https(request) ? 443 : 80};

    if (address_parse(address, &endpoint) == ADDRESS_NO_PORT) {
        (void)snprintf(endpoint.host, sizeof(endpoint.host), "%s", address);
    }
    if (strcasecmp(endpoint.host, "localhost") == 0) {
        (void)snprintf(endpoint.host, sizeof(endpoint.host), "127.0.0.1");
    }
    endpoint.port = endpoint.port == 0 ? request->http->port : endpoint.port;
    return endpoint;
}

bool http_is_own_address(const struct http_request *request,
                         const char *address)
{
    const struct http *http = request->http;
    const struct endpoint asked = endpoint_of(request, address);
    const char *const own[] = {http->settings.listen, http->settings.advertise,
                               /* The Host header is our address too, because
                                * the client has just reached us through it. */
                               mg_get_header(request->connection, "Host")};

    for (size_t i = 0; i < sizeof(own) / sizeof(own[0]); i++) {
        if (own[i] != NULL) {
            const struct endpoint ours = endpoint_of(request, own[i]);

            if (ours.port == asked.port &&
                strcasecmp(ours.host, asked.host) == 0) {
                return true;
            }
        }
    }
    return false;
}

bool http_is_valid_address(const char *address)
{
    const char *at = address;

    while (*at > ' ' && *at <= '~') {
        at++;
    }
    return *at == 0 && at > address;
}
