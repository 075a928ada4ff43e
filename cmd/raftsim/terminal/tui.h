/* SPDX-License-Identifier: MIT
 *
 * tui.h - raftsim's terminal UI, which steps forwards and backwards through a
 * scenario or through traces from real servers. Call these functions from the
 * main thread.
 */
#ifndef RAFTSIM_TERMINAL_TUI_H
#define RAFTSIM_TERMINAL_TUI_H

#include <stdbool.h>
#include <stdio.h>

/* Shows the scenario file at `path` until the user quits. If `path` is NULL,
 * starts an empty scenario with three servers, to which the user adds events.
 * `continues_on_failure` is the option --go-on.
 * Returns raftsim's exit code (see program.h). Errors are printed to `err`. */
int tui_run(const char *path, bool continues_on_failure, FILE *err);

/* Replays the traces that real servers recorded in `directories`. If
 * `on_terminal` is true, shows them in the terminal UI. Otherwise prints each
 * server's starts, stops, and changes of role or term to `out`. Returns
 * raftsim's exit code. Errors are printed to `err`. */
int tui_replay(char *const directories[], size_t count, bool on_terminal,
               FILE *out, FILE *err);

#endif
