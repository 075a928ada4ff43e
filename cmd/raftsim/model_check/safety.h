/* SPDX-License-Identifier: MIT
 *
 * safety.h - checks the safety properties of Figure 3 after each event in the
 * model checker, taking earlier leaders and commits into account.
 *
 * Each check writes a description to `violation` if a property is violated, and
 * otherwise leaves `violation` unchanged. */
#ifndef RAFTSIM_MODEL_CHECK_SAFETY_H
#define RAFTSIM_MODEL_CHECK_SAFETY_H

#include "cmd/raftsim/model_check/safety_history.h"

/* Checks Log Matching between a log that has changed and every server's log, in
 * memory and on disk. */
void safety_check_log_matching(const struct state_tables *tables,
                               const struct explore_server_change *change,
                               uint16_t log,
                               char violation[EXPLORE_VIOLATION_BYTES]);

/* Checks State Machine Safety and Leader Completeness after a server's commit
 * index has changed. Also checks that newly committed entries are on a majority
 * of disks, and records them in `history`. */
void safety_check_commit(const struct state_tables *tables,
                         const struct explore_server_change *change,
                         struct safety_history *history,
                         char violation[EXPLORE_VIOLATION_BYTES]);

/* Checks that a server's log has at most one uncommitted membership change
 * (section 6). `committed` is an index into the table tables->logs. The log
 * stored there holds all committed entries. */
void safety_check_membership_change(const struct state_tables *tables,
                                    const struct explore_server_change *change,
                                    uint16_t committed,
                                    char violation[EXPLORE_VIOLATION_BYTES]);

/* Returns true if entry `i` of `log`, counting from 0, is on a majority of
 * disks. Joint consensus requires a majority of both C_old and C_new (section
 * 6). */
bool safety_is_on_quorum(const struct state_tables *tables,
                         const struct explore_server_change *change,
                         const struct explore_log *log, size_t i);

/* After a server has been elected, checks Election Safety and Leader
 * Completeness, and records the new leader in `history`. */
void safety_check_new_leader(const struct state_tables *tables,
                             const struct explore_server_change *change,
                             struct safety_history *history,
                             char violation[EXPLORE_VIOLATION_BYTES]);

#endif
