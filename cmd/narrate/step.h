/* SPDX-License-Identifier: MIT
 *
 * step.h - one input that a server has handled, as the files that implement
 * narrate_step() see it. */
#ifndef NARRATE_STEP_H
#define NARRATE_STEP_H

#include "cmd/narrate/narration.h"

/* The data needed to describe how a server handled one input, such as a
 * message. */
struct step {
    struct narration *narration;
    const struct sim_event *sim_event;
    /* The message that the server handled, or NULL if the input was something
     * else, such as a timer tick. */
    const struct raft_message *message;
    const struct server_state *before;
    const struct server_state *after;
};

#define NARRATE(step, importance, ...)           \
    narration_add((step)->narration, importance, \
                  (step)->sim_event->server_index, __VA_ARGS__)

/* Returns true if the server evaluated `rule` (raft/rules.h) while handling
 * this input, with the given outcome. Pass true as `taken` to ask whether the
 * rule applied. Pass false to ask whether it was skipped because its condition
 * was false. */
static inline bool has_rule(const struct step *step, enum raft_rule rule,
                            bool taken)
{
    const struct sim_event *sim_event = step->sim_event;

    for (size_t i = 0; i < sim_event->rule_count; i++) {
        if (sim_event->rules[i].rule == rule &&
            sim_event->rules[i].taken == taken) {
            return true;
        }
    }
    return false;
}

static inline bool handled_message(const struct step *step,
                                   enum raft_message_type type)
{
    return step->message != NULL && step->message->type == type;
}

static inline bool is_majority(size_t count, server_set voters)
{
    return 2 * count > server_set_count(voters);
}

/* Describes an advance of commit_index. Entries of earlier terms are committed
 * only along with one of the leader's own term (section 5.4.2). */
void narrate_commit(const struct step *step);

/* Describes what the leader learns from an AppendEntries reply: how much of the
 * log the follower has stored. Also explains when a majority has an entry but
 * the leader cannot commit it, because the entry is from an earlier term
 * (section 5.4.2). */
void narrate_append_reply(const struct step *step);

#endif
