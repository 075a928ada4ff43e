/* SPDX-License-Identifier: MIT
 *
 * kv_recovery.c - state machine callbacks that let --restore and
 * --force-new-cluster use a key-value store without running a server. Each
 * callback's `self` is the struct kv. */
#include "cmd/raftd/recovery/kv_recovery.h"

#include <stdio.h>
#include <stdlib.h>

#include "cmd/raftd/raftd.h"
#include "kv/snapshot.h"

static bool apply(void *self, raft_index index, const struct raft_entry *entry,
                  struct raft_effects *out, struct apply_result *applied,
                  struct server_reply *reply)
{
    (void)applied;
    (void)reply;
    (void)kv_apply(self, index, entry, out);
    return true;
}

static void *hold(void *self)
{
    struct kv_snapshot *view = malloc(sizeof *view);

    if (view != NULL) {
        kv_snapshot_take(self, view);
    }
    return view;
}

static void install(void *self, void *loaded)
{
    if (loaded == NULL) {
        kv_clear(self);
        return;
    }
    kv_install(self, loaded);
    kv_restore_destroy(loaded);
}

static void rebase(void *held, raft_index index)
{
    kv_snapshot_rebase(held, index);
}

bool kv_recovery_open(struct recovery_machine *machine)
{
    /* Reuse raftd's callbacks for reading and writing snapshots. Pass NULL for
     * the struct raftd, because these callbacks do not use it. */
    const struct server_machine of_server = kv_machine(NULL);

    *machine = (struct recovery_machine){
        .machine = {.self = kv_create(),
                    .apply = apply,
                    .hold = hold,
                    .install = install,
                    .save = of_server.save,
                    .release = of_server.release,
                    .load = of_server.load,
                    .snapshot_version = of_server.snapshot_version,
                    .discard = of_server.discard},
        .rebase = rebase};
    if (machine->machine.self == NULL) {
        fputs("raftd: out of memory\n", stderr);
        return false;
    }
    return true;
}

void kv_recovery_close(struct recovery_machine *machine)
{
    kv_destroy(machine->machine.self);
}
