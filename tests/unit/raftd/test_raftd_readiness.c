/* SPDX-License-Identifier: MIT
 *
 * test_raftd_readiness.c - tests the status that a server publishes to the HTTP
 * layer while it is not ready.
 */
#include "tests/t.h"

#include <stdio.h>
#include <string.h>

#include "cmd/raftd/raftd.h"
#include "tests/unit/net/net_fixture.h"
#include "tests/unit/storage/storage_temp_dir.h"

static struct server server;
static struct server_options options = {.advice = &raftd_advice};

/* What /readyz says of a blank server with these options. */
static const char *why_not_ready(const struct temp_dir *temp_dir)
{
    server.options = &options;
    server.storage = temp_dir_open(temp_dir->path);
    assert_int_equal(join_poll(&server), 0);
    status_refresh(&server);
    storage_close(server.storage);
    assert_false(server.status.ready);
    assert_false(server.status.may_be_missing_data); /* there is no cluster */
    return server.status.not_ready_reason;
}

static void given_blank(void)
{
    server = (struct server){0};
    options = (struct server_options){.advice = &raftd_advice};
    logger_open(LOG_ERROR, "blank");
}

/* With addresses as long as they may be: no word of it is cut. The long one is
 * a number with zeros before it. */
TEMP_DIR_TEST(the_whole_reason_is_shown, temp_dir)
{
    static const char says[] =
        " already belongs to a cluster. To add this server to the existing "
        "cluster, send PUT /cluster to one of its members";
    const struct test_peer *other = test_peer_create_open(2, 7);
    struct test_peer *self = test_peer_create_open(1, 0);
    const char *behind_127 = other->listen + 3;
    const char *why;

    given_blank();
    server.net = self->net;
    options.peer_count = 2;
    options.self_peer_index = 1;
    snprintf(options.peers[0], RAFT_MAX_ADDRESS_BYTES, "%0*o%s",
             (int)(RAFT_MAX_ADDRESS_BYTES - 1 - strlen(behind_127)), 127U,
             behind_127);
    strcpy(options.peers[1], "localhost:10002");
    test_peer_dial_address(self, 0, options.peers[0]);
    UNTIL(test_peer_open_to(self, 2));
    why = why_not_ready(temp_dir);
    assert_int_equal(strncmp(why, "blank: waiting because 00", 25), 0);
    assert_non_null(strstr(why, behind_127));
    assert_string_equal(strstr(why, behind_127) + strlen(behind_127), says);
    (void)test_peer_teardown(NULL);
}

TEMP_DIR_TEST(a_server_alone_waits_for_an_invitation, temp_dir)
{
    given_blank();
    assert_string_equal(
        why_not_ready(temp_dir),
        "blank: waiting because no cluster has added this server yet: to join "
        "an existing cluster, start "
        "this server "
        "with -join HOST:PORT (a member's HTTP address), or add it with PUT "
        "/cluster. To create a new cluster, start this server with "
        "-bootstrap");
}

TEMP_DIR_TEST(who_asks_waits_for_those_it_asks, temp_dir)
{
    given_blank();
    strcpy(options.join, "localhost:8080");
    assert_string_equal(why_not_ready(temp_dir),
                        "blank: waiting because the cluster at localhost:8080 "
                        "has not added this server yet");
}

TEST(a_lease_ends_with_its_last_tick)
{
    static const struct {
        raft_tick left;
        bool may_switch_cluster;
        uint64_t until_ms;
    } rows[] = {{7, false, 5070}, {0, false, 0}, {7, true, 0}};

    for (size_t i = 0; i < T_COUNT(rows); i++) {
        server = (struct server){.ticked_until_ns = 5000 * NS_PER_MS,
                                 .status.raft.lease_ticks_left = rows[i].left};
        t_u64_eq(status_lease_until_ns(&server, rows[i].may_switch_cluster),
                 rows[i].until_ms * NS_PER_MS);
    }
}
