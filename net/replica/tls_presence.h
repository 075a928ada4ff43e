/* SPDX-License-Identifier: MIT
 *
 * tls_presence.h - finds out whether the process contains raftreplica-tls. */
#ifndef NET_REPLICA_TLS_PRESENCE_H
#define NET_REPLICA_TLS_PRESENCE_H

#include <stdbool.h>

/* Returns false if neither the program nor any shared object that is loaded now
 * contains the library. Returns true if one does, or if that cannot be
 * determined, as on macOS. The time grows with the size of the loaded code. Any
 * thread may call this. */
bool tls_library_may_be_present(void);

#endif
