/* SPDX-License-Identifier: MIT
 *
 * last_error.h - builds the errors that the library reports to a program.
 */
#ifndef NET_SERVER_LAST_ERROR_H
#define NET_SERVER_LAST_ERROR_H

#include "raft/replica/replica.h"

/* Fills in an error. A message that does not fit loses its last sentences or
 * words. */
__attribute__((format(printf, 3, 4))) void
error_format(struct replica_error *error, enum replica_error_code code,
             const char *format, ...);

/* Returns the calling thread's error, which replica_last_error() reports. */
struct replica_error *last_error(void);

#endif
