/* SPDX-License-Identifier: MIT
 *
 * checker_log.c - checks Log Matching, Leader Completeness, commitment,
 * elections and configurations in a simulated cluster. */
#include "cmd/raftsim/cluster/checker_internal.h"
#include "cmd/raftsim/cluster/sim_memory.h"

typedef unsigned long long ull;

/* The hash function is 64-bit FNV-1a. */
uint64_t checker_hash(const struct raft_entry *entry)
{
    uint64_t hash = 0xcbf29ce484222325u;

    hash = (hash ^ (uint64_t)entry->type) * 0x100000001b3u;
    for (uint32_t i = 0; i < entry->byte_count; i++) {
        hash = (hash ^ entry->bytes[i]) * 0x100000001b3u;
    }
    return hash;
}

/* ---- Log Matching -------------------------------------------------------- */

static struct seen_index *seen_at(struct checker *checker, raft_index index)
{
    while (checker->seen_count < index) {
        checker->seen =
            sim_grow(checker->seen, checker->seen_count,
                     &checker->seen_capacity, sizeof(*checker->seen));
        checker->seen[checker->seen_count++] = (struct seen_index){0};
    }
    return &checker->seen[index - 1];
}

static void see_entry(struct checker *checker, raft_server_id id,
                      raft_index index, const struct seen_entry *entry)
{
    struct seen_index *seen = seen_at(checker, index);

    checker->check_counts[LM]++;
    for (size_t i = seen->count; i-- > 0;) {
        const struct seen_entry *other = &seen->entries[i];

        if (other->term != entry->term) {
            continue;
        }
        if (other->hash != entry->hash) {
            checker_fail(checker, "Fig3:LM",
                         "S%llu and another server have different entries with "
                         "the same index %llu and term %llu",
                         (ull)id, (ull)index, (ull)entry->term);
        } else if (other->prev_term != entry->prev_term) {
            checker_fail(checker, "Fig3:LM",
                         "S%llu and another server both have entry %llu of "
                         "term %llu, but their logs differ before it",
                         (ull)id, (ull)index, (ull)entry->term);
        }
        return;
    }
    seen->entries = sim_grow(seen->entries, seen->count, &seen->capacity,
                             sizeof(*seen->entries));
    seen->entries[seen->count++] = *entry;
}

void checker_see_entries(struct checker *checker, raft_server_id id,
                         raft_term prev_term, const struct raft_slice *entries)
{
    for (size_t i = 0; i < entries->count; i++) {
        const struct raft_entry *entry = &entries->entries[i];

        if (entry->term < prev_term) {
            checker_fail(checker, "Fig3:LM",
                         "the terms in the log of S%llu decrease at entry %llu",
                         (ull)id, (ull)(entries->first_index + i));
        }
        see_entry(checker, id, entries->first_index + i,
                  &(struct seen_entry){.term = entry->term,
                                       .prev_term = prev_term,
                                       .hash = checker_hash(entry)});
        prev_term = entry->term;
    }
}

/* ---- Leader Completeness ------------------------------------------------- */

/* Checks Leader Completeness for the committed entry at `index`. The leader
 * must have the entry if it was committed in an earlier term. If the leader
 * lacks such an entry, reports a violation and returns false. */
static bool has_committed(struct checker *checker,
                          const struct checked_server *leader, raft_index index)
{
    const struct committed_entry *committed = &checker->committed[index - 1];
    const struct raft_entry *entry = raft_entry_at(leader->core, index);

    if (committed->commit_term >= leader->current_term ||
        checker_is_compacted(leader->core, index) ||
        (entry != NULL && entry->term == committed->term)) {
        return true;
    }
    checker_fail(checker, "Fig3:LC",
                 "S%llu is leader of term %llu but lacks committed entry %llu",
                 (ull)leader->id, (ull)leader->current_term, (ull)index);
    return false;
}

static void check_completeness(struct checker *checker,
                               const struct checked_server *leader)
{
    checker->check_counts[LC]++;
    for (raft_index index = 1; index <= checker->committed_count; index++) {
        if (!has_committed(checker, leader, index)) {
            return;
        }
    }
}

/* Checks that every current leader of a later term has the newly committed
 * entry at `index` (Leader Completeness).
 *
 * Checking each leader at its election is not enough. Suppose that S2 is
 * elected in term 3. Delayed replies can still let S1, the leader of term 2,
 * commit an entry afterwards. S2 must have that entry too. */
static void check_later_leaders(struct checker *checker, raft_index index)
{
    for (size_t i = 0; i < CHECKER_MAX_SERVERS; i++) {
        const struct checked_server *server = &checker->servers[i];

        if (server->core != NULL && server->role == RAFT_LEADER) {
            (void)has_committed(checker, server, index);
        }
    }
}

/* ---- Commitment ---------------------------------------------------------- */

const struct sim_disk *checker_disk_of(const struct checker *checker,
                                       raft_server_id id)
{
    for (size_t i = 0; i < CHECKER_MAX_SERVERS; i++) {
        if (checker->servers[i].id == id) {
            return checker->servers[i].disk;
        }
    }
    return NULL;
}

/* Returns true if the entry is on the disks of a majority of C_new (if `in_new`
 * is true) or of C_old (otherwise). */
static bool on_majority(const struct checker *checker,
                        const struct raft_config *config, bool in_new,
                        raft_index index, raft_term term)
{
    size_t voter_count = 0;
    size_t holder_count = 0;

    for (size_t i = 0; i < config->member_count; i++) {
        const struct raft_member *member = &config->members[i];
        const struct sim_disk *disk = checker_disk_of(checker, member->id);

        if (in_new ? member->in_new : member->in_old) {
            voter_count++;
            if (disk != NULL && sim_disk_protects(disk, index, term)) {
                holder_count++;
            }
        }
    }
    return holder_count > voter_count / 2;
}

/* Returns true if the entry is on the disks of a quorum of `config`. */
static bool on_quorum(const struct checker *checker,
                      const struct raft_config *config, raft_index index,
                      raft_term term)
{
    return on_majority(checker, config, false, index, term) &&
           (!config->is_joint ||
            on_majority(checker, config, true, index, term));
}

/* Finds the first acknowledged entry that is no longer on a majority of
 * disks. */
raft_index checker_lost_index(const struct checker *checker)
{
    const struct raft_config *config = &checker->committed_config;

    for (raft_index index = 1;
         config->member_count > 0 && index <= checker->acknowledged_index;
         index++) {
        /* An entry counts as lost unless it is on disk at a majority of the
         * servers in the latest committed configuration. */
        if (index > checker->committed_count ||
            /* If the committed configuration is C_old,new, count only the
             * servers of C_new. The leader may already have switched to C_new,
             * and committed entries without a majority of C_old. */
            !on_majority(checker, config, config->is_joint, index,
                         checker->committed[index - 1].term)) {
            return index;
        }
    }
    return 0;
}

/* Records the entry at `index` when the first server commits it. Reports a
 * violation if that server is not a leader, or if the entry is not on a
 * majority of disks. */
static void see_first_commit(struct checker *checker, size_t server_index,
                             const struct raft *core, raft_index index)
{
    const struct checked_server *server = &checker->servers[server_index];
    const struct raft_entry *entry = raft_entry_at(core, index);
    const struct raft_config *config = &checker->configs[server_index];

    checker->committed =
        sim_grow(checker->committed, checker->committed_count,
                 &checker->committed_capacity, sizeof(*checker->committed));
    checker->committed[checker->committed_count++] =
        (struct committed_entry){.term = entry->term,
                                 .hash = checker_hash(entry),
                                 .commit_term = server->current_term,
                                 .is_config = entry->type == RAFT_ENTRY_CONFIG};
    if (entry->type == RAFT_ENTRY_CONFIG) {
        (void)raft_config_decode(entry->bytes, entry->byte_count,
                                 &checker->committed_config);
    }
    if (!server->was_leader) {
        checker_fail(checker, "Fig2:AE.5",
                     "S%llu committed entry %llu before any leader did",
                     (ull)server->id, (ull)index);
    }
    /* In one step, a leader may commit C_old,new, append C_new, and commit
     * later entries under C_new. C_old,new itself needs both majorities. */
    const bool may_use_c_new = config->is_joint && index > config->index;

    if (server->disk != NULL &&
        !on_quorum(checker, config, index, entry->term) &&
        !(may_use_c_new &&
          on_quorum(checker, raft_config_of(core), index, entry->term))) {
        checker_fail(
            checker, "Fig2:LDR.4",
            "S%llu committed entry %llu, which is not on a majority of disks",
            (ull)server->id, (ull)index);
    }
    check_later_leaders(checker, index);
}

static void see_commit_again(struct checker *checker, size_t server_index,
                             const struct raft *core, raft_index index)
{
    const struct committed_entry *committed = &checker->committed[index - 1];
    const struct raft_entry *entry = raft_entry_at(core, index);

    if (entry->term != committed->term ||
        checker_hash(entry) != committed->hash) {
        checker_fail(checker, "Fig3:SMS",
                     "S%llu committed a different entry at index %llu than "
                     "other servers did",
                     (ull)checker->servers[server_index].id, (ull)index);
    }
}

void checker_see_commit(struct checker *checker, size_t server_index,
                        const struct raft *core, raft_index old_commit_index)
{
    const raft_index commit_index = checker->servers[server_index].commit_index;
    const raft_term term = checker_term_at(checker, core, commit_index);

    /* A leader may advance commit_index only to an entry from its own term
     * (section 5.4.2). */
    if (checker->servers[server_index].role == RAFT_LEADER &&
        term != checker->servers[server_index].current_term) {
        checker_fail(checker, "Sec542:CM.1",
                     "S%llu committed entry %llu, from an earlier term, by "
                     "counting replicas",
                     (ull)checker->servers[server_index].id, (ull)commit_index);
    }
    for (raft_index index = old_commit_index + 1; index <= commit_index;
         index++) {
        if (checker_is_compacted(core, index)) {
            /* A compacted entry can no longer be read. checker_see_snapshot()
             * checks the snapshot that replaced it. */
            continue;
        }
        if (index > checker->committed_count) {
            see_first_commit(checker, server_index, core, index);
        } else {
            see_commit_again(checker, server_index, core, index);
        }
    }
}

/* ---- Leaders ------------------------------------------------------------- */

void checker_see_leader(struct checker *checker, size_t server_index)
{
    const raft_server_id id = checker->servers[server_index].id;
    const raft_term term = checker->servers[server_index].current_term;

    checker->check_counts[ES]++;
    for (size_t i = checker->leader_count; i-- > 0;) {
        if (checker->leaders[i].term != term) {
            continue;
        }
        if (checker->leaders[i].id == id) {
            checker_fail(
                checker, "Fig3:ES",
                "S%llu won two elections in term %llu, so it could create two "
                "different entries with the same index and term",
                (ull)id, (ull)term);
        } else {
            checker_fail(
                checker, "Fig3:ES",
                "S%llu and S%llu were both elected leader in term %llu",
                (ull)checker->leaders[i].id, (ull)id, (ull)term);
        }
        return;
    }
    checker->leaders =
        sim_grow(checker->leaders, checker->leader_count,
                 &checker->leader_capacity, sizeof(*checker->leaders));
    checker->leaders[checker->leader_count++] = (struct seen_leader){term, id};
    check_completeness(checker, &checker->servers[server_index]);
}

/* ---- Configurations (section 6) ------------------------------------------ */

/* Returns true if the server has a configuration from log index `index`, either
 * as a log entry or in its snapshot. */
static bool has_config_at(const struct raft *core, raft_index index)
{
    const struct raft_entry *entry = raft_entry_at(core, index);

    return entry == NULL ? index == raft_snapshot_of(core)->config.index
                         : entry->type == RAFT_ENTRY_CONFIG;
}

static raft_index last_config_index(const struct raft_slice *appended)
{
    for (size_t i = appended->count; i-- > 0;) {
        if (appended->entries[i].type == RAFT_ENTRY_CONFIG) {
            return appended->first_index + i;
        }
    }
    return 0;
}

void checker_see_members(struct checker *checker, size_t server_index,
                         const struct raft *core,
                         const struct raft_effects *out)
{
    const raft_index index = raft_config_of(core)->index;

    if (!has_config_at(core, index)) {
        checker_fail(checker, "Sec6:MB.1",
                     "S%llu uses the configuration from entry %llu, but its "
                     "log has no configuration at that index",
                     (ull)checker->servers[server_index].id, (ull)index);
    } else if (index < last_config_index(&out->append)) {
        checker_fail(checker, "Sec6:MB.1",
                     "S%llu uses the configuration from entry %llu, which is "
                     "not the latest one in its log",
                     (ull)checker->servers[server_index].id, (ull)index);
    }
}

void checker_see_c_new(struct checker *checker, size_t server_index,
                       const struct raft_slice *appended)
{
    const struct raft_config *before = &checker->configs[server_index];
    raft_index joint_index = before->is_joint ? before->index : 0;

    for (size_t i = 0; i < appended->count; i++) {
        const struct raft_entry *entry = &appended->entries[i];
        struct raft_config config;

        if (entry->type != RAFT_ENTRY_CONFIG ||
            !raft_config_decode(entry->bytes, entry->byte_count, &config)) {
            continue;
        }
        if (config.is_joint) {
            joint_index = appended->first_index + i;
        } else if (joint_index > checker->committed_count) {
            checker_fail_cause(checker, MB_6, checker->servers[server_index].id,
                               "appended C_new before C_old,new was committed");
        }
    }
}
