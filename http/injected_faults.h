/* SPDX-License-Identifier: MIT
 *
 * injected_faults.h - the faults currently injected into this server (raftd
 * --lab).
 *
 * HTTP handlers set these fields from any worker thread. The transport, the
 * storage and the event loop read them before each operation.
 */
#ifndef HTTP_INJECTED_FAULTS_H
#define HTTP_INJECTED_FAULTS_H

#include <pthread.h>
#include <stdatomic.h>

#include "raft/types.h"

enum { FAULT_MAX_DELAY_MS = 60000 };

struct injected_faults {
    /* Messages to these servers are dropped. Written under `lock`. */
    _Atomic raft_server_id blocked_peers[RAFT_MAX_SLOTS];
    /* The extra delay added to each disk flush. */
    atomic_uint disk_delay_ms;
    /* Pauses the event loop; the HTTP server keeps running. */
    atomic_bool paused;
    /* Tells the event loop to end the process immediately. */
    atomic_bool crash_requested;

    /* Set by an HTTP handler to ask the event loop for a fresh copy of the
     * server's internal state in `state_json`. */
    atomic_bool state_requested;
    pthread_mutex_t lock;
    /* The server's internal state as JSON fields without the enclosing braces,
     * or NULL before the first refresh. Written by the event loop under
     * `lock`. */
    char *state_json;
};

#endif
