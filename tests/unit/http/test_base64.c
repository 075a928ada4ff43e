/* SPDX-License-Identifier: MIT
 *
 * test_base64.c - tests which texts base64_decode_in_place() accepts.
 */
#include <stdio.h>
#include <string.h>

#include "http/encoding/base64.h"
#include "tests/t.h"

/* base64(1) and MIME encoders break their output into lines. */
TEST(decoder_ignores_line_breaks_anywhere_in_the_text)
{
    static const char *const texts[] = {"YWJjZA==",     "YWJj\nZA==\n",
                                        "YWJj\r\nZA==", "\nY\nWJjZA\n=\n=",
                                        "YWJjZA==\r\n", "YW\n\n\nJjZA=="};

    for (size_t i = 0; i < T_COUNT(texts); i++) {
        char text[32];
        size_t byte_count = 0;

        (void)snprintf(text, sizeof text, "%s", texts[i]);
        assert_true(base64_decode_in_place(text, &byte_count));
        t_u64_eq(byte_count, 4);
        assert_memory_equal(text, "abcd", 4);
    }
}

TEST(invalid_text_is_rejected_and_left_unchanged)
{
    static const char *const texts[] = {"YWJ\n",  "YW Jj",      "YWJj\t",
                                        "Y===\n", "YQ==\nYQ==", "YQ=\nQ"};

    for (size_t i = 0; i < T_COUNT(texts); i++) {
        char text[32];
        size_t byte_count = 0;

        (void)snprintf(text, sizeof text, "%s", texts[i]);
        assert_false(base64_decode_in_place(text, &byte_count));
        assert_string_equal(text, texts[i]);
    }
}
