/* SPDX-License-Identifier: MIT
 *
 * print.h - prints the types of paper.h in the paper's notation, for the demo
 * and the tests. Their state machine is a number x, to which a command adds.
 */
#ifndef RAFT_PAPER_PRINT_H
#define RAFT_PAPER_PRINT_H

#include "paper.h"

const char *name_of_role(enum role role);

/* These print part of a line. */
void print_set(int set);
void print_config(struct config c);

/* These finish the current line. They indent any further lines. */
void print_entry(int index, struct entry entry);
void print_rpc(const struct message *m);
void print_server(const struct server *s);

/* These print whole, indented lines. print_log() prints the snapshot, if there
 * is one, and the last few entries. */
void print_snapshot(const struct snapshot *snapshot);
void print_log(const struct server *s);

#endif
