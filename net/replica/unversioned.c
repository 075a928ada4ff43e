/* SPDX-License-Identifier: MIT
 *
 * unversioned.c - the functions that take a struct replica_options, under their
 * names without "_v2". Only programs that bypass replica.h's macros call them.
 *
 * Such a program declares the struct itself. If it was written before 0.5.0,
 * the struct ends before `tls`, and we must not read further. Nothing says how
 * long it is, but a program without the TLS library has no use for the rest.
 * The search for that library can miss it, so ignoring the rest causes a
 * warning. */
#include <string.h>

#include "net/replica/replica_open.h"
#include "net/replica/tls_presence.h"
#include "raft/replica/replica.h"

#undef replica_open_with
#undef replica_restore
#undef replica_force_new_cluster
#undef replica_inspect

static struct replica_options complete(const void *given, bool reads_tls)
{
    struct replica_options options = {0};

    if (given != NULL) {
        memcpy(&options, given,
               reads_tls ? sizeof options
                         : offsetof(struct replica_options, tls));
    }
    return options;
}

struct replica *replica_open_with(const struct replica_settings *settings,
                                  const struct replica_options *options)
{
    const bool ignores_tls = options != NULL && !tls_library_may_be_present();
    const struct replica_options all = complete(options, !ignores_tls);

    return open_replica(settings, &all, ignores_tls);
}

bool replica_restore(const struct replica_settings *settings,
                     const struct replica_options *options, const char *path)
{
    const struct replica_options all =
        complete(options, tls_library_may_be_present());

    return replica_restore_v2(settings, &all, path);
}

bool replica_force_new_cluster(const struct replica_settings *settings,
                               const struct replica_options *options)
{
    const struct replica_options all =
        complete(options, tls_library_may_be_present());

    return replica_force_new_cluster_v2(settings, &all);
}

const struct replica_contents *
replica_inspect(const struct replica_settings *settings,
                const struct replica_options *options)
{
    const struct replica_options all =
        complete(options, tls_library_may_be_present());

    return replica_inspect_v2(settings, &all);
}
