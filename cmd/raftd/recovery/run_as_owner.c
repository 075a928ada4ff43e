/* SPDX-License-Identifier: MIT
 *
 * run_as_owner.c - compares the owner of a data directory with the user who
 * runs a recovery. */
#include "cmd/raftd/recovery/run_as_owner.h"

#include <limits.h>
#include <pwd.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

/* Returns the user who runs the server, or 0 if the directory does not exist
 * yet. That is the owner of the file "lock", if it exists, because root in a
 * container may serve from another user's directory. */
static uid_t owner_of(const char *directory)
{
    char lock[PATH_MAX];
    struct stat status;

    snprintf(lock, sizeof lock, "%s/lock", directory);
    return stat(lock, &status) == 0 || stat(directory, &status) == 0
               ? status.st_uid
               : 0;
}

bool run_as_owner_check(const char *directory)
{
    if (geteuid() != 0 || owner_of(directory) == 0) {
        return true;
    }
    fprintf(stderr,
            "raftd: %s: nothing was changed, because the directory's owner "
            "(user ID %lu) could not open root's files. Give root the "
            "directory if root runs the server. Otherwise run the command as "
            "that user: ",
            directory, (unsigned long)owner_of(directory));
    run_as_owner_print_prefix(directory, stderr);
    fputs("raftd ...\n", stderr);
    return false;
}

void run_as_owner_print_prefix(const char *directory, FILE *out)
{
    const struct passwd *owner = getpwuid(owner_of(directory));
    /* Under runuser or sudo, our parent belongs to root, so kill() fails. */
    const bool is_from_root = geteuid() == 0 || kill(getppid(), 0) != 0;

    if (is_from_root && owner != NULL && owner->pw_uid != 0) {
        fprintf(out, "runuser -u %s -- ", owner->pw_name);
    }
}
