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
#define NET_LINK_PEER_WITHOUT_TLS                                           \
    "the peer does not use TLS: check that you gave its Raft address, not " \
    "its HTTP address"
#define NET_LINK_NO_COMMON_KEY                                                 \
    "no TLS key in common: both servers' --secrets files need the same 'link " \
    "KEY' line"

/* The operations of an encryption layer, such as TLS. The layer keeps the state
 * of each encrypted connection in an opaque `link` object. A plaintext
 * connection has a NULL link.
 *
 * Operations that return a string return NULL on success, or else the reason to
 * close the connection. Success with *count set to 0 means that the call would
 * have blocked.
 *
 * Only the thread that owns the struct net calls these operations. */
struct net_link_ops {
    void *self;
    /* The number of TLS keys, plus one if plaintext connections are allowed. We
     * do not know which of these methods another server accepts, so successive
     * attempts to connect try each method in turn. */
    size_t method_count;
    /* Starts encryption on socket `fd`, and stores the connection's encryption
     * state in *link.
     *
     * For an inbound connection, pass NET_LINK_INBOUND as `method`. For an
     * outbound connection, pass the index of the TLS key to use, from 0 to
     * method_count - 1. An empty key stands for plaintext, and leaves *link
     * NULL. */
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
    /* Returns true if this connection's key is still one of the accepted keys.
     * If `link` is NULL, returns whether plaintext connections are accepted. */
    bool (*is_valid)(const void *self, const void *link);
};

#endif
