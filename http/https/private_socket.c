/* SPDX-License-Identifier: MIT
 *
 * private_socket.c - makes civetweb listen on a Unix-domain socket. */
#include "http/https/private_socket.h"

#include <fcntl.h>
#include <unistd.h>

#include "http/internal.h"
#include "http/workers/sockets.h"

/* Returns a listening socket and stores its address, or returns -1. */
static int open_unix_listener(struct net_address *address)
{
    /* Given an address without a name, Linux chooses a free name of six bytes.
     * See "Autobind feature" in unix(7). */
    *address = (struct net_address){.length = sizeof(sa_family_t),
                                    .any.sa_family = AF_UNIX};
    const int fd = net_listen_on(address);

    address->length = sizeof(address->v6);
    if (fd >= 0 && getsockname(fd, &address->any, &address->length) != 0) {
        (void)close(fd);
        return -1;
    }
    return fd;
}

void private_socket_replace_tcp(struct http *http)
{
    struct net_address address;
    const int listener = sockets_find_listener(http);
    const int replacement = open_unix_listener(&address);

    if (replacement < 0) {
        return;
    }
    /* net_listen_on() asks only for SOMAXCONN, which is 128 with musl. */
    (void)listen(replacement, HTTP_LISTEN_BACKLOG);
    if (dup2(replacement, listener) >= 0) {
        (void)fcntl(listener, F_SETFD, FD_CLOEXEC); /* dup2() clears it */
        http->library_address = address;
    }
    (void)close(replacement);
}
