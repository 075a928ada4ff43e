/* SPDX-License-Identifier: MIT
 *
 * net_fixture.h - a test fixture that runs several transports (struct net) in
 * one process. It also provides mock peers that send raw bytes. Only UNTIL()
 * waits, and its deadline exists only to end a test that would hang.
 */
#ifndef NET_NET_FIXTURE_H
#define NET_NET_FIXTURE_H

#include "net/clock.h"
#include "net/frames/frame.h"

enum { TEST_PEER_KEPT = 64, TEST_PEER_DEADLINE_MS = 120000 };

/* What is kept of a message: it borrowed the rest. */
struct test_peer_message {
    enum raft_message_type type;
    raft_server_id from;
    raft_term term;
    size_t entry_count;
    uint64_t read_round;
    uint64_t content_bytes;
    uint32_t content_crc;
};

struct test_peer {
    struct net *net;
    struct net_settings settings;
    const char *host; /* own_address(), unless somebody sets another one */
    char listen[RAFT_MAX_ADDRESS_BYTES];
    size_t received_count; /* the last ones stand at [count % TEST_PEER_KEPT] */
    struct test_peer_message received[TEST_PEER_KEPT];
    size_t forwarded_count, forwarded_bytes; /* FORWARDED frames received */
    size_t hello_count;
    struct net_hello hello_received; /* the last one */
    size_t invited_count;
    struct net_hello invited;
    size_t switch_requested_count;
    struct net_hello switch_requested;
    size_t expected_count;
    struct net_hello expected_by;
    bool declines;                /* at once, when asked */
    bool ignores_switch_requests; /* nobody there to be asked */
    size_t log_count;
    char log[256];       /* the last line */
    char all_logs[8192]; /* what fits */
};

/* A blank one; test_peer_teardown() takes it back. */
struct test_peer *test_peer_create(void);

/* Opens on its host, any free port the first time, later the same one. */
void test_peer_open(struct test_peer *test_peer, raft_server_id id,
                    uint64_t cluster_id);
struct test_peer *test_peer_create_open(raft_server_id id,
                                        uint64_t cluster_id); /* a new one */
/* The same with other settings than 20 ms heartbeats and default sizes. */
void test_peer_open_with(struct test_peer *test_peer,
                         const struct net_settings *settings);
void test_peer_close(struct test_peer *test_peer);
int test_peer_teardown(void **state); /* for cmocka: closes all */
#define NET_TEST(name) TEST_AROUND(name, NULL, test_peer_teardown)

/* Dial these and nobody else; by_id: with the id, else with 0. */
void test_peer_dial(struct test_peer *test_peer, const struct test_peer *one,
                    const struct test_peer *other, bool by_id);
/* Dial one address. */
void test_peer_dial_address(struct test_peer *test_peer, raft_server_id id,
                            const char *address);

/* Both dial each other and are connected. */
void test_peer_connect_both(struct test_peer *one, struct test_peer *other);

/* The servers that it dials, at most max; returns how many. */
size_t test_peer_peers(const struct net *net, struct net_peer_stats *peers,
                       size_t max);
bool test_peer_connected(const struct test_peer *test_peer, raft_server_id id);
bool test_peer_open_to(const struct test_peer *test_peer, raft_server_id id);
const struct test_peer_message *
test_peer_last(const struct test_peer *test_peer);
uint64_t test_peer_rejected(const struct test_peer *test_peer);
uint64_t test_peer_dropped(const struct test_peer *test_peer);
void test_peer_send(struct test_peer *test_peer,
                    const struct raft_message *message);

/* AppendEntries with so many entries of so many bytes each. */
void test_peer_append(struct test_peer *test_peer, raft_server_id to,
                      raft_term term, size_t entry_count, uint32_t entry_bytes);
void test_peer_heartbeat(struct test_peer *test_peer, raft_server_id to,
                         raft_term term, uint64_t read_round);

/* One turn of every open party. */
void test_peer_poll_all(void);
uint64_t test_peer_clock_ms(void);

/*
 * Time by turns: a turn waits for one millisecond and counts as two at most,
 * however long the machine lets others run. So on a busy machine, too, nobody
 * is called silent who had no turn to speak. A test program has it instead of
 * net/clock.c by this line: TEST_PEER_TIME(net_clock_ns)
 */
uint64_t test_peer_time_ns(void);
#define TEST_PEER_TIME(clock)       \
    uint64_t clock(void)            \
    {                               \
        return test_peer_time_ns(); \
    }

#define UNTIL(condition)                                                      \
    do {                                                                      \
        const uint64_t until_ = test_peer_clock_ms() + TEST_PEER_DEADLINE_MS; \
        while (!(condition)) {                                                \
            if (test_peer_clock_ms() > until_) {                              \
                print_error("never: %s\n", #condition);                       \
                _fail(__FILE__, __LINE__);                                    \
            }                                                                 \
            test_peer_poll_all();                                             \
        }                                                                     \
    } while (0)

/* A socket of a test: says what it likes. fd -1: none. */
struct mock_peer {
    int fd;
    bool closed; /* by the other side */
    size_t count;
    uint8_t bytes[4096]; /* what it heard */
    uint64_t sequence;
};
void mock_peer_connect(struct mock_peer *mock_peer, const struct test_peer *to);
int mock_peer_listen(char address[RAFT_MAX_ADDRESS_BYTES]);
bool mock_peer_accept(struct mock_peer *mock_peer, int listen_fd);
void mock_peer_send(struct mock_peer *mock_peer, const void *bytes,
                    size_t count);
void mock_peer_receive(struct mock_peer *mock_peer); /* without waiting */
bool mock_peer_closed(struct mock_peer *mock_peer);
void mock_peer_close(struct mock_peer *mock_peer);
void mock_peer_send_hello(struct mock_peer *mock_peer, raft_server_id id,
                          uint64_t cluster_id, raft_server_id to);
void mock_peer_send_vote(struct mock_peer *mock_peer, raft_server_id from,
                         raft_server_id to, uint64_t cluster_id,
                         raft_term term);
/* Accepts, says HELLO to server 1, and then falls silent. */
void mock_peer_accept_then_idle(struct mock_peer *mock_peer, int listen_fd,
                                raft_server_id id, uint64_t cluster_id);
void mock_peer_send_empty(struct mock_peer *mock_peer, enum frame_type type,
                          raft_server_id from, raft_server_id to,
                          uint64_t cluster_id);
/* Sequence numbers of a server that speaks so much; version 1 counts only. */
uint64_t mock_peer_sequence(unsigned speaks);
/* Frames heard of this type; each must be of a version he speaks. */
size_t mock_peer_count_frames(struct mock_peer *mock_peer, unsigned type,
                              unsigned speaks);
/* Has it heard, as first frame, a HELLO? *hello may be NULL. */
bool mock_peer_got_hello(struct mock_peer *mock_peer, struct net_hello *hello);

#endif
