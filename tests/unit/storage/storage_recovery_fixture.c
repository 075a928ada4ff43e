/* SPDX-License-Identifier: MIT
 *
 * storage_recovery_fixture.c - a test fixture that turns a data directory into
 * a new one-server cluster, as after quorum loss.
 */
#include "tests/unit/storage/storage_recovery_fixture.h"
#include "tests/t.h"

enum { NEW_CONFIG_BYTES = 77 };

bool recovery_fixture_force(struct storage_fixture *fixture,
                            uint64_t cluster_id)
{
    return storage_force_new_cluster(fixture->storage, cluster_id,
                                     &fixture->error) == 0;
}

bool recovery_fixture_ready(struct storage_fixture *fixture)
{
    return storage_new_cluster_ready(fixture->storage, &fixture->error) == 0;
}

bool recovery_fixture_load(struct storage_fixture *fixture)
{
    struct raft_start start;

    if (storage_load(fixture->storage, &start, &fixture->error) != 0) {
        return false;
    }
    fixture->seq = 0;
    fixture->last_index = (size_t)start.log.first_index + start.log.count - 1;
    fixture->last_term = start.log.entries[start.log.count - 1].term;
    fixture->interface = storage_interface(fixture->storage);
    return true;
}

bool recovery_fixture_write_config(struct storage_fixture *fixture)
{
    return storage_fixture_hard_state(fixture, 50, 1) &&
           storage_fixture_append(fixture, 1, NEW_CONFIG_BYTES) &&
           storage_fixture_sync(fixture);
}

bool recovery_fixture_run_all(struct storage_fixture *fixture, bool *was_forced)
{
    *was_forced = false;
    if (!storage_fixture_try_open_only(fixture) ||
        !recovery_fixture_force(fixture, RECOVERY_CLUSTER)) {
        return false;
    }
    *was_forced = true;
    return recovery_fixture_load(fixture) &&
           recovery_fixture_write_config(fixture) &&
           recovery_fixture_ready(fixture);
}

void recovery_fixture_create(struct storage_fixture *fixture, uint64_t seed)
{
    bootstrap_fixture_create(fixture, seed, false);
    t_u64_eq(bootstrap_fixture_identity(fixture).cluster_id,
             BOOTSTRAPPED_CLUSTER);
}

size_t recovery_fixture_count_configs(struct storage_fixture *fixture,
                                      bool *is_loaded)
{
    struct raft_start start;
    size_t count = 0;

    storage_fixture_open_only(fixture);
    *is_loaded = storage_load(fixture->storage, &start, &fixture->error) == 0;
    for (size_t i = 0; *is_loaded && i < start.log.count; i++) {
        count += start.log.entries[i].byte_count == NEW_CONFIG_BYTES ? 1u : 0u;
    }
    if (*is_loaded) {
        assert_true(start.log.first_index + start.log.count >
                    RECOVERY_LAST_INDEX);
    }
    storage_fixture_close(fixture);
    return count;
}

void recovery_fixture_assert_new(struct storage_fixture *fixture)
{
    bool is_loaded = false;

    t_u64_eq(bootstrap_fixture_identity(fixture).cluster_id, RECOVERY_CLUSTER);
    assert_true(recovery_fixture_count_configs(fixture, &is_loaded) >= 1);
    assert_true(is_loaded);
}
