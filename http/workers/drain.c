/* SPDX-License-Identifier: MIT
 *
 * drain.c - closes all client connections before civetweb, the HTTP library, is
 * stopped.
 */
#include <netinet/in.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "http/blocking_query.h"
#include "http/response/response_memory.h"
#include "http/workers/drain.h"
#include "http/workers/sockets.h"
#include "net/socket.h"

enum {
    /* When the server stops, it first stops reading from clients. Worker
     * threads then get this long to finish sending their responses. */
    RESPONSE_GRACE_MS = 500,
    SILENT_MS = 1000,
    LEAVE_ALONE = -1
};

static bool is_connected(int fd)
{
    struct sockaddr_in peer = {0};
    socklen_t bytes = sizeof(peer);

    return getpeername(fd, (struct sockaddr *)&peer, &bytes) == 0;
}

/* Returns true if the connection is at least SILENT_MS old and has never
 * received data. */
static bool is_silent(int fd)
{
    return is_connected(fd) && net_was_silent(fd, SILENT_MS);
}

/* Calls shutdown(fd, how) on each socket of this server for which is_kind() is
 * true. Returns true if it found such a socket. If `how` is LEAVE_ALONE, it
 * only searches and shuts nothing down. */
static bool shutdown_sockets(const struct http *http, bool (*is_kind)(int fd),
                             int how)
{
    bool any = false;

    for (int fd = sockets_find(http, 0); fd >= 0;
         fd = sockets_find(http, fd + 1)) {
        if (is_kind(fd)) {
            any = true;
            if (how != LEAVE_ALONE) {
                (void)shutdown(fd, how);
            }
        }
    }
    return any;
}

/* This function has a small race. It first finds an unused connection, and then
 * shuts it down. In between, that connection may close, and a new one may get
 * the same descriptor. The new connection is then shut down by mistake, and its
 * client must reconnect. */
void drain_silent_connections(struct http *http)
{
    if (atomic_load(&http->serving) &&
        atomic_load(&http->connections) >= http->settings.worker_count) {
        (void)shutdown_sockets(http, is_silent, SHUT_RD);
    }
}

/* Returns true if any client connection is open. This also scans the process's
 * sockets, because http->connections omits connections that have no worker
 * thread yet. */
static bool any_connection(struct http *http)
{
    return atomic_load(&http->connections) > 0 ||
           shutdown_sockets(http, is_connected, LEAVE_ALONE);
}

/* Waits for all connections to close. Returns false on a timeout. */
static bool wait_for_end(struct http *http, unsigned milliseconds)
{
    const uint64_t until = net_clock_ns() + milliseconds * NS_PER_MS;
    const struct timespec pause = {.tv_nsec = 5 * NS_PER_MS};

    while (any_connection(http)) {
        if (net_clock_ns() >= until) {
            return false;
        }
        (void)nanosleep(&pause, NULL);
    }
    return true;
}

static void stop_listening(const struct http *http)
{
    const int listener = sockets_find_listener(http);

    (void)shutdown(listener, SHUT_RD);
    /* That resets the connections in a TCP listener's backlog. A Unix-domain
     * listener (https/private_socket.h) keeps them, so close them here. */
    if (http->library_address.any.sa_family == AF_UNIX) {
        for (int fd; (fd = accept(listener, NULL, NULL)) >= 0;) {
            (void)close(fd);
        }
    }
}

void drain_connections(struct http *http)
{
    atomic_store(&http->serving, false);
    (void)blocking_query_wake_oldest(http, SIZE_MAX);
    response_memory_wake_all(http);
    stop_listening(http);
    if (wait_for_end(http, http->drain_ms)) {
        return;
    }
    /* Shutting down the read side closes idle connections, and fails requests
     * whose body is incomplete. */
    (void)shutdown_sockets(http, is_connected, SHUT_RD);
    if (!wait_for_end(http, RESPONSE_GRACE_MS)) {
        /* The remaining clients are not reading their responses, so disconnect
         * them. */
        (void)shutdown_sockets(http, is_connected, SHUT_RDWR);
    }
}
