/* SPDX-License-Identifier: MIT
 *
 * checker_internal.h - what the three parts of the checker share:
 * - checker.c records the committed log, and checks each server's state.
 * - checker_messages.c checks each message that a server sends or handles.
 * - checker_duties.c notices when a server keeps leaving something undone.
 */
#ifndef TESTS_PAPER_CHECKER_INTERNAL_H
#define TESTS_PAPER_CHECKER_INTERNAL_H

#include <string.h>

#include "tests/unit/paper/checker.h"

/* Compares two structs that consist only of ints. */
#define SAME(a, b) (memcmp(&(a), &(b), sizeof(a)) == 0)

/* What a leader has exchanged with one follower. */
struct exchange {
    int first_match;       /* match_index just after the election */
    int acked_index;       /* the highest in any successful reply */
    int acked_round;       /* that of the latest successful reply */
    int silent_heartbeats; /* since the latest request */
    /* The latest request, which covers the entries after `prev` up to `end`. */
    int prev, end;
    bool is_snapshot, is_answered;
    int ignored_replies; /* since next_index or match_index last changed */
};

/* What has happened to a server in its current term. */
struct term_record {
    int votes; /* the set of other servers that have voted for it */
    struct exchange with[SERVERS + 1];
    bool has_heard; /* a member's success, since its previous heartbeat */
    /* For how many heartbeats in a row each of a leader's duties was due. */
    int commit_delay, change_delay, read_delay;
};

/* What we knew of each server after its previous event. */
extern struct server_record {
    enum role role;
    int term, voted_for, commit_index, last_index, last_term;
    int match_index[SERVERS + 1];
    int led_term;          /* the latest term in which it was the leader */
    int acked, acked_term; /* the highest index it acknowledged, and when */
    int told_to_commit;    /* by AppendEntries, since it booted */
    struct term_record this_term;
} server_records[SERVERS + 1];

/* ---- checker.c ---- */

/* These read a server's log as if it had never been compacted. They are safe
 * once check_log_bounds() has passed. */
const struct entry *entry_of(const struct server *s, int index);
bool log_has(const struct server *s, int index, int term);
struct config config_of(const struct server *s, int index);
int members_of(const struct server *s);

/* Returns true if the set `yes` is a quorum of the configuration. */
bool decides(struct config c, int yes);
/* Returns text such as "a majority of {S1,S3}", valid until the next call. */
const char *describe_quorum(struct config c);

void check_log_bounds(const struct server *s);
/* Also checks last_applied and commit_index. */
void check_indexes(const struct server *s);
void check_snapshot(const struct snapshot *got);

/* ---- checker_messages.c ---- */

/* Returns the last index that a leader's request, or the reply, covers. */
int last_covered_by(const struct message *m);

/* ---- checker_duties.c ---- */

/* Call these when a leader sends a request, and when it has handled a reply of
 * its term. `has_moved` says whether next_index or match_index changed. */
void record_leader_request(const struct message *m);
void check_reply_is_used(const struct server *s, const struct message *m,
                         bool has_moved);

#endif
