/* SPDX-License-Identifier: MIT
 *
 * test_replica.c - tests the public API of replica.h with real servers in one
 * process. A call is retried wherever a busy machine could cause an election.
 */
#include "raft/replica/replica.h"

#include <dirent.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "http/operators.h"
#include "net/replica/replica_settings.h"
#include "tests/t.h"
#include "tests/unit/common/loopback_address.h"
#include "tests/unit/http/http_client.h"

enum { SERVERS = 4, TRIES = 6000, BIG_BYTES = 1 << 16 };

/* A write is a number: the state has the last one, in memory of its own. */
struct last {
    long *number;
};

static void apply(void *state, const struct replica_write *write, char *answer)
{
    struct last *last = state;

    if (last->number == NULL && (last->number = malloc(sizeof(long))) == NULL) {
        abort();
    }
    *last->number = strtol(write->bytes, NULL, 10);
    snprintf(answer, REPLICA_ANSWER_BYTES, "is %ld", *last->number);
}

static long number_of(const struct last *last)
{
    return last->number == NULL ? 0 : *last->number;
}

static bool save(const void *state, struct replica_file *to)
{
    const long number = number_of(state);

    return replica_put(to, &number, sizeof number);
}

static bool load(void *state, struct replica_file *from)
{
    struct last *last = state;

    last->number = malloc(sizeof(long));
    return last->number != NULL &&
           replica_get(from, last->number, sizeof(long));
}

static void clear(void *state)
{
    free(((struct last *)state)->number);
}

static const struct replica_machine machine = {
    sizeof(struct last), apply, save, load, clear, NULL};

/* ---- Servers ------------------------------------------------------------- */

static char place[32], three[128];
static char directories[SERVERS][64], addresses[SERVERS][32];
static struct replica *servers[SERVERS];

/* Below the ports of outgoing connections, and of tests/e2e/. */
static unsigned port_of(int number)
{
    return 4100 + (unsigned)getpid() % 500 * 5 + (unsigned)number;
}

static int set_up(void **state)
{
    (void)state;
    strcpy(place, "/tmp/replica.XXXXXX");
    assert_non_null(mkdtemp(place));
    for (int i = 0; i < SERVERS; i++) {
        snprintf(directories[i], sizeof directories[i], "%s/%d", place, i);
        snprintf(addresses[i], sizeof addresses[i], "%s:%u",
                 private_loopback_address(), port_of(i));
    }
    snprintf(three, sizeof three, "%s, %s, %s", addresses[0], addresses[1],
             addresses[2]);
    return 0;
}

static void stop(int i)
{
    replica_close(servers[i]);
    servers[i] = NULL;
}

static int tear_down(void **state)
{
    (void)state;
    for (int i = 0; i < SERVERS; i++) {
        stop(i);
        DIR *directory = opendir(directories[i]);

        for (const struct dirent *file;
             directory != NULL && (file = readdir(directory)) != NULL;) {
            (void)unlinkat(dirfd(directory), file->d_name, 0);
        }
        if (directory != NULL) {
            closedir(directory);
            rmdir(directories[i]);
        }
    }
    return rmdir(place);
}

#define REPLICA_TEST(name) TEST_AROUND(name, set_up, tear_down)

static struct replica_settings settings_of(int i, const char *first)
{
    return (struct replica_settings){.machine = &machine,
                                     .directory = directories[i],
                                     .address = addresses[i],
                                     .servers = first,
                                     .snapshot_log_bytes = BIG_BYTES,
                                     .quiet = true};
}

static void start(int i, const char *first)
{
    const struct replica_settings settings = settings_of(i, first);

    servers[i] = replica_open(&settings);
    assert_non_null(servers[i]);
}

static void write_at(int i, long number, size_t byte_count)
{
    static char bytes[BIG_BYTES];
    char answer[REPLICA_ANSWER_BYTES], expected[32];

    snprintf(bytes, sizeof bytes, "%ld", number);
    snprintf(expected, sizeof expected, "is %ld", number);
    for (int tries = 0;
         replica_write(servers[i], bytes, byte_count, answer) != REPLICA_DONE;
         tries++) {
        assert_true(tries < 10);
    }
    assert_string_equal(answer, expected);
}

static long read_at(int i)
{
    const struct last *last;

    for (int tries = 0; (last = replica_read(servers[i])) == NULL; tries++) {
        assert_true(tries < 10);
    }
    const long number = number_of(last);

    replica_read_end(servers[i]);
    return number;
}

typedef enum replica_result change(struct replica *, const char *, char *);

static void at_the_leader(change *how, const char *address)
{
    for (int i = 0; how(servers[i % 3], address, NULL) != REPLICA_DONE; i++) {
        assert_true(i < TRIES);
        (void)poll(NULL, 0, 10);
    }
}

/* ---- Tests --------------------------------------------------------------- */

REPLICA_TEST(each_server_writes_and_reads_and_all_stays)
{
    for (int i = 0; i < 3; i++) {
        start(i, three);
    }
    for (int n = 1; n <= 9; n++) {
        write_at(n % 3, n, 1);
        assert_int_equal(read_at((n + 1) % 3), n);
    }
    stop(2);
    for (int n = 10; n <= 14; n++) { /* snapshots */
        write_at(n % 2, n, BIG_BYTES);
    }
    start(2, three);
    start(3, NULL);
    at_the_leader(replica_add, addresses[3]);
    assert_int_equal(read_at(2), 14);
    assert_int_equal(read_at(3), 14);
    write_at(3, 15, 2);
    at_the_leader(replica_remove, addresses[3]);
    for (int i = 0; i < SERVERS; i++) {
        stop(i);
    }
    start(0, NULL);
    start(1, NULL);
    assert_int_equal(read_at(1), 15);
}

REPLICA_TEST(without_the_others_nothing_is_done_and_it_says_why)
{
    struct replica_settings settings = settings_of(0, three);
    char answer[REPLICA_ANSWER_BYTES] = "old", why[REPLICA_WHY_BYTES];
    struct replica_status status;

    settings.timeout_ms = 50;
    servers[0] = replica_open(&settings);
    /* A loop that had no turn in time can't say that nothing happened. */
    for (int i = 0;
         replica_write(servers[0], "1", 1, answer) != REPLICA_NOT_DONE; i++) {
        assert_true(i < 100);
    }
    assert_string_equal(answer, "");
    assert_null(replica_read(servers[0]));
    assert_int_equal(number_of(replica_peek(servers[0])), 0);
    replica_read_end(servers[0]);
    for (int i = 0; replica_status(servers[0], &status),
             strstr(status.waits_for, "blank: waiting because") == NULL;
         i++) {
        assert_true(i < TRIES);
        (void)poll(NULL, 0, 10);
    }
    assert_false(status.leads);
    assert_int_equal(replica_add(servers[0], "nowhere", why), REPLICA_NOT_DONE);
    assert_string_equal(why, "nowhere is not host:port");
    assert_int_equal(replica_remove(servers[0], "a:1", why), REPLICA_NOT_DONE);
    assert_string_equal(why,
                        "a:1 is not a member, as far as this server knows");
    assert_int_equal(
        replica_write(servers[0], "", (size_t)REPLICA_WRITE_BYTES + 1, NULL),
        REPLICA_NOT_DONE);
}

REPLICA_TEST(a_server_that_is_not_there_is_named_in_time)
{
    struct replica_settings settings = settings_of(0, addresses[0]);
    char why[REPLICA_WHY_BYTES] = "";

    settings.timeout_ms = 300;
    servers[0] = replica_open(&settings);
    for (int i = 0; strstr(why, addresses[1]) == NULL; i++) {
        assert_true(i < 200);
        assert_int_not_equal(replica_add(servers[0], addresses[1], why),
                             REPLICA_DONE);
        (void)poll(NULL, 0, 100);
    }
}

REPLICA_TEST(a_start_that_fails_keeps_nothing)
{
    struct replica_settings same_port = settings_of(1, NULL);
    struct replica_settings same_directory = settings_of(1, NULL);

    start(0, NULL);
    same_port.address = addresses[0];
    same_directory.directory = directories[0];
    assert_null(replica_open(&same_port));
    assert_null(replica_open(&same_directory));
    assert_null(replica_open(&(struct replica_settings){0}));
    start(1, NULL);
}

REPLICA_TEST(http_shows_the_cluster_and_has_no_keys)
{
    static const struct {
        const char *path;
        int status;
    } asked[] = {{"/cluster", 200}, {"/metrics", 200},
                 {"/livez", 200},   {"/key/a", 404},
                 {"/v1/kv/a", 404}, {"/cluster/backup", 404}};
    struct replica_settings settings = settings_of(0, addresses[0]);
    char address[32];

    settings.http = &http_operators;
    settings.http_address = address;
    unsigned port = port_of(SERVERS);

    for (int i = 0; servers[0] == NULL; i++) { /* 127.0.0.1 is everybody's */
        assert_true(i < 20);
        snprintf(address, sizeof address, "127.0.0.1:%u", ++port);
        servers[0] = replica_open(&settings);
    }
    write_at(0, 1, 1);
    for (size_t i = 0; i < T_COUNT(asked); i++) {
        struct http_client_response reply =
            http_client_request((uint16_t)port, "GET", asked[i].path, NULL);

        assert_int_equal(reply.status, asked[i].status);
        http_client_response_free(&reply);
    }
}

TEST(a_wrong_setting_is_named)
{
    static const struct {
        const char *address, *servers, *why;
    } cases[] = {
        {" 127.0.0.1:1\r\n", "127.0.0.1:1 , b:2,\r\n", ""},
        {"localhost:1", "127.0.0.1:1", ""},
        {"7001", NULL, "address '7001' is not host:port"},
        {"0.0.0.0:1", NULL,
         "address '0.0.0.0:1' is nobody's address: 0.0.0.0 and :: are "
         "wildcards; give an address that other servers can connect to"},
        {"127.0.0.1:1", "a:1,b:1",
         "address '127.0.0.1:1' is not among the servers listed in the "
         ".servers setting"},
        {"127.0.0.1:1", "127.0.0.1:1,b", "servers: 'b' is not host:port"},
        {"127.0.0.1:1", "b:1,b:1", "servers: 'b:1' is listed twice"},
        {"127.0.0.1:1", "a:1,a:2,a:3,a:4,a:5,a:6,a:7,a:8,a:9,b:1",
         "servers 'a:1,a:2,a:3,a:4,a:5,a:6,a:7,a:8,a:9,b:1' lists more than 9 "
         "addresses"},
    };
    struct replica_machine half = machine;
    struct replica_settings settings = {.machine = &machine, .directory = "d"};
    struct server_options options;
    char why[REPLICA_WHY_BYTES];

    for (size_t i = 0; i < T_COUNT(cases); i++) {
        settings.address = cases[i].address;
        settings.servers = cases[i].servers;
        assert_string_equal(replica_settings_parse(&settings,
                                                   &(struct replica_options){0},
                                                   &options, why)
                                ? ""
                                : why,
                            cases[i].why);
    }
    half.load = NULL;
    settings.machine = &half;
    assert_false(replica_settings_parse(&settings, &(struct replica_options){0},
                                        &options, why));
    assert_string_equal(
        why, "the state machine must have both save() and load(), or neither");
}
