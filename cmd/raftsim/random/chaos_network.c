/* SPDX-License-Identifier: MIT
 *
 * chaos_network.c - chooses the next message to deliver, delay, duplicate or
 * drop.
 *
 * Most messages arrive promptly. A few are delayed for several election
 * timeouts, so that they arrive long after their term has ended. */
#include "cmd/raftsim/random/chaos_internal.h"

/* ---- Delayed messages ---------------------------------------------------- */

static bool is_late(const struct chaos *chaos, uint64_t number)
{
    for (size_t i = 0; i < chaos->delayed_count; i++) {
        if (chaos->delayed[i].number == number) {
            return true;
        }
    }
    return false;
}

/* Randomly decides whether to delay the message. Returns true if the message is
 * now delayed. */
static bool becomes_late(struct chaos *chaos, size_t position)
{
    if (chaos->delayed_count == CHAOS_MAX_DELAYED ||
        !sim_random_chance(&chaos->random, chaos->profile.long_delay)) {
        return false;
    }
    /* Choose how long to delay this message. The delay is random: usually up to
     * 2 election timeouts, but sometimes up to 30. */
    const uint64_t timeouts = sim_random_chance(&chaos->random, 600) ? 2 : 30;
    const uint64_t ticks =
        1 + sim_random_below(&chaos->random,
                             timeouts * chaos->settings.election_ticks_max);

    chaos_count(chaos, CHAOS_DELAYED);
    chaos->delayed[chaos->delayed_count++] = (struct chaos_delayed_message){
        .number = chaos->driver.cluster->network.in_flight[position]->number,
        .until = chaos->clock + ticks};
    return true;
}

void chaos_release_delayed(struct chaos *chaos)
{
    size_t kept = 0;

    for (size_t i = 0; i < chaos->delayed_count; i++) {
        if (chaos->delayed[i].until > chaos->clock) {
            chaos->delayed[kept++] = chaos->delayed[i];
        }
    }
    chaos->delayed_count = kept;
}

/* ---- Delivering the next message ----------------------------------------- */

/* Returns true if the message can be delivered now. A message to a paused
 * server stays in flight, as it would stay in the socket buffer of a paused
 * process. */
static bool may_arrive(const struct chaos *chaos,
                       const struct sim_message *message)
{
    return chaos->servers[message->message.to - 1].paused_ticks == 0 &&
           !is_late(chaos, message->number) &&
           !chaos_is_held(chaos, &message->message);
}

static bool pick_message(struct chaos *chaos, size_t *position)
{
    const struct sim_network *network = &chaos->driver.cluster->network;
    const bool overtakes =
        sim_random_chance(&chaos->random, chaos->profile.reordering);
    size_t candidates = 0;

    for (size_t i = 0; i < network->count; i++) {
        if (!may_arrive(chaos, network->in_flight[i])) {
            continue;
        }
        candidates++;
        if (candidates == 1 ||
            (overtakes && sim_random_below(&chaos->random, candidates) == 0)) {
            *position = i;
        }
        if (!overtakes) {
            break;
        }
    }
    return candidates > 0;
}

/* Returns true if an older message on the same link is still in flight. */
static bool overtakes_one(const struct sim_network *network, size_t position)
{
    const struct raft_message *message = &network->in_flight[position]->message;

    for (size_t i = 0; i < position; i++) {
        const struct raft_message *older = &network->in_flight[i]->message;

        if (older->from == message->from && older->to == message->to) {
            return true;
        }
    }
    return false;
}

void chaos_deliver_at(struct chaos *chaos, size_t position)
{
    const struct sim_network *network = &chaos->driver.cluster->network;
    const size_t to = (size_t)network->in_flight[position]->message.to - 1;

    if (overtakes_one(network, position)) {
        chaos_count(chaos, CHAOS_REORDERED);
    }
    chaos_count(chaos, cluster_is_running(chaos->driver.cluster, to)
                           ? CHAOS_DELIVERED
                           : CHAOS_UNDELIVERABLE);
    driver_deliver(&chaos->driver, position);
}

void chaos_deliver(struct chaos *chaos)
{
    size_t position = 0;

    if (!pick_message(chaos, &position)) {
        chaos_tick(chaos);
        return;
    }
    if (becomes_late(chaos, position)) {
        return;
    }
    if (sim_random_chance(&chaos->random, chaos->profile.loss)) {
        chaos_count(chaos, CHAOS_LOST);
        driver_drop(&chaos->driver, position);
        return;
    }
    if (sim_random_chance(&chaos->random, chaos->profile.duplication)) {
        chaos_count(chaos, CHAOS_DUPLICATED);
        driver_duplicate(&chaos->driver, position);
    }
    chaos_deliver_at(chaos, position);
}
