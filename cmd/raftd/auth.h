/* SPDX-License-Identifier: MIT
 *
 * auth.h - loads the --secrets file, which authenticates clients and other
 * servers, and reloads the file when it changes.
 *
 * Call these functions on the event loop thread. */
#ifndef RAFTD_AUTH_H
#define RAFTD_AUTH_H

#include <sys/stat.h>

#include "cmd/common/secrets.h"

struct auth {
    struct secrets secrets;
    /* TLS for connections between servers. NULL if --secrets was not given, in
     * which case anyone may connect. */
    struct net_link_ops *tls;
    /* The result of stat() on the secrets file at the last attempt to load it,
     * even if that attempt failed. */
    struct stat read;
    /* The result of stat() on the secrets file when it was last checked for
     * changes. */
    struct stat last_checked;
    uint64_t next_check_ns;
    /* If true, the next check reloads the file even if it has not changed. */
    bool reload_requested;
};

struct raftd;

/* Loads the servers' keys and the clients' tokens from the file given with
 * --secrets, if any. Call this before opening any port. Returns 0, or an exit
 * code after printing the error on stderr. */
int auth_load(struct raftd *raftd);

/* Reloads the secrets file if it has changed, checking once a second. Call this
 * in every iteration of the event loop. If the new file is invalid, the error
 * is logged once and the old secrets stay in effect. */
void auth_poll(struct raftd *raftd);

/* Makes the next auth_poll() reload the secrets file even if it has not
 * changed. SIGHUP triggers this. */
void auth_request_reload(struct raftd *raftd);

#endif
