/* SPDX-License-Identifier: MIT
 *
 * test_storage_nfs.c - tests the lock on a data directory that is on NFS. It
 * replaces the C library's flock() with one that has the restriction of NFS.
 */
#define _DEFAULT_SOURCE /* flock() */
#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>

#include "net/server/recovery/dry_run_files.h"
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
