/* SPDX-License-Identifier: MIT
 *
 * data_versions.h - finds out which formats the state machine's data in a
 * directory has, without loading it. Every command and snapshot body begins
 * with a byte that gives its format version. */
#ifndef RAFT_STORAGE_DATA_VERSIONS_H
#define RAFT_STORAGE_DATA_VERSIONS_H

#include "raft/storage/storage.h"

/* Returns true if an intact command or snapshot has a version from `lowest` to
 * `highest`. Files that were set aside as damaged count too. Whatever cannot be
 * read is skipped. Changes nothing, and does not need storage_load(). */
bool storage_has_data_version(const struct storage *s, uint8_t lowest,
                              uint8_t highest);

#endif
