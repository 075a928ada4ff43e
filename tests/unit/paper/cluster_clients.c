/* SPDX-License-Identifier: MIT
 *
 * cluster_clients.c - the clients of cluster.h, which check their responses.
 */
#include "tests/unit/paper/cluster_internal.h"

#include <stdio.h>
#include <string.h>

struct client clients[MAX_CLIENTS + 1];
static int highest_response;

void reset_clients(void)
{
    memset(clients, 0, sizeof(clients));
    highest_response = 0;
}

void respond(const struct server *s, int client, int serial, int response)
{
    FOR_STORY(story_note("calls respond(client %d, serial %d, x=%d)", client,
                         serial, response));
    expect(client >= 1 && client <= MAX_CLIENTS, "a response names a client",
           "there is no client %d", client);
    struct client *c = &clients[client];

    if (!c->is_waiting || serial != c->serial) {
        return;
    }
    const bool is_lost = chance(rates.loss) || c->is_cut_off;

    FOR_STORY(story_responded(client, is_lost && !c->has_response));
    if (is_lost) {
        FOR_STORY(story_note("(The response to client %d is lost.)", client));
        return;
    }
    if (c->commands[serial] == 0) {
        int yes = SERVER(s->id);

        for (int id = 1; id <= SERVERS; id++) {
            yes |= (machines[s->id].followed_at[id] >= c->began_at) << id;
        }
        check_read(s, yes);
    }
    c->has_response = true;
    c->response = response;
}

/* The state only grows, so a smaller response is an older one. */
void check_response(int client)
{
    struct client *c = &clients[client];
    const struct session right = committed_state()->sessions[client];

    if (c->commands[c->serial] == 0) {
        expect(c->response >= c->floor, "a read is never stale (CL_4, CL_5)",
               "client %d reads x=%d, but x=%d was reported before it asked",
               client, c->response, c->floor);
        expect(c->response <= committed_state()->state,
               "a read sees only committed writes",
               "client %d reads x=%d, but they add up to %d", client,
               c->response, committed_state()->state);
    } else {
        expect(right.serial == c->serial && right.response == c->response,
               "a write gets the response of its first execution (CL_2)",
               "client %d gets x=%d for serial number %d, but its last "
               "committed write is number %d, with x=%d",
               client, c->response, c->serial, right.serial, right.response);
    }
    if (c->response > highest_response) {
        highest_response = c->response;
    }
    c->is_waiting = c->has_response = false;
}

bool is_waiting(int client)
{
    return clients[client].is_waiting;
}

void begin_request(int client, int command)
{
    struct client *c = &clients[client];

    c->commands[++c->serial] = command;
    FOR_STORY(story_begin((struct story_event){.call = CALL_NEW_REQUEST,
                                               .value = command,
                                               .client = client,
                                               .serial = c->serial}));
    c->is_waiting = true;
    c->began_at = now;
    c->floor = highest_response;
    FOR_STORY(story_end());
}

void deliver_request(struct server *s, int client, int serial)
{
    const int command = clients[client].commands[serial];
    bool is_accepted;

    FOR_STORY(story_begin((struct story_event){
        .call = CALL_REQUEST,
        .id = s->id,
        .value = command,
        .client = client,
        .serial = serial,
        .newer_requests = clients[client].serial - serial}));
    if (command == 0) {
        if (begin_event(s, "on_client_read()")) {
            printf("Client %d, serial number %d: read x\n", client, serial);
        }
        is_accepted = on_client_read(s, client, serial);
    } else {
        if (begin_event(s, "on_client_write()")) {
            printf("Client %d, serial number %d: x+=%d\n", client, serial,
                   command);
        }
        is_accepted = on_client_write(s, client, serial, command);
    }
    FOR_STORY(story_returned(is_accepted));
    end_event(s);
}

void send_request(struct server *s, int client)
{
    const int latest = clients[client].serial;

    deliver_request(s, client,
                    chance(rates.delay) ? 1 + random_below(latest) : latest);
}
