/* SPDX-License-Identifier: MIT
 *
 * test_http_response_headers.c - tests the numbers in a response's headers,
 * which may be too large for a 32-bit size_t.
 */
#include "tests/t.h"

#include <string.h>

#include "http/client/response_headers.h"

/* A cluster that was restored from a backup has such indexes. */
TEST(large_length_and_indexes_are_parsed_exactly)
{
    static const char text[] = "HTTP/1.1 200 OK\r\n"
                               "Content-Length: 5000000000\r\n"
                               "Raft-Index: 1798668224000001\r\n"
                               "X-Consul-Index: 1798668224000002\r\n\r\n";
    struct response_headers headers;

    assert_int_equal(response_headers_parse(text, strlen(text), &headers),
                     HEADERS_COMPLETE);
    t_u64_eq(headers.length, 5000000000);
    t_u64_eq(headers.index, 1798668224000001);
    t_u64_eq(headers.consul_index, 1798668224000002);
}
