/* SPDX-License-Identifier: MIT
 *
 * replica_tls.h - TLS between the servers of a program built on
 * raft/replica/replica.h. It requires OpenSSL; link with
 * `pkg-config raftreplica-tls`.
 *
 *     const struct replica_options options = {.tls = &replica_openssl,
 *                                             .tls_key_file = "keys"};
 *
 * The file lists up to four pre-shared keys, one per line. A key has 32 to 128
 * ASCII characters and no spaces; `openssl rand -hex 32` generates one. Two
 * servers can connect if they have any key in common. The line "plaintext", in
 * place of one key, also allows connections without TLS, from anyone. Blank
 * lines and lines that start with '#' are ignored.
 *
 * replica_open_with() reads the file once, and fails with REPLICA_ERROR_INVALID
 * if it is unreadable or invalid. docs/library.md explains how to change the
 * keys of a running cluster.
 *
 * The library turns off OpenSSL's cleanup at exit, which would free memory that
 * a running server uses. That is too late if your program has already used
 * OpenSSL, so such a program must call replica_close() before it exits. */
#ifndef NET_TLS_REPLICA_TLS_H
#define NET_TLS_REPLICA_TLS_H

#ifdef __cplusplus
extern "C" {
#endif

/* To enable TLS, point replica_options.tls to this object. */
extern const struct replica_tls replica_openssl;

#ifdef __cplusplus
}
#endif

#endif
