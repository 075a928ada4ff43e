/* SPDX-License-Identifier: MIT
 *
 * describe.h - what a walk knows about one step of a recorded run, which is a
 * call of raft_step(). Strings are freed with the recording. */
#ifndef RAFTSIM_WALK_DESCRIBE_H
#define RAFTSIM_WALK_DESCRIBE_H

#include "cmd/narrate/narration.h"
#include "cmd/raftsim/recording/recording.h"

/* A line of the scenario, and the range of its sim_events. */
struct walk_line {
    struct recording *recording;
    const struct recording_event *event;
    const struct sim_event *begin, *end;
};

struct walk_step {
    uint64_t number;
    /* A message's arrival or the server's start. NULL for other inputs. */
    const struct sim_event *input;
    const char *handler;
    enum raft_rule rule;        /* that decides the step, or WALK_NO_RULE */
    const char *quiet_sentence; /* NULL unless that is a quiet rule (place.h) */
    struct narration outcome;
    enum sentence_importance least; /* of the sentences worth showing */
    /* If a message both changes the server's role and deletes entries,
     * `outcome` has only the change of role, and the rest is here. */
    struct narration deletion;
    const char *failure; /* how the run fails here, or NULL */
    bool is_endless;     /* the failure is that the step never returns */
};

/* Describes a SIM_STEPPED event of the line. */
void walk_describe_step(const struct walk_line *line,
                        const struct sim_event *stepped,
                        struct walk_step *step);

/* Describes the line's first step, and returns true, if the recording has
 * omitted that step because it changed nothing. An idle tick counts only if
 * the line has no recorded step. */
bool walk_describe_omitted_step(const struct walk_line *line,
                                struct walk_step *step);

/* Describes the step that a failed assertion, a crash or the limit on CPU time
 * has cut short. */
void walk_describe_unfinished_step(const struct walk_line *line,
                                   struct walk_step *step);

/* Adds to `outcome` all that happens in a SIM_STEPPED event of the line. */
void walk_narrate_outcome(const struct walk_line *line,
                          const struct sim_event *stepped,
                          struct narration *outcome);

/* Returns true for the result of a write that a leader had accepted. The player
 * reports those at the end of a line, whichever step decided them. */
bool walk_is_late_result(const struct walk_line *line,
                         const struct sim_event *event);

#endif
