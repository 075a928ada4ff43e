/* SPDX-License-Identifier: MIT
 *
 * event_file.c - writes the lines of --events, except those about elections.
 * See event_file.h. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cmd/common/command_text.h"
#include "cmd/raftd/narration/event_elections.h"
#include "cmd/raftd/narration/event_line.h"
#include "cmd/raftd/raftd.h"
#include "raft/base/numbers.h"

enum {
    COMMAND_BYTES = 100, /* a longer description of a command is cut */
    COUNTS_BYTES = 80,   /* room for both majorities of joint consensus */
    MAX_ENTRY_LINES_PER_SECOND = 40
};

int event_file_open(struct raftd *raftd)
{
    const char *path = raftd->options->events;

    if (path != NULL) {
        /* With O_NONBLOCK, a stopped terminal or a full pipe cannot block the
         * event loop. */
        raftd->events.descriptor = open(path,
                                        O_WRONLY | O_APPEND | O_CREAT |
                                            O_NONBLOCK | O_NOCTTY | O_CLOEXEC,
                                        0600);
        if (raftd->events.descriptor < 0) {
            fprintf(stderr, "raftd: --events %s: %s\n", path, strerror(errno));
            return EXIT_CONFIG;
        }
        raftd->events.is_open = true;
    }
    event_say(raftd, "starts (pid %ld)", (long)getpid());
    return 0;
}

void event_file_close(struct raftd *raftd)
{
    if (raftd->events.is_open) {
        event_say(raftd, "stops");
        (void)close(raftd->events.descriptor);
        raftd->events.is_open = false;
    }
}

/* ---- Injected faults ----------------------------------------------------- */

void event_file_crash(struct raftd *raftd)
{
    event_say(raftd, "crashes on request, and will restart in 5 seconds");
}

/* Says "TEXT NAME" for each server in `ids` that is not in `except`. */
static void say_each(struct raftd *raftd, const char *text,
                     const raft_server_id *ids, const raft_server_id *except)
{
    for (size_t i = 0; i < RAFT_MAX_SLOTS && ids[i] != RAFT_NO_SERVER; i++) {
        size_t j = 0;

        while (j < RAFT_MAX_SLOTS && except[j] != ids[i]) {
            j++;
        }
        if (j == RAFT_MAX_SLOTS) {
            event_say(raftd, "%s %s", text, event_name_of(raftd, ids[i]));
        }
    }
}

static void say_cuts(struct raftd *raftd)
{
    struct injected_faults *lab = &raftd->injector.lab;
    raft_server_id cut[RAFT_MAX_SLOTS];

    (void)pthread_mutex_lock(&lab->lock);
    for (size_t i = 0; i < RAFT_MAX_SLOTS; i++) {
        cut[i] = atomic_load(&lab->blocked_peers[i]);
    }
    (void)pthread_mutex_unlock(&lab->lock);
    say_each(raftd, "cuts a link: it drops its messages to", cut,
             raftd->events.cut);
    say_each(raftd, "heals a link: it again sends its messages to",
             raftd->events.cut, cut);
    memcpy(raftd->events.cut, cut, sizeof cut);
}

/* ---- Entries ------------------------------------------------------------- */

/* Returns true if the rate limit allows a line about entries. The caller must
 * then say it, because it has been marked as routine or not.
 *
 * A line that is over the limit is left out rather than delayed, because a late
 * line could follow its own effects. The leader says when it begins to leave
 * out lines, which explains the entries that a follower may still report. */
static bool may_say_entry(struct raftd *raftd, const struct raft_status *now)
{
    struct event_file *events = &raftd->events;
    const uint64_t now_ns = net_clock_ns();
    const uint64_t elapsed_ns = now_ns - events->second_began_ns;

    if (elapsed_ns >= NS_PER_S) {
        events->is_busy =
            elapsed_ns < 2 * NS_PER_S &&
            events->lines_this_second > MAX_ENTRY_LINES_PER_SECOND;
        events->second_began_ns = now_ns;
        events->lines_this_second = 0;
    }
    if (++events->lines_this_second > MAX_ENTRY_LINES_PER_SECOND &&
        !events->is_busy) {
        events->is_busy = true;
        if (now->role == RAFT_LEADER) {
            events->next_is_routine = true;
            event_say(raftd,
                      "is busy: its appends and commits are not shown until "
                      "the load drops");
        }
    }
    events->next_is_routine = !events->is_busy && !events->is_notable_step;
    return !events->is_busy;
}

/* Prints the members whose slots are marked, as in "{node1, node2}". */
static void print_names(FILE *text, const struct raftd *raftd,
                        const struct raft_config *config,
                        const bool is_marked[])
{
    const char *separator = "";

    fputc('{', text);
    for (size_t slot = 0; slot < config->member_count; slot++) {
        const char *name = event_member_name(raftd, &config->members[slot]);

        if (is_marked[slot]) {
            fprintf(text, "%s%.*s%s", separator, EVENT_MEMBER_BYTES, name,
                    strlen(name) > EVENT_MEMBER_BYTES ? "..." : "");
            separator = ", ";
        }
    }
    fputc('}', text);
}

/* Describes a configuration in the terms of section 6. An entry with one set of
 * voters does not say whether it is C_old or C_new; that depends on the
 * configuration before it. */
static void print_config(FILE *text, const struct raftd *raftd,
                         const struct raft_entry *entry)
{
    const struct raft_config *before = &raftd->events.config;
    struct raft_config config;

    if (!raft_config_decode(entry->bytes, entry->byte_count, &config)) {
        fputs("a configuration", text);
        return;
    }
    const bool has_learners = raft_config_has_learners(&config);
    bool in_old[RAFT_MAX_SLOTS], in_new[RAFT_MAX_SLOTS];
    bool is_learner[RAFT_MAX_SLOTS];

    for (size_t slot = 0; slot < config.member_count; slot++) {
        in_old[slot] = config.members[slot].in_old;
        in_new[slot] = config.members[slot].in_new;
        is_learner[slot] = raft_config_is_learner(&config, slot);
    }
    if (config.is_joint) {
        fputs("C_old,new ", text);
    } else if (before->is_joint) {
        fputs("C_new ", text);
    } else if (has_learners || raft_config_has_learners(before)) {
        fputs("C_old ", text);
    } else {
        fprintf(text, "a configuration of %zu server%s ", config.member_count,
                config.member_count == 1 ? "" : "s");
    }
    print_names(text, raftd, &config, in_old);
    if (config.is_joint) {
        fputs(" and ", text);
        print_names(text, raftd, &config, in_new);
    } else if (has_learners) {
        fputs(" with non-voting learners ", text);
        print_names(text, raftd, &config, is_learner);
    } else if (raft_config_has_learners(before)) {
        fputs(" without the learners: the change has failed", text);
    }
}

/* Says "VERB entry 3: put x=1". */
static void say_entry(struct raftd *raftd, const char *verb, raft_index index,
                      const struct raft_entry *entry)
{
    const size_t limit =
        entry->type == RAFT_ENTRY_CONFIG ? EVENT_CONFIG_BYTES : COMMAND_BYTES;
    /* fmemopen() does not get the last byte, so the text is always
     * terminated. */
    char contents[EVENT_CONFIG_BYTES + 3] = "";
    FILE *text = fmemopen(contents, limit + 2, "w");

    if (text != NULL) {
        if (entry->type == RAFT_ENTRY_NO_OP) {
            fputs("a no-op, with which every leader begins its term", text);
        } else if (entry->type == RAFT_ENTRY_CONFIG) {
            print_config(text, raftd, entry);
        } else {
            command_print(text, entry->bytes, entry->byte_count, ", ",
                          SIZE_MAX);
        }
        (void)fclose(text);
    }
    event_say(raftd, "%s entry %" PRIu64 ": %.*s%s", verb, index, (int)limit,
              contents, strlen(contents) > limit ? "..." : "");
}

/* Says "VERB entry 3" or "VERB entries 3 to 5", followed by `rest`. */
static void say_range(struct raftd *raftd, const char *verb, raft_index first,
                      raft_index last, const char *rest)
{
    if (first == last) {
        event_say(raftd, "%s entry %" PRIu64 "%s", verb, first, rest);
    } else {
        event_say(raftd, "%s entries %" PRIu64 " to %" PRIu64 "%s", verb, first,
                  last, rest);
    }
}

/* Reports a failed consistency check. As in say_denial(), a reason is given
 * only if the state bears it out. */
static void say_rejection(struct raftd *raftd,
                          const struct raft_message *request,
                          const struct raft_status *now)
{
    const struct raft_append_entries *ae = &request->append_entries;
    const struct raft_entry *own =
        raft_entry_at(raft_node_core(raftd->server.node), ae->prev_log_index);
    char reason[128];

    if (now->last_index == 0 && ae->prev_log_index == 1) {
        /* Only the first leader begins with entry 1, so every new cluster would
         * seem to start with a failure. */
        return;
    }
    if (ae->prev_log_index > now->last_index) {
        snprintf(reason, sizeof reason, ", because it lacks entry %" PRIu64,
                 ae->prev_log_index);
    } else if (own != NULL && own->term != ae->prev_log_term) {
        snprintf(reason, sizeof reason,
                 ", because its entry %" PRIu64 " has term %" PRIu64
                 ", not %" PRIu64,
                 ae->prev_log_index, own->term, ae->prev_log_term);
    } else {
        snprintf(reason, sizeof reason, " at entry %" PRIu64,
                 ae->prev_log_index);
    }
    event_say(raftd,
              "rejects %s's AppendEntries: the consistency check fails%s",
              event_name_of(raftd, request->from), reason);
}

/* The deleted entries are gone, but their terms lie between that of the entry
 * before them and the old last term. A student's Raft may delete without a
 * conflict, so the terms are named only if they prove one. */
static void say_deletion(struct raftd *raftd, const struct raft_input *in,
                         raft_index first)
{
    const struct raft_append_entries *ae = &in->message.append_entries;
    const struct raft_status *before = &raftd->events.before;
    const struct raft_entry *kept =
        raft_entry_at(raft_node_core(raftd->server.node), first - 1);
    const bool has_one_term = first == before->last_index ||
                              (kept != NULL && kept->term == before->last_term);
    char rest[128] = "";

    if (in->type == RAFT_IN_MESSAGE &&
        in->message.type == RAFT_APPEND_ENTRIES && first > ae->prev_log_index &&
        first <= ae->prev_log_index + ae->entry_count) {
        const raft_term term = ae->entries[first - ae->prev_log_index - 1].term;

        if (term > before->last_term ||
            (has_one_term && term < before->last_term)) {
            snprintf(rest, sizeof rest,
                     " of term %" PRIu64 "%s: the leader's entry %" PRIu64
                     " has term %" PRIu64,
                     before->last_term, has_one_term ? "" : " or earlier",
                     first, term);
        }
    }
    say_range(raftd, "deletes", first, before->last_index, rest);
}

/* A follower names the members when a change ends, because its leader may be
 * the server that leaves. */
static void say_acceptance(struct raftd *raftd, raft_server_id from,
                           const struct raft_effects *out)
{
    const struct raft_config *config = raft_node_config(raftd->server.node);
    char rest[EVENT_LINE_BYTES] = "";
    FILE *text = fmemopen(rest, sizeof rest - 1, "w");
    bool is_member[RAFT_MAX_SLOTS];

    if (text != NULL) {
        fprintf(text, " from %s", event_name_of(raftd, from));
        if (out->config_changed && config->index > 1 && !config->is_joint &&
            !raft_config_has_learners(config)) {
            memset(is_member, true, sizeof is_member);
            fputs(": the members are now ", text);
            print_names(text, raftd, config, is_member);
        }
        (void)fclose(text);
    }
    say_range(raftd, "accepts", out->append.first_index,
              out->append.first_index + out->append.count - 1, rest);
}

static void say_log_changes(struct raftd *raftd, const struct raft_input *in,
                            const struct raft_status *now,
                            const struct raft_effects *out)
{
    const struct raft_slice *append = &out->append;

    /* This line has no rate limit. Without it, a later commit of the same index
     * would seem to commit the deleted entry. */
    if (out->truncate_seq != 0) {
        say_deletion(raftd, in, out->truncate_from);
    }
    /* This line precedes the reply, and so any commit that counts it. */
    if (now->role != RAFT_LEADER && in->type == RAFT_IN_MESSAGE &&
        append->count > 0 && may_say_entry(raftd, now)) {
        say_acceptance(raftd, in->message.from, out);
    }
    for (size_t i = 0; now->role == RAFT_LEADER && i < append->count; i++) {
        if (may_say_entry(raftd, now)) {
            say_entry(raftd, "appends", append->first_index + i,
                      &append->entries[i]);
        }
    }
}

static bool is_append_reply(const struct raft_input *in)
{
    return in->type == RAFT_IN_MESSAGE &&
           in->message.type == RAFT_APPEND_ENTRIES_RESULT;
}

/* Reports that a follower's rejection has made the leader go back (section
 * 5.3). Like say_rejection(), it leaves out how a new cluster's followers get
 * entry 1. */
static void say_next_index(struct raftd *raftd,
                           const struct raft_message *reply,
                           const struct raft_status *now)
{
    struct event_file *events = &raftd->events;
    const struct raft_append_entries_result *result =
        &reply->append_entries_result;
    const int slot = raft_config_slot(&events->config, reply->from);

    if (slot < 0) {
        return;
    }
    const raft_index from = events->before.next_index[slot];
    const raft_index to = now->next_index[slot];

    if (!result->success && (to >= from || result->prev_log_index == 1)) {
        return;
    }
    if (!log_repair_reply(&events->follower_repairs[slot], reply)) {
        return;
    }
    const char *name = event_name_of(raftd, reply->from);
    const struct raft_entry *own =
        raft_entry_at(raft_node_core(raftd->server.node), to);
    char reason[RAFT_MAX_NAME_BYTES + 80] = "";

    if (result->conflict_term == 0 && to == result->conflict_index) {
        snprintf(reason, sizeof reason, ", just past the end of %s's log",
                 name);
    } else if (result->conflict_term != 0 && to >= result->conflict_index &&
               to < result->prev_log_index && own != NULL &&
               own->term != result->conflict_term) {
        snprintf(reason, sizeof reason,
                 ", to skip %s's conflicting entries of term %" PRIu64, name,
                 result->conflict_term);
    }
    event_say(raftd, "lowers %s's nextIndex from %" PRIu64 " to %" PRIu64 "%s",
              name, from, to, reason);
}

/* Prints ", a majority: 2 of 3". It does not use raft/quorum.c, which a student
 * may have broken. */
static void print_count(FILE *text, const struct raft_config *config,
                        bool of_new, const bool has_it[])
{
    const char *set = of_new             ? " of C_new"
                      : config->is_joint ? " of C_old"
                                         : "";
    unsigned count = 0, voters = 0;

    for (size_t slot = 0; slot < config->member_count; slot++) {
        const struct raft_member *member = &config->members[slot];

        if (of_new ? member->in_new : member->in_old) {
            voters++;
            count += has_it[slot];
        }
    }
    fprintf(text, ", %s%s majority%s: %u of %u", of_new ? "and " : "",
            2 * count > voters ? "a" : "no", set, count, voters);
}

/* Names and counts the voters that the leader knows to store its last committed
 * entry. The commit may have made it append C_new or step down, so this adds
 * the step's input to the state before the step. */
static void print_replicas(FILE *text, const struct raftd *raftd,
                           const struct raft_input *in,
                           const struct raft_status *now)
{
    const struct raft_config *config = &raftd->events.config;
    bool has_it[RAFT_MAX_SLOTS];

    for (size_t slot = 0; slot < config->member_count; slot++) {
        const raft_server_id id = config->members[slot].id;
        raft_index stored = raftd->events.before.match_index[slot];

        if (id == now->id) {
            stored = now->durable_index;
        } else if (is_append_reply(in) && in->message.from == id) {
            stored =
                raft_max(stored, in->message.append_entries_result.match_index);
        }
        has_it[slot] = stored >= now->commit_index &&
                       !raft_config_is_learner(config, slot);
    }
    print_names(text, raftd, config, has_it);
    print_count(text, config, false, has_it);
    if (config->is_joint) {
        print_count(text, config, true, has_it);
    }
}

/* A leader also says why it commits (Figure 2), unless a student's Raft commits
 * an entry of an earlier term. */
static void say_commit(struct raftd *raftd, const struct raft_input *in,
                       const struct raft_status *now, bool as_leader)
{
    const raft_index first = raftd->events.before.commit_index + 1;
    const raft_index last = now->commit_index;

    if (last < first || !may_say_entry(raftd, now)) {
        return;
    }
    const struct raft_entry *entry =
        raft_entry_at(raft_node_core(raftd->server.node), last);
    const bool has_reason =
        as_leader && entry != NULL && entry->term == now->current_term;
    char reason[EVENT_CONFIG_BYTES + COUNTS_BYTES] = "";
    FILE *text = has_reason ? fmemopen(reason, sizeof reason - 1, "w") : NULL;

    if (text != NULL) {
        fprintf(text, ": %s is from the current term and stored on ",
                first == last ? "it" : "the last");
        print_replicas(text, raftd, in, now);
        (void)fclose(text);
    }
    say_range(raftd, "commits", first, last, reason);
}

/* Every server applies what it commits. To keep a write's story short, only the
 * one whose client waits for the reply says so. */
static void say_replies(struct raftd *raftd, const struct raft_status *now)
{
    struct event_file *events = &raftd->events;
    const uint64_t count =
        raftd->server.status.counts.replies - events->replies;

    events->replies += count;
    if (count > 0 && may_say_entry(raftd, now)) {
        say_range(raftd, "applies", events->before.last_applied + 1,
                  now->last_applied,
                  count == 1
                      ? " to its state machine, and replies to the client"
                      : " to its state machine, and replies to the clients");
    }
}

/* ---- Snapshots ----------------------------------------------------------- */

/* Says that the server has a new snapshot, and what remains of its log. */
static void say_snapshot(struct raftd *raftd, bool is_own,
                         const struct raft_status *now)
{
    char log[64] = "which replaces its entire log";

    if (now->first_index <= now->last_index) {
        snprintf(log, sizeof log, "and keeps its log from entry %" PRIu64,
                 now->first_index);
    }
    event_say(raftd, "%s a snapshot up to entry %" PRIu64 "%s, %s",
              is_own ? "takes" : "installs", now->snapshot_index,
              is_own ? "" : " from InstallSnapshot", log);
}

/* Reports the first chunk of each snapshot that the leader sends. */
static void say_snapshots_sent(struct raftd *raftd,
                               const struct raft_effects *out)
{
    for (size_t i = 0; i < out->message_count; i++) {
        const struct raft_message *request = &out->messages[i];
        const struct raft_install_snapshot *chunk = &request->install_snapshot;

        if (request->type == RAFT_INSTALL_SNAPSHOT && !chunk->is_heartbeat &&
            chunk->offset == 0) {
            event_say(raftd,
                      "sends InstallSnapshot up to entry %" PRIu64
                      " to %s, which needs a discarded entry",
                      chunk->last_included_index,
                      event_name_of(raftd, request->to));
        }
    }
}

/* ---- One step ------------------------------------------------------------ */

/* Names the saved term and vote only if the server has restored them, which a
 * student's Raft may not do. */
static void say_loaded(struct raftd *raftd, const struct raft_status *now,
                       const struct raft_start *saved)
{
    const bool has_term = now->current_term == saved->current_term;
    const bool has_vote =
        now->voted_for == saved->voted_for && now->voted_for != RAFT_NO_SERVER;
    char state[EVENT_LINE_BYTES] = "", snapshot[64] = "";

    if (has_term && has_vote) {
        snprintf(state, sizeof state, "term %" PRIu64 ", its vote for %s, and ",
                 now->current_term,
                 now->voted_for == now->id
                     ? "itself"
                     : event_name_of(raftd, now->voted_for));
    } else if (has_term) {
        snprintf(state, sizeof state, "term %" PRIu64 " and ",
                 now->current_term);
    }
    if (now->snapshot_index > 0) {
        snprintf(snapshot, sizeof snapshot,
                 ", with a snapshot up to entry %" PRIu64, now->snapshot_index);
    }
    /* No leader appends entry 1: a server writes it when it bootstraps. */
    if (now->last_index == 1 && saved->log.count == 1 && !has_vote) {
        say_entry(raftd, "begins with", 1, &saved->log.entries[0]);
    } else if (now->last_index > 0) {
        event_say(raftd, "loads %sits log up to entry %" PRIu64 " from disk%s",
                  state, now->last_index, snapshot);
    }
}

void event_file_step(struct raftd *raftd, const struct raft_input *in,
                     const struct raft_effects *out)
{
    struct event_file *events = &raftd->events;
    struct raft_status now;

    if (!events->is_open && !raftd->options->lab) {
        return;
    }
    raft_node_status(raftd->server.node, &now);
    const bool was_repairing = events->repair.is_under_way;
    const bool shows_rejection = log_repair_step(&events->repair, in, out);
    const bool is_turning_point =
        now.role != events->before.role || out->config_changed;

    events->term_led = now.role == RAFT_LEADER ? now.current_term : 0;
    events->is_notable_step = is_turning_point || out->truncate_seq != 0 ||
                              (was_repairing && !events->repair.is_under_way);
    if (raftd->options->lab) {
        say_cuts(raftd);
    }
    if (is_turning_point) {
        /* Lift the rate limit, so that a no-op or a configuration is shown. */
        events->second_began_ns = 0;
        events->lines_this_second = 0;
        events->is_busy = false;
    }
    if (in->type == RAFT_IN_START) {
        say_loaded(raftd, &now, &in->start);
    } else if (now.snapshot_index > events->before.snapshot_index) {
        say_snapshot(raftd, in->type == RAFT_IN_SNAPSHOT_TAKEN, &now);
    } else if (events->before.role == RAFT_LEADER &&
               now.current_term == events->before.current_term) {
        /* A leader's commit is a cause: it then appends C_new, or steps down
         * (Figure 11). */
        say_commit(raftd, in, &now, true);
        say_log_changes(raftd, in, &now, out);
        event_say_election(raftd, in, &now, out);
    } else {
        /* A follower's commit is the last step of AppendEntries (Figure 2). */
        event_say_election(raftd, in, &now, out);
        say_log_changes(raftd, in, &now, out);
        say_commit(raftd, in, &now, false);
    }
    if (in->type == RAFT_IN_APPLIED) {
        say_replies(raftd, &now);
    } else if (shows_rejection) {
        say_rejection(raftd, &in->message, &now);
    } else if (now.role == RAFT_LEADER && is_append_reply(in) &&
               !out->config_changed) { /* which may renumber the slots */
        say_next_index(raftd, &in->message, &now);
    }
    say_snapshots_sent(raftd, out);
    event_say_no_majority(raftd, &now, out);
    events->before = now;
    events->config = *raft_node_config(raftd->server.node);
}
