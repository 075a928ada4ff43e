/* SPDX-License-Identifier: MIT
 *
 * run_as_owner.c - compares the owner of a data directory with the user who
 * runs a recovery. */
#include "cmd/raftd/recovery/run_as_owner.h"

#include <pwd.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

/* Returns 0, as for root, if the directory does not exist yet. */
static uid_t owner_of(const char *directory)
{
    struct stat status;

    return stat(directory, &status) == 0 ? status.st_uid : 0;
}

bool run_as_owner_check(const char *directory)
{
    if (geteuid() != 0 || owner_of(directory) == 0) {
        return true;
    }
    fprintf(stderr,
            "raftd: %s: nothing was changed, because the directory's owner "
            "could not open root's files. Run the command as that user: ",
            directory);
    run_as_owner_print_prefix(directory, stderr);
    fputs("raftd ...\n", stderr);
    return false;
}

void run_as_owner_print_prefix(const char *directory, FILE *out)
{
    const struct passwd *owner = getpwuid(owner_of(directory));
    /* Under runuser or sudo, we may not signal our parent, which is root's. */
    const bool is_from_root = geteuid() == 0 || kill(getppid(), 0) != 0;

    if (is_from_root && owner != NULL && owner->pw_uid != 0) {
        fprintf(out, "runuser -u %s -- ", owner->pw_name);
    }
}
