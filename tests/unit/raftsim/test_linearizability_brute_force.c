/* SPDX-License-Identifier: MIT
 *
 * test_linearizability_brute_force.c - compares the linearizability checker
 * (cmd/raftsim/random/linearizability.h) with a brute-force search that tries
 * every order of the operations, on thousands of short random histories.
 */
#include "tests/t.h"

#include "cmd/raftsim/cluster/sim_random.h"
#include "cmd/raftsim/random/linearizability.h"

enum { MAX_OPERATIONS = 7 };

/* One operation of a history. `begin` and `end` are logical times. */
struct operation {
    bool is_write;
    bool is_unknown;  /* a write that may or may not take effect */
    bool is_rejected; /* a write that must not take effect */
    uint64_t value;
    int begin;
    int end;
};

static bool must_wait(const struct operation *operations, size_t count,
                      unsigned remaining, size_t next)
{
    for (size_t i = 0; i < count; i++) {
        if (i != next && (remaining >> i & 1u) != 0 &&
            operations[i].end < operations[next].begin) {
            return true; /* operation i ended before `next` began */
        }
    }
    return false;
}

/* Returns true if the operations in the bit mask `remaining` have a valid
 * order, starting from a register that holds `value`. Trying every order is
 * slow but obviously correct. */
static bool has_order(const struct operation *operations, size_t count,
                      unsigned remaining, uint64_t value)
{
    bool only_unknown = true;

    for (size_t i = 0; i < count; i++) {
        only_unknown = only_unknown &&
                       ((remaining >> i & 1u) == 0 || operations[i].is_unknown);
    }
    if (only_unknown) {
        return true;
    }
    for (size_t i = 0; i < count; i++) {
        const struct operation *next = &operations[i];

        if ((remaining >> i & 1u) == 0 ||
            must_wait(operations, count, remaining, i) ||
            (!next->is_write && next->value != value)) {
            continue;
        }
        if (has_order(operations, count, remaining & ~(1u << i),
                      next->is_write ? next->value : value)) {
            return true;
        }
    }
    return false;
}

/* Generates operations with random start and end times. Each read returns no
 * value, or the value of a random write. */
static size_t random_history(struct sim_random *random,
                             struct operation *operations)
{
    const size_t count =
        2 + (size_t)sim_random_below(random, MAX_OPERATIONS - 1);
    uint64_t write_count = 0;
    int now = 0;

    for (size_t i = 0; i < count; i++) {
        operations[i] = (struct operation){
            .is_write = sim_random_below(random, 2), .begin = -1};
        if (operations[i].is_write) {
            operations[i].value = ++write_count;
            operations[i].is_unknown = sim_random_below(random, 4) == 0;
            operations[i].is_rejected =
                !operations[i].is_unknown && sim_random_below(random, 6) == 0;
        }
    }
    for (size_t begun = 0; begun < count || sim_random_below(random, 9) > 0;) {
        struct operation *next = &operations[sim_random_below(random, count)];

        if (next->begin < 0) {
            next->begin = ++now;
            next->end = INT32_MAX;
            begun++;
        } else if (next->end == INT32_MAX && !next->is_unknown) {
            next->end = ++now;
        }
    }
    for (size_t i = 0; i < count; i++) {
        if (operations[i].end == INT32_MAX && operations[i].is_write) {
            operations[i].is_unknown = true;
            operations[i].is_rejected = false; /* the client got no response */
        } else if (operations[i].end == INT32_MAX) {
            operations[i].end = ++now;
        }
        if (!operations[i].is_write) {
            operations[i].value = sim_random_below(random, write_count + 1);
        }
    }
    return count;
}

static unsigned all_but_rejected(const struct operation *operations,
                                 size_t count)
{
    unsigned remaining = 0;

    for (size_t i = 0; i < count; i++) {
        remaining |= operations[i].is_rejected ? 0 : 1u << i;
    }
    return remaining;
}

static bool checker_accepts(const struct operation *operations, size_t count)
{
    struct history *history = history_create();
    size_t numbers[MAX_OPERATIONS] = {0};
    char violation[300];

    for (int now = 1; now <= 4 * MAX_OPERATIONS; now++) {
        for (size_t i = 0; i < count; i++) {
            const struct operation *operation = &operations[i];

            if (operation->begin == now && operation->is_write) {
                numbers[i] = history_invoke_write(history, 1, operation->value);
            } else if (operation->begin == now) {
                numbers[i] = history_invoke_read(history, 1);
            } else if (operation->end == now && operation->is_rejected) {
                history_write_rejected(history, numbers[i]);
            } else if (operation->end == now && operation->is_write) {
                history_write_succeeded(history, numbers[i]);
            } else if (operation->end == now) {
                history_read_returned(history, numbers[i], operation->value);
            }
        }
    }
    const bool linearizable =
        history_is_linearizable(history, violation, sizeof(violation));

    history_destroy(history);
    return linearizable;
}

TEST(checker_agrees_with_brute_force_search)
{
    struct sim_random random = {1};
    size_t linearizable_count = 0;
    size_t violation_count = 0;

    for (int i = 0; i < 30000; i++) {
        struct operation operations[MAX_OPERATIONS];
        const size_t count = random_history(&random, operations);
        const bool expected =
            has_order(operations, count, all_but_rejected(operations, count),
                      HISTORY_NONE);

        linearizable_count += expected ? 1 : 0;
        violation_count += expected ? 0 : 1;
        if (checker_accepts(operations, count) != expected) {
            fail_msg("history %d: the checker wrongly %s it", i,
                     expected ? "rejected" : "accepted");
        }
    }
    assert_true(linearizable_count > 1000);
    assert_true(violation_count > 1000);
}
