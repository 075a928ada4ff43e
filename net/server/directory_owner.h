/* SPDX-License-Identifier: MIT
 *
 * directory_owner.h - keeps raftd out of a library program's data directory,
 * and the reverse. machine_name.h tells library programs from each other. */
#ifndef NET_SERVER_DIRECTORY_OWNER_H
#define NET_SERVER_DIRECTORY_OWNER_H

enum directory_owner { OWNER_RAFTD, OWNER_LIBRARY };

/* Logs an error and returns EXIT_CORRUPT if the directory at `path` belongs to
 * the other kind of program than `self`. Call it before opening the directory.
 * It changes no file.
 *
 * Otherwise returns 0, even if the directory is missing, locked or unreadable.
 * The caller finds that out when it opens the directory. Either program may
 * take a directory that has no command, snapshot or machine name yet. */
int directory_check_owner(const char *path, enum directory_owner self);

#endif
