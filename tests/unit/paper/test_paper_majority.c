/* SPDX-License-Identifier: MIT
 *
 * test_paper_majority.c - interrupts membership changes in a random cluster,
 * and then stops all servers but a bare majority. Those must elect a leader and
 * commit an entry by themselves. Seeds are chosen as for test_paper_random.c.
 *
 * That needs the optional steps of docs/extend.md, so a lab does not run it.
 */
#include "tests/unit/paper/cluster.h"

enum {
    EVERYONE = SERVERS_UP_TO(SERVERS),
    ROUNDS = 6,
    FAULTY_TICKS = 200,
    RECOVERY_TICKS = 10000
};

static bool is_majority_of(int set, int members)
{
    return __builtin_popcount((unsigned)(members & set)) >
           __builtin_popcount((unsigned)(members & ~set));
}

/* C_new counts in every phase, because a leader may go on to C_old,new. */
static bool is_majority_of_both(int set, struct config c)
{
    return is_majority_of(set, c.c_old) && is_majority_of(set, c.c_new);
}

/* Returns true if a set is a majority of the last committed configuration, and
 * of every later one in the logs of its servers. */
static bool must_make_progress(int set)
{
    for (int id = 1; id <= SERVERS; id++) {
        const struct server *s = &servers[id];

        for (int i = committed_count() + 1; i <= s->last_index; i++) {
            const struct entry e = s->log[i - s->snapshot.last_included_index];

            if ((set & SERVER(id)) && e.type == CONFIGURATION &&
                !is_majority_of_both(set, e.config)) {
                return false;
            }
        }
    }
    return is_majority_of_both(set, committed_state()->config);
}

/* Removes random servers other than those to `keep`, for as long as the rest
 * must make progress. */
static int bare_majority(int keep)
{
    int set = EVERYONE;

    for (int tries = 0; tries < 4 * SERVERS; tries++) {
        const int smaller = (set & ~SERVER(1 + random_below(SERVERS))) | keep;

        if (must_make_progress(smaller)) {
            set = smaller;
        }
    }
    return set;
}

/* Runs until a leader outside a set appends an entry of this type. Returns the
 * set of that leader alone, or the empty set if it takes too long. */
static int wait_for_entry(enum entry_type type, int ignored)
{
    for (int ticks = 0; ticks < FAULTY_TICKS; ticks++) {
        int last_index[SERVERS + 1];

        for (int id = 1; id <= SERVERS; id++) {
            last_index[id] = servers[id].last_index;
        }
        tick();
        for (int id = 1; id <= SERVERS; id++) {
            const struct server *s = &servers[id];
            const int last = s->last_index - s->snapshot.last_included_index;

            if (s->role == LEADER && !(ignored & SERVER(id)) &&
                s->last_index > last_index[id] && s->log[last].type == type) {
                return SERVER(id);
            }
        }
    }
    return 0;
}

static void run_for_up_to(int most)
{
    for (int ticks = random_below(most); ticks >= 0; ticks--) {
        tick();
    }
}

/* Cuts off a leader as it appends a configuration, and returns it as a set. The
 * others either go on changing without it, or lose their next leader too, whose
 * first entry reaches only servers outside C_old. */
static int interrupt_a_change(void)
{
    rates = (struct rates){.command = 200,
                           .change = 100,
                           .snapshot = 10,
                           .longest_log = MAX_LOG / 4};
    run_only(EVERYONE);
    run_for_up_to(4 * TIMEOUT);
    const int first = wait_for_entry(CONFIGURATION, 0);

    run_only(EVERYONE); /* Its messages are lost. */
    partition(first);
    if (random_below(2) == 0) {
        run_for_up_to(FAULTY_TICKS);
    } else {
        rates.change = 0;
        const int second = wait_for_entry(NO_OP, first);

        run_only(second | ~(first | committed_state()->config.c_old));
        run_for_up_to(TIMEOUT);
    }
    return first;
}

static void commit_with(int set)
{
    const int before = committed_count();

    rates = (struct rates){.command = 30, .longest_log = MAX_LOG / 4};
    partition(0);
    run_only(set);
    for (int ticks = 0; committed_count() == before; ticks++) {
        expect(ticks < RECOVERY_TICKS,
               "any connected majority elects a leader, and commits an entry",
               "{%s} commit nothing in %d heartbeats", names_of(set),
               ticks / HEARTBEAT);
        tick();
    }
}

static void script(const struct run *run)
{
    (void)run;
    for (int round = 0; round < ROUNDS; round++) {
        const int old_leader = interrupt_a_change();

        commit_with(bare_majority(random_below(4) == 0 ? 0 : old_leader));
    }
}

TEST(bare_majority_elects_a_leader_and_commits)
{
    simulate(8, script);
}
