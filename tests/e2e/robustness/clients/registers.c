/* SPDX-License-Identifier: MIT
 *
 * registers.c - the workloads that read and write single keys. They only record
 * what happens, and history.c checks it.
 *
 * A stored value is "NUMBER PADDING_BYTES " followed by the padding, so that a
 * reader can tell whether it received the whole value of one write.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/raftsim/cluster/sim_memory.h"
#include "tests/e2e/robustness/clients/history.h"
#include "tests/e2e/robustness/clients/report.h"
#include "tests/e2e/robustness/clients/threads.h"
#include "tests/e2e/robustness/clients/workloads.h"

enum {
    PAUSE_MS = 5,
    MAX_VALUE_BYTES = 1 << 20,
    /* Small enough for a follower to forward it over the Raft connection. */
    BURST_VALUE_BYTES = 16000
};

/* The ways to read. The key's name goes between `path` and `query`. */
static struct read_kind {
    const char *path, *query;
    struct tally tally;
} read_kinds[] = {
    {"/key?key=", "&level=default", {"lease reads of /key", 20, 0}},
    {"/v1/kv/", "?raw&level=default", {"lease reads of /v1/kv", 20, 0}},
    {"/key?key=", "&level=consistent", {"linearizable reads of /key", 20, 0}},
    {"/v1/kv/", "?raw&consistent", {"linearizable reads of /v1/kv", 20, 0}}};

enum endpoint { KEY, V1 };
enum level { LEASE, LINEARIZABLE };

static struct tally written[] = {
    [KEY] = {"writes to /key", 20, 0}, [V1] = {"writes to /v1/kv", 20, 0}};
/* Counts the successful /v1 requests by the server that received them. A
 * follower forwards /v1 requests rather than redirecting the client, so
 * followers get counts too. */
static struct tally served[SERVERS] = {{"/v1 requests at server 1", 20, 0},
                                       {"/v1 requests at server 2", 20, 0},
                                       {"/v1 requests at server 3", 20, 0}};
static struct tally large_reads = {"reads of values over 64 KiB", 5, 0};
static struct tally duplicates = {"duplicates of idempotent writes", 20, 0};

/* ---- Values -------------------------------------------------------------- */

static char padding_of(uint64_t number)
{
    return (char)('a' + number % 26);
}

/* Returns the request that performs `write`. The value is padded to just under
 * `bytes` bytes, or not at all if `bytes` is small. The caller frees *body. */
static struct request write_request(const struct operation *write,
                                    enum endpoint endpoint, size_t bytes,
                                    char **body)
{
    enum { MAX_PREFIX_BYTES = 32, MAX_JSON_BYTES = 32 };
    const size_t padding =
        bytes > MAX_PREFIX_BYTES ? bytes - MAX_PREFIX_BYTES : 0;
    char *end = sim_calloc(padding + MAX_PREFIX_BYTES + MAX_JSON_BYTES, 1);

    *body = end;
    if (endpoint == KEY) {
        end += snprintf(end, MAX_JSON_BYTES, "{\"k%u\":\"", write->key);
    }
    end += snprintf(end, MAX_PREFIX_BYTES, "%" PRIu64 " %zu ", write->value,
                    padding);
    memset(end, padding_of(write->value), padding);
    if (endpoint == V1) {
        return request_of("PUT", *body, "/v1/kv/k%u", write->key);
    }
    memcpy(end + padding, "\"}", sizeof("\"}"));
    return request_of("POST", *body, "/key");
}

/* Returns the number of the value that a read returned, or 0 for none. */
static uint64_t parse_value(const struct client *client)
{
    char *rest;

    if (client->reply.status == 404) {
        return 0;
    }
    const uint64_t number = strtoull(client->reply.body, &rest, 10);
    const size_t padding = strtoul(rest, &rest, 10);
    const char letter[] = {padding_of(number), '\0'};

    if (*rest != ' ' || strlen(rest + 1) != padding ||
        strspn(rest + 1, letter) != padding) {
        violation(CHECK_HISTORY,
                  "server %u returned a damaged value of %zu bytes: %.60s",
                  client->server + 1, client->reply.body_bytes,
                  client->reply.body);
    }
    return number;
}

/* ---- Single operations --------------------------------------------------- */

static void count_success(const struct client *client, enum endpoint endpoint,
                          struct tally *tally)
{
    tally->count++;
    if (endpoint == V1) {
        served[client->server].count++;
    }
}

/* These two return true on success. */
static bool read_key(struct client *client, unsigned key,
                     enum endpoint endpoint, enum level level)
{
    struct read_kind *kind = &read_kinds[2 * level + endpoint];
    const struct request request =
        request_of("GET", NULL, "%sk%u%s", kind->path, key, kind->query);
    const struct operation read = begin_read(key);

    if (!reply_is_data(client_call(client, &request))) {
        return false;
    }
    end_read(&read, parse_value(client), client, &request);
    count_success(client, endpoint, &kind->tally);
    if (client->reply.body_bytes > 64 << 10) {
        large_reads.count++;
    }
    return true;
}

static bool write_key(struct client *client, unsigned key,
                      enum endpoint endpoint, size_t bytes)
{
    const struct operation write = begin_write(key);
    char *body;
    const struct request request =
        write_request(&write, endpoint, bytes, &body);
    const enum outcome outcome = client_call(client, &request)->outcome;

    end_write(&write, outcome, client, &request);
    free(body);
    if (outcome == EXECUTED) {
        count_success(client, endpoint, &written[endpoint]);
    }
    return outcome == EXECUTED;
}

/* Reads a key from each server in turn, until a read succeeds. This reveals a
 * write that took effect although it was reported as failed. */
static void read_back(struct client *client, unsigned key)
{
    while (!read_key(client, key, V1, LINEARIZABLE)) {
        client->server = (client->server + 1) % SERVERS;
        sleep_ms(10 * PAUSE_MS);
    }
}

static void start_client(void *(*run)(void *), unsigned server)
{
    struct client *client = sim_calloc(1, sizeof(*client));

    client_init(client, server);
    (void)start_thread(run, client);
}

/* ---- Small values -------------------------------------------------------- */

/* A client that only reads. It is there to catch stale reads at a deposed
 * leader, which a writing client would miss because it is stuck waiting for its
 * write. */
static void *read_with_leases(void *argument)
{
    struct client *client = argument;

    for (;; sleep_ms(PAUSE_MS)) {
        client->server = client->home;
        (void)read_key(client, client_random(client, SHARED_KEYS),
                       client->home % 2 == 0 ? KEY : V1, LEASE);
    }
    return NULL;
}

static void *read_and_write(void *argument)
{
    struct client *client = argument;
    const enum endpoint endpoint = client->number % 2 == 0 ? KEY : V1;

    for (;; sleep_ms(PAUSE_MS)) {
        const unsigned key = client_random(client, SHARED_KEYS);

        client->server = client->home;
        if (client_random(client, 3) == 0) {
            (void)write_key(client, key, endpoint, 0);
        } else {
            (void)read_key(client, key, endpoint,
                           client_random(client, 2) == 0 ? LEASE
                                                         : LINEARIZABLE);
        }
    }
    return NULL;
}

void start_registers(void)
{
    for (size_t i = 0; i < sizeof(read_kinds) / sizeof(read_kinds[0]); i++) {
        report_add(&read_kinds[i].tally);
    }
    report_add(&written[KEY]);
    report_add(&written[V1]);
    for (unsigned server = 0; server < SERVERS; server++) {
        report_add(&served[server]);
        start_client(read_with_leases, server);
        start_client(read_and_write, server); /* one for each endpoint */
        start_client(read_and_write, server);
    }
}

void await_writes(void)
{
    const unsigned goal = written[KEY].count + written[V1].count + 20;

    while (written[KEY].count + written[V1].count < goal) {
        sleep_ms(PAUSE_MS);
    }
}

/* ---- Large values -------------------------------------------------------- */

static void *use_large_values(void *argument)
{
    struct client *client = argument;

    client->timeout_ms = LONG_TIMEOUT_MS;
    for (;; sleep_ms(600)) {
        client->server = client_random(client, SERVERS);
        (void)write_key(client, KEY_LARGE,
                        client_random(client, 2) == 0 ? KEY : V1,
                        (size_t)MAX_VALUE_BYTES >> client_random(client, 8));
        client->server = client_random(client, SERVERS);
        read_back(client, KEY_LARGE);
    }
    return NULL;
}

void start_large_values(void)
{
    report_add(&large_reads);
    start_client(use_large_values, 0);
}

void write_megabytes(unsigned count)
{
    struct client client;

    client_init(&client, 0);
    client.timeout_ms = LONG_TIMEOUT_MS;
    while (count > 0) {
        if (write_key(&client, KEY_LARGE, V1, MAX_VALUE_BYTES)) {
            count--;
        } else {
            client.server = (client.server + 1) % SERVERS;
            sleep_ms(10 * PAUSE_MS);
        }
    }
    client_close(&client);
}

/* ---- Idempotent writes --------------------------------------------------- */

/* Retries a write until it is executed, and later sends a duplicate with the
 * same Idempotency-Key. If the server executed it twice, the old value would
 * reappear after another client had overwritten it, and the history would not
 * be linearizable. */
static void write_with_retries(struct client *client, const char *session,
                               unsigned sequence)
{
    const struct operation write =
        begin_write(client_random(client, SHARED_KEYS));
    char *body;
    struct request request = write_request(
        &write, client_random(client, 2) == 0 ? KEY : V1, 0, &body);

    (void)snprintf(request.idempotency_key, sizeof(request.idempotency_key),
                   "%s:%u", session, sequence);
    (void)client_retry(client, &request);
    end_write(&write, EXECUTED, client, &request);
    sleep_ms(client_random(client, 100));
    client->server = client_random(client, SERVERS);
    if (client_call(client, &request)->status == 200) {
        duplicates.count++;
    }
    read_back(client, write.key);
    free(body);
}

/* Sends a write once, and destroys its session while the write is in flight. If
 * the leader changes, a follower may resend the write, and the new leader
 * rejects that copy because the session is gone. The first copy may have been
 * executed nonetheless, so this checks the outcome that the client is told. */
static void write_while_session_ends(struct client *client,
                                     struct client *destroyer,
                                     const char *session, unsigned sequence)
{
    const struct operation write =
        begin_write(FIRST_PRIVATE_KEY + client->home);
    const struct request destroy =
        request_of("PUT", NULL, "/v1/session/destroy/%s", session);
    char *body;
    struct request request = write_request(&write, V1, 0, &body);

    (void)snprintf(request.idempotency_key, sizeof(request.idempotency_key),
                   "%s:%u", session, sequence);
    client->server = client->home;
    client_send(client, &request);
    destroyer->server = client_random(client, SERVERS);
    (void)client_retry(destroyer, &destroy);
    end_write(&write, client_receive(client)->outcome, client, &request);
    read_back(client, write.key);
    free(body);
}

static void *use_idempotency_keys(void *argument)
{
    struct client *client = argument;
    struct client destroyer;
    char session[SESSION_ID_BYTES];

    client_init(&destroyer, client->home);
    client->timeout_ms = LONG_TIMEOUT_MS;
    for (;;) {
        const unsigned last_sequence = 1 + client_random(client, 3);

        client_create_session(client, NULL, session);
        for (unsigned sequence = 1; sequence < last_sequence; sequence++) {
            client->server = client->home;
            write_with_retries(client, session, sequence);
        }
        write_while_session_ends(client, &destroyer, session, last_sequence);
    }
    return NULL;
}

void start_idempotent_writes(void)
{
    report_add(&duplicates);
    for (unsigned server = 0; server < SERVERS; server++) {
        start_client(use_idempotency_keys, server);
    }
}

/* ---- Bursts -------------------------------------------------------------- */

static struct client burst_clients[BURST_KEYS];

/* One client of a burst: writes a large value at the same moment as all the
 * others. It reads its key first, to open the connection and to see whether a
 * write of the previous burst took effect late. At the end it overwrites the
 * large value, to keep the store small. */
static void *take_part_in_burst(void *argument)
{
    struct client *client = argument;
    const unsigned key = FIRST_BURST_KEY + (unsigned)(client - burst_clients);

    client->timeout_ms = LONG_TIMEOUT_MS;
    (void)read_key(client, key, V1, LINEARIZABLE);
    wait_at_barrier(BURST_KEYS);
    const bool is_written = write_key(client, key, V1, BURST_VALUE_BYTES);

    read_back(client, key);
    if (is_written) {
        (void)write_key(client, key, V1, 0);
    }
    client_close(client);
    return NULL;
}

void write_burst(unsigned server, unsigned other_server)
{
    pthread_t threads[BURST_KEYS];

    for (size_t i = 0; i < BURST_KEYS; i++) {
        client_init(&burst_clients[i], i % 2 == 0 ? server : other_server);
        threads[i] = start_thread(take_part_in_burst, &burst_clients[i]);
    }
    for (size_t i = 0; i < BURST_KEYS; i++) {
        (void)pthread_join(threads[i], NULL);
    }
}
