/* SPDX-License-Identifier: MIT
 *
 * replica_open.h - the function behind both names of replica_open_with(). */
#ifndef NET_REPLICA_REPLICA_OPEN_H
#define NET_REPLICA_REPLICA_OPEN_H

#include "raft/replica/replica.h"

/* Does what replica_open_with_v2() does. `ignores_tls` means that the program's
 * options may have had TLS fields that were not copied to `options`. The first
 * such server in the process logs a warning. */
struct replica *open_replica(const struct replica_settings *settings,
                             const struct replica_options *options,
                             bool ignores_tls);

#endif
