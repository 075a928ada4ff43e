/* SPDX-License-Identifier: MIT
 *
 * tls_session.h - the TLS state of one connection. Only certificates.c and the
 * tls_ files include this header; everything else uses a struct stream. */
#ifndef HTTP_HTTPS_TLS_SESSION_H
#define HTTP_HTTPS_TLS_SESSION_H

#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "http/https/stream.h"

/* How a host name is compared with the names in a certificate. */
#define TLS_HOST_FLAGS \
    (X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS | X509_CHECK_FLAG_NEVER_CHECK_SUBJECT)

extern const struct tls_session_ops tls_session_ops;

/* Creates a session on the socket `fd`, as a client of `host`, or as a server
 * if `host` is NULL. The session holds its own reference to the context.
 * Returns NULL if memory runs out. Free it with tls_session_ops.end(). */
struct tls_session *tls_session_open(SSL_CTX *context, int fd,
                                     const char *host);

/* Returns the length of `host` without the final dot of an absolute DNS name.
 * Before OpenSSL 4, a certificate may also list the name with that dot. */
size_t tls_name_length(const char *host);

/* Describes the oldest error in this thread's OpenSSL error queue. The result
 * is a constant string. */
const char *tls_last_reason(void);

#endif
