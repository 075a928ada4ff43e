/* SPDX-License-Identifier: MIT
 *
 * chaos_profile.c - derives a random run's cluster settings and fault rates
 * from its seed. */
#include "cmd/raftsim/random/chaos_internal.h"

static bool coin(struct sim_random *random)
{
    return sim_random_chance(random, 500);
}

/* Chooses small random limits on batch size, data in flight and uncommitted
 * data. Small limits are reached often, which tests the code that enforces
 * them. */
static void draw_limits(struct sim_random *random, struct raft_options *options)
{
    options->max_batch_entries = coin(random) ? 1 : 3;
    options->max_in_flight_entries =
        coin(random) ? 0 : (uint32_t)(2 + sim_random_below(random, 6));
    options->max_in_flight_bytes = coin(random) ? 0 : 64;
    options->max_uncommitted_bytes = coin(random) ? 0 : 200;
    options->max_apply_entries = coin(random) ? 1 : 3;
}

/* Chooses the run's Raft options at random: the real server's defaults, the
 * plain algorithm of the paper, or a random mixture. */
static struct raft_options draw_options(struct sim_random *random)
{
    struct raft_options options = raft_options_default;

    switch (sim_random_below(random, 4)) {
    case 0:
        return raft_options_default;
    case 1:
        return raft_options_paper;
    case 2:
        draw_limits(random, &options);
        return options;
    default:
        options.pre_vote = coin(random);
        options.stickiness = coin(random);
        options.check_quorum = coin(random);
        options.no_op = coin(random);
        options.fast_backtracking = coin(random);
        options.lease = options.stickiness && coin(random);
        draw_limits(random, &options);
        if (!options.no_op) {
            /* Remove the limit on uncommitted bytes, to avoid a deadlock.
             * Without the no-op entry, a new leader needs a client write to
             * commit entries from earlier terms. But if those entries already
             * fill the limit, the leader rejects every write. */
            options.max_uncommitted_bytes = 0;
        }
        return options;
    }
}

static void draw_settings(struct chaos *chaos, uint64_t seed)
{
    struct sim_random *random = &chaos->random;
    struct cluster_settings *s = &chaos->settings;

    s->server_count = 1 + (size_t)(seed % 5);
    s->seed = seed;
    s->options = draw_options(random);
    s->election_ticks_min = 5 + (uint32_t)sim_random_below(random, 6);
    s->election_ticks_max = 2 * s->election_ticks_min;
    s->heartbeat_ticks = 1 + (uint32_t)sim_random_below(random, 2);
    s->config_in_log = coin(random);
}

/* Chooses random settings for membership changes and snapshots, such as the
 * number of initial members and the snapshot chunk size. */
static void draw_members(struct chaos *chaos)
{
    struct sim_random *random = &chaos->random;
    struct cluster_settings *s = &chaos->settings;

    const uint64_t max_rounds = coin(random) ? 1 : 10;

    if (chaos->profile.change > 0 && coin(random)) {
        s->member_count = 1 + (size_t)sim_random_below(random, s->server_count);
    }
    s->chunk_bytes = coin(random) ? 0 : coin(random) ? 12 : 40;
    s->options.keep_entries = (uint32_t)sim_random_below(random, 4);
    s->options.catch_up_rounds =
        coin(random) ? 0 : 1 + (uint32_t)sim_random_below(random, max_rounds);
}

/* Decides whether this run keeps resizing the cluster, to 1, 3, 5 and 2 members
 * in turn. The chance is one in ten. */
static void draw_size_cycle(struct chaos *chaos)
{
    struct chaos_profile *p = &chaos->profile;

    p->vary_cluster_size = sim_random_chance(&chaos->random, 100);
    if (p->vary_cluster_size) {
        p->change = 10 + sim_random_below(&chaos->random, 30);
    }
}

enum { LONGEST_MIN_TIMEOUT = 40 };

/* Chooses either very short or very long election timeouts for one server. A
 * cluster with both kinds is a hard test for leader leases. A follower with a
 * short timeout could start an election while a leader with a long timeout
 * still trusts its lease. */
struct cluster_timeouts chaos_choose_timeouts(struct chaos *chaos)
{
    const uint32_t some = (uint32_t)sim_random_below(&chaos->lease_random, 4);
    const uint32_t min =
        coin(&chaos->lease_random) ? 5 + some : LONGEST_MIN_TIMEOUT - some;

    return (struct cluster_timeouts){min, 2 * min};
}

/* Decides whether this run tries to provoke stale reads from a leader that
 * relies on a lease. If so, adjusts the settings to make stale reads more
 * likely. */
static void draw_leases(struct chaos *chaos)
{
    struct cluster_settings *s = &chaos->settings;

    /* Choices about leader leases use their own random generator. Extra draws
     * from the main generator would shift all its later numbers, and existing
     * seeds would no longer replay. */
    chaos->lease_random.state = ~chaos->plan->seed;
    s->options.max_promise_ticks = 0;
    chaos->profile.leases =
        s->options.lease && sim_random_chance(&chaos->lease_random, 250);
    if (!chaos->profile.leases) {
        return;
    }
    s->options.max_promise_ticks =
        5 + (uint32_t)sim_random_below(&chaos->lease_random, 10);
    /* Usually turn CheckQuorum off, so that a partitioned leader stays in
     * office. The test can then see whether that leader serves stale reads. */
    s->options.check_quorum =
        s->options.check_quorum && sim_random_chance(&chaos->lease_random, 250);
    s->election_ticks_max = 2 * LONGEST_MIN_TIMEOUT;
    for (size_t i = 0; i < s->server_count; i++) {
        s->own_timeouts[i] = chaos_choose_timeouts(chaos);
    }
}

/* Decides what clients do while the cluster recovers. In about half of the runs
 * they do nothing, because some bugs show only in an idle cluster. Like the
 * choices about leases, these have a generator of their own. */
static void draw_steady_clients(struct chaos *chaos)
{
    struct sim_random random = {.state = chaos->plan->seed << 32};

    chaos->profile.steady_reads = sim_random_chance(&random, 300);
    chaos->profile.steady_writes = sim_random_chance(&random, 300);
}

const char *chaos_level_name(enum chaos_level level)
{
    static const char *const names[] = {"all", "members", "snapshots", "logs"};

    return names[level];
}

/* Turns off the Raft features that the user has excluded with raftsim's --up-to
 * flag, overriding the run's random settings. */
static void keep_to_level(struct chaos *chaos)
{
    struct raft_options *options = &chaos->settings.options;

    if (chaos->plan->up_to >= UP_TO_MEMBERS) {
        options->pre_vote = options->check_quorum = options->lease = false;
    }
    if (chaos->plan->up_to >= UP_TO_SNAPSHOTS) {
        options->stickiness = false;
        chaos->settings.member_count = 0;
        chaos->profile.change = 0;
        chaos->profile.vary_cluster_size = false;
    }
    if (chaos->plan->up_to >= UP_TO_LOGS) {
        chaos->profile.snapshot = 0;
    }
}

/* The fields are assigned one by one instead of in a struct initializer. C does
 * not specify the order in which an initializer is evaluated. Different
 * compilers could then draw the random numbers in different orders. */
void chaos_choose_profile(struct chaos *chaos)
{
    struct sim_random *random = &chaos->random;
    struct chaos_profile *p = &chaos->profile;

    draw_settings(chaos, chaos->plan->seed);

    const uint64_t client_timeout_ticks =
        3 * (uint64_t)chaos->settings.election_ticks_max;
    const size_t server_count = chaos->settings.server_count;

    p->tick = 60 + sim_random_below(random, 100);
    p->write = 20 + sim_random_below(random, 80);
    p->read = 10 + sim_random_below(random, coin(random) ? 30 : 200);
    p->persist = 100 + sim_random_below(random, 150);
    p->apply = 100 + sim_random_below(random, 100);
    p->fault = 1 + sim_random_below(random, coin(random) ? 15 : 50);
    p->loss = coin(random) ? 0 : sim_random_below(random, 150);
    p->duplication = coin(random) ? 0 : sim_random_below(random, 100);
    p->reordering = coin(random) ? 0 : sim_random_below(random, 500);
    p->long_delay = coin(random) ? 0 : sim_random_below(random, 100);
    p->max_in_flight = server_count * (4 + (size_t)sim_random_below(random, 8));
    p->client_timeout_ticks =
        1 + sim_random_below(random, client_timeout_ticks);
    p->manual_disks = coin(random);
    p->manual_apply = coin(random);
    p->clocks_differ = coin(random);
    p->cuts = sim_random_chance(random, 700);
    p->bootstrap_on_first_only = coin(random);
    p->change = coin(random) ? 0 : 1 + sim_random_below(random, 8);
    p->snapshot = coin(random) ? 0 : 1 + sim_random_below(random, 60);
    draw_members(chaos);
    draw_size_cycle(chaos);
    keep_to_level(chaos);
    draw_leases(chaos);
    draw_steady_clients(chaos);
}
