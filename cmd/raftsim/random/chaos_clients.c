/* SPDX-License-Identifier: MIT
 *
 * chaos_clients.c - the simulated clients that write and read during a random
 * run.
 *
 * Each write stores a unique value, so that the linearizability checker can
 * tell which write a read saw. Without a session (section 8), a retry counts as
 * a separate write, because both attempts may take effect. */
#include <stdio.h>
#include <stdlib.h>

#include "cmd/raftsim/random/chaos_internal.h"

enum { MAX_ATTEMPTS = 4, MAX_PAIR_BYTES = 32 };

/* ---- Writing ------------------------------------------------------------- */

/* Returns true if the client can send a write. If the client's last write has
 * timed out, the client first stops waiting for it and prepares to retry. */
static bool is_ready(struct chaos *chaos, struct chaos_client *client)
{
    if (client->state == CLIENT_WAITING && client->deadline <= chaos->clock) {
        /* The client gives up waiting, although the write may still commit. */
        chaos_count(chaos, CHAOS_WRITES_TIMED_OUT);
        client->state = CLIENT_RETRYING;
    }
    return client->state != CLIENT_WAITING;
}

/* Returns the client's session id, or 0 if the client does not use a
 * session. */
static uint64_t session_of(const struct chaos *chaos,
                           const struct chaos_client *client)
{
    const uint64_t number = (uint64_t)(client - chaos->clients);

    return number % 4 == 1 ? number : 0;
}

/* Builds the client's next command: a write, a retry, or a request to open a
 * session. The text of a write is stored in `pair`, as "key=value". */
static struct sim_put next_command(struct chaos *chaos,
                                   struct chaos_client *client,
                                   char pair[MAX_PAIR_BYTES])
{
    const uint64_t session = session_of(chaos, client);

    if (session != 0 && !client->has_session) {
        return (struct sim_put){.session = session};
    }
    if (client->state == CLIENT_RETRYING && session != 0) {
        /* The client is retrying a write, and sends it unchanged. Its session
         * lets the servers detect a duplicate (section 8). */
        chaos_count(chaos, CHAOS_REPEATED);
    } else if (client->state == CLIENT_RETRYING &&
               client->attempt < MAX_ATTEMPTS) {
        client->attempt++;
        chaos_count(chaos, CHAOS_RETRIES);
    } else {
        client->key = (unsigned)sim_random_below(&chaos->random, CHAOS_KEYS);
        client->number = ++chaos->last_number;
        client->attempt = 1;
    }
    /* The linearizability checker needs unique values, to tell which write a
     * read saw. For example, "k2=17.3" sets key 2 in the third attempt at the
     * run's 17th write. */
    snprintf(pair, MAX_PAIR_BYTES, "k%u=%llu.%u", client->key,
             (unsigned long long)client->number, client->attempt);
    if (client->state != CLIENT_RETRYING || session == 0) {
        client->operation = history_invoke_write(
            chaos->history, client->key, client->number << 8 | client->attempt);
    }
    return (struct sim_put){session, session == 0 ? 0 : client->number, pair};
}

/* Makes the client retry after an attempt to write has definitely failed. */
static void try_again(struct chaos *chaos, struct chaos_client *client)
{
    /* If the client has no session (section 8), each attempt writes a different
     * value. Tell the linearizability checker that this attempt failed, so no
     * read may return its value.
     *
     * With a session, all attempts write the same value, so a retry may still
     * store it. */
    if (session_of(chaos, client) == 0) {
        history_write_rejected(chaos->history, client->operation);
    }
    client->state = CLIENT_RETRYING;
}

/* Marks the client as waiting for the result of its write. */
static void expect_answer(struct chaos *chaos, struct chaos_client *client,
                          size_t server_index, uint64_t incarnation)
{
    client->state = CLIENT_WAITING;
    client->server_index = server_index;
    client->incarnation = incarnation;
    /* The write's log index is not known yet. write_batch() fills it in after
     * submitting the write. */
    client->index = 0;
    client->deadline = chaos->clock + chaos->profile.client_timeout_ticks;
}

static void reject_write(struct chaos *chaos, struct chaos_client *client)
{
    if (client->state == CLIENT_WAITING) {
        chaos_count(chaos, CHAOS_WRITES_REJECTED);
        try_again(chaos, client);
    }
}

static void check_already_applied(struct chaos *chaos,
                                  struct chaos_client *client);

/* Sends the server one batch of writes, with one write from each client in
 * `clients`. Returns true if the server accepted the batch. If the server stops
 * during the call, chaos_on_event() makes the clients retry. */
static bool write_batch(struct chaos *chaos, size_t server_index,
                        struct chaos_client *clients[], size_t count,
                        raft_index *first_index)
{
    const uint64_t incarnation =
        chaos->driver.cluster->servers[server_index].start_count;
    char pairs[DRIVER_MAX_PAIRS][MAX_PAIR_BYTES];
    struct sim_put writes[DRIVER_MAX_PAIRS] = {0};
    raft_term term = 0;

    for (size_t i = 0; i < count; i++) {
        writes[i] = next_command(chaos, clients[i], pairs[i]);
        expect_answer(chaos, clients[i], server_index, incarnation);
    }
    const enum raft_error error = driver_put(&chaos->driver, server_index,
                                             writes, count, first_index, &term);

    for (size_t i = 0; i < count; i++) {
        if (error != RAFT_OK) {
            reject_write(chaos, clients[i]);
            continue;
        }
        chaos_count(chaos, CHAOS_WRITES);
        clients[i]->index = *first_index + i;
        clients[i]->term = term;
        check_already_applied(chaos, clients[i]);
    }
    return error == RAFT_OK;
}

/* Most writes go to a leader, and the rest to a random server. */
void chaos_write(struct chaos *chaos)
{
    struct chaos_client *clients[DRIVER_MAX_PAIRS];
    const size_t server_index = sim_random_chance(&chaos->random, 900)
                                    ? chaos_pick_leader(chaos)
                                    : chaos_pick_server(chaos);
    const size_t max_writes =
        1 + (size_t)sim_random_below(&chaos->random, DRIVER_MAX_PAIRS);
    const size_t any = (size_t)sim_random_below(&chaos->random, CHAOS_CLIENTS);
    size_t count = 0;
    raft_index index = 0;

    if (!chaos_is_up(chaos, server_index)) {
        return;
    }
    for (size_t i = 0; i < CHAOS_CLIENTS && count < max_writes; i++) {
        struct chaos_client *client =
            &chaos->clients[(any + i) % CHAOS_CLIENTS];

        if (is_ready(chaos, client)) {
            clients[count++] = client;
        }
    }
    if (count > 0) {
        (void)write_batch(chaos, server_index, clients, count, &index);
    }
}

bool chaos_write_at(struct chaos *chaos, size_t server_index, raft_index *index)
{
    struct chaos_client *client = &chaos->clients[0];

    if (client->state == CLIENT_WAITING) {
        chaos_count(chaos, CHAOS_WRITES_TIMED_OUT);
    }
    client->state = CLIENT_IDLE;
    return write_batch(chaos, server_index, &client, 1, index);
}

/* ---- Results of writes --------------------------------------------------- */

static bool waits_for(const struct chaos_client *client,
                      const struct cluster_server *server)
{
    return client->state == CLIENT_WAITING &&
           client->server_index == server->server_index &&
           client->incarnation == server->start_count;
}

/* Tells a waiting client the result of its write. Called when the server has
 * applied an entry at the write's log index. If that entry has the write's
 * term, the write succeeded. Otherwise another leader's entry has replaced the
 * write, and the client retries. */
static void answer(struct chaos *chaos, struct chaos_client *client,
                   const struct raft_entry *applied)
{
    if (applied->term == client->term) {
        chaos_count(chaos, CHAOS_ACKNOWLEDGED);
        checker_acknowledged(chaos->driver.cluster->checker, client->index);
        if (session_of(chaos, client) == 0 || client->has_session) {
            history_write_succeeded(chaos->history, client->operation);
        }
        client->has_session = true;
        client->state = CLIENT_IDLE;
    } else {
        chaos_count(chaos, CHAOS_OVERWRITTEN);
        try_again(chaos, client);
    }
}

/* Gives a client its result if the server has already applied the write that
 * the client just submitted.
 *
 * A one-server cluster can apply a write before the submitting call returns the
 * write's log index. chaos_on_event() matches results to clients by that index,
 * so it misses such a write. */
static void check_already_applied(struct chaos *chaos,
                                  struct chaos_client *client)
{
    const struct cluster_server *server =
        &chaos->driver.cluster->servers[client->server_index];
    struct raft_status status;

    if (!waits_for(client, server) || server->node == NULL) {
        return;
    }
    raft_node_status(server->node, &status);
    if (status.last_applied >= client->index) {
        answer(chaos, client,
               raft_entry_at(raft_node_core(server->node), client->index));
    }
}

/* Returns true if this event ends a client's wait for its write at log index
 * `index`. The wait ends when the server applies that index, installs a
 * snapshot that covers it, or stops. */
static bool ends_wait(const struct sim_event *event, raft_index index)
{
    return event->what == SIM_APPLIED     ? index == event->index
           : event->what == SIM_INSTALLED ? index <= event->index
                                          : event->what == SIM_STOPPED;
}

void chaos_on_event(void *self, const struct sim_event *event)
{
    struct chaos *chaos = self;

    if (event->what == SIM_SENT || event->what == SIM_STEPPED) {
        /* Ignore the events "a message was sent" and "a server handled an
         * input". Neither decides the outcome of a client's write. */
        return;
    }
    if (event->what == SIM_INSTALLED) {
        chaos_count(chaos, CHAOS_INSTALLED);
    } else if (event->disk_failed) {
        chaos_count(chaos, CHAOS_DISK_ERRORS);
    }
    for (size_t i = 0; i < CHAOS_CLIENTS; i++) {
        struct chaos_client *client = &chaos->clients[i];

        if (!ends_wait(event, client->index) ||
            !waits_for(client,
                       &chaos->driver.cluster->servers[event->server_index])) {
            continue;
        }
        if (event->what == SIM_APPLIED) {
            answer(chaos, client, event->entry);
        } else {
            /* The server will never report applying this entry: it has stopped,
             * or has skipped the entry by installing a snapshot. So the client
             * cannot learn whether its write took effect. */
            chaos_count(chaos, CHAOS_UNANSWERED);
            client->state = CLIENT_RETRYING;
        }
    }
}

/* ---- Reading ------------------------------------------------------------- */

/* Converts a stored value into an integer for the linearizability checker. For
 * example, "7.2" means write number 7, attempt 2, and becomes 7 * 256 + 2. */
static uint64_t value_of(const char *text)
{
    char *end;
    const uint64_t number = strtoull(text, &end, 10);

    return *end != '.' ? UINT64_MAX
                       : number << 8 | (uint64_t)strtoull(end + 1, NULL, 10);
}

/* Returns the key's value in the server's state machine, or HISTORY_NONE if the
 * key is absent. */
static uint64_t look_up(struct cluster_server *server, unsigned key)
{
    const uint8_t name[] = {'k', (uint8_t)('0' + key)};
    struct kv_value value;

    if (kv_get(server->kv, name, sizeof(name), &value) != KV_FOUND) {
        return HISTORY_NONE;
    }
    const uint64_t found = value_of((const char *)value.bytes);

    kv_value_free(&value);
    return found;
}

void chaos_on_read_answered(void *self, size_t server_index,
                            const struct raft_read_answer *answer)
{
    struct chaos *chaos = self;
    struct chaos_read *read = &chaos->reads[answer->read_id % CHAOS_READS];

    if (read->read_id != answer->read_id) {
        /* Ignore this late answer. A newer read has reused its slot, so the key
         * and start time needed to check the answer are gone. */
        return;
    }
    read->read_id = 0;
    if (!answer->confirmed) {
        chaos_count(chaos, CHAOS_READS_REJECTED);
        return;
    }
    chaos_count(chaos, read->level == RAFT_READ_LEASE ? CHAOS_READS_LEASE
                                                      : CHAOS_READS_CONSISTENT);
    checker_read_answered(chaos->driver.cluster->checker, server_index,
                          read->issued);
    history_read_returned(
        chaos->history, read->operation,
        look_up(&chaos->driver.cluster->servers[server_index], read->key));
}

void chaos_read_at(struct chaos *chaos, size_t server_index, unsigned key,
                   enum raft_read_level level)
{
    const uint64_t read_id = chaos->driver.last_read_id + 1;
    struct chaos_read *read = &chaos->reads[read_id % CHAOS_READS];
    char name[8];

    snprintf(name, sizeof(name), "k%u", key);
    *read = (struct chaos_read){
        .read_id = read_id,
        .level = level,
        .key = key,
        .issued = checker_read_issued(chaos->driver.cluster->checker),
        .operation = history_invoke_read(chaos->history, key)};
    (void)driver_get(&chaos->driver, server_index, name, level);
}

static void read_something(struct chaos *chaos, size_t server_index)
{
    const unsigned key = (unsigned)sim_random_below(&chaos->random, CHAOS_KEYS);
    const bool lease = sim_random_chance(&chaos->random, 600);

    chaos_read_at(chaos, server_index, key,
                  lease ? RAFT_READ_LEASE : RAFT_READ_CONSISTENT);
}

/* Sends a client read to one random server, and to every server that believes
 * it is the leader. */
void chaos_read(struct chaos *chaos)
{
    const size_t count = chaos->settings.server_count;
    const size_t any = chaos_pick_server(chaos);

    for (size_t i = 0; i < count; i++) {
        const size_t server_index = (any + i) % count;
        struct raft_status status;

        if (!chaos_is_up(chaos, server_index)) {
            continue;
        }
        cluster_status(chaos->driver.cluster, server_index, &status);
        if (i == 0 || status.role == RAFT_LEADER) {
            read_something(chaos, server_index);
        }
    }
}
