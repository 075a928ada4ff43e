/* SPDX-License-Identifier: MIT
 *
 * tls_context.h - turns the contents of PEM files into an OpenSSL context,
 * which holds the certificates and the TLS settings. Only certificates.c and
 * tls_check.c use it. Any thread may call these functions. */
#ifndef HTTP_HTTPS_TLS_CONTEXT_H
#define HTTP_HTTPS_TLS_CONTEXT_H

#include <openssl/ssl.h>

#include "http/https/certificates.h"

enum { PEM_CERTIFICATE, PEM_KEY, PEM_AUTHORITY, PEM_FILE_COUNT };

struct pem_file {
    const char *path; /* NULL if the file was not given */
    char *bytes;
    size_t byte_count;
};

/* Writes "PATH: CAUSE" to `error`, and returns false. */
bool pem_file_fail(const struct pem_file *file, const char *cause,
                   char error[CERTIFICATES_ERROR_BYTES]);

/* Returns a context for both ends of a connection, which the caller must free.
 * If settings->host is set, the certificate must be able to serve a handshake.
 * On failure, returns NULL with a message in `error`. */
SSL_CTX *tls_context_create(const struct pem_file files[PEM_FILE_COUNT],
                            const struct certificate_files *settings,
                            char error[CERTIFICATES_ERROR_BYTES]);

/* Returns false, with a message about `file`, if the context's own certificate
 * has expired or is not valid yet. */
bool tls_context_is_current(const SSL_CTX *context, const struct pem_file *file,
                            char error[CERTIFICATES_ERROR_BYTES]);

#endif
