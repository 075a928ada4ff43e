/* SPDX-License-Identifier: MIT
 *
 * json.c - fuzzes the parsing of JSON request bodies and of query strings.
 *
 * The server checks a body with json_validate(), and treats a later failure of
 * cJSON as a lack of memory. So cJSON must be able to parse every body that
 * passes the check. In addition, json_parse_shallow(), which only splits the
 * outer object into its fields, must agree with a full parse.
 */
#include "http/json/json.h"
#include "http/encoding/url.h"
#include "tests/fuzz/fuzz.h"

static cJSON *parse(cJSON *parser(const uint8_t *, size_t, struct json_error *),
                    const uint8_t *bytes, size_t count)
{
    struct json_error error = {0};
    cJSON *json = parser(bytes, count, &error);

    if (json == NULL) {
        assert_non_null(error.reason);
        assert_true(error.status == 400 || error.status == 413);
    }
    return json;
}

/* Compares each field of the shallow parse with the full parse. The shallow
 * parse decodes only strings. It stores null for any other value, whose text is
 * available from json_raw_value(). */
static void check_shallow(const cJSON *shallow, const cJSON *full,
                          const uint8_t *bytes, size_t count)
{
    const cJSON *full_field = full == NULL ? NULL : full->child;
    const cJSON *field;
    size_t position = 0;

    cJSON_ArrayForEach(field, shallow)
    {
        const struct json_raw text = json_raw_value(bytes, position++);
        struct json_error error;

        assert_true(text.bytes > bytes && text.byte_count > 0 &&
                    text.bytes + text.byte_count < bytes + count);
        assert_true(json_validate(text.bytes, text.byte_count, true, &error));
        assert_int_equal(cJSON_IsString(field), text.bytes[0] == '"');
        if (full_field != NULL) {
            assert_string_equal(field->string, full_field->string);
            assert_int_equal(cJSON_IsString(field), cJSON_IsString(full_field));
            if (cJSON_IsString(field)) {
                assert_string_equal(field->valuestring,
                                    full_field->valuestring);
            }
            full_field = full_field->next;
        }
    }
}

static void check_query(const char *query)
{
    const char *value;
    size_t value_bytes;
    uint8_t decoded[64];
    size_t count;

    if (url_find_parameter(query, "key", &value, &value_bytes) > 0 &&
        url_decode(value, value_bytes, true, decoded, sizeof(decoded),
                   &count) == URL_OK) {
        assert_true(count <= sizeof(decoded) && count <= value_bytes);
        assert_null(memchr(decoded, 0, count));
    }
}

FUZZ(in)
{
    const size_t count = in->count;
    uint8_t *bytes = calloc(1, count + 1); /* the parser expects a final NUL */

    assert_non_null(bytes);
    memcpy(bytes, in->bytes, count);

    cJSON *full = parse(json_parse, bytes, count);
    cJSON *shallow = parse(json_parse_shallow, bytes, count);

    assert_true(shallow != NULL || !cJSON_IsObject(full));
    if (shallow != NULL) {
        check_shallow(shallow, full, bytes, count);
    }
    check_query((const char *)bytes);
    cJSON_Delete(full);
    cJSON_Delete(shallow);
    free(bytes);
}
