/* SPDX-License-Identifier: MIT
 *
 * test_http_url.c - tests percent-decoding and the lookup of query parameters.
 */
#include <string.h>

#include "http/encoding/url.h"
#include "tests/t.h"

TEST(decoder_expands_percent_escapes_in_paths_and_queries)
{
    static const struct {
        const char *from, *in_path, *in_query;
    } texts[] = {
        {"", "", ""},
        {"abc", "abc", "abc"},
        {"%41%6a%6A", "Ajj", "Ajj"},
        {"a+b", "a+b", "a b"},
        {"%2B", "+", "+"},
        {"%2541", "%41", "%41"},
        {"%ff%80", "\xff\x80", "\xff\x80"},
        {"../%2e%2e/", "../../", "../../"},
    };
    uint8_t to[16];
    size_t count;

    for (size_t i = 0; i < T_COUNT(texts); i++) {
        const size_t length = strlen(texts[i].from);

        assert_int_equal(
            url_decode(texts[i].from, length, false, to, 16, &count), URL_OK);
        t_u64_eq(count, strlen(texts[i].in_path));
        assert_memory_equal(to, texts[i].in_path, count);
        assert_int_equal(
            url_decode(texts[i].from, length, true, to, 16, &count), URL_OK);
        t_u64_eq(count, strlen(texts[i].in_query));
        assert_memory_equal(to, texts[i].in_query, count);
    }
}

TEST(invalid_escapes_and_zero_bytes_are_rejected)
{
    static const char *const bad[] = {"%",   "%4",  "a%",  "%%41",
                                      "%g0", "%0g", "% 1", "%+1"};
    uint8_t to[16];
    size_t count;

    for (size_t i = 0; i < T_COUNT(bad); i++) {
        assert_int_equal(
            url_decode(bad[i], strlen(bad[i]), false, to, 16, &count),
            URL_BAD_ESCAPE);
    }
    assert_int_equal(url_decode("%41", 2, false, to, 16, &count),
                     URL_BAD_ESCAPE); /* the length ends within the escape */
    assert_int_equal(url_decode("a%00", 4, false, to, 16, &count), URL_NUL);
    assert_int_equal(url_decode("a\0b", 3, false, to, 16, &count), URL_NUL);
}

TEST(decoding_never_writes_beyond_the_buffer)
{
    uint8_t to[4] = {0, 0, 0, 'x'};
    size_t count;

    assert_int_equal(url_decode("a%62c", 5, false, to, 3, &count), URL_OK);
    t_u64_eq(count, 3);
    assert_int_equal(url_decode("abcd", 4, false, to, 3, &count), URL_TOO_LONG);
    assert_int_equal(to[3], 'x');
}

/* Checks how often the parameter "key" occurs, and its first value. */
static void expect_key_parameter(const char *query, size_t count,
                                 const char *value)
{
    const char *found;
    size_t bytes;

    t_u64_eq(url_find_parameter(query, "key", &found, &bytes), count);
    t_u64_eq(bytes, strlen(value));
    assert_memory_equal(found, value, bytes);
}

TEST(parameter_lookup_matches_only_whole_names)
{
    expect_key_parameter(NULL, 0, "");
    expect_key_parameter("", 0, "");
    expect_key_parameter("key", 1, "");
    expect_key_parameter("key=", 1, "");
    expect_key_parameter("key=a", 1, "a");
    expect_key_parameter("x=1&key=a&y=2", 1, "a");
    expect_key_parameter("keyx=1&xkey=2&Key=3", 0, "");
    expect_key_parameter("key=a=b", 1, "a=b");
    expect_key_parameter("&&key=a&&", 1, "a");
    expect_key_parameter("key=a&key=b", 2, "a");
    expect_key_parameter("key&key=b&key=c", 3, "");
}

TEST(parameter_name_is_decoded_exactly_once)
{
    expect_key_parameter("%6bey=a", 1, "a");
    expect_key_parameter("x&k%65%79&%6B%65%79=b", 2, "");
    expect_key_parameter("%6bey=%6b", 1, "%6b"); /* the value stays encoded */
    expect_key_parameter("key%3Da=b&%256bey=c", 0, "");
    expect_key_parameter("%6bey%26=b&%6bey%=c&key%00=d&%6", 0, "");
    expect_key_parameter("+key=a&key+=b&%20key=c", 0, "");
    expect_key_parameter("keykeykeykeykeykeykeykey=a&key=b", 1, "b");
    expect_key_parameter("=a&key=b", 1, "b");
}

TEST(encoded_text_is_decoded_exactly_once_before_it_is_compared)
{
    assert_true(url_decoded_equals("stale", 5, "stale"));
    assert_true(url_decoded_equals("sta%6Ce", 7, "stale"));
    assert_true(url_decoded_equals("staleX", 5, "stale"));
    assert_true(url_decoded_equals("", 0, ""));
    assert_false(url_decoded_equals("stale", 4, "stale"));
    assert_false(url_decoded_equals("sta%6Ce", 6, "stale"));
    assert_false(url_decoded_equals("sta%256ce", 9, "stale"));
    assert_false(url_decoded_equals("stale%00", 8, "stale"));
    assert_false(url_decoded_equals("Stale", 5, "stale"));
    assert_false(
        url_decoded_equals("0123456789abcdefg", 17, "0123456789abcdef"));
    assert_true(url_decoded_equals("0123456789abcdef", 16, "0123456789abcdef"));
}
