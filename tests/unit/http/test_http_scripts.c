/* SPDX-License-Identifier: MIT
 *
 * test_http_scripts.c - runs the text tests in tests/text/http/. The README.md
 * there describes their format.
 */
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/t.h"
#include "tests/unit/http/http_pair.h"
#include "tests/unit/http/http_script.h"

enum { MAX_TEXTS = 48, MAX_REQUESTS = 32, NAME_BYTES = 24, ID_BYTES = 36 };

struct text {
    char name[NAME_BYTES];
    char *value;
};

struct server {
    struct http_fixture *f; /* NULL: there is none yet */
    struct server_status view;
    bool is_asked;
};

struct story {
    struct server servers[2]; /* the one that leads; a follower */
    const char *path;
    unsigned line;
    struct text texts[MAX_TEXTS]; /* $(NAME) */
    size_t text_count;
    char *requests[MAX_REQUESTS]; /* that wait for their answer */
    size_t request_count;
    uint64_t hash; /* of the keys and values that were there */
    struct acl_entry acl[4];
    size_t acl_count;
    char field[128];
    char *head; /* of the last answer */
};

/* ---- $(...) -------------------------------------------------------------- */

static const char *text_named(const struct story *s, const char *name)
{
    for (size_t i = s->text_count; i > 0; i--) {
        if (strcmp(s->texts[i - 1].name, name) == 0) {
            return s->texts[i - 1].value;
        }
    }
    return NULL;
}

static void keep_text(struct story *s, const char *name, char *value)
{
    assert_true(s->text_count < MAX_TEXTS);
    for (size_t i = 0; i < s->text_count; i++) { /* no id comes twice */
        assert_string_not_equal(s->texts[i].value, value);
    }
    (void)snprintf(s->texts[s->text_count].name, NAME_BYTES, "%s", name);
    s->texts[s->text_count++].value = value;
}

/* A text by its name; x*9: nine of it; else hexadecimal digits. */
static void put_named(const struct story *s, const char *name, FILE *out)
{
    const char *text = text_named(s, name);
    const char *times = strrchr(name, '*');
    unsigned byte;

    if (text != NULL) {
        (void)fputs(text, out);
    } else if (times != NULL) {
        for (long i = strtol(times + 1, NULL, 10); i > 0; i--) {
            (void)fwrite(name, 1, (size_t)(times - name), out);
        }
    } else {
        for (; sscanf(name, "%2x", &byte) == 1; name += 2) {
            (void)fputc((int)byte, out);
        }
    }
}

/* free() it. An id that no answer has shown yet stays as it is. noinline: else
 * gcc 12 warns of a dangling pointer that there is not. */
__attribute__((noinline)) static char *fill(const struct story *s,
                                            const char *from)
{
    char *filled = NULL, name[NAME_BYTES];
    size_t bytes;
    int length;
    FILE *out = open_memstream(&filled, &bytes);

    while (*from != 0) {
        if (sscanf(from, "$(%23[^)])%n", name, &length) == 1 &&
            (name[0] != '#' || text_named(s, name) != NULL)) {
            put_named(s, name, out);
            from += length;
        } else {
            (void)fputc(*from++, out);
        }
    }
    assert_int_equal(fclose(out), 0);
    return filled;
}

/* ---- Requests and answers ------------------------------------------------ */

/* expected: a '*' at an end is any text; $(#NAME) is an id, kept as that. */
static bool is_as_expected(struct story *s, const char *expected,
                           const char *got)
{
    char name[NAME_BYTES];
    int length;

    if (expected[0] == '*' && expected[1] != 0) { /* somewhere in it */
        char *mode = strndup(expected + 1, strlen(expected) - 2);
        const bool is_there = strstr(got, mode) != NULL;

        free(mode);
        return is_there;
    }
    for (; *expected != 0 && strcmp(expected, "*") != 0; expected++, got++) {
        if (sscanf(expected, "$(%23[^)])%n", name, &length) == 1 &&
            strlen(got) > ID_BYTES) {
            keep_text(s, name, strndup(got, ID_BYTES));
            expected += length - 1;
            got += ID_BYTES - 1;
        } else if (strcmp(expected, "\\n") == 0) {
            return strcmp(got, "\n") == 0;
        } else if (*expected != *got) {
            return false;
        }
    }
    return *expected == '*' || *got == 0;
}

/* answer: "200 @7 text": a status, X-Consul-Index if there is to be one, and
 * the body. */
static void ask(struct story *s, const struct http_fixture *f,
                const char *method, const char *target, const char *body,
                const char *answer)
{
    struct http_client_response reply =
        http_client_request(f->port, method, target, body);
    const char *got = reply.body == NULL ? "" : (const char *)reply.body;
    char head[64] = "", index[24];

    (void)snprintf(head, sizeof(head), "%d", reply.status);
    if (http_client_response_header(&reply, "X-Consul-Index", index,
                                    sizeof(index)) != NULL) {
        (void)snprintf(head, sizeof(head), "%d @%s", reply.status, index);
    }
    const size_t length = strlen(head);
    const char *expected = answer + length + (answer[length] == ' ');

    if (strncmp(answer, head, length) != 0 || strncmp(expected, "@", 1) == 0 ||
        !is_as_expected(s, expected, got)) {
        fail_msg("%s:%u: %s %s: %s %s", s->path, s->line, method, target, head,
                 got);
    }
    free(s->head);
    s->head = strdup(reply.head);
    http_client_response_free(&reply);
}

/* "/{setup,shutdown}" is two targets, as in a shell; and both servers may be
 * asked. */
static void ask_each(struct story *s, const char *method, const char *target,
                     const char *body, const char *answer)
{
    const char *open = strchr(target, '{'), *close = strchr(target, '}');

    for (size_t i = 0; open == NULL && i < T_COUNT(s->servers); i++) {
        if (s->servers[i].is_asked) {
            ask(s, s->servers[i].f, method, target, body, answer);
        }
    }
    for (const char *at = open; at != NULL && at < close;) {
        const size_t length = strcspn(++at, ",}");
        char *one = malloc(strlen(target));

        assert_non_null(one);
        (void)sprintf(one, "%.*s%.*s%s", (int)(open - target), target,
                      (int)length, at, close + 1);
        ask_each(s, method, one, body, answer);
        free(one);
        at += length;
    }
}

/* All that wait get this answer. */
static void answer(struct story *s, const char *text)
{
    assert_true(s->request_count > 0);
    for (size_t i = 0; i < s->request_count; i++) {
        char *method = s->requests[i], *target = script_split_word(method);
        const char *body = script_split_word(target);

        ask_each(s, method, target,
                 *body == 0                     ? NULL
                 : strcmp(body, "(empty)") == 0 ? ""
                                                : body,
                 text);
        free(method);
    }
    s->request_count = 0;
}

/* ---- What else a line may say -------------------------------------------- */

static void let(struct story *s, char *text)
{
    char *value = strdup(script_split_word(text));

    keep_text(s, text, value);
}

static void put(struct story *s, char *key, enum kv_tag tag)
{
    const char *value = script_split_word(key);

    http_fixture_put(s->servers[0].f, key, value, strlen(value), tag);
    s->hash = http_fixture_hash(s->servers[0].f);
}

static void put_text(struct story *s, char *text)
{
    put(s, text, KV_TEXT);
}

static void put_json(struct story *s, char *text)
{
    put(s, text, KV_JSON);
}

/* The one that is asked; of both, the leader. */
static struct server *asked(struct story *s)
{
    return &s->servers[s->servers[0].is_asked ? 0 : 1];
}

/* It says from now on that the server at this address leads, or nobody. */
static void follow(struct story *s, char *address)
{
    asked(s)->view = http_pair_follow(
        asked(s)->f, strcmp(address, "nobody") == 0 ? "" : address);
}

static void ask_server(struct story *s, char *name)
{
    struct server *follower = &s->servers[1];
    char text[32];

    s->servers[0].is_asked = strcmp(name, "follower") != 0;
    follower->is_asked = strcmp(name, "leader") != 0;
    if (follower->f == NULL) {
        follower->f = http_fixture_start(
            &(struct http_settings){.request_timeout_ms = 2000});
        (void)snprintf(text, sizeof(text), "127.0.0.1:%u",
                       s->servers[0].f->port);
        follower->view = http_pair_follow(follower->f, text);
        (void)snprintf(text, sizeof(text), "%u", follower->f->port);
        keep_text(s, "follower", strdup(text));
    }
}

static void show(struct story *s, char *text)
{
    script_set_view(&asked(s)->view, text);
    http_publish_status(asked(s)->f->http, &asked(s)->view);
}

static void script_loop(struct story *s, char *text)
{
    script_set_result(asked(s)->f, text);
}

/* "write 0123456789some app/": a token, and all that it is for. */
static void let_in(struct story *s, char *text)
{
    struct acl_entry *acl_entry = &s->acl[s->acl_count++];

    acl_entry->role = strncmp(text, "admin", 5) == 0 ? HTTP_ROLE_ADMIN
                      : *text == 'r'                 ? HTTP_ROLE_READ
                                                     : HTTP_ROLE_WRITE;
    assert_in_range(
        sscanf(text, "%*s %63s %63s", acl_entry->token, acl_entry->prefix), 1,
        2);
    http_set_acl(asked(s)->f->http, s->acl, s->acl_count);
}

/* A line of the head of all requests that follow. */
static void send_field(struct story *s, char *text)
{
    (void)snprintf(s->field, sizeof(s->field), "%s\r\n", text);
    http_client_extra_header = s->field;
}

/* The head of the last answer has this line. */
static void check_head(struct story *s, char *line)
{
    char *whole = NULL;
    size_t bytes;
    FILE *out = open_memstream(&whole, &bytes);

    (void)fprintf(out, "\r\n%s\r\n", line);
    (void)fclose(out);
    if (strstr(s->head, whole) == NULL) {
        fail_msg("%s:%u: no %s in %s", s->path, s->line, line, s->head);
    }
    free(whole);
}

/* Since this was looked at last. "2 x read": so many of these. */
static void check_heard(struct story *s, char *text)
{
    long times = strtol(text, NULL, 10);
    const char *one = times > 0 ? strstr(text, " x ") + 3 : text;
    struct http_fixture *f = asked(s)->f;
    const char *at = f->request_log;

    (void)pthread_mutex_lock(&f->lock);
    for (times += times == 0; times > 0 && strcmp(text, "nothing") != 0;
         times--) {
        at += strncmp(at, one, strlen(one)) == 0 ? strlen(one) : 0;
        at += times > 1 && strncmp(at, ", ", 2) == 0 ? 2 : 0;
    }
    if (*at != 0 || (at == f->request_log) != (strcmp(text, "nothing") == 0)) {
        fail_msg("%s:%u: the loop heard %s", s->path, s->line, f->request_log);
    }
    f->request_log[0] = 0;
    (void)pthread_mutex_unlock(&f->lock);
}

static char warning[256]; /* the last one that the server has logged */

static void keep_warning(const char *message)
{
    (void)snprintf(warning, sizeof(warning), "%s", message);
}

static void check_warned(struct story *s, char *text)
{
    /* The line comes after the answer. */
    http_fixture_await_idle(s->servers[0].f, 0);
    assert_string_equal(warning, strcmp(text, "nothing") == 0 ? "" : text);
    warning[0] = 0;
}

static void check_stored(struct story *s, char *text)
{
    assert_string_equal(text, "nothing");
    t_u64_eq(http_fixture_hash(s->servers[0].f), s->hash);
}

static void take_line(struct story *s, const char *line)
{
    static const struct {
        const char *word;
        void (*take)(struct story *s, char *rest);
    } words[] = {{"let ", let},
                 {"put ", put_text},
                 {"put-json ", put_json},
                 {"ask ", ask_server},
                 {"follow ", follow},
                 {"show ", show},
                 {"head ", check_head},
                 {"heard ", check_heard},
                 {"stored ", check_stored},
                 {"warned ", check_warned},
                 {"token ", let_in},
                 {"field ", send_field},
                 {"loop ", script_loop}};
    char *text = fill(s, line), *arrow = strstr(text, "-> ");

    for (size_t i = 0; i < T_COUNT(words); i++) {
        if (strncmp(text, words[i].word, strlen(words[i].word)) == 0) {
            words[i].take(s, text + strlen(words[i].word));
            free(text);
            return;
        }
    }
    if (arrow != text) {
        assert_true(s->request_count < MAX_REQUESTS);
        s->requests[s->request_count++] = strndup(
            text, arrow == NULL ? strlen(text) : (size_t)(arrow - text - 1));
    }
    if (arrow != NULL) {
        answer(s, arrow + 3);
    }
    free(text);
}

/* ---- Files --------------------------------------------------------------- */

/* free() it; NULL: the end. A line that ends in a backslash goes on in the next
 * one, behind its blanks. Comments and empty lines are left out. */
static char *next_line(struct story *s, FILE *in)
{
    char *line = NULL, *whole = NULL;
    size_t room = 0, bytes = 0, used = 0;
    ssize_t length;

    while ((length = getline(&line, &room, in)) > 0) {
        const char *text = line + (used > 0 ? strspn(line, " ") : 0);
        const bool goes_on = length > 1 && line[length - 2] == '\\';

        s->line++;
        bytes = (size_t)(line + length - text) - (goes_on ? 2 : 1);
        if (used == 0 && (bytes == 0 || *text == '#')) {
            continue;
        }
        whole = realloc(whole, used + bytes + 1);
        assert_non_null(whole);
        memcpy(whole + used, text, bytes);
        used += bytes;
        whole[used] = 0;
        if (!goes_on) {
            break;
        }
    }
    free(line);
    return whole;
}

/* Where a story begins. */
struct place {
    const char *path;
    unsigned line;
};

static void play(void **state)
{
    const struct place *place = *state;
    struct story s = {.path = place->path};
    struct http_fixture *f =
        http_fixture_start(&(struct http_settings){.warn = keep_warning});
    FILE *in = fopen(s.path, "r");
    bool is_mine = true; /* what all of them share comes first */
    char *line, port[8];

    assert_non_null(in);
    warning[0] = 0;
    http_client_extra_header = NULL;
    s.servers[0] = (struct server){f, http_fixture_view(), true};
    s.hash = http_fixture_hash(f);
    (void)snprintf(port, sizeof(port), "%u", (unsigned)f->port);
    keep_text(&s, "port", strdup(port));
    while ((line = next_line(&s, in)) != NULL) {
        if (strncmp(line, "== ", 3) == 0) {
            is_mine = s.line == place->line;
        } else if (is_mine) {
            take_line(&s, line);
        }
        free(line);
    }
    assert_true(s.request_count == 0);
    for (size_t i = 0; i < s.text_count; i++) {
        free(s.texts[i].value);
    }
    free(s.head);
    if (s.servers[1].f != NULL) {
        http_fixture_stop(s.servers[1].f);
    }
    http_fixture_stop(f);
    (void)fclose(in);
}

/* Each story is a test; an argument of the program picks some: "*lock*". */
__attribute__((constructor)) static void find_stories(void)
{
    glob_t files;
    int number = 0;

    if (glob("tests/text/http/*.txt", 0, NULL, &files) != 0) {
        (void)fputs("no tests/text/http/: go to the top of the repository\n",
                    stderr);
        exit(1);
    }
    for (size_t i = 0; i < files.gl_pathc; i++) {
        struct story s = {.path = strdup(files.gl_pathv[i])};
        FILE *in = fopen(s.path, "r");
        char *line;

        while ((line = next_line(&s, in)) != NULL) {
            if (strncmp(line, "== ", 3) == 0) {
                struct place *place = malloc(sizeof(*place));

                *place = (struct place){s.path, s.line};
                t_register(++number,
                           &(struct CMUnitTest){strdup(line + 3), play, NULL,
                                                NULL, place});
            }
            free(line);
        }
        (void)fclose(in);
    }
    globfree(&files);
}
