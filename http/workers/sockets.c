/* SPDX-License-Identifier: MIT
 *
 * sockets.c - finds the sockets that the HTTP library, civetweb, has opened, by
 * scanning this process's file descriptors.
 */
#include "http/workers/sockets.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include "http/internal.h"

enum { MAX_DESCRIPTORS = 65536 };

static bool is_ours(const struct http *http, int fd)
{
    const struct net_address *ours = &http->library_address;
    struct net_address local = {.length = sizeof(local.v6)};

    if (getsockname(fd, &local.any, &local.length) != 0 ||
        local.any.sa_family != ours->any.sa_family) {
        return false;
    }
    if (local.any.sa_family == AF_INET) {
        return local.v4.sin_port == ours->v4.sin_port &&
               (ours->v4.sin_addr.s_addr == INADDR_ANY ||
                ours->v4.sin_addr.s_addr == local.v4.sin_addr.s_addr);
    }
    return local.length == ours->length &&
           memcmp(&local.any, &ours->any, ours->length) == 0;
}

int sockets_find(const struct http *http, int first)
{
    const long open_max = sysconf(_SC_OPEN_MAX);
    const int end = open_max > 0 && open_max < MAX_DESCRIPTORS
                        ? (int)open_max
                        : MAX_DESCRIPTORS;

    for (int fd = first; fd < end; fd++) {
        if (is_ours(http, fd)) {
            return fd;
        }
    }
    return -1;
}

static bool is_listener(int fd)
{
    int listens = 0;
    socklen_t bytes = sizeof(listens);

    return getsockopt(fd, SOL_SOCKET, SO_ACCEPTCONN, &listens, &bytes) == 0 &&
           listens != 0;
}

int sockets_find_listener(const struct http *http)
{
    int fd = sockets_find(http, 0);

    while (fd >= 0 && !is_listener(fd)) {
        fd = sockets_find(http, fd + 1);
    }
    return fd;
}
