/* SPDX-License-Identifier: MIT
 *
 * tls.h - authenticates and encrypts connections between servers with TLS 1.3,
 * using pre-shared keys instead of certificates.
 *
 * Only the thread that owns the struct net may call these functions. The
 * program must ignore SIGPIPE, or block it in that thread, because OpenSSL
 * writes to sockets with write(). */
#ifndef NET_TLS_TLS_H
#define NET_TLS_TLS_H

#include "net/link_ops.h"

enum {
    TLS_MAX_KEYS = 4,
    /* The minimum length of a pre-shared key. An eavesdropper could guess a
     * shorter key by brute force. */
    TLS_MIN_KEY_BYTES = 32,
    TLS_MAX_KEY_BYTES = 128
};

/* The accepted pre-shared keys. A server may connect to us with any of them,
 * and we try them in order when dialing. The empty key "" allows plaintext
 * connections, and so does an empty list. */
struct tls_keys {
    char keys[TLS_MAX_KEYS][TLS_MAX_KEY_BYTES + 1];
    size_t count;
};

/* Creates the encryption layer for net_settings.link_ops, with a copy of the
 * keys. Returns NULL if OpenSSL cannot be set up or memory runs out. */
struct net_link_ops *tls_create(const struct tls_keys *keys);

/* Frees the encryption layer. Call this after net_destroy(). Accepts NULL. */
void tls_destroy(struct net_link_ops *link_ops);

/* Replaces the keys for future connections. Call net_revalidate_links()
 * afterward to close existing connections whose key was removed. */
void tls_set_keys(struct net_link_ops *link_ops, const struct tls_keys *keys);

#endif
