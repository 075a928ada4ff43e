/* SPDX-License-Identifier: MIT
 *
 * test_raftctl_backup.c - tests `raftctl backup`, which must give the file its
 * final name only when the backup is complete.
 */
#define _DEFAULT_SOURCE /* flock() */
#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "cmd/raftctl/ctl.h"
#include "http/response.h"
#include "net/clock.h"
#include "raft/storage/flush.h"
#include "tests/t.h"
#include "tests/unit/common/real_call.h"
#include "tests/unit/http/http_fixture.h"

static void back_up(const struct http_fixture *f, char *path, int status)
{
    char server[64];
    char *argv[] = {"raftctl", "--server", server, "backup", path, NULL};
    FILE *out = tmpfile();

    assert_non_null(out);
    (void)snprintf(server, sizeof(server), "127.0.0.1:%d", f->port);
    assert_int_equal(ctl_main(5, argv, out, NULL), status);
    assert_int_equal(fclose(out), 0);
}

enum { FILE_BYTES = 100000, PATH_BYTES = 1024 };

static atomic_uint_fast64_t readable; /* of its bytes */
static atomic_uint_fast64_t opens_at; /* once so many requests had a 200 */

static void *open_file(void *self, uint64_t *byte_count,
                       char why[STATUS_REASON_BYTES])
{
    const uint64_t until_ns = net_clock_ns() + HTTP_TEST_TIMEOUT_MS * NS_PER_MS;

    while (response_count(200) < opens_at && net_clock_ns() < until_ns) {
        (void)nanosleep(&(struct timespec){.tv_nsec = 5000000}, NULL);
    }
    *why = '\0';
    *byte_count = FILE_BYTES;
    return self;
}

static bool read_file(void *self, uint64_t offset, void *bytes, size_t count)
{
    (void)self;
    memset(bytes, 'x', count);
    return offset + count <= readable;
}

static void close_file(void *self)
{
    (void)self;
}

static int with_a_file(void **state)
{
    *state = http_fixture_start(&(struct http_settings){
        .backup = {&readable, open_file, read_file, close_file}});
    return 0;
}

/* One that ends early leaves nothing. */
HTTP_TEST_AS(only_a_whole_backup_gets_its_name, f, with_a_file)
{
    static const int statuses[] = {CTL_FAILED, CTL_OK, CTL_REJECTED};
    char directory[] = "/tmp/raftctl.XXXXXX";
    char path[64];

    assert_non_null(mkdtemp(directory));
    (void)snprintf(path, sizeof(path), "%s/b", directory);
    for (size_t i = 0; i < T_COUNT(statuses); i++) {
        struct stat found = {.st_size = 0};

        readable = i == 0 ? FILE_BYTES / 2 : FILE_BYTES;
        back_up(f, path, statuses[i]);
        assert_int_equal(stat(path, &found), i == 0 ? -1 : 0);
        t_u64_eq(found.st_size, i == 0 ? 0 : FILE_BYTES);
        t_u64_eq(found.st_mode & 0777, i == 0 ? 0 : 0600); /* its owner's */
    }
    assert_int_equal(unlink(path), 0);
    assert_int_equal(rmdir(directory), 0); /* nothing else is there */
}

static void make_part(const char *path, const char *end, int *fd)
{
    char name[PATH_BYTES + 32];

    (void)snprintf(name, sizeof(name), "%s.raftctl%s", path, end);
    *fd = open(name, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    assert_int_equal(write(*fd, name, 1), 1);
}

/* What another backup writes stays as it is; what a killed one left goes. */
HTTP_TEST_AS(backups_to_one_file_do_not_meet, f, with_a_file)
{
    char directory[] = "/tmp/raftctl.XXXXXX";
    char path[64], part[80];
    struct stat found;
    int others, left;

    assert_non_null(mkdtemp(directory));
    (void)snprintf(path, sizeof(path), "%s/b", directory);
    (void)snprintf(part, sizeof(part), "%s.raftctl1", path);
    make_part(path, "1", &others);
    make_part(path, "2", &left);
    assert_int_equal(flock(others, LOCK_EX | LOCK_NB), 0);
    readable = FILE_BYTES;
    back_up(f, path, CTL_OK);
    assert_int_equal(stat(path, &found), 0);
    t_u64_eq(found.st_size, FILE_BYTES);
    assert_int_equal(stat(part, &found), 0);
    t_u64_eq(found.st_size, 1);
    assert_int_equal(close(others) | close(left) | unlink(path), 0);
    back_up(f, path, CTL_OK);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(rmdir(directory), 0); /* nothing else is there */
}

/* It says nothing while it makes the snapshot, but answers whether it lives. */
HTTP_TEST_AS(a_server_that_is_busy_is_not_given_up, f, with_a_file)
{
    readable = FILE_BYTES;
    opens_at = response_count(200) + 2;
    back_up(f, "-", CTL_OK);
    opens_at = 0;
}

/* ---- File systems that behave differently -------------------------------- */

static bool acts_like_nfs;
/* If not NULL, fsyncs of a directory are counted while this file exists. */
static const char *watched_backup;
static int directory_syncs, directory_sync_errno;

int flock(int fd, int operation)
{
    if (acts_like_nfs && (operation & LOCK_EX) != 0 &&
        (fcntl(fd, F_GETFL) & O_ACCMODE) == O_RDONLY) {
        errno = EBADF;
        return -1;
    }
    return REAL_CALL(flock)(fd, operation);
}

/* This replaces raft/storage/flush.c. */
int flush_file(int file)
{
    return fsync(file);
}

int flush_directory(int directory)
{
    struct stat found;

    if (watched_backup == NULL) {
        return fsync(directory);
    }
    directory_syncs +=
        fstatat(directory, strrchr(watched_backup, '/') + 1, &found, 0) == 0;
    errno = directory_sync_errno;
    return errno == 0 ? 0 : -1;
}

static void make_directory(char directory[PATH_BYTES])
{
    const char *const parent = getenv("TMPDIR");

    (void)snprintf(directory, PATH_BYTES, "%s/raftctl.XXXXXX",
                   parent != NULL && *parent != '\0' ? parent : "/tmp");
    assert_non_null(mkdtemp(directory));
}

HTTP_TEST_AS(abandoned_temporary_file_is_removed_on_nfs, f, with_a_file)
{
    char directory[PATH_BYTES], path[PATH_BYTES + 8];
    int abandoned;

    make_directory(directory);
    (void)snprintf(path, sizeof(path), "%s/b", directory);
    make_part(path, "1", &abandoned);
    assert_int_equal(close(abandoned), 0);
    readable = FILE_BYTES;
    acts_like_nfs = true;
    back_up(f, path, CTL_OK);
    acts_like_nfs = false;
    assert_int_equal(unlink(path), 0);
    assert_int_equal(rmdir(directory), 0); /* fails unless it is empty */
}

HTTP_TEST_AS(directory_is_fsynced_after_the_rename, f, with_a_file)
{
    static const struct {
        int sync_errno, status;
    } cases[] = {{0, CTL_OK}, {EINVAL, CTL_OK}, {EIO, CTL_FAILED}};
    static char path[PATH_BYTES + 8];
    char directory[PATH_BYTES];

    make_directory(directory);
    (void)snprintf(path, sizeof(path), "%s/b", directory);
    readable = FILE_BYTES;
    watched_backup = path;
    for (size_t i = 0; i < T_COUNT(cases); i++) {
        directory_syncs = 0;
        directory_sync_errno = cases[i].sync_errno;
        back_up(f, path, cases[i].status);
        assert_int_equal(directory_syncs, 1);
        assert_int_equal(unlink(path), 0);
    }
    watched_backup = NULL;
    assert_int_equal(rmdir(directory), 0);
}
