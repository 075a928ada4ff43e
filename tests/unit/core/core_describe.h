/* SPDX-License-Identifier: MIT
 *
 * core_describe.h - describes the core's state and inputs in the paper's terms,
 * for the report of a failed test.
 */
#ifndef TESTS_UNIT_CORE_DESCRIBE_H
#define TESTS_UNIT_CORE_DESCRIBE_H

#include "raft/internal.h"
#include "tests/unit/core/core_report.h"

/* Returns "follower", "candidate" or "leader". */
struct phrase describe_id(raft_server_id id);
const char *describe_role(enum raft_role role);
/* Returns the name of the constant, such as "RAFT_EBUSY". */
const char *describe_error(enum raft_error error);
const char *describe_message_type(enum raft_message_type type);

/* Returns the terms of a log's entries, as in "[1, 1, 4]", and says where the
 * log was compacted. A long log is abbreviated. */
struct phrase describe_log(const struct raft_log *log);
/* Returns "{S1, S2}" or "C_old {S1, S2} with C_new {S2, S3}", followed by any
 * learners. The servers are sorted by ID. */
struct phrase describe_config(const struct raft_config *config);
struct phrase describe_server(const struct raft *r);
/* Returns a sentence without its period. The input may be invalid. */
struct phrase describe_input(const struct raft_input *in);

#endif
