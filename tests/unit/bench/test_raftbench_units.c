/* SPDX-License-Identifier: MIT
 *
 * test_raftbench_units.c - tests the parts of raftbench that need no network,
 * such as percentiles, response parsing and request encoding.
 */
#include "tests/t.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/raftbench/free_ports.h"
#include "cmd/raftbench/histogram.h"
#include "cmd/raftbench/http_message.h"
#include "cmd/raftbench/protocol.h"
#include "cmd/raftbench/report.h"
#include "cmd/raftbench/target.h"
#include "http/encoding/base64.h"

TEST(histogram_percentiles_are_accurate_to_one_percent)
{
    static struct histogram h;

    t_u64_eq(histogram_percentile(&h, 50000), 0);
    for (uint64_t i = 1; i <= 100000; i++) {
        histogram_add(&h, i * 10);
    }
    /* Percentiles are given in parts per 100,000. */
    static const uint64_t parts[] = {1, 50000, 99000, 99900, 100000};
    for (size_t i = 0; i < 5; i++) {
        const uint64_t exact = parts[i] * 10;
        const uint64_t got = histogram_percentile(&h, parts[i]);

        assert_true(got >= exact && got <= exact + exact / 100);
    }
    t_u64_eq(h.max, 1000000);
    t_u64_eq(histogram_percentile(&h, 100000), h.max);
}

TEST(histograms_accept_any_64_bit_value_and_can_be_merged)
{
    static struct histogram a, b;

    for (unsigned bit = 0; bit < 64; bit++) {
        histogram_add(&a, UINT64_C(1) << bit);
        histogram_add(&b, (UINT64_C(1) << bit) - 1);
    }
    histogram_add(&b, UINT64_MAX);
    histogram_merge(&a, &b);
    t_u64_eq(a.count, 129);
    t_u64_eq(histogram_percentile(&a, 100000), UINT64_MAX);
    t_u64_eq(histogram_percentile(&a, 1), 0);
    t_u64_eq(histogram_percentile(&a, 50000),
             UINT32_MAX); /* the 65th of 129 values */
}

/* Parses a copy of exactly the text's size, so that the address sanitizer
 * catches any overread. `ended` means that the connection is closed. */
static enum response_state parse(const char *text, bool ended,
                                 struct response *out)
{
    static char *copy;
    const size_t n = strlen(text);

    free(copy);
    copy = malloc(n > 0 ? n : 1);
    memcpy(copy, text, n);
    return response_parse(copy, n, ended, out);
}

/* Checks that the text parses as a response with this status and body, and that
 * no shorter prefix of it parses as a complete response. */
static void assert_parses_when_complete(const char *text, int status,
                                        const char *body)
{
    struct response r;

    for (size_t n = 0; n < strlen(text); n++) {
        char part[512];

        snprintf(part, sizeof(part), "%.*s", (int)n, text);
        assert_int_equal(parse(part, false, &r), RESPONSE_INCOMPLETE);
        assert_int_equal(parse(part, true, &r), RESPONSE_INVALID);
    }
    assert_int_equal(parse(text, false, &r), RESPONSE_COMPLETE);
    assert_int_equal(r.headers.status, status);
    t_u64_eq(r.body_bytes, strlen(body));
    assert_memory_equal(r.body, body, strlen(body));
    t_u64_eq(r.total_bytes, strlen(text));
}

TEST(http_response_is_complete_only_at_its_last_byte)
{
    assert_parses_when_complete(
        "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhello", 200, "hello");
    assert_parses_when_complete("HTTP/1.1 200 OK\r\ncontent-length:0 \r\n\r\n",
                                200, "");
    assert_parses_when_complete("HTTP/1.1 204 No Content\r\nX: y\r\n\r\n", 204,
                                "");
    assert_parses_when_complete(
        "HTTP/1.1 503 X\r\nTransfer-Encoding: chunked\r\n\r\n"
        "3\r\nabc\r\nA\r\n0123456789\r\n0\r\n\r\n",
        503, "abc0123456789");
}

TEST(body_without_a_length_ends_when_the_connection_closes)
{
    static const char text[] = "HTTP/1.1 200 OK\r\nA: b\r\n\r\nhello";
    struct response r;

    assert_int_equal(parse(text, false, &r), RESPONSE_INCOMPLETE);
    assert_int_equal(parse(text, true, &r), RESPONSE_COMPLETE);
    t_u64_eq(r.body_bytes, 5);
    assert_false(r.headers.keep_alive);
}

TEST(malformed_http_response_is_rejected)
{
    static const char *const bad[] = {
        "HTTP/2 200 OK\r\n\r\n",
        "HTTP/1.1 20 OK\r\n\r\n",
        "HTTP/1.1 700 OK\r\n\r\n",
        "hello there, who are you\r\n\r\n",
        "\n\r\n\r\n",
        "HTTP/1.1 200 OK\r\nA\nContent-Length: 0\r\n\r\n",
        "HTTP/1.1 200 OK\r\nContent-Length: 0\r\nContent-Length: 0\r\n\r\n",
        "HTTP/1.1 200 OK\r\nContent-Length: 4294967296\r\n\r\n",
        "HTTP/1.1 200 OK\r\nContent-Length: -1\r\n\r\n",
        "HTTP/1.1 200 OK\r\nContent-Length: 5x\r\n\r\nhello",
        "HTTP/1.1 200 OK\r\nContent-Length: 99999999999999999999\r\n\r\n",
        "HTTP/1.1 200 OK\r\nTransfer-Encoding: gzip\r\n\r\n",
        ("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n"
         "Content-Length: 3\r\n\r\n0\r\n\r\n"),
        "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n-1\r\n",
        "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n\n",
        "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n0x\n\r\n",
        "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nabcd"};
    struct response r;

    for (size_t i = 0; i < T_COUNT(bad); i++) {
        if (parse(bad[i], false, &r) != RESPONSE_INVALID) {
            print_error("accepted: %s\n", bad[i]);
            fail();
        }
    }
}

/* Like parse(), for a Redis reply. */
static enum response_state parse_redis(const char *text, size_t bytes,
                                       bool ended, struct response *out)
{
    static char *copy;

    free(copy);
    copy = malloc(bytes > 0 ? bytes : 1);
    memcpy(copy, text, bytes);
    return redis_parse(copy, bytes, ended, out);
}

TEST(redis_reply_is_complete_only_at_its_last_byte)
{
    static const struct {
        const char *text;
        int status;
        const char *body; /* NULL if the reply is invalid */
    } cases[] = {
        {"+OK\r\n", 200, ""},       {"$5\r\nhe\nlo\r\n", 200, "he\nlo"},
        {"$0\r\n\r\n", 200, ""},    {"$-1\r\n", 404, ""},
        {"-ERR what\r\n", 500, ""}, {"$-2\r\n", 0, NULL},
        {"$\n", 0, NULL},           {"\n", 0, NULL},
        {"$99999999\r\n", 0, NULL}, {"HTTP/1.1 200 OK\r\n", 0, NULL},
    };
    struct response r;

    for (size_t i = 0; i < T_COUNT(cases); i++) {
        const char *text = cases[i].text;
        const size_t bytes = strlen(text);

        if (cases[i].body == NULL) {
            assert_int_equal(parse_redis(text, bytes, false, &r),
                             RESPONSE_INVALID);
            continue;
        }
        for (size_t n = 0; n < bytes; n++) {
            assert_int_equal(parse_redis(text, n, false, &r),
                             RESPONSE_INCOMPLETE);
            assert_int_equal(parse_redis(text, n, true, &r), RESPONSE_INVALID);
        }
        assert_int_equal(parse_redis(text, bytes, false, &r),
                         RESPONSE_COMPLETE);
        assert_int_equal(r.headers.status, cases[i].status);
        t_u64_eq(r.body_bytes, strlen(cases[i].body));
        assert_memory_equal(r.body != NULL ? r.body : "", cases[i].body,
                            r.body_bytes);
        t_u64_eq(r.total_bytes, bytes);
    }
}

static bool keeps_alive(const char *version, const char *header)
{
    struct response r;
    char text[256];

    snprintf(text, sizeof(text),
             "HTTP/%s 200 OK\r\n%sContent-Length: 0\r\n\r\n", version, header);
    assert_int_equal(parse(text, false, &r), RESPONSE_COMPLETE);
    return r.headers.keep_alive;
}

TEST(http_version_and_connection_header_determine_keep_alive)
{
    assert_true(keeps_alive("1.1", ""));
    assert_false(keeps_alive("1.1", "Connection: Close\r\n"));
    assert_false(keeps_alive("1.0", ""));
    assert_true(keeps_alive("1.0", "connection: keep-alive\r\n"));
}

TEST(redirect_location_is_split_into_host_and_path)
{
    char host[16];
    char path[16];

    assert_true(location_split("http://a:1/key?x=y", host, 16, path, 16));
    assert_string_equal(host, "a:1");
    assert_string_equal(path, "/key?x=y");
    assert_true(location_split("http://a:1", host, 16, path, 16));
    assert_string_equal(path, "/");
    assert_false(location_split("https://a:1/", host, 16, path, 16));
    assert_false(location_split("/key", host, 16, path, 16));
    assert_false(location_split("http:///key", host, 16, path, 16));
    assert_false(
        location_split("http://a:1/0123456789abcdef", host, 16, path, 16));
}

TEST(base64_encodes_and_decodes_known_vectors)
{
    static const char *const pairs[][2] = {
        {"", ""},         {"f", "Zg=="},         {"fo", "Zm8="},
        {"foo", "Zm9v"},  {"foob", "Zm9vYg=="},  {"\xff\xfe", "//4="},
        {"\xfb", "+w=="}, {"foobar", "Zm9vYmFy"}};
    char text[32];
    char bytes[32];

    for (size_t i = 0; i < T_COUNT(pairs); i++) {
        const size_t plain = strlen(pairs[i][0]);
        const size_t n = base64_encode(pairs[i][0], plain, text);

        t_u64_eq(n, strlen(pairs[i][1]));
        assert_memory_equal(text, pairs[i][1], n);
        t_u64_eq(base64_decode(text, n, bytes, sizeof(bytes)), plain);
        assert_memory_equal(bytes, pairs[i][0], plain);
    }
    t_u64_eq(base64_decode("Zm9vYmFy", 8, bytes, 4), 4); /* truncated to fit */
}

TEST(written_value_contains_a_sequence_number_that_can_be_read_back)
{
    static char body[4096];
    struct client_request r = {.body = body, .body_capacity = sizeof(body)};
    char response[4096];
    uint64_t sequence = 0;

    protocol_write_request(PROTOCOL_RAFT, "k1", 0x1234abcd, 20, &r);
    t_u64_eq(r.body_bytes, strlen("{\"key\":\"k1\",\"value\":\"\"}") + 20);
    assert_memory_equal(
        body, "{\"key\":\"k1\",\"value\":\"000000001234abcd....\"}", 42);
    assert_int_equal(protocol_parse_read_response(PROTOCOL_RAFT, 200,
                                                  "000000001234abcd....", 20,
                                                  &sequence),
                     READ_FOUND);
    t_u64_eq(sequence, 0x1234abcd);
    /* A large value must fit in exactly the capacity that
     * protocol_body_capacity() returns. */
    r.body_capacity = protocol_body_capacity(1000);
    protocol_write_request(PROTOCOL_ETCD, "k1", 0x77, 1000, &r);
    assert_true(r.body_bytes < r.body_capacity);
    snprintf(response, sizeof(response), "{\"kvs\":[%.*s]}", (int)r.body_bytes,
             body);
    assert_int_equal(protocol_parse_read_response(PROTOCOL_ETCD, 200, response,
                                                  strlen(response), &sequence),
                     READ_FOUND);
    t_u64_eq(sequence, 0x77);
}

TEST(redis_requests_are_encoded_as_set_and_get_commands)
{
    static char body[1024];
    struct client_request r = {.body = body, .body_capacity = sizeof(body)};
    static const char set[] = "*3\r\n$3\r\nSET\r\n$2\r\nk1\r\n"
                              "$20\r\n000000001234abcd....\r\n";
    static const char get[] = "*2\r\n$3\r\nGET\r\n$2\r\nk1\r\n";

    protocol_write_request(PROTOCOL_REDIS, "k1", 0x1234abcd, 20, &r);
    assert_null(r.method);
    t_u64_eq(r.body_bytes, sizeof(set) - 1);
    assert_memory_equal(body, set, r.body_bytes);
    protocol_read_request(PROTOCOL_REDIS, "k1", LEVEL_DEFAULT, &r);
    t_u64_eq(r.body_bytes, sizeof(get) - 1);
    assert_memory_equal(body, get, r.body_bytes);
}

TEST(missing_key_is_distinguished_from_an_unreadable_response)
{
    uint64_t s = 0;

#define PARSE_READ(protocol, status, body) \
    protocol_parse_read_response(protocol, status, body, strlen(body), &s)
    assert_int_equal(PARSE_READ(PROTOCOL_RAFT, 404, ""), READ_MISSING);
    assert_int_equal(PARSE_READ(PROTOCOL_REDIS, 404, ""), READ_MISSING);
    assert_int_equal(PARSE_READ(PROTOCOL_RAFT, 503, ""), READ_UNREADABLE);
    assert_int_equal(PARSE_READ(PROTOCOL_RAFT, 200, "000"), READ_UNREADABLE);
    assert_int_equal(PARSE_READ(PROTOCOL_RAFT, 200, "some other value"),
                     READ_UNREADABLE);
    assert_int_equal(PARSE_READ(PROTOCOL_ETCD, 200, "{}"), READ_MISSING);
    assert_int_equal(PARSE_READ(PROTOCOL_ETCD, 200, "nonsense"),
                     READ_UNREADABLE);
    assert_int_equal(PARSE_READ(PROTOCOL_ETCD, 200, "{\"kvs\":[]}"),
                     READ_UNREADABLE);
    assert_int_equal(PARSE_READ(PROTOCOL_ETCD, 404, ""), READ_UNREADABLE);
#undef PARSE_READ
}

static bool is_leader(enum protocol protocol, const char *body)
{
    return protocol_is_leader(protocol, body, strlen(body));
}

TEST(leader_is_recognized_from_the_status_of_raftd_and_etcd)
{
    assert_true(is_leader(PROTOCOL_RAFT, "{\"data\":{\"state\":\"Leader\"}}"));
    assert_false(
        is_leader(PROTOCOL_RAFT, "{\"data\":{\"state\":\"Follower\"}}"));
    assert_false(is_leader(PROTOCOL_RAFT, "nonsense"));
    assert_true(is_leader(
        PROTOCOL_ETCD, "{\"header\":{\"member_id\":\"7\"},\"leader\":\"7\"}"));
    assert_false(is_leader(
        PROTOCOL_ETCD, "{\"header\":{\"member_id\":\"7\"},\"leader\":\"8\"}"));
    assert_false(is_leader(PROTOCOL_ETCD, "{}"));
}
