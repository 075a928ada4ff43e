/* SPDX-License-Identifier: MIT
 *
 * core_describe.c - implements core_describe.h.
 */
#include "tests/unit/core/core_describe.h"

enum { SHOWN_ENTRIES = 20 };

/* A student's code may produce a value that has no name. */
#define NAME_IN(names, value) \
    ((size_t)(value) < T_COUNT(names) ? (names)[value] : "invalid")

const char *describe_role(enum raft_role role)
{
    static const char *const names[] = {[RAFT_FOLLOWER] = "follower",
                                        [RAFT_CANDIDATE] = "candidate",
                                        [RAFT_LEADER] = "leader"};

    return NAME_IN(names, role);
}

const char *describe_error(enum raft_error error)
{
    static const char *const names[] = {[RAFT_OK] = "RAFT_OK",
                                        [RAFT_ENOMEM] = "RAFT_ENOMEM",
                                        [RAFT_ENOTLEADER] = "RAFT_ENOTLEADER",
                                        [RAFT_EBUSY] = "RAFT_EBUSY",
                                        [RAFT_EINVALID] = "RAFT_EINVALID",
                                        [RAFT_EDISK] = "RAFT_EDISK"};

    return NAME_IN(names, error);
}

const char *describe_message_type(enum raft_message_type type)
{
    static const char *const names[] = {
        [0] = "invalid",
        [RAFT_REQUEST_VOTE] = "RequestVote",
        [RAFT_REQUEST_VOTE_RESULT] = "RequestVote reply",
        [RAFT_APPEND_ENTRIES] = "AppendEntries",
        [RAFT_APPEND_ENTRIES_RESULT] = "AppendEntries reply",
        [RAFT_TIMEOUT_NOW] = "TimeoutNow",
        [RAFT_INSTALL_SNAPSHOT] = "InstallSnapshot",
        [RAFT_INSTALL_SNAPSHOT_RESULT] = "InstallSnapshot reply"};

    return NAME_IN(names, type);
}

static const char *truth(bool value)
{
    return value ? "true" : "false";
}

/* ---- State --------------------------------------------------------------- */

static struct phrase terms_of(const struct raft_entry *entries, size_t count)
{
    struct phrase terms = {""};

    if (count > SHOWN_ENTRIES || (count > 0 && entries == NULL)) {
        return phrase_of("[%zu entries]", count);
    }
    for (size_t i = 0; i < count; i++) {
        phrase_add(&terms, "%s%" PRIu64, i > 0 ? ", " : "", entries[i].term);
    }
    return phrase_of("[%s]", terms.text);
}

struct phrase describe_log(const struct raft_log *log)
{
    struct phrase p = terms_of(log->entries, log->count);

    if (log->base_index > 0) {
        phrase_add(&p, " after compacted entry %" PRIu64 " of term %" PRIu64,
                   log->base_index, log->base_term);
    }
    return p;
}

static void add_server(struct phrase *list, raft_server_id id)
{
    phrase_add(list, "%sS%" PRIu64, list->text[0] == '\0' ? "" : ", ", id);
}

struct phrase describe_config(const struct raft_config *config)
{
    struct phrase c_old = {""};
    struct phrase c_new = {""};
    struct phrase learners = {""};

    for (raft_server_id id = 1; id <= RAFT_MAX_SLOTS; id++) {
        const int slot = raft_config_slot(config, id);

        if (slot < 0) {
            continue;
        }
        if (config->members[slot].in_old) {
            add_server(&c_old, id);
        }
        if (config->members[slot].in_new) {
            add_server(&c_new, id);
        } else if (!config->members[slot].in_old) {
            add_server(&learners, id);
        }
    }
    struct phrase p =
        c_new.text[0] == '\0'
            ? phrase_of("{%s}", c_old.text)
            : phrase_of("C_old {%s} with C_new {%s}", c_old.text, c_new.text);

    if (learners.text[0] != '\0') {
        phrase_add(&p, " and the learners {%s}", learners.text);
    }
    return p;
}

struct phrase describe_id(raft_server_id id)
{
    return id == RAFT_NO_SERVER ? phrase_of("null")
                                : phrase_of("S%" PRIu64, id);
}

struct phrase describe_server(const struct raft *r)
{
    return phrase_of(
        "S%" PRIu64 ", a %s in term %" PRIu64 ", with votedFor %s, "
        "commitIndex %" PRIu64 ", log terms %s and the configuration %s",
        r->settings.id, describe_role(r->role), r->current_term,
        describe_id(r->voted_for).text, r->commit_index,
        describe_log(&r->log).text, describe_config(&r->config).text);
}

/* ---- Messages ------------------------------------------------------------ */

static void add_request_vote(struct phrase *p,
                             const struct raft_request_vote *rv)
{
    phrase_add(p, ", lastLogIndex %" PRIu64 ", lastLogTerm %" PRIu64 "%s%s",
               rv->last_log_index, rv->last_log_term,
               rv->pre_vote ? ", pre-vote" : "",
               rv->by_transfer ? ", leadership transfer" : "");
}

static void add_append(struct phrase *p, const struct raft_append_entries *ae)
{
    phrase_add(p,
               ", prevLogIndex %" PRIu64 ", prevLogTerm %" PRIu64
               ", entries %s, leaderCommit %" PRIu64,
               ae->prev_log_index, ae->prev_log_term,
               terms_of(ae->entries, ae->entry_count).text, ae->leader_commit);
}

static void add_append_reply(struct phrase *p,
                             const struct raft_append_entries_result *reply)
{
    if (reply->success) {
        phrase_add(p, ", success true, matchIndex %" PRIu64,
                   reply->match_index);
    } else {
        phrase_add(p,
                   ", success false, prevLogIndex %" PRIu64
                   ", conflict index %" PRIu64 ", conflict term %" PRIu64,
                   reply->prev_log_index, reply->conflict_index,
                   reply->conflict_term);
    }
    if (reply->read_round > 0) {
        phrase_add(p, ", heartbeat round %" PRIu64, reply->read_round);
    }
}

static void add_chunk(struct phrase *p, const struct raft_install_snapshot *is)
{
    phrase_add(p, ", lastIncludedIndex %" PRIu64 ", lastIncludedTerm %" PRIu64,
               is->last_included_index, is->last_included_term);
    if (is->is_heartbeat) {
        phrase_add(p, ", heartbeat");
    } else {
        phrase_add(p,
                   ", offset %" PRIu64 ", %" PRIu32 " of %" PRIu64
                   " bytes, done %s",
                   is->offset, is->byte_count, is->file_bytes, truth(is->done));
    }
}

static void add_chunk_reply(struct phrase *p,
                            const struct raft_install_snapshot_result *reply)
{
    phrase_add(p,
               ", lastIncludedIndex %" PRIu64 ", %" PRIu64
               " bytes stored, installed %s",
               reply->last_included_index, reply->bytes_stored,
               truth(reply->installed));
}

static struct phrase describe_message(const struct raft_message *m)
{
    struct phrase p = phrase_of("S%" PRIu64 " sends %s (term %" PRIu64, m->from,
                                describe_message_type(m->type), m->term);

    switch (m->type) {
    case RAFT_REQUEST_VOTE:
        add_request_vote(&p, &m->request_vote);
        break;
    case RAFT_REQUEST_VOTE_RESULT:
        phrase_add(&p, ", voteGranted %s%s",
                   truth(m->request_vote_result.vote_granted),
                   m->request_vote_result.pre_vote ? ", pre-vote" : "");
        break;
    case RAFT_APPEND_ENTRIES:
        add_append(&p, &m->append_entries);
        break;
    case RAFT_APPEND_ENTRIES_RESULT:
        add_append_reply(&p, &m->append_entries_result);
        break;
    case RAFT_TIMEOUT_NOW:
        break;
    case RAFT_INSTALL_SNAPSHOT:
        add_chunk(&p, &m->install_snapshot);
        break;
    case RAFT_INSTALL_SNAPSHOT_RESULT:
        add_chunk_reply(&p, &m->install_snapshot_result);
        break;
    }
    phrase_add(&p, ")");
    return p;
}

/* ---- Other inputs -------------------------------------------------------- */

static struct phrase describe_snapshot(const struct raft_snapshot *snapshot)
{
    if (snapshot == NULL) {
        return phrase_of("no snapshot");
    }
    return phrase_of("a snapshot up to entry %" PRIu64 " of term %" PRIu64,
                     snapshot->last_index, snapshot->last_term);
}

static struct phrase describe_start(const struct raft_start *start)
{
    return phrase_of("It starts from a disk with currentTerm %" PRIu64
                     ", votedFor %s, %s, and log terms %s from index %" PRIu64,
                     start->current_term, describe_id(start->voted_for).text,
                     describe_snapshot(start->snapshot).text,
                     terms_of(start->log.entries, start->log.count).text,
                     start->log.first_index);
}

static struct phrase describe_change(const struct raft_change *change)
{
    struct phrase servers = {""};

    for (size_t i = 0; i < change->member_count && i < RAFT_MAX_VOTERS; i++) {
        add_server(&servers, change->members[i].id);
    }
    return phrase_of("A client requests membership change %" PRIu64 ", to {%s}",
                     change->change_id, servers.text);
}

struct phrase describe_input(const struct raft_input *in)
{
    switch (in->type) {
    case RAFT_IN_START:
        return describe_start(&in->start);
    case RAFT_IN_TICK:
        return phrase_of("%" PRIu32 " %s", in->ticks,
                         in->ticks == 1 ? "tick passes" : "ticks pass");
    case RAFT_IN_MESSAGE:
        return describe_message(&in->message);
    case RAFT_IN_PROPOSE:
        return phrase_of("A client submits %zu command%s", in->propose.count,
                         in->propose.count == 1 ? "" : "s");
    case RAFT_IN_PERSISTED:
        return phrase_of("The disk completes the writes up to number %" PRIu64,
                         in->persisted);
    case RAFT_IN_APPLIED:
        return phrase_of("The state machine has applied up to entry %" PRIu64,
                         in->applied);
    case RAFT_IN_READ:
        return phrase_of("A client requests %sread %" PRIu64,
                         in->read.level == RAFT_READ_LEASE ? "lease " : "",
                         in->read.read_id);
    case RAFT_IN_TRANSFER:
        return in->transfer_to == RAFT_NO_SERVER
                   ? phrase_of("A client requests a leadership transfer")
                   : phrase_of(
                         "A client requests a leadership transfer to S%" PRIu64,
                         in->transfer_to);
    case RAFT_IN_CHANGE:
        return describe_change(in->change);
    case RAFT_IN_SNAPSHOT_TAKEN:
        return phrase_of("The server has taken %s",
                         describe_snapshot(in->snapshot).text);
    case RAFT_IN_SNAPSHOT_STORED:
        return phrase_of("The server has received and stored %s",
                         describe_snapshot(in->snapshot).text);
    case RAFT_IN_SNAPSHOT_FAILED:
        return phrase_of("Storing the snapshot fails");
    }
    return phrase_of("The server gets an input of an unknown type");
}
