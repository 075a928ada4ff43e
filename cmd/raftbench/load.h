/* SPDX-License-Identifier: MIT
 *
 * load.h - runs a workload of writes and reads, and records which values must
 * be readable afterwards.
 *
 * Each key is written by only one connection, so a key's writes never overlap.
 * Every write has a unique value. After the run, a key must hold the value of
 * its last acknowledged write, or of a write that failed with an unknown
 * outcome. */
#ifndef RAFTBENCH_LOAD_H
#define RAFTBENCH_LOAD_H

#include <signal.h>

#include "cmd/raftbench/client.h"
#include "cmd/raftbench/protocol.h"
#include "cmd/raftbench/stats.h"

struct load_settings {
    enum protocol protocol;
    enum level level;
    uint32_t connection_count;
    uint32_t duration_ms;
    uint32_t warmup_ms;
    /* The maximum number of requests after the warm-up, or 0 for no limit. */
    uint32_t count;
    uint32_t timeout_ms;
    uint32_t pause_ms; /* each connection's pause after a response */
    uint32_t write_percent;
    uint32_t key_count;
    uint64_t value_bytes;
    const char *key_prefix;
    /* The index of the server that all connections start with, or CLIENT_SPREAD
     * to distribute them evenly. */
    size_t start_target;
    /* If not NULL, the run ends as soon as *stop is nonzero. */
    const volatile sig_atomic_t *stop;
};

/* A write that was not acknowledged, but may have taken effect. */
struct unknown_write {
    uint32_t key;
    uint64_t sequence;
};

/* The values that each key may hold after a run, for verify_run() to check. */
struct load_expected {
    /* For each key, the sequence number of its last acknowledged write, or 0 if
     * there was none. */
    uint64_t *acknowledged;
    size_t overwritten_count; /* acknowledged writes that a later one hides */
    struct unknown_write *unknown;
    size_t unknown_count;
    size_t unknown_capacity;
};

struct load_result {
    struct stats writes;
    struct stats reads;
    uint64_t measured_ns; /* the run's duration, excluding the warm-up */
    struct load_expected expected;
};

/* Formats the name of the key with the given number. */
void load_key(const struct load_settings *settings, uint32_t key,
              char text[KEY_BYTES]);

/* Runs the workload and fills in *result. Returns false, with errno set, if it
 * could not run. The caller must call load_free() in either case. */
bool load_run(const struct load_settings *settings, struct targets *targets,
              struct load_result *result);
/* Frees the memory that *result owns, but not the struct itself. */
void load_free(struct load_result *result);

#endif
