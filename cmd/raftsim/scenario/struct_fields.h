/* SPDX-License-Identifier: MIT
 *
 * struct_fields.h - describes struct fields by name, type and offset, so that
 * one table serves to parse them from a scenario and to print them.
 */
#ifndef RAFTSIM_SCENARIO_STRUCT_FIELDS_H
#define RAFTSIM_SCENARIO_STRUCT_FIELDS_H

#include <stddef.h>
#include <stdio.h>

#include "raft/raft.h"

/* The C type of a field: bool, uint32_t or uint64_t. */
enum field_kind { FIELD_SWITCH, FIELD_32, FIELD_64 };

struct field {
    const char *name;
    enum field_kind kind;
    size_t offset;
};

/* Builds a `struct field` that describes `member` of the struct `type`.
 *
 * `part` is the path to a nested member, such as `request_vote.` with its dot.
 * Leave it empty for a direct member.
 *
 * `kind` is the member's C type: SWITCH for bool, 32 for uint32_t, or 64 for
 * uint64_t. */
#define FIELD(type, part, member, kind)                    \
    {                                                      \
#member, FIELD_##kind, offsetof(type, part member) \
    }

/* These functions read and write the described field of `object`. */
uint64_t field_get(const void *object, const struct field *field);
void field_set(void *object, const struct field *field, uint64_t value);

/* The number of elements in option_fields[], which describes every boolean and
 * integer field of struct raft_options. */
enum { OPTION_FIELDS = 16 };
extern const struct field option_fields[OPTION_FIELDS];

/* Prints each option whose value differs from plain Raft (raft_options_paper).
 * Each is printed as `prefix` followed by NAME=VALUE, as in " pre_vote=on
 * keep_entries=2". */
void fields_print_options(FILE *out, const struct raft_options *options,
                          const char *prefix);

#endif
