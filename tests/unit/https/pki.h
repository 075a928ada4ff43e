/* SPDX-License-Identifier: MIT
 *
 * pki.h - certificates for tests, in a temporary directory that is removed when
 * the program exits. Each NAME has the files NAME.pem and NAME.key. These exist
 * from the start:
 *
 *   ca, other-ca   two unrelated authorities
 *   server         for 127.0.0.1 and localhost, signed by ca
 *   client         for another name, signed by ca
 *   stranger       like server, but signed by other-ca
 *
 * All functions fail the test on an error. */
#ifndef TESTS_HTTPS_PKI_H
#define TESTS_HTTPS_PKI_H

#include "http/https/certificates.h"

struct pki_certificate {
    const char *issuer; /* NULL for a self-signed certificate */
    /* The subject alternative names, as in "DNS:a,IP:::1", or NULL for a
     * certificate authority. */
    const char *names;
    const char *usage; /* the extended key usage; NULL allows any */
    /* An elliptic curve, "RSA", "ED25519", or "explicit" for P-256 with
     * explicit parameters; NULL means "P-256". */
    const char *key_type;
    /* The period of validity, in seconds since 1970. A not_before_s of 0 means
     * an hour ago, and a not_after_s of 0 means a day from now. */
    int64_t not_before_s, not_after_s;
};

/* Returns the path of a file such as "ca.pem", valid until the program exits.
 */
char *pki_path(const char *file);

/* Creates or replaces the certificate NAME.pem and its key NAME.key. */
void pki_issue(const char *name, const struct pki_certificate *certificate);

/* Appends the file `from` to the file `to`. */
void pki_append(const char *to, const char *from);

/* Returns the paths of NAME.pem and NAME.key, with ca.pem as the trusted
 * authority. If `name` is NULL, only the authority is set. */
struct certificate_files pki_files(const char *name);

/* Loads the files. Free the result with certificates_free(). */
struct https *pki_load(struct certificate_files files);

#endif
