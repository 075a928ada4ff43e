/* SPDX-License-Identifier: MIT
 *
 * member_ops.h - looks up cluster members by name, and submits membership
 * changes.
 *
 * Raft identifies a member by its numeric server id and its address. Names are
 * only labels for people. A member can have two names: one from the request
 * that added it to the cluster, and one from its own command line. Functions
 * that take a request run on that request's worker thread.
 */
#ifndef HTTP_ROUTES_MEMBER_OPS_H
#define HTTP_ROUTES_MEMBER_OPS_H

#include "http/internal.h"
#include "net/server/membership/member_check.h"

/* Returns the name of the member at index `slot`, or "" if it has none. The
 * name under which it was added to the cluster takes precedence over the name
 * from its command line. The result points into `view`. */
const char *member_name(const struct server_status *view, size_t slot);

enum member_lookup { MEMBER_FOUND, MEMBER_UNKNOWN, MEMBER_AMBIGUOUS };

/* Finds the member whose name or id is `text`. Stores the member's position in
 * the configuration in *slot. A member can have two names: the one under which
 * it was added to the cluster, and the one on its own command line. `text` is
 * compared first with the name that member_name() prefers, then with the
 * command-line name, and then with the hexadecimal id. */
enum member_lookup member_find(const struct server_status *view,
                               const char *text, size_t *slot);

/* How long an HTTP request waits for a membership change, as a multiple of
 * settings.request_timeout_ms. It allows one timeout to connect to a new
 * member, three for the member to catch up, and one to commit the change.
 *
 * This limit ends only the request's wait, and the change may still complete.
 * The event loop decides when to abandon the change, using its own timeouts. */
enum { MEMBERSHIP_TIMEOUT_FACTOR = 5 };

/* Validates a member's name (which may be "") and Raft address, and fills in
 * *member. An address without a host, such as ":7000", means 127.0.0.1. Returns
 * NULL on success; otherwise writes an error message to `reason` and returns
 * it. */
const char *membership_parse_member(const char *name, const char *raft,
                                    struct request_member *member,
                                    char reason[256]);

/* Submits a membership change, and blocks until it commits or fails. Stores the
 * outcome in *result, and sends no response. Only the leader accepts a change.
 * The request's deadline is extended, because a new member may need time to
 * catch up.
 *
 * With ?force in the query, the change is made even if the new configuration
 * has no reachable quorum. The caller need not set change.type. */
void membership_change(struct http_request *request,
                       struct request_params change,
                       struct request_result *result);

/* Finds a member by name, id or Raft address. Sets *id if the result is
 * MEMBER_FOUND; otherwise points *reason to a static error message. Only the
 * leader is sure to know the current membership. */
enum member_lookup membership_find(struct http_request *request,
                                   const char *name, uint64_t *id,
                                   const char **reason);

/* membership_add() adds a server to the cluster. membership_remove() removes
 * the member with the given name, id or address. Both return 0 on success, and
 * the caller then sends the response. Otherwise they have already sent a
 * response, and return its status. */
int membership_add(struct http_request *request, const char *name,
                   const char *raft);
int membership_remove(struct http_request *request, const char *name);

#endif
