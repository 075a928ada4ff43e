/* SPDX-License-Identifier: MIT
 *
 * version.h - defines the version that all programs report. */
#ifndef COMMON_VERSION_H
#define COMMON_VERSION_H

#define VERSION_NUMBER "0.19.2"

/* The build may define BUILD_COMMIT as the Unix time of the last git commit, in
 * a string. Despite its name, it is not a commit hash. */
#ifdef BUILD_COMMIT
#define VERSION VERSION_NUMBER "+" BUILD_COMMIT
#else
#define VERSION VERSION_NUMBER
#endif

#endif
