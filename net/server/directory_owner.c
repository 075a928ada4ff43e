/* SPDX-License-Identifier: MIT
 *
 * directory_owner.c - recognizes a data directory's owner by the format
 * versions of its commands and snapshots. */
#include "net/server/directory_owner.h"

#include <stdio.h>
#include <unistd.h>

#include "net/server/recovery/dry_run_files.h"
#include "net/server/server.h"
#include "raft/storage/data_versions.h"

/* The versions up to this one are raftd's, and the rest are the library's. */
enum { LAST_RAFTD_VERSION = 127 };

static bool has_data_of(const struct storage *s, enum directory_owner owner)
{
    return owner == OWNER_RAFTD
               ? storage_has_data_version(s, 0, LAST_RAFTD_VERSION)
               : storage_has_data_version(s, LAST_RAFTD_VERSION + 1, UINT8_MAX);
}

/* Returns what shows that the directory is not ours, or NULL if nothing does.
 */
static const char *find_evidence(const struct storage *s,
                                 enum directory_owner self)
{
    const struct storage_identity *identity = storage_identity(s);
    const enum directory_owner other =
        self == OWNER_RAFTD ? OWNER_LIBRARY : OWNER_RAFTD;

    /* Earlier releases let the wrong program add its entries or its name to a
     * directory. That must not lock us out of our own data. */
    if (identity->cluster_id == 0 || has_data_of(s, self)) {
        return NULL;
    }
    if (has_data_of(s, other)) {
        return "a snapshot or log entry";
    }
    /* Only library programs name their state machines. */
    return other == OWNER_LIBRARY && identity->machine_name[0] != '\0'
               ? "a state machine name"
               : NULL;
}

int directory_check_owner(const char *path, enum directory_owner self)
{
    const struct storage_settings settings = {.is_rescue = true,
                                              .keeps_witness = true};
    struct dry_run_files dry_run = {.real = &file_ops_posix};
    const struct file_ops ops = dry_run_file_ops(&dry_run);
    struct storage_error ignored;
    char text[512];

    /* Even a dry run would create a missing directory. */
    if (access(path, F_OK) != 0) {
        return 0;
    }
    struct storage *s = storage_open(path, &ops, &settings, &ignored);
    const char *evidence = s != NULL ? find_evidence(s, self) : NULL;

    storage_close(s);
    if (evidence == NULL) {
        return 0;
    }
    snprintf(text, sizeof text,
             "%.300s holds %s written by another program (%s)", path, evidence,
             self == OWNER_RAFTD ? "one built on the replica library"
                                 : "raftd");
    return server_fail(
        EXIT_CORRUPT, "the data directory belongs to another program", text,
        "give this program its own data directory; nothing was changed");
}
