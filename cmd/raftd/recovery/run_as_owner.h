/* SPDX-License-Identifier: MIT
 *
 * run_as_owner.h - makes sure that a recovery runs as the user who owns the
 * data directory. The server could not open files that root has created there.
 */
#ifndef RAFTD_RECOVERY_RUN_AS_OWNER_H
#define RAFTD_RECOVERY_RUN_AS_OWNER_H

#include <stdbool.h>
#include <stdio.h>

/* Returns false, after printing an error, if this is root and the directory
 * belongs to another user. */
bool run_as_owner_check(const char *directory);

/* Prints "runuser -u OWNER -- " if the operator's shell needs that prefix to
 * run a command as the directory's owner. */
void run_as_owner_print_prefix(const char *directory, FILE *out);

#endif
