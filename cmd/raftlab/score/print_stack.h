/* SPDX-License-Identifier: MIT
 *
 * print_stack.h - makes the simulator print the call stack and exit, where
 * sim_guard.c would recover from a crash, an assertion or an endless loop.
 * sanitize.mk includes it in the build with AddressSanitizer. */
#ifndef RAFTLAB_PRINT_STACK_H
#define RAFTLAB_PRINT_STACK_H

#include <sanitizer/common_interface_defs.h>
#include <setjmp.h>
#include <stdlib.h>

#undef longjmp
#define longjmp(return_point, value) \
    (__sanitizer_print_stack_trace(), _Exit(value))

#endif
