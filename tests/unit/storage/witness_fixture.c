/* SPDX-License-Identifier: MIT
 *
 * witness_fixture.c - a storage fixture with a witness file, as servers have.
 */
#include "tests/unit/storage/witness_fixture.h"

#include "tests/t.h"

void witness_fixture_create(struct storage_fixture *f, uint64_t seed,
                            bool can_refill)
{
    storage_fixture_create(f, seed, 2048);
    f->settings.keeps_witness = true;
    storage_fixture_open_only(f);
    assert_int_equal(
        storage_join_cluster(f->storage, WITNESS_CLUSTER, &f->error), 0);
    storage_fixture_reopen(f);
    storage_set_can_refill(f->storage, can_refill);
}

bool witness_fixture_fill(struct storage_fixture *f)
{
    bool ok = storage_fixture_hard_state(f, WITNESS_TERM, WITNESS_VOTE);

    for (size_t i = 0; ok && i < WITNESS_ENTRIES / 3; i++) {
        ok = storage_fixture_append(f, 3, 200) && storage_fixture_sync(f);
    }
    return ok;
}

bool witness_fixture_load(struct storage_fixture *f, struct raft_start *start)
{
    return storage_fixture_try_open_only(f) &&
           storage_load(f->storage, start, &f->error) == 0;
}

struct storage_damage witness_fixture_damage(struct storage_fixture *f)
{
    struct storage_damage damage;

    storage_damage(f->storage, &damage);
    return damage;
}
