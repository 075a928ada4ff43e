/* SPDX-License-Identifier: MIT
 *
 * acl.h - authentication and access control for HTTP clients.
 *
 * The access control list (ACL) maps each token to a role and a key prefix.
 */
#ifndef HTTP_ACL_H
#define HTTP_ACL_H

#include <stdbool.h>
#include <stddef.h>

#include "http/response/errors.h"

struct http;
struct http_request;

/* Roles, from most to least privileged. Each role includes the permissions of
 * the roles listed after it. */
enum http_role {
    HTTP_ROLE_ADMIN = 0,
    HTTP_ROLE_WRITE,
    HTTP_ROLE_READ,
    HTTP_ROLE_ANONYMOUS
};

enum {
    ACL_MAX_ENTRIES = 64,
    /* The size of a buffer for a token, including the terminating NUL. */
    HTTP_TOKEN_BYTES = 129,
    HTTP_PREFIX_BYTES = 129
};

struct acl_entry {
    enum http_role role;
    char token[HTTP_TOKEN_BYTES];
    /* The token may access only keys with this prefix; "" allows all keys. */
    char prefix[HTTP_PREFIX_BYTES];
};

/* The printf format of the request header that presents a token. */
#define ACL_AUTH_HEADER "Authorization: Bearer %s\r\n"
enum { ACL_AUTH_HEADER_BYTES = sizeof(ACL_AUTH_HEADER) + HTTP_TOKEN_BYTES };

/* Replaces the access control list with a copy of `count` entries (at most
 * ACL_MAX_ENTRIES). An empty list disables authentication, so that every client
 * is an admin. Call this from the thread that started the server. */
void http_set_acl(struct http *http, const struct acl_entry *acl, size_t count);

/* ---- Access checks, which run on the request's worker thread ------------- */

/* Records the current policy in a new request. The client is anonymous, or an
 * admin if authentication is disabled. */
void acl_begin_request(struct http_request *request);

/* Looks up the token that the request presents, and copies its ACL entry to
 * request->acl_entry. Without a valid token, the client stays anonymous. */
void acl_authenticate(struct http_request *request);

/* Returns 0 if the client has at least the required role. Otherwise sends a 401
 * or 403 response and returns its status. */
int acl_require_role(struct http_request *request,
                     enum http_role required_role);

/* Returns true if the client's token may access `key`. In that case, the token
 * may also access every longer key that starts with `key`. */
bool acl_allows_key(const struct http_request *request, const void *key,
                    size_t key_bytes);

/* Rejects a request for a key that the client's token may not access. Sends a
 * 403 response, and returns 403. */
int acl_reject_key(struct http_request *request);

/* Denies access with an error whose status is 401 or 403, and returns the
 * status sent. Clients of the Consul API always get 403 "Permission denied". */
int acl_reject(struct http_request *request, enum http_error error,
               const char *detail);

/* Returns true if, since the request was authorized, its token has been removed
 * or has lost the required role or part of its key prefix. Call this after any
 * wait. It costs almost nothing unless the tokens have changed. If they have,
 * it overwrites request->acl_entry, so keep no pointer into that. */
bool acl_is_revoked(struct http_request *request);

/* Sends a 401 or 403 for a revoked token, and returns the status. */
int acl_reject_revoked(struct http_request *request);

#endif
