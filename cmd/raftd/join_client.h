/* SPDX-License-Identifier: MIT
 *
 * join_client.h - asks an existing cluster, over HTTP, to add this server.
 *
 * A background thread, the "join thread", sends POST /raft/join once a second.
 * Any member forwards the request to its leader, which then contacts this
 * server over the Raft port. The event loop stops the thread once this server
 * is a member.
 *
 * The same thread searches for clones (clones.h): separate clusters that were
 * restored from the same data. Only one of them may serve, so the servers of
 * the others ask to join it. */
#ifndef RAFTD_JOIN_CLIENT_H
#define RAFTD_JOIN_CLIENT_H

#include <pthread.h>
#include <stdatomic.h>

#include "cmd/raftd/flags/options.h"
#include "net/replica/membership/clones.h"
#include "net/replica/membership/join.h"

enum {
    JOIN_CLIENT_RETRY_MS = 1000,
    /* After this long without a leader, a member asks to join again. The
     * cluster may have removed it, or may have an outdated address for it. */
    JOIN_CLIENT_LEADERLESS_MS = 3000,
    JOIN_CLIENT_TIMEOUT_MS = 15000, /* timeout of a join request */
    /* The timeout for asking another server which cluster it belongs to. */
    JOIN_CLIENT_PROBE_MS = 1000,
    /* A failed join request is logged only if its reason is new. This many
     * recent reasons are remembered. */
    JOIN_CLIENT_MAX_REASONS = 8,
    JOIN_CLIENT_REASON_BYTES = JOIN_REASON_BYTES
};

struct join_client {
    /* The comma-separated HTTP addresses to try in turn. */
    const char *addresses;
    char name[NET_MAX_NAME]; /* this server's name */
    /* The address at which other servers reach this server's Raft port. */
    char raft_address[ADDRESS_BYTES];
    uint32_t retry_ms;        /* the pause between requests */
    atomic_bool keep_running; /* cleared to stop the thread */
    /* Our cluster id while the background thread should search for clones, and
     * otherwise 0. Clones are other clusters restored from the same data, and
     * only one of them may serve. */
    _Atomic uint64_t probe_cluster_id;
    /* True if this server should abandon its own cluster and join another that
     * was restored from the same data. Only one of the two may serve, and
     * clone_outranks() has chosen the other. */
    atomic_bool joins_clone;
    /* True from pthread_create() of the join thread until pthread_join(). */
    bool started;
    /* True once this process will send no further join requests. */
    bool done;
    /* The last time that this server was seen to have a leader. If it has not
     * had one yet, the time at which we first looked. */
    uint64_t leaderless_since_ns;
    pthread_t thread;
    /* Only the join thread uses the remaining fields. */
    char address[ADDRESS_BYTES]; /* the server being contacted */
    /* The HTTP addresses to send join requests to, comma-separated. Before each
     * pass, the list is rebuilt from the configured addresses and those passed
     * to join_client_add_address(). */
    char list[2 * RAFT_MAX_VOTERS * ADDRESS_BYTES];
    size_t next; /* the offset of the next address in `list` */
    /* The most recently logged reasons for failed join requests. A new reason
     * overwrites the oldest. */
    char reasons[JOIN_CLIENT_MAX_REASONS][JOIN_CLIENT_REASON_BYTES];
    size_t reason_count;
    /* The number of consecutive join requests that got status 200. */
    unsigned accepted_count;
};

/* Starts the thread that sends join requests. The caller must first set the
 * fields addresses, name, raft_address and retry_ms. Returns 0, or -1 if the
 * thread cannot be created. */
int join_client_start(struct join_client *join_client);

/* Tells the join thread to exit, without waiting for it. Only a DNS lookup in
 * progress can delay the exit. */
void join_client_request_stop(struct join_client *join_client);

/* Stops the join thread, if it is running, and waits for it to exit. */
void join_client_stop(struct join_client *join_client);

/* Sends an HTTP request to join_client->address. `method_and_path` is, for
 * example, "GET /cluster". Returns the raw response, which the caller must
 * free(), or NULL with a message in `reason`.
 *
 * Only the thread started by join_client_start() may call this. */
uint8_t *join_client_send(const struct join_client *join_client,
                          const char *method_and_path, const char *body,
                          uint32_t max_ms, size_t *byte_count,
                          char reason[JOIN_CLIENT_REASON_BYTES]);

/* Sets join_client->address to the next server to contact. Returns false once
 * all servers have been tried; the next call then starts over.
 *
 * Only the thread started by join_client_start() may call this. */
bool join_client_next_address(struct join_client *join_client);

/* Adds an HTTP address to those that the join thread tries. Called on the event
 * loop thread. */
void join_client_add_address(const char *http_address);

/* Sets the Authorization header line for future requests, or "" for none. The
 * line is copied. Called on the event loop thread. */
void join_client_set_auth_header(const char *line);

/* Copies the reason why the last join request failed, or "" if it succeeded or
 * none was sent. Any thread may call this. */
void join_client_last_error(char reason[JOIN_CLIENT_REASON_BYTES]);

/* Searches for clones: other clusters that were restored from the same data
 * as ours. Queries each address in join_client->list once. clone_probe_result()
 * returns the outcome.
 *
 * Only the thread started by join_client_start() may call this. */
void clone_probe_run(struct join_client *join_client);

/* Returns the number of completed searches for clones: other clusters that were
 * restored from the same data as ours. Any thread may call this.
 *
 * Also sets *first to the clone with the best claim to keep serving, according
 * to the latest search. first->cluster_id is 0 if that search found none. */
unsigned clone_probe_result(struct cluster_clone *first);

struct raftd;

/* Starts the thread that sends join requests when it is needed, and stops it
 * once this server has joined. Call this in every iteration of the event loop.
 *
 * After a restore from a backup, the thread is also started to search for other
 * clusters restored from that backup (clones.h). */
void join_client_poll(struct raftd *raftd);

#endif
