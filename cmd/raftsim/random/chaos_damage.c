/* SPDX-License-Identifier: MIT
 *
 * chaos_damage.c - decides when a crash also damages a server's disk, so that
 * the server restarts with an empty log and a vote floor
 * (raft/extensions/vote_floor.c).
 *
 * No amount of damage may violate safety. But the cluster recovers only if the
 * undamaged servers can elect a leader by themselves. */
#include "cmd/raftsim/random/chaos_internal.h"

driver_server_set chaos_undamaged(const struct chaos *chaos)
{
    driver_server_set servers = 0;

    for (size_t i = 0; i < chaos->settings.server_count; i++) {
        const struct cluster_server *server =
            &chaos->driver.cluster->servers[i];
        struct raft_status status = {0};

        if (server->node != NULL) {
            raft_node_status(server->node, &status);
        }
        if (server->disk.vote_floor == 0 && !status.awaits_refill) {
            servers |= 1u << i;
        }
    }
    return servers;
}

bool chaos_should_damage(struct chaos *chaos, size_t server_index)
{
    if (!chaos->damages_disks ||
        chaos->driver.cluster->servers[server_index].disk.current_term == 0) {
        return false;
    }
    const driver_server_set others =
        chaos_undamaged(chaos) & ~(1u << server_index);

    /* Damage a server that the cluster needs only rarely, because nothing more
     * happens once the cluster has lost its leader. */
    return sim_random_chance(&chaos->random,
                             chaos_is_quorum(chaos, others) ? 500 : 20);
}
