/* SPDX-License-Identifier: MIT
 *
 * restore_backup.c - implements --restore, and reports the result. */
#include "cmd/raftd/recovery/restore_backup.h"

#include <errno.h>
#include <inttypes.h>

#include "cmd/raftd/raftd.h"
#include "cmd/raftd/recovery/kv_recovery.h"
#include "cmd/raftd/recovery/recovery_report.h"

static int refuse(const struct raftd_options *options,
                  const struct storage_error *error)
{
    if (error->errno_value == EEXIST) {
        fprintf(stderr,
                "raftd: %s: the directory already holds a cluster's data: "
                "--restore requires a new or empty directory\n",
                options->server.directory);
        return EXIT_CONFIG;
    }
    fprintf(stderr, "raftd: %s\n", error->text);
    return server_storage_exit_code(error);
}

static void report(const struct raftd_options *options,
                   const struct raft_snapshot *backup,
                   const struct recovered_state *created, FILE *out)
{
    fprintf(out,
            "restored    the state up to index %" PRIu64 ", term %" PRIu64 "\n"
            "directory   %s\n"
            "server      %016" PRIx64 " at %s\n"
            "new cluster %016" PRIx64 "\n"
            "new log     starts after index %" PRIu64 "\n\n"
            "Now start this server without --restore.\n" RECOVERY_NEXT_STEPS,
            backup->last_index, backup->last_term, options->server.directory,
            (uint64_t)created->identity.server_id,
            options->server.raft_advertise, created->identity.cluster_id,
            created->last_index);
}

static int restore(const struct raftd_options *options,
                   const struct recovery_directory *directory,
                   const struct recovery_machine *machine, FILE *out)
{
    struct storage_error error = {0};
    struct raft_snapshot backup;
    struct recovered_state created;

    if (recovery_load_backup(options->restore, machine, &backup, &error) != 0) {
        const int code = refuse(options, &error);

        fprintf(stderr, "raftd: --restore requires a complete backup from GET "
                        "/cluster/backup (download it with curl -f "
                        "--location-trusted), or a copy of a server's "
                        "snapshot-* file\n");
        return code;
    }
    if (recovery_restore(directory, machine, &backup,
                         options->server.raft_advertise, &created,
                         &error) != 0) {
        return refuse(options, &error);
    }
    report(options, &backup, &created, out);
    return 0;
}

int restore_cluster(const struct raftd_options *options,
                    const struct file_ops *ops, FILE *out)
{
    const struct recovery_directory directory = {options->server.directory,
                                                 ops};
    struct recovery_machine machine;

    if (!kv_recovery_open(&machine)) {
        return EXIT_IO;
    }
    const int code = restore(options, &directory, &machine, out);

    kv_recovery_close(&machine);
    return code;
}
