/* SPDX-License-Identifier: MIT
 *
 * address_cache.h - remembers the IP addresses of the members' HTTP host names.
 *
 * A follower forwards requests, such as session renewals, to the leader's HTTP
 * address. They should keep working while the name server is slow or down, as
 * the open Raft connections do. So each name is looked up in the background
 * before it is needed, and a failed lookup leaves the last result in place.
 *
 * A name is looked up again every 30 seconds, when its member reconnects, and
 * after a failed connection attempt.
 */
#ifndef HTTP_FORWARDING_ADDRESS_CACHE_H
#define HTTP_FORWARDING_ADDRESS_CACHE_H

#include "net/address.h"
#include "net/server/server_status.h"

struct address_cache;

/* Returns an empty cache, or NULL if out of memory. */
struct address_cache *address_cache_create(void);
/* Frees the cache, without waiting for its lookups. Accepts NULL. */
void address_cache_destroy(struct address_cache *cache);

/* Starts the lookups that are due, and stores the results of finished ones. It
 * never blocks. Call it on the event loop thread with every new status. */
void address_cache_poll(struct address_cache *cache,
                        const struct server_status *view);

/* Copies the IP addresses of "host:port" to *resolved. Returns false if there
 * are none, for example because the host is not a name. Any thread may call
 * this. */
bool address_cache_get(struct address_cache *cache, const char *address,
                       struct net_resolved *resolved);

/* Has "host:port" looked up again soon. Any thread may call this. */
void address_cache_refresh(struct address_cache *cache, const char *address);

#endif
