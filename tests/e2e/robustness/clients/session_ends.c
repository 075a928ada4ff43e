/* SPDX-License-Identifier: MIT
 *
 * session_ends.c - the workload and the checks of locks while sessions end.
 *
 * Some clients keep creating and destroying sessions that hold no lock, as
 * `raftctl put` does. Their requests compete with all locks for a place in the
 * log. That must neither let a lock escape a lock-delay, nor starve either kind
 * of request.
 */
#include <inttypes.h>
#include <stdio.h>

#include "tests/e2e/robustness/clients/client.h"
#include "tests/e2e/robustness/clients/report.h"
#include "tests/e2e/robustness/clients/threads.h"
#include "tests/e2e/robustness/clients/workloads.h"

#define PLAIN_SESSION "{\"TTL\":\"60s\",\"Behavior\":\"delete\"}"
#define HOLDER_SESSION \
    "{\"TTL\":\"60s\",\"Behavior\":\"delete\",\"LockDelay\":\"5s\"}"
#define RIVAL_SESSION "{\"TTL\":\"60s\",\"LockDelay\":\"1ms\"}"

enum {
    /* The holder's lock-delay, as measured by a server whose clock is fast. */
    MIN_LOCK_DELAY_MS = 4700,
    /* The clients of take_turns(). There are so many that the log nearly always
     * has an uncommitted end of a session. */
    DESTROYERS = 32,
    LOCKERS = 8,
    /* How long take_turns() runs, and how long one request may take. Both are
     * counted in plain writes that one client makes meanwhile, so that they do
     * not depend on the machine's speed. A request needs about two. */
    TOTAL_WRITES = 10,
    WRITES_PER_TURN = 6
};

static struct tally unrelated_ends = {"unrelated sessions ended", 20, 0};
static struct tally races = {"locks raced against their holder's end", 5, 0};

static struct request destroy_of(const char *session)
{
    return request_of("PUT", NULL, "/v1/session/destroy/%s", session);
}

/* Sends an attempt to lock the key "race/KEY". It is a transaction that also
 * writes, because a server refuses a plain attempt on a held key by a read,
 * without involving the leader's log. */
static void send_lock(struct client *client, const char *key,
                      const char *session)
{
    char body[256];

    (void)snprintf(body, sizeof(body),
                   "[{\"KV\":{\"Verb\":\"lock\",\"Key\":\"race/%s\","
                   "\"Session\":\"%s\"}},"
                   "{\"KV\":{\"Verb\":\"set\",\"Key\":\"race\"}}]",
                   key, session);
    const struct request request = request_of("PUT", body, "/v1/txn");

    client_send(client, &request);
}

static bool try_lock(struct client *client, const char *key,
                     const char *session)
{
    send_lock(client, key, session);
    return client_receive(client)->status == 200;
}

/* ---- The lock-delay ------------------------------------------------------ */

static void *end_unrelated_sessions(void *argument)
{
    struct client *client = argument;
    char session[SESSION_ID_BYTES];

    for (;;) {
        client_create_session(client, PLAIN_SESSION, session);
        const struct request destroy = destroy_of(session);

        (void)client_retry(client, &destroy);
        unrelated_ends.count++;
        sleep_ms(client_random(client, 50));
    }
    return NULL;
}

/* The requests of a race. Each has a client of its own. */
enum step { RIVAL_LOCKS, HOLDER_ENDS, RIVAL_ENDS, STEPS };

/* Sends the three requests at almost the same time, in a random order and to
 * random servers. Returns true if the rival got the holder's key. */
static bool race(struct client clients[STEPS], const char *holder,
                 const char *rival)
{
    const unsigned first = client_random(clients, STEPS);
    const unsigned stride = 1 + client_random(clients, STEPS - 1);

    for (unsigned i = 0; i < STEPS; i++) {
        const enum step step = (enum step)((first + i * stride) % STEPS);
        const struct request destroy =
            destroy_of(step == HOLDER_ENDS ? holder : rival);

        clients[step].server = client_random(clients, SERVERS);
        if (step == RIVAL_LOCKS) {
            send_lock(&clients[step], holder, rival);
        } else {
            client_send(&clients[step], &destroy);
        }
        sleep_ms(client_random(clients, 2));
    }
    (void)client_receive(&clients[HOLDER_ENDS]);
    (void)client_receive(&clients[RIVAL_ENDS]);
    return client_receive(&clients[RIVAL_LOCKS])->status == 200;
}

/* Each holder locks a key that is named after its session, and never releases
 * it. Whatever happens then, nobody else may get that key within the holder's
 * lock-delay: neither the rival, nor a client that tries after the race. */
static void *race_for_keys(void *argument)
{
    struct client *clients = argument;
    char holder[SESSION_ID_BYTES], rival[SESSION_ID_BYTES];
    char latecomer[SESSION_ID_BYTES];

    for (;; sleep_ms(client_random(clients, 100))) {
        client_create_session(clients, HOLDER_SESSION, holder);
        client_create_session(clients, RIVAL_SESSION, rival);
        client_create_session(clients, PLAIN_SESSION, latecomer);
        const struct request destroy = destroy_of(latecomer);
        const int64_t began_ms = now_ms();

        if (try_lock(clients, holder, holder)) {
            const bool is_taken = race(clients, holder, rival) ||
                                  try_lock(clients, holder, latecomer);
            const int64_t elapsed_ms = now_ms() - began_ms;

            if (is_taken && elapsed_ms < MIN_LOCK_DELAY_MS) {
                violation(CHECK_LOCKS,
                          "a key got a second holder within %" PRId64
                          " ms, despite a lock-delay of 5 s",
                          elapsed_ms);
            }
            races.count++;
        }
        (void)client_retry(clients, &destroy);
    }
    return NULL;
}

void start_session_ends(void)
{
    static struct client destroyers[SERVERS], racers[SERVERS][STEPS];

    report_add(&unrelated_ends);
    report_add(&races);
    for (unsigned i = 0; i < SERVERS; i++) {
        client_init(&destroyers[i], i);
        (void)start_thread(end_unrelated_sessions, &destroyers[i]);
        for (unsigned step = 0; step < STEPS; step++) {
            client_init(&racers[i][step], i);
        }
        (void)start_thread(race_for_keys, racers[i]);
    }
}

/* ---- Taking turns -------------------------------------------------------- */

static atomic_uint plain_writes;

static void call_in_turn(struct client *client, const struct request *request)
{
    const unsigned before = plain_writes;

    (void)client_retry(client, request);
    const unsigned overtaken = plain_writes - before;

    if (overtaken > WRITES_PER_TURN) {
        violation(CHECK_LOCKS, "%s took as long as %u writes in a row",
                  request->path, overtaken);
    }
}

static void *destroy_in_turn(void *argument)
{
    struct client *client = argument;
    char session[SESSION_ID_BYTES];

    client_create_session(client, PLAIN_SESSION, session);
    /* Each request is a log entry, even if the session has already ended. */
    const struct request destroy = destroy_of(session);

    while (plain_writes < TOTAL_WRITES) {
        /* Responses come in bursts, so spread the requests out again. */
        sleep_ms(client_random(client, 1000));
        call_in_turn(client, &destroy);
    }
    return NULL;
}

static void *lock_in_turn(void *argument)
{
    struct client *client = argument;
    char session[SESSION_ID_BYTES];

    client_create_session(client, PLAIN_SESSION, session);
    const struct request acquire =
        request_of("PUT", NULL, "/v1/kv/free/%s?acquire=%s", session, session);

    while (plain_writes < TOTAL_WRITES) {
        sleep_ms(client_random(client, 200));
        call_in_turn(client, &acquire);
    }
    return NULL;
}

void take_turns(unsigned leader)
{
    const struct request put = request_of("PUT", NULL, "/v1/kv/plain");
    static struct client clients[LOCKERS + DESTROYERS];
    pthread_t threads[LOCKERS + DESTROYERS];
    struct client writer;

    plain_writes = 0;
    for (size_t i = 0; i < LOCKERS + DESTROYERS; i++) {
        client_init(&clients[i], leader);
        clients[i].timeout_ms = LONG_TIMEOUT_MS;
        threads[i] = start_thread(i < LOCKERS ? lock_in_turn : destroy_in_turn,
                                  &clients[i]);
    }
    client_init(&writer, leader);
    writer.timeout_ms = LONG_TIMEOUT_MS;
    for (; plain_writes < TOTAL_WRITES; plain_writes++) {
        (void)client_retry(&writer, &put);
    }
    client_close(&writer);
    for (size_t i = 0; i < LOCKERS + DESTROYERS; i++) {
        (void)pthread_join(threads[i], NULL);
        client_close(&clients[i]);
    }
}
