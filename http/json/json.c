/* SPDX-License-Identifier: MIT
 *
 * json.c - parses untrusted JSON with cJSON, after validating it.
 */
#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "http/json/json.h"

static int compare_names(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* Returns true if the object has no duplicate field names. Sorting the names
 * makes duplicates adjacent. */
static bool names_differ(const cJSON *object, struct json_error *error)
{
    size_t count = 0;
    const cJSON *member;

    cJSON_ArrayForEach(member, object)
    {
        count++;
    }
    const char **names = calloc(count + 1, sizeof(*names));

    if (names == NULL) {
        *error = (struct json_error){503, "out of memory", NULL};
        return false;
    }
    count = 0;
    cJSON_ArrayForEach(member, object)
    {
        names[count++] = member->string;
    }
    qsort(names, count, sizeof(*names), compare_names);
    bool differ = true;

    for (size_t i = 1; i < count && differ; i++) {
        differ = strcmp(names[i - 1], names[i]) != 0;
    }
    free(names);
    if (!differ) {
        *error = (struct json_error){
            400, "the JSON body has a duplicate field; remove it", NULL};
    }
    return differ;
}

/* Checks for duplicate field names in `value` and in everything nested in it.
 * The recursion is safe because json_validate() has limited the depth. */
static bool all_names_differ(const cJSON *value, struct json_error *error)
{
    const cJSON *child;

    if (cJSON_IsObject(value) && !names_differ(value, error)) {
        return false;
    }
    cJSON_ArrayForEach(child, value)
    {
        if (!all_names_differ(child, error)) {
            return false;
        }
    }
    return true;
}

cJSON *json_parse(const uint8_t *bytes, size_t byte_count,
                  struct json_error *error)
{
    if (!json_validate(bytes, byte_count, false, error)) {
        return NULL;
    }
    /* cJSON requires the terminating NUL to be included in the length. */
    cJSON *json = cJSON_ParseWithLengthOpts((const char *)bytes, byte_count + 1,
                                            NULL, true);

    if (json == NULL) {
        /* The input has been validated, so cJSON can only have run out of
         * memory. */
        *error = (struct json_error){503, "out of memory", NULL};
        return NULL;
    }
    if (!all_names_differ(json, error)) {
        cJSON_Delete(json);
        return NULL;
    }
    return json;
}

/* ---- Functions that read values from the original JSON text -------------- */

/* One field of a JSON object. Its name and value point into the original JSON
 * text. The functions below do no error checking, because that text has passed
 * json_validate(). */

struct member {
    struct json_raw name, value; /* `name` includes its quotes */
};

static const uint8_t *skip_space(const uint8_t *at)
{
    return at + strspn((const char *)at, " \t\r\n");
}

static const uint8_t *skip_string(const uint8_t *at)
{
    for (at++; *at != '"'; at++) {
        if (*at == '\\') {
            at++;
        }
    }
    return at + 1;
}

static const uint8_t *find(const uint8_t *at, uint8_t byte)
{
    while (*at != byte) {
        at++;
    }
    return at;
}

/* Saves the original text of every number in the tree `value`, because cJSON
 * keeps only a double, which can lose digits. The text goes into the number's
 * `valuestring` field.
 *
 * `at` points into the JSON source, and advances as the tree is walked. Returns
 * the position after the last number, or NULL if out of memory. */
static const uint8_t *keep_digits(cJSON *value, const uint8_t *at)
{
    if (cJSON_IsNumber(value)) {
        while (*(at += strcspn((const char *)at, "\"-0123456789")) == '"') {
            at = skip_string(at);
        }
        const size_t length = strspn((const char *)at, "+-.eE0123456789");

        value->valuestring = strndup((const char *)at, length);
        return value->valuestring == NULL ? NULL : at + length;
    }
    for (cJSON *in = value->child; in != NULL && at != NULL; in = in->next) {
        at = keep_digits(in, at);
    }
    return at;
}

bool json_preserve_numbers(cJSON *json, const uint8_t *bytes)
{
    return keep_digits(json, bytes) != NULL;
}

bool json_get_u64(const cJSON *item, uint64_t *number)
{
    const char *const text = cJSON_IsNumber(item) ? item->valuestring : "";

    errno = 0;
    *number = strtoull(text, NULL, 10);
    return *text == '\0' ? item == NULL || cJSON_IsNull(item)
                         : errno == 0 && text[strspn(text, "0123456789")] == 0;
}

/* Skips a field's value, and returns the position of the ',' or '}' after
 * it. */
static const uint8_t *skip_value(const uint8_t *at)
{
    unsigned depth = 0;

    while (depth > 0 || (*at != ',' && *at != '}')) {
        if (*at == '"') {
            at = skip_string(at);
            continue;
        }
        depth += *at == '{' || *at == '[';
        depth -= *at == '}' || *at == ']';
        at++;
    }
    return at;
}

/* Reads one field of a JSON object into *member. `at` points to the '{' or ','
 * before the field. Returns the position of the ',' or '}' after the field. */
static const uint8_t *next_member(const uint8_t *at, struct member *member)
{
    const uint8_t *start = find(at + 1, '"');

    at = skip_string(start);
    member->name = (struct json_raw){start, (size_t)(at - start)};
    start = skip_space(find(at, ':') + 1);
    at = skip_value(start);
    const uint8_t *end = at;

    while (strchr(" \t\r\n", end[-1]) != NULL) {
        end--;
    }
    member->value = (struct json_raw){start, (size_t)(end - start)};
    return at;
}

struct json_raw json_raw_value(const uint8_t *json, size_t position)
{
    const uint8_t *at = find(json, '{');
    struct member member = {.value = {at, 0}};

    for (size_t i = 0; i <= position; i++) {
        at = next_member(at, &member);
    }
    return member.value;
}

static cJSON *parse_string(const struct json_raw *text)
{
    return cJSON_ParseWithLength((const char *)text->bytes, text->byte_count);
}

static bool add_member(cJSON *object, const struct member *member)
{
    cJSON *name = parse_string(&member->name);
    cJSON *value = member->value.bytes[0] == '"' ? parse_string(&member->value)
                                                 : cJSON_CreateNull();
    const bool added = name != NULL && value != NULL &&
                       cJSON_AddItemToObject(object, name->valuestring, value);

    cJSON_Delete(name);
    if (!added) {
        cJSON_Delete(value);
    }
    return added;
}

/* Adds the fields of the validated JSON object that starts at `at` to `object`.
 * Returns false if out of memory. */
static bool add_members(cJSON *object, const uint8_t *at)
{
    struct member member;

    if (object == NULL || *skip_space(at + 1) == '}') {
        return object != NULL;
    }
    while (*at != '}') {
        at = next_member(at, &member);
        if (!add_member(object, &member)) {
            return false;
        }
    }
    return true;
}

cJSON *json_parse_shallow(const uint8_t *bytes, size_t byte_count,
                          struct json_error *error)
{
    if (!json_validate(bytes, byte_count, true, error)) {
        return NULL;
    }
    const uint8_t *at = skip_space(bytes);

    if (*at != '{') {
        *error =
            (struct json_error){400, "the body must be a JSON object", NULL};
        return NULL;
    }
    cJSON *object = cJSON_CreateObject();
    bool good = add_members(object, at);

    if (!good) {
        *error = (struct json_error){503, "out of memory", NULL};
    }
    good = good && names_differ(object, error);
    if (!good) {
        cJSON_Delete(object);
        return NULL;
    }
    return object;
}

const char *json_get_string(const cJSON *object, const char *name)
{
    return cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(object, name));
}

cJSON *json_object_of_strings(const char *name, ...)
{
    cJSON *json = cJSON_CreateObject();
    va_list rest;

    va_start(rest, name);
    for (; name != NULL && json != NULL; name = va_arg(rest, const char *)) {
        if (!cJSON_AddStringToObject(json, name, va_arg(rest, const char *))) {
            cJSON_Delete(json);
            json = NULL;
        }
    }
    va_end(rest);
    return json;
}
