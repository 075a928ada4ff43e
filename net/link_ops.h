/* SPDX-License-Identifier: MIT
 *
 * link_ops.h - the interface through which net/ authenticates and encrypts
 * connections between servers. net/tls/ implements it. */
#ifndef NET_LINK_OPS_H
#define NET_LINK_OPS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { NET_LINK_INBOUND = -1 };

/* Reasons to close a connection whose TLS handshake failed. They mean that a
 * server is misconfigured, so net/ logs them as warnings. */
#define NET_LINK_PEER_WITHOUT_TLS                                              \
    "the peer does not use TLS: if this is its HTTP address, use its --raddr " \
    "instead"
#define NET_LINK_NO_COMMON_KEY                                                 \
    "no TLS key in common: compare the link lines in both servers' --secrets " \
    "files"

/* The operations of an encryption layer, such as TLS. Only the thread that owns
 * the struct net calls them.
 *
 * `link` is the layer's state for one connection. It is NULL if the connection
 * is not encrypted.
 *
 * open(), receive() and send() return NULL on success. On failure, they return
 * the reason to close the connection. If receive() or send() would block, it
 * succeeds and reports 0 bytes. */
struct net_link_ops {
    void *self;
    /* The number of ways to connect, called methods. Each pre-shared TLS key is
     * one method. Plaintext is another, if it is allowed. We do not know which
     * method a peer accepts, so we try them in turn. */
    size_t method_count;
    /* Starts encryption on socket `fd`, and stores the new state in *link.
     * Returns NULL, or the reason to close the connection.
     *
     * For an inbound connection, `method` must be NET_LINK_INBOUND. For an
     * outbound connection, it selects a way to connect, from 0 to method_count
     * - 1. Selecting plaintext leaves *link NULL. */
    const char *(*open)(void *self, int fd, int method, void **link);
    /* Frees a connection's encryption state. The caller closes the socket. */
    void (*close)(void *link);
    /* Reads up to `max` decrypted bytes, and sets *count to the number read. */
    const char *(*receive)(void *link, uint8_t *to, size_t max, size_t *count);
    /* Sends bytes and sets *count to the number accepted. The next call must
     * begin with the remaining bytes, unchanged, because some of them may
     * already have been encrypted. */
    const char *(*send)(void *link, const uint8_t *bytes, size_t byte_count,
                        size_t *count);
    /* Returns true if the current settings still allow this connection. An
     * encrypted connection is allowed if its pre-shared TLS key is still
     * configured. A plaintext connection (`link` is NULL) is allowed if
     * plaintext is. */
    bool (*is_valid)(const void *self, const void *link);
};

#endif
