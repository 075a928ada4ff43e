/* SPDX-License-Identifier: MIT
 *
 * stream.c - reads and writes a connection, with or without TLS. */
#include "http/https/stream.h"

#include <errno.h>
#include <poll.h>
#include <unistd.h>

#include "net/socket.h"

bool stream_start_tls(struct stream *stream, struct https *https,
                      const char *host)
{
    stream->tls = https->open(https, stream->fd, host);
    stream->ops = https->session_ops;
    return stream->tls != NULL;
}

ptrdiff_t stream_handshake(const struct stream *stream)
{
    return stream->tls != NULL ? stream->ops->handshake(stream->tls) : 1;
}

static ptrdiff_t result_of(ptrdiff_t count, ptrdiff_t if_blocked)
{
    if (count >= 0) {
        return count;
    }
    return net_is_temporary(errno) ? if_blocked : STREAM_FAILED;
}

ptrdiff_t stream_receive(const struct stream *stream, void *to, size_t max)
{
    if (stream->tls != NULL) {
        return stream->ops->receive(stream->tls, to, max);
    }
    return result_of(recv(stream->fd, to, max, 0), STREAM_WANTS_READ);
}

ptrdiff_t stream_send(const struct stream *stream, const void *bytes,
                      size_t byte_count)
{
    if (stream->tls != NULL) {
        return stream->ops->send(stream->tls, bytes, byte_count);
    }
    return result_of(net_send_some(stream->fd, bytes, byte_count),
                     STREAM_WANTS_WRITE);
}

bool stream_has_buffered_input(const struct stream *stream)
{
    return stream->tls != NULL && stream->ops->has_buffered_input(stream->tls);
}

bool stream_has_peer_certificate(const struct stream *stream)
{
    return stream->tls != NULL &&
           stream->ops->has_peer_certificate(stream->tls);
}

bool stream_was_rejected(const struct stream *stream)
{
    return stream->tls != NULL && stream->ops->was_rejected(stream->tls);
}

short stream_poll_event(ptrdiff_t result)
{
    return result == STREAM_WANTS_READ ? POLLIN : POLLOUT;
}

const char *stream_error(const struct stream *stream)
{
    return stream->tls != NULL ? stream->ops->error(stream->tls) : "";
}

void stream_end_tls(struct stream *stream)
{
    if (stream->tls != NULL) {
        stream->ops->end(stream->tls);
        stream->tls = NULL;
    }
}

void stream_close(struct stream *stream)
{
    if (stream->fd >= 0) {
        stream_end_tls(stream);
        (void)close(stream->fd);
        stream->fd = -1;
    }
}
