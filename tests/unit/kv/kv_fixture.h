/* SPDX-License-Identifier: MIT
 *
 * kv_fixture.h - a test fixture that applies the same changes to the key-value
 * store and to a simple model, and compares them. It also has an independent
 * implementation of the snapshot format.
 *
 * Declare a test with KV_TEST(name, fixture). Change keys with
 * kv_fixture_put(), kv_fixture_delete() or kv_fixture_change(), and compare
 * with kv_fixture_check(). These functions identify a key by its number, from 0
 * to KV_FIXTURE_KEYS - 1.
 */
#ifndef KV_KV_FIXTURE_H
#define KV_KV_FIXTURE_H

#include "kv/snapshot.h"

/* The fixture's keys are all strings of 1 to 3 bytes over an alphabet of eight
 * letters. There are 8 + 64 + 512 of them. */
enum { KV_FIXTURE_KEYS = 584, KV_FIXTURE_VALUE_BYTES = 24 };

struct kv_fixture_value {
    bool present;
    enum kv_tag tag;
    uint8_t bytes[KV_FIXTURE_VALUE_BYTES];
    size_t byte_count;
    raft_index changed_index;
};

struct kv_fixture {
    struct kv *kv;
    raft_index index; /* of the last applied entry */
    uint64_t random;
    /* The expected value of each key, indexed by the key's number. */
    struct kv_fixture_value model[KV_FIXTURE_KEYS];
};

/* A serialized snapshot. Free it with kv_fixture_free(). */
struct kv_fixture_bytes {
    uint8_t *bytes;
    size_t count;
    raft_index applied_index;
};

void kv_fixture_open(struct kv_fixture *fixture, uint64_t seed);
void kv_fixture_close(struct kv_fixture *fixture);

/* The setup and teardown functions of KV_TEST. The seed is fixed. */
int kv_fixture_set_up(void **state);
int kv_fixture_tear_down(void **state);
#define KV_TEST(name, fixture)                                     \
    TEST_WITH(name, struct kv_fixture *fixture, kv_fixture_set_up, \
              kv_fixture_tear_down)

uint64_t kv_fixture_random(struct kv_fixture *fixture);
struct kv_stats kv_fixture_stats(struct kv *kv);

/* Writes the key with this number to `key`, and returns its length. Keys are
 * numbered in sorted order. Some keys are prefixes of others, and some have
 * bytes above 0x7f. */
size_t kv_fixture_key(size_t number, uint8_t key[3]);

/* These change both the store and the model. */
void kv_fixture_put(struct kv_fixture *fixture, size_t number,
                    const char *value);
void kv_fixture_delete(struct kv_fixture *fixture, size_t number);
/* Applies `count` random commands, of one to five operations each. */
void kv_fixture_change(struct kv_fixture *fixture, size_t count);

/* Applies one command to a store, bypassing the model. */
void kv_fixture_apply(struct kv *kv, raft_index index,
                      const struct kv_operation *operations, size_t count);
/* Puts an arbitrary key and value, also bypassing the model. */
void kv_fixture_put_bytes(struct kv *kv, raft_index index, const void *key,
                          size_t key_bytes, const void *value,
                          size_t value_bytes);

/* Returns an operation that has only a type and a key. */
struct kv_operation key_operation(enum kv_operation_type type, const char *key);
/* Encodes the command into `bytes`, and returns an entry that points to them.
 * Fails the test if the command does not fit. */
struct raft_entry kv_fixture_entry(enum raft_entry_type type,
                                   const struct kv_command *command,
                                   uint8_t *bytes, size_t capacity);

/* These check that the store matches the model. The first compares one key, and
 * the second all keys and the statistics. */
void kv_fixture_check_key(const struct kv_fixture *fixture, size_t number);
void kv_fixture_check(const struct kv_fixture *fixture);

/* Encodes the model as a snapshot, without using the store's encoder. */
struct kv_fixture_bytes kv_fixture_expected(struct kv_fixture *fixture);
void kv_fixture_free(struct kv_fixture_bytes *bytes);

/* Recomputes the checksum at the end of a snapshot that a test has edited. */
void kv_fixture_fix_checksum(struct kv_fixture_bytes *bytes);

/* The first serializes a snapshot that was taken earlier. The second serializes
 * the store's current state. */
struct kv_fixture_bytes kv_fixture_write(const struct kv_snapshot *snapshot);
struct kv_fixture_bytes kv_fixture_snapshot(struct kv *kv);

/* Feeds the snapshot to `restore` in chunks of chunk_bytes, and returns the
 * result of feeding the last chunk. */
enum kv_restore_result kv_fixture_restore(struct kv_restore *restore,
                                          const struct kv_fixture_bytes *bytes,
                                          size_t chunk_bytes);

/* Returns a new store with the snapshot installed. Fails the test if the
 * snapshot is invalid. */
struct kv *kv_fixture_restored(const struct kv_fixture_bytes *bytes);

void kv_fixture_assert_equal(const struct kv_fixture_bytes *a,
                             const struct kv_fixture_bytes *b);
/* Checks that a snapshot of the store has the expected bytes. */
void kv_fixture_assert_snapshot(struct kv *kv,
                                const struct kv_fixture_bytes *expected);
/* Checks that two stores produce identical snapshots. */
void kv_fixture_assert_same_state(struct kv *kv, struct kv *other);

#endif
