/* SPDX-License-Identifier: MIT
 *
 * lockstep_harm.h - checks three properties of the paper's Figure 3: Election
 * Safety, Leader Completeness and State Machine Safety.
 *
 * The checks look only at who leads and at what is applied. They therefore pass
 * any correct Raft, even one that breaks the conventions of lab 0.
 */
#ifndef TESTS_FIGURE2_LOCKSTEP_HARM_H
#define TESTS_FIGURE2_LOCKSTEP_HARM_H

#include "raft/figure2/figure2.h"

/* A run seldom gets beyond this term, and later leaders are not checked. */
enum { MAX_CHECKED_TERM = 500 };

/* Forgets the previous cluster. */
void harm_start(void);

/* Call the first from apply(), and the second after each step of a server. Each
 * fails the test if a property is violated. */
void harm_check_applied(const struct server *s, int index, int command);
void harm_check_leader(const struct server *s);

/* Fails the test if a server repeats or skips a command by applying `index`
 * right after `previous`, which is 0 after a boot. */
void harm_check_order(const struct server *s, int previous, int index);

/* Names the servers and entries of the violation, or returns "". */
const char *harm_detail(void);

#endif
