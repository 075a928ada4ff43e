/* SPDX-License-Identifier: MIT
 *
 * draw.h - writes a recorded scenario as JSON, Mermaid, SVG or TLA+.
 *
 * Each draw_ function writes a complete document to `out`. Any memory that it
 * needs is freed with the recording. The functions are not thread-safe. */
#ifndef RAFTSIM_DIAGRAMS_DRAW_H
#define RAFTSIM_DIAGRAMS_DRAW_H

#include "cmd/raftsim/recording/recording.h"

void draw_json(FILE *out, struct recording *recording);
/* Like draw_json(), but writes only the changes to each server's log, so that
 * the output grows linearly with the length of the scenario. */
void draw_json_delta(FILE *out, struct recording *recording);
void draw_mermaid(FILE *out, struct recording *recording);
void draw_svg(FILE *out, struct recording *recording);
void draw_tla(FILE *out, struct recording *recording);
/* Returns an error message if Raft's TLA+ specification (raft.tla) cannot check
 * the scenario, for example because it uses snapshots. Otherwise returns NULL.
 * Call draw_tla() only if the result is NULL. */
const char *tla_unsupported_feature(const struct recording *recording);

#endif
