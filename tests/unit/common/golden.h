/* SPDX-License-Identifier: MIT
 *
 * golden.h - compares a test's output with a golden file. `make golden`
 * rewrites those files.
 */
#ifndef TESTS_GOLDEN_H
#define TESTS_GOLDEN_H

#include <stddef.h>

/* Returns a 16-bit checksum of a text: FNV-1a, with its halves XORed. */
unsigned golden_hash(const char *text, size_t bytes);

/* Fails the test, and prints the first difference, unless the file contains
 * exactly `text`. If RAFT_WRITE_GOLDEN is set, rewrites the file instead. */
void assert_golden_file(const char *path, const char *text);

#endif
