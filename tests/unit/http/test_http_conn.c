/* SPDX-License-Identifier: MIT
 *
 * test_http_conn.c - tests that an outgoing connection tries each address of a
 * host name.
 */
#include <arpa/inet.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>

#include "http/client/http_conn.h"
#include "tests/t.h"
#include "tests/unit/common/loopback_address.h"
#include "tests/unit/common/patient_clock.h"
#include "tests/unit/http/http_fixture.h"

DEFINE_PATIENT_CLOCK(net_clock_ns)

/* Replaces the C library's resolver. The host "kv" has two addresses, and the
 * server listens only at the second. (On macOS the two addresses are equal.) */
int getaddrinfo(const char *host, const char *port,
                const struct addrinfo *hints, struct addrinfo **found)
{
    static struct sockaddr_in addresses[2];
    static struct addrinfo infos[2];
    const char *const hosts[] = {private_loopback_address(), "127.0.0.1"};

    (void)hints;
    for (size_t i = 0; i < 2; i++) {
        addresses[i] = (struct sockaddr_in){
            .sin_family = AF_INET, .sin_port = htons((uint16_t)atoi(port))};
        (void)inet_pton(AF_INET, hosts[i], &addresses[i].sin_addr);
        infos[i] =
            (struct addrinfo){.ai_family = AF_INET,
                              .ai_addr = (struct sockaddr *)&addresses[i],
                              .ai_addrlen = sizeof(addresses[i]),
                              .ai_next = i == 0 ? &infos[1] : NULL};
    }
    *found = strcmp(host, "kv") == 0 ? &infos[0] : &infos[1];
    return 0;
}

void freeaddrinfo(struct addrinfo *list)
{
    (void)list;
}

HTTP_TEST(outgoing_connection_tries_a_hosts_next_address_if_the_first_fails, f)
{
    const atomic_bool keep_running = true;
    const uint64_t until_ns = net_clock_ns() + HTTP_TEST_TIMEOUT_MS * NS_PER_MS;
    struct http_conn conn = {.deadline_ns = until_ns,
                             .keep_running = &keep_running};
    char address[64];

    (void)snprintf(address, sizeof(address), "kv:%u", (unsigned)f->port);
    assert_true(http_conn_open(&conn, address));
    t_u64_eq(conn.deadline_ns, until_ns); /* the deadline is not shortened */
    http_conn_close(&conn);
}
