/* SPDX-License-Identifier: MIT
 *
 * address_cache.c - remembers the IP addresses of the members' HTTP host names.
 */
#include "http/forwarding/address_cache.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "http/internal.h"
#include "net/resolve.h"

enum { POLL_MS = 100, RETRY_MS = 5000, REFRESH_MS = 30000 };

struct entry {
    char address[HTTP_ADDRESS_BYTES]; /* "" if the entry is unused */
    struct net_resolved resolved;     /* from the last successful lookup */
    struct net_lookup *lookup;        /* NULL unless one is in progress */
    uint64_t due_ns;                  /* when to start the next lookup */
    uint64_t seen_ns;                 /* when a member last had this address */
    bool was_up; /* whether that member was connected then */
};

struct address_cache {
    uint64_t next_poll_ns; /* used only by the event loop thread */
    pthread_mutex_t lock;  /* guards `entries` */
    struct entry entries[RAFT_MAX_SLOTS];
};

struct address_cache *address_cache_create(void)
{
    struct address_cache *cache = calloc(1, sizeof(*cache));

    if (cache != NULL) {
        (void)pthread_mutex_init(&cache->lock, NULL);
    }
    return cache;
}

void address_cache_destroy(struct address_cache *cache)
{
    if (cache == NULL) {
        return;
    }
    for (size_t i = 0; i < RAFT_MAX_SLOTS; i++) {
        net_lookup_abandon(cache->entries[i].lookup);
    }
    (void)pthread_mutex_destroy(&cache->lock);
    free(cache);
}

static struct entry *find(struct address_cache *cache, const char *address)
{
    for (size_t i = 0; i < RAFT_MAX_SLOTS; i++) {
        if (strcmp(cache->entries[i].address, address) == 0) {
            return &cache->entries[i];
        }
    }
    return NULL;
}

/* Adds an entry, in place of the one that has been out of use for longest. */
static struct entry *add(struct address_cache *cache, const char *address)
{
    struct entry *entry = &cache->entries[0];

    for (size_t i = 1; i < RAFT_MAX_SLOTS; i++) {
        if (cache->entries[i].seen_ns < entry->seen_ns) {
            entry = &cache->entries[i];
        }
    }
    net_lookup_abandon(entry->lookup);
    *entry = (struct entry){0};
    (void)snprintf(entry->address, sizeof(entry->address), "%s", address);
    return entry;
}

static void poll_entry(struct entry *entry, uint64_t now_ns)
{
    struct net_resolved result;

    if (entry->lookup != NULL) {
        if (!net_lookup_done(entry->lookup, &result)) {
            return;
        }
        entry->lookup = NULL;
        if (result.count > 0) {
            entry->resolved = result;
            entry->due_ns = now_ns + REFRESH_MS * NS_PER_MS;
        }
    } else if (now_ns >= entry->due_ns) {
        entry->due_ns = now_ns + RETRY_MS * NS_PER_MS;
        if (!net_resolve(entry->address, NET_RESOLVE_NUMERIC, &result)) {
            entry->lookup = net_lookup_start(entry->address);
        }
    }
}

void address_cache_poll(struct address_cache *cache,
                        const struct server_status *view)
{
    const uint64_t now_ns = view->updated_ns;

    if (now_ns <= cache->next_poll_ns) {
        return;
    }
    cache->next_poll_ns = now_ns + POLL_MS * NS_PER_MS;
    (void)pthread_mutex_lock(&cache->lock);
    for (size_t slot = 0; slot < view->config.member_count; slot++) {
        const char *address = view->member_http[slot];

        if (address[0] == 0 || view->config.members[slot].id == view->raft.id) {
            continue;
        }
        struct entry *entry = find(cache, address);

        entry = entry != NULL ? entry : add(cache, address);
        entry->seen_ns = now_ns;
        if (view->member_up[slot] && !entry->was_up) {
            /* The member may be back at another IP address, which a lookup that
             * began earlier would miss. */
            net_lookup_abandon(entry->lookup);
            entry->lookup = NULL;
            entry->due_ns = 0;
        }
        entry->was_up = view->member_up[slot];
        poll_entry(entry, now_ns);
    }
    (void)pthread_mutex_unlock(&cache->lock);
}

bool address_cache_get(struct address_cache *cache, const char *address,
                       struct net_resolved *resolved)
{
    (void)pthread_mutex_lock(&cache->lock);
    const struct entry *entry = find(cache, address);

    *resolved = entry != NULL ? entry->resolved : (struct net_resolved){0};
    (void)pthread_mutex_unlock(&cache->lock);
    return resolved->count > 0;
}

void address_cache_refresh(struct address_cache *cache, const char *address)
{
    (void)pthread_mutex_lock(&cache->lock);
    struct entry *entry = find(cache, address);

    if (entry != NULL) {
        entry->due_ns = 0;
    }
    (void)pthread_mutex_unlock(&cache->lock);
}
