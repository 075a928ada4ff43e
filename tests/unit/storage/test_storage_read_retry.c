/* SPDX-License-Identifier: MIT
 *
 * test_storage_read_retry.c - tests real files whose reads fail with EIO. It
 * replaces the C library's pread().
 */
#undef _FORTIFY_SOURCE /* it defines its own pread() */
#include <errno.h>
#include <unistd.h>

#include "tests/t.h"
#include "tests/unit/storage/storage_temp_dir.h"

static int failures_left;

ssize_t pread(int fd, void *buf, size_t nbytes, off_t offset)
{
    if (failures_left > 0) {
        failures_left--;
        errno = EIO;
        return -1;
    }
    return lseek(fd, offset, SEEK_SET) < 0 ? -1 : read(fd, buf, nbytes);
}

TEMP_DIR_TEST(read_error_that_passes_does_not_fail_the_startup, temp_dir)
{
    struct storage *s = temp_dir_open(temp_dir->path);

    failures_left = 2;
    t_u64_eq(temp_dir_load(s), 0);
    assert_int_equal(failures_left, 0);
    storage_close(s);
}

TEMP_DIR_TEST(read_error_that_lasts_is_reported, temp_dir)
{
    struct storage *s = temp_dir_open(temp_dir->path);
    struct storage_error error;
    struct raft_start start;

    failures_left = 100;
    assert_int_equal(storage_load(s, &start, &error), -1);
    assert_int_equal(error.errno_value, EIO);
    failures_left = 0;
    storage_close(s);
}
