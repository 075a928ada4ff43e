/* SPDX-License-Identifier: MIT
 *
 * machine_plugin.h - hooks that let users test their own state machine inside
 * the simulated servers (see cmd/raftsim/trial.h).
 *
 * The plugin is called when a server applies an entry, takes or loads a
 * snapshot, or stops. It may report violations to the safety checker. It
 * changes no messages or disks, so the simulation runs the same way without
 * it. */
#ifndef RAFTSIM_CLUSTER_MACHINE_PLUGIN_H
#define RAFTSIM_CLUSTER_MACHINE_PLUGIN_H

#include <stdio.h>

#include "raft/raft.h"

struct cluster;
struct cluster_server;

struct machine_plugin {
    /* Called after a server has applied an entry. */
    void (*applied)(struct cluster_server *server, raft_index index,
                    const struct raft_entry *entry);
    /* saved() is called when a server takes a snapshot, and loaded() when it
     * loads one. `index` is the snapshot's last log index. */
    void (*saved)(struct cluster_server *server, raft_index index);
    void (*loaded)(struct cluster_server *server, raft_index index);
    void (*stopped)(struct cluster_server *server);
    /* Called when the simulation is aborted by a failed assertion or a fatal
     * signal. */
    void (*crashed)(struct cluster *cluster);
    /* Frees cluster->plugin_state. */
    void (*destroy)(struct cluster *cluster);
    /* Returns true, after printing to `err`, if the user's state machine makes
     * a basic mistake, such as reading the real clock. Called before randomized
     * testing, but not when replaying a single seed. */
    bool (*fails_precheck)(FILE *err);
    /* The message to print if randomized testing finds no failure. */
    const char *verdict;
    const char *program; /* the program's name, from argv[0] */
    /* The scenario file in which a failed run is being saved, or NULL. Into
     * this file, the plugin prints the client writes that it generates for the
     * user's state machine. */
    FILE *scenario_out;
};

/* The plugin that runs a user's state machine in every simulated cluster, or
 * NULL if there is none. */
extern struct machine_plugin *cluster_plugin;

#endif
