/* SPDX-License-Identifier: MIT
 *
 * snapshot.h - the types that describe a snapshot (section 7, Figure 12). The
 * types for requesting a membership change (section 6) are here too. */
#ifndef RAFT_SNAPSHOT_H
#define RAFT_SNAPSHOT_H

#include "raft/config.h"

/* A snapshot's metadata. The caller of raft_step() reads and writes the
 * snapshot's contents. */
struct raft_snapshot {
    raft_index last_index; /* lastIncludedIndex; 0 if there is no snapshot */
    raft_term last_term;   /* lastIncludedTerm */
    uint64_t byte_count;   /* size of the whole snapshot file */
    uint32_t checksum;     /* checksum of that file's header */
    /* The latest configuration as of last_index. Like everything in a snapshot,
     * it is committed. */
    struct raft_config config;
};

/* A request for a membership change (section 6). It lists all the voters that
 * the cluster should have afterwards (C_new). */
struct raft_change {
    /* A nonzero id that the caller chooses. When the membership change ends,
     * raft_step() reports the outcome with this id. */
    uint64_t change_id;
    size_t member_count;
    /* All the voters of C_new. Only their id, address and name fields are
     * used. */
    struct raft_member members[RAFT_MAX_VOTERS];
};

enum raft_change_outcome {
    RAFT_CHANGE_NONE = 0,
    RAFT_CHANGE_DONE = 1, /* C_new is committed */
    /* A new server did not catch up with the log, so the set of voters stays as
     * it was. */
    RAFT_CHANGE_FAILED = 2,
    /* We lost leadership. The next leader may or may not complete the
     * change. */
    RAFT_CHANGE_UNKNOWN = 3
};

#endif
