/* SPDX-License-Identifier: MIT
 *
 * seed_snapshot.c - writes the first snapshot of a cluster that is recovered
 * from an old cluster's data.
 *
 * Clients use log indexes as version numbers, and may have seen entries that
 * were lost. The new log therefore starts above every old index, so that no
 * version number is used twice. */
#include "net/server/recovery/seed_snapshot.h"

#include <stdio.h>

#include "net/clock.h"
#include "raft/base/numbers.h"

/* Uses the current time, in microseconds since 1970, as the new log's starting
 * index. No log grows by a million entries per second, so this exceeds every
 * old index, even those of lost entries. */
int seed_snapshot_choose_index(raft_index last, raft_index *index,
                               struct storage_error *error)
{
    /* Start the new log at the current time in microseconds, which is above
     * every old index. JSON clients store numbers as doubles, which hold such
     * an index exactly until the year 2255. */
    *index = net_time_us();
    last = raft_max(last, SEED_SNAPSHOT_MIN_INDEX);
    if (*index > last) {
        return 0;
    }
    *error = (struct storage_error){.problem = STORAGE_EIO};
    (void)snprintf(error->text, sizeof(error->text),
                   "this machine's clock seems to be behind: recovery uses the "
                   "current time in microseconds as the new log's starting "
                   "index, which must be above %llu. Correct the clock, then "
                   "try again",
                   (unsigned long long)last);
    return -1;
}

struct writing {
    struct snapshot_file_writer *to;
    struct storage_error *error;
};

static bool write_chunk(void *self, const void *bytes, size_t byte_count)
{
    const struct writing *writing = self;

    return snapshot_file_write(writing->to, bytes, byte_count,
                               writing->error) == 0;
}

/* Serializes the machine's state into a snapshot file that will have the given
 * index. Returns false, with the error set, on failure. */
static bool save_state(const struct recovery_machine *machine, raft_index index,
                       struct writing *writing)
{
    const struct server_machine *m = &machine->machine;
    void *held = m->hold(m->self);

    /* Set a default error, because the state machine's callbacks give no reason
     * when they fail. */
    *writing->error = (struct storage_error){
        .problem = STORAGE_ENOMEM,
        .text = "out of memory, or the state machine's save() failed"};
    if (held == NULL) {
        return false;
    }
    if (machine->rebase != NULL) {
        machine->rebase(held, index);
    }
    const bool is_saved = m->save(held, write_chunk, writing);

    m->release(held);
    return is_saved;
}

int seed_snapshot_write(struct storage *s,
                        const struct recovery_machine *machine,
                        const char *address, struct raft_snapshot *of,
                        struct storage_error *error)
{
    struct raft_member member = {.id = storage_identity(s)->server_id,
                                 .in_old = true};

    if (seed_snapshot_choose_index(of->last_index, &of->last_index, error) !=
        0) {
        return -1;
    }
    (void)snprintf(member.address, sizeof(member.address), "%s", address);
    of->config = (struct raft_config){
        .index = of->last_index, .member_count = 1, .members = {member}};
    struct writing writing = {snapshot_file_create(s, of, error), error};

    if (writing.to == NULL || !save_state(machine, of->last_index, &writing)) {
        snapshot_file_abandon(writing.to);
        return -1;
    }
    return snapshot_file_finish(writing.to, of, error);
}
