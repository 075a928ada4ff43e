/* SPDX-License-Identifier: MIT
 *
 * test_storage_nfs.c - tests a data directory on systems that restrict
 * read-only descriptors. It replaces the C library's flock() with one like that
 * of NFS, and fdatasync() with the strictest that POSIX allows.
 */
#define _DEFAULT_SOURCE /* flock() */
#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include "net/server/recovery/dry_run_files.h"
#include "raft/storage/flush.h"
#include "tests/t.h"
#include "tests/unit/common/real_call.h"
#include "tests/unit/storage/storage_temp_dir.h"

int flock(int fd, int operation)
{
    if ((operation & LOCK_EX) != 0 &&
        (fcntl(fd, F_GETFL) & O_ACCMODE) == O_RDONLY) {
        errno = EBADF;
        return -1;
    }
    return REAL_CALL(flock)(fd, operation);
}

#ifndef __APPLE__ /* which does not use fdatasync() */
int fdatasync(int fd)
{
    if ((fcntl(fd, F_GETFL) & O_ACCMODE) == O_RDONLY) {
        errno = EBADF;
        return -1;
    }
    return fsync(fd);
}
#endif

TEMP_DIR_TEST(file_can_be_flushed_through_a_read_only_descriptor, temp_dir)
{
    const int file = open(temp_dir->path, O_RDONLY | O_CREAT, 0600);

    assert_int_equal(flush_file(file), 0);
    assert_int_equal(close(file), 0);
    assert_int_equal(flush_file(file), -1);
    assert_int_equal(unlink(temp_dir->path), 0);
}

static void assert_is_locked(const char *path, const struct file_ops *ops)
{
    struct storage_error error;

    assert_null(storage_open(path, ops, NULL, &error));
    assert_int_equal(error.problem, STORAGE_ELOCKED);
}

TEMP_DIR_TEST(dry_run_on_nfs_works_but_never_beside_a_server, temp_dir)
{
    struct dry_run_files dry_run = {.real = &file_ops_posix};
    const struct file_ops dry_ops = dry_run_file_ops(&dry_run);
    struct storage_error error;
    struct storage *s = temp_dir_open(temp_dir->path);

    assert_is_locked(temp_dir->path, &dry_ops);
    storage_close(s);
    s = storage_open(temp_dir->path, &dry_ops, NULL, &error);
    assert_non_null(s);
    assert_is_locked(temp_dir->path, &file_ops_posix);
    storage_close(s);
}
