/* SPDX-License-Identifier: MIT
 *
 * beyond.h - forwards to raft/extensions/extensions.h. That header was renamed,
 * and students' older lab solutions still include it by this name. */
#include "raft/extensions/extensions.h"
