/* SPDX-License-Identifier: MIT
 *
 * player_listener.c - reports what happens in a running scenario to an
 * observer, such as a recording, through the callbacks in struct
 * player_listener. */
#include "cmd/raftsim/scenario/player_internal.h"

void player_set_listener(struct player *player,
                         const struct player_listener *listener)
{
    player->listener = *listener;
}

/* ---- Scenario events ----------------------------------------------------- */

void player_notify_annotation(struct player *player)
{
    const struct player_listener *listener = &player->listener;

    if (listener->on_annotation != NULL) {
        listener->on_annotation(listener->self, player->event);
    }
}

void player_notify_begin(struct player *player)
{
    const struct player_listener *listener = &player->listener;

    player->event_number++;
    player->sent_before = player->cluster->network.sent_count;
    if (listener->begun != NULL) {
        listener->begun(listener->self, player->event_number, player->event);
    }
}

void player_notify_end(struct player *player)
{
    const struct player_listener *listener = &player->listener;

    if (listener->ended != NULL) {
        listener->ended(listener->self, player->cluster);
    }
}

void player_notify_abort(struct player *player)
{
    const struct player_listener *listener = &player->listener;

    if (listener->aborted != NULL) {
        listener->aborted(listener->self);
    }
}

/* ---- Cluster events ------------------------------------------------------ */

void player_notify(struct player *player, const struct sim_event *sim_event)
{
    const struct player_listener *listener = &player->listener;

    if (listener->on_event != NULL) {
        listener->on_event(listener->self, sim_event);
    }
}

void player_notify_received(struct player *player,
                            const struct sim_message *message,
                            enum sim_delivery delivery)
{
    player_notify(player, &(struct sim_event){
                              .what = SIM_RECEIVED,
                              .server_index = (size_t)message->message.to - 1,
                              .message = &message->message,
                              .number = message->number,
                              .delivery = delivery});
}

void player_notify_result(struct player *player, size_t server_index,
                          const struct player_client_result *answer)
{
    player_notify(player, &(struct sim_event){.what = SIM_CLIENT_RESULT,
                                              .server_index = server_index,
                                              .answer = answer});
}

/* Called by the simulated cluster for everything that happens on a server.
 * Keeps track of which entries the server has applied, and then passes the
 * event on to the scenario's observer (player->listener). */
static void on_cluster_event(void *self, const struct sim_event *event)
{
    struct player *player = self;
    const struct cluster_server *server =
        &player->cluster->servers[event->server_index];

    if (event->what == SIM_STARTED) {
        player->applied[event->server_index] =
            server->disk.snapshot.meta.last_index;
    } else if (event->what == SIM_APPLIED || event->what == SIM_INSTALLED) {
        player->applied[event->server_index] = event->index;
    }
    if (event->what == SIM_APPLIED) {
        player->results[event->index % PLAYER_MAX_WRITES] =
            (struct player_apply_result){server->result, event->is_duplicate};
    }
    player_notify(player, event);
}

void player_listen_to_cluster(struct player *player)
{
    player->cluster->listener =
        (struct cluster_listener){.self = player,
                                  .on_event = on_cluster_event,
                                  .read_answered = player_on_read_answered,
                                  .change_ended = player_on_change_ended};
}
