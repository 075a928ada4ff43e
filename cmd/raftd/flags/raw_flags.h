/* SPDX-License-Identifier: MIT
 *
 * raw_flags.h - the internal interface for turning flags into struct
 * raftd_options.
 *
 * raftd can replace two other Raft programs, raft-example and raft-kv, so it
 * accepts their settings too. compat_flags.c merges their settings with raftd's
 * own. validate_flags.c and data_dir.c then validate each setting. */
#ifndef RAFTD_FLAGS_RAW_FLAGS_H
#define RAFTD_FLAGS_RAW_FLAGS_H

#include "cmd/raftd/flags/options.h"

/* A setting's value (NULL if unset), and the name of the flag or variable that
 * supplied it, for use in error messages. */
struct setting {
    const char *value, *from;
};

/* Environment variables that raftd accepts so that it can stand in for two
 * other Raft programs. The first six come from the program raft-example. Those
 * from BIND onward come from the program raft-kv.
 *
 * Do not reorder the constants, because compat_flags.c loops over ranges of
 * them. */
enum demo_variable {
    SERVER_IP,
    SERVER_PORT,
    RAFT_IP,
    RAFT_PORT,
    RAFT_NODE_ID,
    RAFT_VOL_DIR,
    BIND,
    PORT,
    DATA_DIR,
    JOIN,
    BOOTSTRAP,
    DEMO_VARIABLES
};

/* The values from the command line and the environment, before validation. */
struct raw_flags {
    /* The server's name, HTTP address, Raft address, data directory, and the
     * address to join. Each can come from several flags or environment
     * variables; flags_resolve() picks one. */
    struct setting id, haddr, raddr, directory, join;
    const char *peers, *raft_advertise, *http_advertise, *election_timeout;
    bool bootstrap, new_secrets;
    enum option_source haddr_source, raddr_source, peers_source, join_source,
        bootstrap_source;

    /* Flags and environment variables that raftd accepts for compatibility with
     * other Raft programs. Each is NULL if it is unset or overridden. */
    const char *bind, *datadir; /* --bind and --datadir */
    const char *variables[DEMO_VARIABLES];
    /* The environment variable BOOTSTRAP, parsed as true or false. */
    bool variable_bootstrap;
    enum option_source variable_bootstrap_source;

    /* The flag or environment variable that asked to join or bootstrap, such as
     * "-join", or NULL if there is none. It is used to detect and report
     * conflicting options. */
    const char *start_mode_flag;
    char haddr_text[2 * ADDRESS_BYTES];
    char raddr_text[2 * ADDRESS_BYTES];
};

/* Returns true for --force-new-cluster and --restore, which work on the data
 * directory and exit without opening a port. */
static inline bool flags_is_recovery_mode(const struct raftd_options *options)
{
    return options->force_new_cluster || options->restore != NULL;
}

/* Discards the environment variables that are overridden by a setting of higher
 * precedence. Call this before the functions below. */
void flags_drop_overridden(struct raw_flags *raw_flags,
                           const struct raftd_options *options);

/* The next three functions return 0, or an exit code after printing the error
 * on stderr. */

/* Chooses one value for each setting that several flags or environment
 * variables can supply, such as the Raft address. */
int flags_resolve(struct raw_flags *raw_flags, struct raftd_options *options);

/* Sets the data directory to the one given, or else to "raftd-NAME" in the
 * current directory. */
int flags_resolve_data_dir(const struct raw_flags *raw_flags,
                           struct raftd_options *options);

/* Chooses the value of every setting, validates it, and stores it in
 * `options`. */
int flags_validate(struct raw_flags *raw_flags, struct raftd_options *options);

/* Prints a one-line message on stderr, and returns `code`. */
__attribute__((format(printf, 2, 3))) int flags_fail(int code,
                                                     const char *format, ...);

/* Reports that `text`, supplied by the flag or variable `from`, is not a valid
 * HOST:PORT. Returns EXIT_USAGE. */
int flags_fail_bad_address(const char *from, const char *text);

/* Sets the program name that prefixes error messages (default "raftd"). The
 * string is not copied. */
void flags_set_program_name(const char *name);

#endif
