/* SPDX-License-Identifier: MIT
 *
 * locks.c - the workload and the checks of locks.
 *
 * For each lock, three clients compete, one at each server. A holder behaves
 * like `consul lock`: it keeps renewing its session, and watches the lock's key
 * with a blocking query (a long poll). It believes that it holds the lock until
 * that query returns or fails.
 *
 * The manual allows a holder to lose its lock once its session's TTL has passed
 * without a renewal. Before that, no other client may get the lock. Once
 * another client has it, the old holder's blocking query must end soon. A lock
 * that is left to expire must also wait for the grace period and the
 * lock-delay.
 */
#include <inttypes.h>
#include <string.h>

#include "tests/e2e/robustness/clients/client.h"
#include "tests/e2e/robustness/clients/report.h"
#include "tests/e2e/robustness/clients/stalls.h"
#include "tests/e2e/robustness/clients/threads.h"
#include "tests/e2e/robustness/clients/workloads.h"

#define SESSION_SETTINGS "{\"TTL\":\"10s\",\"LockDelay\":\"2s\"}"

enum {
    LOCKS = 6,
    CONTENDERS = LOCKS * SERVERS,
    TTL_MS = 10000,
    /* Twice the TTL plus the lock-delay, on a server whose clock is fast. */
    MIN_EXPIRY_MS = 21000,
    RENEW_MS = 300,
    /* How long a former holder may take to notice that it has lost the lock. */
    NOTICE_MS = 5000
};

static struct lock {
    pthread_mutex_t mutex;    /* guards the other fields */
    struct contender *holder; /* believes that it holds the lock */
    uint64_t fencing_token;   /* of the latest holder */
    int64_t blocked_until_ms; /* by the last holder that left it to expire */
} locks[LOCKS];

static struct contender {
    unsigned lock_number;
    struct client client;
    struct client monitor; /* for the blocking query */
    char session[SESSION_ID_BYTES];
    /* The session cannot expire before this now_ms() time. */
    _Atomic int64_t safe_until_ms;
    /* The deadline, on the unstalled_ms() clock, by which this client must
     * notice that another one has taken its lock. */
    _Atomic int64_t notice_by_ms;
} contenders[CONTENDERS];

/* For each server, counts the session renewals by clients that hold a lock and
 * will go on holding it. await_lock_holder() waits for an increase. */
static atomic_uint busy_holders[SERVERS];

static struct tally holdings = {"locks held", 20, 0};
static struct tally abandoned = {"locks left to expire", 0, 0};

/* ---- The checks ---------------------------------------------------------- */

static bool is_safe(const struct contender *contender)
{
    return now_ms() < contender->safe_until_ms;
}

/* Records a new holder. Returns false instead if the client was so slow that
 * its own session may have expired. */
static bool begin_holding(struct contender *contender, uint64_t token)
{
    struct lock *lock = &locks[contender->lock_number];

    (void)pthread_mutex_lock(&lock->mutex);
    if (!is_safe(contender)) {
        (void)pthread_mutex_unlock(&lock->mutex);
        return false;
    }
    if (lock->holder != NULL && is_safe(lock->holder)) {
        violation(CHECK_LOCKS,
                  "a client of server %u got lock %u, which a client of server "
                  "%u still holds within its TTL",
                  contender->client.home + 1, contender->lock_number,
                  lock->holder->client.home + 1);
    }
    if (now_ms() < lock->blocked_until_ms) {
        violation(CHECK_LOCKS,
                  "lock %u was granted before an expired holder's lock-delay "
                  "had passed",
                  contender->lock_number);
    }
    if (token <= lock->fencing_token) {
        violation(CHECK_LOCKS,
                  "the fencing token of lock %u went from %" PRIu64
                  " to %" PRIu64,
                  contender->lock_number, lock->fencing_token, token);
    }
    if (lock->holder != NULL) {
        lock->holder->notice_by_ms = unstalled_ms() + NOTICE_MS;
    }
    contender->notice_by_ms = INT64_MAX;
    lock->holder = contender;
    lock->fencing_token = token;
    (void)pthread_mutex_unlock(&lock->mutex);
    holdings.count++;
    return true;
}

static void end_holding(const struct contender *contender)
{
    struct lock *lock = &locks[contender->lock_number];

    (void)pthread_mutex_lock(&lock->mutex);
    if (lock->holder == contender) {
        lock->holder = NULL;
    }
    (void)pthread_mutex_unlock(&lock->mutex);
}

/* Stops renewing the session of a holder, and waits for its TTL to pass. */
static void abandon(const struct contender *contender)
{
    struct lock *lock = &locks[contender->lock_number];

    (void)pthread_mutex_lock(&lock->mutex);
    lock->blocked_until_ms = contender->safe_until_ms - TTL_MS + MIN_EXPIRY_MS;
    (void)pthread_mutex_unlock(&lock->mutex);
    while (is_safe(contender)) {
        sleep_ms(RENEW_MS);
    }
    end_holding(contender);
    abandoned.count++;
}

/* ---- The clients --------------------------------------------------------- */

/* Returns the status of the renewal, which is 404 if the session has ended. */
static int renew(struct contender *contender)
{
    const struct request request =
        request_of("PUT", NULL, "/v1/session/renew/%s", contender->session);
    const int64_t sent_ms = now_ms();
    const int status = client_call(&contender->client, &request)->status;

    if (status == 200) {
        contender->safe_until_ms = sent_ms + TTL_MS;
    }
    return status;
}

/* `action` is "acquire" or "release". */
static const struct reply *change_lock(struct contender *contender,
                                       const char *action)
{
    const struct request request =
        request_of("PUT", NULL, "/v1/kv/lock%u?%s=%s", contender->lock_number,
                   action, contender->session);

    return client_call(&contender->client, &request);
}

/* Returns the fencing token, or 0 if the lock is not known to be ours. */
static uint64_t read_fencing_token(struct contender *contender)
{
    const struct request request =
        request_of("GET", NULL, "/v1/kv/lock%u", contender->lock_number);
    const struct reply *reply = client_call(&contender->client, &request);

    return reply->status == 200 && strstr(reply->body, contender->session)
               ? reply_number(reply, "\"ModifyIndex\":", 1)
               : 0;
}

/* Holds the lock until the session has been renewed a few times, or the
 * blocking query ends. If the client's server is partitioned, no renewal
 * succeeds, so only the end of the query tells the client to stop. */
static void run_job(struct contender *contender, uint64_t token)
{
    const struct request query =
        request_of("GET", NULL, "/v1/kv/lock%u?index=%" PRIu64,
                   contender->lock_number, token);
    unsigned renewals_left = 1 + client_random(&contender->client, 8);

    client_send(&contender->monitor, &query);
    while (renewals_left > 0 &&
           !client_has_reply(&contender->monitor, RENEW_MS)) {
        if (unstalled_ms() > contender->notice_by_ms) {
            violation(CHECK_LOCKS,
                      "a client of server %u still believes that it holds lock "
                      "%u, %d s after another client got it",
                      contender->client.home + 1, contender->lock_number,
                      NOTICE_MS / 1000);
            break;
        }
        if (renew(contender) == 200 && --renewals_left > 0) {
            busy_holders[contender->client.home]++;
        }
    }
    client_close(&contender->monitor);
}

/* Uses the lock, which was just acquired, and then releases or abandons it.
 * Returns true if it was released. Otherwise the caller needs a new session: a
 * release that failed may still arrive late, and would free a lock that the
 * same session had acquired again. */
static bool hold(struct contender *contender)
{
    const uint64_t token = read_fencing_token(contender);

    if (token != 0 && begin_holding(contender, token)) {
        /* Some holders of lock 0 stop renewing, and leave the lock to
         * expire. */
        if (contender->lock_number == 0 &&
            client_random(&contender->client, 4) == 0) {
            abandon(contender);
            return false;
        }
        run_job(contender, token);
        end_holding(contender);
    }
    return change_lock(contender, "release")->status == 200;
}

static void compete_until_session_ends(struct contender *contender)
{
    struct client *client = &contender->client;

    client->server = client->home;
    for (int status; (status = renew(contender)) != 404;) {
        if (status == 200 &&
            change_lock(contender, "acquire")->outcome == EXECUTED &&
            !hold(contender)) {
            return;
        }
        sleep_ms(RENEW_MS + client_random(client, RENEW_MS));
    }
}

static void *compete(void *argument)
{
    struct contender *contender = argument;

    for (;;) {
        client_create_session(&contender->client, SESSION_SETTINGS,
                              contender->session);
        compete_until_session_ends(contender);
        /* If a release failed, destroy the session to free the lock at once. A
         * session that was abandoned on purpose is past its TTL, and the server
         * must expire it unaided. */
        if (is_safe(contender)) {
            const struct request destroy = request_of(
                "PUT", NULL, "/v1/session/destroy/%s", contender->session);

            (void)client_retry(&contender->client, &destroy);
        }
    }
    return NULL;
}

void await_lock_holder(unsigned server)
{
    const unsigned before = busy_holders[server];

    while (busy_holders[server] == before) {
        sleep_ms(10);
    }
}

void start_locks(void)
{
    report_add(&holdings);
    report_add(&abandoned);
    for (size_t i = 0; i < LOCKS; i++) {
        (void)pthread_mutex_init(&locks[i].mutex, NULL);
    }
    for (unsigned i = 0; i < CONTENDERS; i++) {
        contenders[i].lock_number = i / SERVERS;
        client_init(&contenders[i].client, i % SERVERS);
        client_init(&contenders[i].monitor, i % SERVERS);
        (void)start_thread(compete, &contenders[i]);
    }
}
