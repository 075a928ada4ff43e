/* SPDX-License-Identifier: MIT
 *
 * test_http_faults.c - tests the HTTP server under rare network errors and
 * failed allocations. The program overrides connect() and send(), also for
 * civetweb.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "http/client/http_conn.h"
#include "tests/t.h"
#include "tests/unit/common/loopback_address.h"
#include "tests/unit/common/real_call.h"
#include "tests/unit/http/http_fixture.h"

enum { BIG_BYTES = 100000 };

static bool draws_the_same_port;
static atomic_int broken_fd = -1;

int connect(int fd, const struct sockaddr *address, socklen_t length)
{
    if (draws_the_same_port) {
        assert_int_equal(bind(fd, address, length), 0);
    }
    return REAL_CALL(connect)(fd, address, length);
}

/* Half of a big answer leaves, and then nothing for once. */
ssize_t send(int fd, const void *bytes, size_t count, int flags)
{
    if (atomic_load(&broken_fd) == fd) {
        atomic_store(&broken_fd, -1);
        errno = ENOBUFS;
        return -1;
    }
    if (count >= BIG_BYTES) {
        atomic_store(&broken_fd, fd);
        count = BIG_BYTES / 2;
    }
    return REAL_CALL(send)(fd, bytes, count, flags);
}

/* The next answer would be taken for the rest of this one. */
HTTP_TEST(half_an_answer_is_the_last, f)
{
    static char value[BIG_BYTES];
    static char received[3 * BIG_BYTES];
    static const char requests[] =
        "GET /key?key=big&level=stale HTTP/1.1\r\nHost: localhost\r\n\r\n"
        "GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n";
    const int fd = http_client_connect(f->port);
    size_t count = 0;
    ssize_t got;

    memset(value, 'v', sizeof(value));
    http_fixture_put(f, "big", value, sizeof(value), KV_TEXT);
    assert_true(http_client_send(fd, requests, strlen(requests)));
    while ((got = recv(fd, received + count, sizeof(received) - count, 0)) >
           0) {
        count += (size_t)got;
    }
    t_u64_eq(strlen(strstr(received, "\r\n\r\n") + 4), BIG_BYTES / 2);
    (void)close(fd);
}

/* ---- Memory ends --------------------------------------------------------- */

static struct kv *map;

/* There is none once a write is applied. */
static void *allocate(size_t bytes)
{
    struct kv_stats stats;

    kv_stats(map, &stats);
    return stats.applied_index > 0 ? NULL : malloc(bytes);
}

HTTP_TEST(a_write_is_done_whether_or_not_there_is_memory_to_say_so, f)
{
    static const struct http_exchange exchanges[] = {
        {"POST", "/store", "{\"key\":\"k\",\"value\":\"v\"}", 504,
         "it is done, but there is no memory to say more: the request "
         "succeeded, but the server ran out of memory for the response\n"},
        {"GET", "/store/k", NULL, 503, "out of memory\n"},
    };
    cJSON_Hooks hooks = {allocate, free};

    map = f->kv;
    cJSON_InitHooks(&hooks);
    HTTP_RUN(f, exchanges);
    cJSON_InitHooks(NULL);
}

/* ---- Connections --------------------------------------------------------- */

/* Nobody listens there: both ends of the connection are ours. */
TEST(a_connection_to_itself_is_none)
{
    const atomic_bool keep_running = true;
    struct sockaddr_in free_one = {.sin_family = AF_INET};
    socklen_t bytes = sizeof(free_one);
    struct http_conn to = {.deadline_ns = UINT64_MAX,
                           .keep_running = &keep_running};
    const int fd = socket(AF_INET, SOCK_STREAM, 0);
    char address[64];

    assert_int_equal(
        inet_pton(AF_INET, private_loopback_address(), &free_one.sin_addr), 1);
    assert_int_equal(bind(fd, (struct sockaddr *)&free_one, bytes), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&free_one, &bytes), 0);
    (void)close(fd);
    (void)snprintf(address, sizeof(address), "%s:%u",
                   private_loopback_address(),
                   (unsigned)ntohs(free_one.sin_port));
    draws_the_same_port = true;
    assert_false(http_conn_open(&to, address));
    draws_the_same_port = false;
}
