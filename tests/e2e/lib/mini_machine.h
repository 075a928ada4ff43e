/* SPDX-License-Identifier: MIT
 *
 * mini_machine.h - a machine that tests/e2e/raftmini.sh controls. The test's
 * build of raftmini includes this before each source file, to replace four
 * system calls. The environment variable MINI_FILES holds a path such as
 * DIRECTORY/S1, which the names of the files below extend.
 */
#ifndef TESTS_E2E_MINI_MACHINE_H
#define TESTS_E2E_MINI_MACHINE_H

#include <errno.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

static inline const char *control_file(const char *suffix)
{
    static char name[PATH_MAX];

    snprintf(name, sizeof name, "%s%s", getenv("MINI_FILES"), suffix);
    return name;
}

/* Time passes only while the file .clock exists. */
static inline int controlled_clock(clockid_t clock, struct timespec *now)
{
    static struct timespec shown;

    if (access(control_file(".clock"), F_OK) == 0) {
        clock_gettime(clock, &shown);
    }
    *now = shown;
    return 0;
}

/* Appends the log's size to the file .synced. A power failure would leave that
 * many bytes. While the file .hang exists, the disk does not finish. The
 * variable MINI_FSYNC_ERROR, such as "directory EINVAL", makes it fail. */
static inline int recorded_fsync(int fd)
{
    const struct timespec pause = {.tv_nsec = 10000000};
    const char *error = getenv("MINI_FSYNC_ERROR");
    struct stat status;

    while (access(control_file(".hang"), F_OK) == 0) {
        nanosleep(&pause, NULL);
    }
    const bool is_file = fstat(fd, &status) == 0 && S_ISREG(status.st_mode);

    if (error != NULL && strstr(error, is_file ? "file" : "directory")) {
        errno = strstr(error, "EINVAL") ? EINVAL : EIO;
        return -1;
    }
    if (!is_file) {
        return fsync(fd);
    }
    FILE *sizes = fopen(control_file(".synced"), "a");

    fprintf(sizes, "%ld\n", (long)status.st_size);
    return fclose(sizes);
}

/* The network carries only part of a frame at a time. */
static inline ssize_t short_send(int fd, const void *bytes, size_t n, int flags)
{
    return send(fd, bytes, n < 1000 ? n : 1000, flags);
}

static inline ssize_t short_recv(int fd, void *bytes, size_t n, int flags)
{
    return recv(fd, bytes, n < 90 ? n : 90, flags);
}

#define clock_gettime controlled_clock
#define fsync         recorded_fsync
#define send          short_send
#define recv          short_recv

#endif
