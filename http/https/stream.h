/* SPDX-License-Identifier: MIT
 *
 * stream.h - a non-blocking connection that may be encrypted with TLS. Both
 * the server's relay and the HTTP client use it.
 *
 * TLS is reached through function pointers, which certificates.h supplies, so a
 * program without HTTPS need not link OpenSSL. Only one thread may use a stream
 * at a time. */
#ifndef HTTP_HTTPS_STREAM_H
#define HTTP_HTTPS_STREAM_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The negative results of the functions below. With TLS, a read may have to
 * wait until the socket is writable, and a write until it is readable. */
enum { STREAM_WANTS_READ = -1, STREAM_WANTS_WRITE = -2, STREAM_FAILED = -3 };

enum {
    STREAM_RECORD_BYTES = 16384, /* the largest payload of a TLS record */
    STREAM_ERROR_BYTES = 160
};

struct tls_session;

/* The TLS side of the stream functions below, which state the contracts. */
struct tls_session_ops {
    ptrdiff_t (*handshake)(struct tls_session *session);
    ptrdiff_t (*receive)(struct tls_session *session, void *to, size_t max);
    ptrdiff_t (*send)(struct tls_session *session, const void *bytes,
                      size_t byte_count);
    bool (*has_buffered_input)(const struct tls_session *session);
    bool (*has_peer_certificate)(const struct tls_session *session);
    bool (*was_rejected)(const struct tls_session *session);
    const char *(*error)(const struct tls_session *session);
    void (*end)(struct tls_session *session);
};

/* A program's certificates. Any thread may call these functions. */
struct https {
    /* Creates the TLS state for a socket, as in stream_start_tls(). */
    struct tls_session *(*open)(struct https *https, int fd, const char *host);
    /* Loads the files again if they have changed. It looks at them at most once
     * a second, so it is cheap to call often. */
    void (*refresh)(struct https *https);
    /* Returns when the first certificate of our own chain expires, in seconds
     * since 1970. */
    uint64_t (*expiry_s)(struct https *https);
    const struct tls_session_ops *session_ops;
};

struct stream {
    int fd;                  /* -1 if the stream is closed */
    struct tls_session *tls; /* NULL for a plaintext connection */
    const struct tls_session_ops *ops;
};

/* Makes the stream use TLS from now on. A client passes the `host` that the
 * server's certificate must name, and a server passes NULL. Returns false if
 * memory runs out. */
bool stream_start_tls(struct stream *stream, struct https *https,
                      const char *host);

/* Continues the TLS handshake. Returns 1 once it is complete, or a negative
 * result. Reading or writing also continues it. */
ptrdiff_t stream_handshake(const struct stream *stream);

/* Returns the number of bytes read, 0 at the end of the stream, or a negative
 * result. */
ptrdiff_t stream_receive(const struct stream *stream, void *to, size_t max);

/* Returns the number of bytes accepted, or a negative result. After
 * STREAM_WANTS_READ or STREAM_WANTS_WRITE, the next call must pass the same
 * bytes. Never raises SIGPIPE. */
ptrdiff_t stream_send(const struct stream *stream, const void *bytes,
                      size_t byte_count);

/* Returns true if TLS has taken input from the socket that stream_receive() has
 * not returned yet. poll() does not see that input, so after a successful read,
 * check this before waiting for more. */
bool stream_has_buffered_input(const struct stream *stream);

/* Returns true if the other end has presented a certificate that we trust. */
bool stream_has_peer_certificate(const struct stream *stream);

/* Returns true if TLS failed because the other end rejected our certificate. It
 * has then accepted none of our data. In TLS 1.3, a client learns this only
 * when it reads, after its own side of the handshake is complete. */
bool stream_was_rejected(const struct stream *stream);

/* Returns the poll() event for STREAM_WANTS_READ or STREAM_WANTS_WRITE. */
short stream_poll_event(ptrdiff_t result);

/* Returns why TLS failed, or "" if it has not failed or the connection was
 * merely lost. The text is valid until TLS ends. */
const char *stream_error(const struct stream *stream);

/* Ends TLS, if the stream uses it, and leaves the socket open. */
void stream_end_tls(struct stream *stream);

/* Ends TLS and closes the socket. Does nothing to a closed stream. */
void stream_close(struct stream *stream);

#endif
