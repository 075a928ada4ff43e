/* SPDX-License-Identifier: MIT
 *
 * parts.h - forwards to raft/internal_functions.h. That header was renamed, and
 * students' older lab solutions still include it by this name. */
#include "raft/internal_functions.h"
