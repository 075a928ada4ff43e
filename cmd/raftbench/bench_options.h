/* SPDX-License-Identifier: MIT
 *
 * bench_options.h - raftbench's settings and exit statuses. */
#ifndef RAFTBENCH_BENCH_OPTIONS_H
#define RAFTBENCH_BENCH_OPTIONS_H

#include "cmd/common/options.h"
#include "cmd/raftbench/load.h"

enum {
    /* --verify found a key that is lost or unreadable. */
    BENCH_EXIT_LOST = 1,
    /* Some requests failed. A run with --verify tolerates failed requests,
     * unless every write failed. */
    BENCH_EXIT_ERRORS = 2,
    BENCH_EXIT_UNAVAILABLE = 69, /* no server responded in time */
    /* A local resource failed: memory, a file or a socket. */
    BENCH_EXIT_IO = 74
};

struct settings {
    struct load_settings load;
    const char *targets;
    /* The path of the secrets file (cmd/common/secrets.h), or NULL. */
    const char *secrets;
    bool leader_auto;
    bool allow_remote;
    bool verify;
    /* The servers from which --verify reads the written keys, or NULL to use
     * `targets`. */
    const char *verify_targets;
    uint32_t duration_s;
    enum option_source duration_source;
    uint32_t warmup_s;
    /* Whether load.timeout_ms is the default or was set by the user. */
    enum option_source timeout_source;

    /* Each of the next eight fields selects a mode that runs instead of a load
     * test. */
    bool ceilings;
    bool await_ready;
    bool find_leader;
    bool first_write;
    uint32_t free_port_count;
    uint32_t empty_port;
    const char *show_file;
    const char *figure;

    /* The directory for the temporary files of the disk measurement
     * (--ceilings). */
    const char *directory;
    enum option_source directory_source;
    /* --since: the start time for measuring how long a cluster takes to accept
     * a write, in nanoseconds since 1970. Typically the moment when the leader
     * was killed. */
    const char *since;

    bool json;
    const char *label;
};

/* Parses and validates argv and the environment. On OPTIONS_BAD, an error was
 * printed on `err`. *parsed points to a static object, which the next call
 * overwrites. */
enum options_result settings_parse(int argc, char **argv, FILE *out, FILE *err,
                                   const struct settings **parsed);

#endif
