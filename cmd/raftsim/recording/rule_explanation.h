/* SPDX-License-Identifier: MIT
 *
 * rule_explanation.h - explains with concrete values why a Raft rule did or did
 * not apply, as in "rejected: S4 has no entry 2." These functions are not
 * thread-safe. */
#ifndef RAFTSIM_RECORDING_RULE_EXPLANATION_H
#define RAFTSIM_RECORDING_RULE_EXPLANATION_H

#include "cmd/raftsim/recording/recording.h"

/* Returns true if a Raft rule had an outcome that the user should see. That
 * means the server either acted, or refused something such as a vote. */
bool rule_is_worth_showing(const struct raft_rule_event *event);

/* Returns true for a Raft rule that servers follow so often that explaining it
 * would be noise. An example is choosing a random election timeout. */
bool rule_is_routine(enum raft_rule rule);

/* Returns a sentence that explains why a Raft rule did or did not apply when a
 * server handled an input. An example is "rejected: S4 has no entry 2." The
 * recording owns the string.
 *
 * Returns NULL if the rule's description in raft/rules.h is enough. */
const char *rule_explanation_text(struct recording *recording,
                                  const struct sim_event *step,
                                  const struct raft_rule_event *rule);

#endif
