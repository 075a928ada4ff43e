/* SPDX-License-Identifier: MIT
 *
 * checker.h - checks Raft's safety properties across a whole cluster.
 *
 * The checker observes every step of every server, and remembers the whole
 * history. It examines only what a step changed, so long logs do not slow it
 * down. A checker is not thread-safe.
 *
 * Error messages name a property by the tag in the left column. For example,
 * "Fig3:ES" stands for Election Safety in Figure 3 of the paper.
 *
 * The five properties of Figure 3:
 *   Fig3:ES    Election Safety: at most one leader per term.
 *   Fig3:LAO   Leader Append-Only: a leader never deletes its own entries.
 *   Fig3:LM    Log Matching: logs that have an entry with the same index and
 *              term are identical up to that entry.
 *   Fig3:LC    Leader Completeness: an entry committed in term T is in the log
 *              of every leader of a later term.
 *   Fig3:SMS   State Machine Safety: all servers apply the same entries, once
 *              each and in order.
 *
 * Durability (Figure 2):
 *   Fig2:PS    A message is sent only after the state it depends on is durable.
 *   Fig2:LDR   A leader's match_index and commit_index count only entries that
 *              really are on the servers' disks.
 *
 * Membership, snapshots and reads (sections 6 to 8):
 *   Sec6:MB.1  A server uses the latest configuration in its log.
 *   Sec7       A snapshot covers only committed entries, and holds the
 *              configuration as of its last entry. It covers at least as many
 *              entries as the server's previous snapshot. A server that
 *              installs it gets the same state as the server that took it.
 *   Sec8       Reads are linearizable.
 *
 * In addition, terms, commit_index and last_applied must never decrease. */
#ifndef RAFTSIM_CHECKER_H
#define RAFTSIM_CHECKER_H

#include "cmd/raftsim/cluster/sim_disk.h"
#include "raft/raft.h"

struct checker;

enum { CHECKER_MAX_SERVERS = 9 };

/* Returns a new checker, which the caller frees with checker_destroy(). */
struct checker *checker_create(void);

/* Frees the checker. Does nothing if `checker` is NULL. */
void checker_destroy(struct checker *checker);

/* Limits which safety violations the checker reports.
 *
 * `properties` is a prefix of the tags to report: "Fig3:" selects the
 * properties of Figure 3, and the default, "", selects all. The string must
 * outlive the checker.
 *
 * `allow_votes` turns off the check that a server votes only once per term. */
void checker_select_properties(struct checker *checker, const char *properties,
                               bool allow_votes);

/* Tells the checker that a server has started from the state in `start`.
 * `server_index` identifies the server, and must be below CHECKER_MAX_SERVERS.
 * The checker keeps the `disk` pointer to see what is durable. Pass NULL if the
 * disk cannot be inspected. */
void checker_start(struct checker *checker, size_t server_index,
                   raft_server_id id, const struct sim_disk *disk,
                   const struct raft_start *start);

/* Records that a server has stopped. The checker still reads its disk. */
void checker_stop(struct checker *checker, size_t server_index);

/* Checks a server's state after it has handled one input. Call it after each
 * raft_step(), before sending the messages and starting the disk writes in
 * `out`. The checker keeps the `core` pointer until the server stops. */
void checker_step(struct checker *checker, size_t server_index,
                  const struct raft *core, const struct raft_effects *out);

/* Call this right after an assertion has failed in raft_step(). Checks the
 * server's term, vote and commit index, in case a safety violation caused the
 * failure. */
void checker_core_aborted(struct checker *checker, size_t server_index,
                          const struct raft *core);

/* Checks a message as the server sends it. For example, a vote must already be
 * on the sender's disk. */
void checker_send(struct checker *checker, size_t server_index,
                  const struct raft_message *message);

/* Checks that the sender of `m` has saved its term, vote and log, as Figure 2
 * requires (rule Fig2:PS.1). Returns NULL if so. Otherwise returns a static
 * clause that says what the sender has not saved.
 *
 * `core` is the sender's Raft state, or NULL if unavailable. */
const char *checker_missing_on_disk(const struct sim_disk *disk,
                                    const struct raft *core,
                                    const struct raft_message *m);

/* Checks an entry that a server is about to apply to its state machine. */
void checker_apply(struct checker *checker, size_t server_index,
                   raft_index index, const struct raft_entry *entry);

/* Checks that all servers have the same state after applying entry `index`.
 * `hash` is a hash of this server's state machine. Call it whenever a snapshot
 * is taken or installed. */
void checker_state(struct checker *checker, size_t server_index,
                   raft_index index, uint64_t hash);

/* These functions check that reads are linearizable (section 8). A read must be
 * at least as recent as anything that clients saw before it began. When a read
 * begins, call checker_read_issued() and save the returned index. When the read
 * is answered, pass that index to checker_read_answered(). */
raft_index checker_read_issued(const struct checker *checker);
void checker_read_answered(struct checker *checker, size_t server_index,
                           raft_index issued);

/* Records that a client was told that its write at `index` succeeded. Later
 * reads must include that write. */
void checker_acknowledged(struct checker *checker, raft_index index);

/* Returns a one-line description of the first violation, or NULL if there was
 * none. The checker owns the text. */
const char *checker_violation(const struct checker *checker);

/* Returns how many times a property of Figure 3 has been checked. */
uint64_t checker_check_count(const struct checker *checker,
                             enum raft_rule property);

/* Returns the number of terms in which a leader was elected. */
uint64_t checker_election_count(const struct checker *checker);

/* Returns the highest index that any server has committed. */
raft_index checker_commit_index(const struct checker *checker);

/* Checks that no acknowledged write was lost. Every entry up to the last
 * acknowledged write must still be on a majority of disks. Returns the index of
 * the first entry that is not, or 0 if none was lost. */
raft_index checker_lost_index(const struct checker *checker);

#endif
