/* SPDX-License-Identifier: MIT
 *
 * test_secrets.c - tests the parsing of the secrets file, including the
 * encodings and line endings that editors produce, and the errors for invalid
 * lines.
 */
#include "tests/t.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cmd/common/secrets.h"

#define KEY   "5c0c5a5c0c5a5c0c5a5c0c5a5c0c5a5c"
#define TOKEN "8f13c08f13c08f13"

static struct secrets secrets;
static char why[256];

static bool reads(const char *text, size_t byte_count)
{
    char path[] = "/tmp/secrets.XXXXXX";
    const int fd = mkstemp(path);
    bool good;

    assert_true(fd >= 0);
    assert_int_equal(write(fd, text, byte_count), byte_count);
    close(fd);
    strcpy(why, "");
    good = secrets_read(&secrets, path, why, sizeof why);
    unlink(path);
    if (!good) { /* without the name, which is another one each time */
        assert_int_equal(strncmp(why, path, strlen(path)), 0);
        memmove(why, why + strlen(path), strlen(why + strlen(path)) + 1);
    }
    return good;
}

#define takes(text) assert_true(reads(text, sizeof(text) - 1))

/* It names the line, shows no word of it, and changes nothing. */
#define refuses(text, message)                       \
    do {                                             \
        secrets.acl_count = 7;                       \
        assert_false(reads(text, sizeof(text) - 1)); \
        assert_non_null(strstr(why, message));       \
        assert_null(strstr(why, "5c0c5a"));          \
        assert_null(strstr(why, "8f13c0"));          \
        t_u64_eq(secrets.acl_count, 7);              \
    } while (0)

#define shows(token)                           \
    assert_string_equal(secrets.authorization, \
                        "Authorization: Bearer " token "\r\n")

TEST(file_says_who_is_let_in)
{
    takes("# servers\nlink " KEY " # since May\nlink open\n\n"
          "read graf 1" TOKEN " app/\nadmin ops " TOKEN "\nwrite app 2" TOKEN
          "\n");
    t_u64_eq(secrets.links.count, 2);
    assert_string_equal(secrets.links.keys[0], KEY);
    assert_string_equal(secrets.links.keys[1], "");
    t_u64_eq(secrets.acl_count, 3);
    assert_int_equal(secrets.acl[0].role, HTTP_ROLE_READ);
    assert_string_equal(secrets.acl[0].prefix, "app/");
    assert_int_equal(secrets.acl[2].role, HTTP_ROLE_WRITE);
    assert_string_equal(secrets.acl[2].prefix, "");
    t_u64_eq(secrets.key_count, 1);
    shows(TOKEN); /* the admin's */
    takes("read graf " TOKEN);
    shows(TOKEN);
    takes("link " KEY);
    assert_string_equal(secrets.authorization, "");
}

TEST(file_may_be_saved_as_people_save_it)
{
    takes("\xef\xbb\xbfLink\t" KEY "\t\r\n\r\n  ADMIN  ops " TOKEN " \r\n"
          "link Open");
    t_u64_eq(secrets.links.count, 2);
    assert_string_equal(secrets.links.keys[1], "");
    shows(TOKEN);
    takes("link " KEY "\rADMIN ops " TOKEN "\r"); /* CR alone */
    t_u64_eq(secrets.links.count + secrets.acl_count, 2);
    refuses("link\u00a0" KEY, ", line 1: the input contains a no-break space");
    refuses("# ours\rlink \u201c" KEY "\u201d\r",
            ", line 2: the input contains a typographic quot");
}

/* The file that is in force stays so: it is read again while servers run. */
TEST(file_in_utf16_is_named)
{
    refuses("\xff\xfel\0i\0n\0k\0", ": this file is UTF-16: save it as UTF-8");
    refuses("\xfe\xff\0l\0i\0n\0k", ": this file is UTF-16: save it as UTF-8");
    refuses("l\0i\0n\0k\0", ": this file is UTF-16: save it as UTF-8");
    refuses("\0l\0i\0n\0k", ": this file is UTF-16: save it as UTF-8");
    refuses("link " KEY "\n\0",
            ": this file contains a NUL byte, so it is binary or corrupt");
}

/* Half of a line may allow more than all of it. */
TEST(file_without_its_last_line_end_may_be_cut)
{
    takes("write app " TOKEN " app/\n");
    assert_false(secrets.may_be_truncated);
    takes("write app " TOKEN " app/\r");
    assert_false(secrets.may_be_truncated);
    takes("write app " TOKEN);
    assert_true(secrets.may_be_truncated);
}

TEST(one_wrong_line_refuses_the_file)
{
    refuses("", ": the file contains no keys or tokens");
    refuses("# all of it\n", ": the file contains no keys or tokens");
    refuses("link " KEY "\r\n\r\n" TOKEN "\r\n",
            ", line 3: expected a key for connections between servers ('link "
            "KEY'), or a client's token ('admin NAME TOKEN' or 'write|read "
            "NAME TOKEN [PREFIX]')");
    refuses("link\n", ", line 1: expected a key for connections");
    refuses("link " KEY " " TOKEN, ", line 1: expected a key for connections");
    refuses("link 5c0c5a", ", line 1: a key must have 32 to 128 ASCII "
                           "characters, and a token 16 to 128");
    refuses("link \xc3\xa9" KEY, "ASCII characters");
    refuses("admin " TOKEN, ", line 1: expected a key for connections");
    refuses("read a " TOKEN " app/ b",
            ", line 1: expected a key for connections");
    refuses("admin ops " TOKEN " app/",
            ", line 1: expected a key for connections");
    refuses("read a 8f13c08f13c08f1", "a token 16");
    refuses("read a " TOKEN "\xc3\xa9", "ASCII characters");
    refuses("read a " TOKEN "\nread b " TOKEN,
            ", line 2: an earlier line of the secrets file has the same TLS "
            "key or access token");
    refuses("link " KEY "\nread b " KEY, ", line 2: an earlier line");
    refuses("read b " KEY "\nlink " KEY, ", line 2: an earlier line");
}

/* Lines that say the same, but for a number in each secret. */
static bool reads_lines(unsigned count, const char *begin, const char *end)
{
    static char text[1 << 16];
    size_t used = 0;

    for (unsigned i = 0; i < count; i++) {
        used += (size_t)sprintf(text + used, "%s%04u%s\n", begin, i, end);
    }
    return reads(text, used);
}

TEST(file_has_limits)
{
    char text[256];

    assert_true(reads_lines(4, "link ", KEY));
    assert_false(reads_lines(5, "link ", KEY));
    assert_string_equal(why, ", line 5: the secrets file has more than 4 TLS "
                             "key lines ('link KEY'): delete the unused ones");
    assert_true(reads_lines(64, "read a ", TOKEN));
    assert_false(reads_lines(65, "read a ", TOKEN));
    assert_string_equal(why, ", line 65: the file has more than 64 tokens");
    assert_false(reads_lines(5000, "# ", ""));
    assert_string_equal(why, ": the file is larger than 32 KiB");
    sprintf(text, "read a " TOKEN " %0200u", 1u);
    assert_false(reads(text, strlen(text)));
    assert_string_equal(why, ", line 1: the key prefix after the token must "
                             "not be longer than 128 bytes");
    for (int more = 0; more <= 1; more++) {
        sprintf(text, "link %0*u", 128 + more, 1u);
        assert_int_equal(reads(text, strlen(text)), more == 0);
        sprintf(text, "read a %0*u", 128 + more, 1u);
        assert_int_equal(reads(text, strlen(text)), more == 0);
    }
}

TEST(file_that_cannot_be_read_is_named)
{
    assert_false(secrets_read(&secrets, "/nowhere/s", why, sizeof why));
    assert_string_equal(why, "/nowhere/s: No such file or directory");
    assert_false(secrets_read(&secrets, "/", why, sizeof why));
    assert_string_equal(why, "/: Is a directory");
}

TEST(new_file_is_private_and_can_be_read)
{
    char path[] = "/tmp/secrets.XXXXXX";
    FILE *file = fdopen(mkstemp(path), "w");
    char key[TLS_MAX_KEY_BYTES + 1] = "";
    struct stat status;

    assert_non_null(file);
    for (int i = 0; i < 2; i++) { /* never the same */
        rewind(file);
        assert_int_equal(fchmod(fileno(file), i == 0 ? 0644 : 0640), 0);
        assert_int_equal(secrets_print_new(file), 0);
        assert_int_equal(fstat(fileno(file), &status), 0);
        assert_int_equal(status.st_mode & 0777, i == 0 ? 0600 : 0640);
        assert_true(secrets_read(&secrets, path, why, sizeof why));
        t_u64_eq(secrets.key_count, 1);
        t_u64_eq(strlen(secrets.acl[0].token), 64);
        assert_string_not_equal(secrets.links.keys[0], key);
        strcpy(key, secrets.links.keys[0]);
    }
    fclose(file);
    unlink(path);
}
