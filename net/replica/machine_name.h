/* SPDX-License-Identifier: MIT
 *
 * machine_name.h - stops a program from using another program's data. Each
 * program can name its state machine, and the name is stored with the data.
 *
 * The name is optional: NULL and "" mean no name, and match every name. Servers
 * with and without a name can thus run together during an upgrade. net/peer.c
 * applies the same rule when servers connect. */
#ifndef NET_REPLICA_MACHINE_NAME_H
#define NET_REPLICA_MACHINE_NAME_H

#include "raft/storage/storage.h"

/* Returns a message that says why `name` is not a valid state machine name, or
 * NULL if it is valid. */
const char *machine_name_problem(const char *name);

/* Checks that the data directory at `path` belongs to this program, whose state
 * machine is called `name`. Returns false, and fills in *error, if the data is
 * labeled with a different name. A missing name matches every name. */
bool machine_name_fits_directory(const char *name, const struct storage *s,
                                 const char *path, struct storage_error *error);

/* Stores the state machine's name in the data directory. Returns 0, or -1 with
 * *error set. Call it only if the directory is new or its data has loaded
 * successfully, so that another program's directory is never mislabeled. */
int machine_name_record(const char *name, struct storage *s,
                        struct storage_error *error);

/* Returns the checksum of a state machine's name, which backups store in place
 * of the name. Returns 0 if there is no name. */
uint32_t machine_name_tag(const char *name);

/* Checks that the backup at `path` belongs to this program, whose state machine
 * is called `name`. `tag` comes from the backup, and is the checksum of the
 * name used by the program that wrote it. Returns false, and fills in *error,
 * if both programs have a name and the names differ. */
bool machine_name_fits_backup(const char *name, uint32_t tag, const char *path,
                              struct storage_error *error);

#endif
