/* SPDX-License-Identifier: MIT
 *
 * test_replica_followers.c - tests the calls of replica.h that are made on a
 * follower.
 */
#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "tests/unit/replica/counter_cluster.h"

/* On a busy machine, an election may make a call fail, so calls are retried. */
enum { TRIES = 10 };

static size_t member_count(int server)
{
    struct replica_cluster cluster;

    replica_get_cluster(counters.servers[server], &cluster);
    return cluster.member_count;
}

/* Opens three servers, and returns a follower that has caught up. */
static int open_and_find_follower(void)
{
    counter_form_three();
    return (counter_leader() + 1) % 3;
}

COUNTER_TEST(local_read_on_a_follower_sees_the_callers_own_completed_write)
{
    const int index = open_and_find_follower();
    struct replica *follower = counters.servers[index];
    char answer[REPLICA_ANSWER_BYTES];

    for (int done = 0, tries = 0; done < 20; tries++) {
        assert_true(tries < 20 + TRIES);
        if (replica_write(follower, "", 0, answer) == REPLICA_DONE) {
            assert_true(counter_peek(follower) >= strtol(answer, NULL, 10));
            done++;
        }
    }
}

COUNTER_TEST(a_follower_adds_and_removes_a_server)
{
    const int follower = open_and_find_follower();
    const struct replica_settings settings = counter_settings(3, NULL);

    counter_open(3, &settings);
    counter_change(replica_add, follower, 3);
    assert_int_equal(member_count(follower), 4);
    counter_change(replica_remove, follower, 3);
    assert_int_equal(member_count(follower), 3);
}

COUNTER_TEST(a_follower_removes_the_leader)
{
    const int follower = open_and_find_follower();

    counter_change(replica_remove, follower, (follower + 2) % 3);
    assert_int_equal(member_count(follower), 2);
}

COUNTER_TEST(a_follower_removes_itself)
{
    const int follower = open_and_find_follower();

    counter_change(replica_remove, follower, follower);
    counter_close(follower);
    assert_int_equal(member_count(counter_leader()), 2);
}

COUNTER_TEST(error_for_a_rejected_removal_does_not_mention_a_force_option)
{
    char why[REPLICA_WHY_BYTES] = "";
    struct replica_cluster cluster;

    for (int i = 0; i < 3; i++) {
        struct replica_settings settings =
            counter_settings(i, counters.first_three);

        settings.timeout_ms = 500;
        counter_open(i, &settings);
    }
    /* Wait until all three have joined, so that two of them are a majority. */
    for (int i = 0, tries = 0; i < 3; tries++) {
        assert_true(tries < 1000);
        i += replica_write(counters.servers[i], "", 0, NULL) == REPLICA_DONE;
    }
    counter_close(2);
    /* Wait until the other two have noticed that server 2 is gone. */
    for (int i = 0; i < 2; i++) {
        (void)counter_await_cluster(counters.servers[i], counters.addresses[2],
                                    2, &cluster);
    }
    /* Removing the leader would leave two members, of which only one is
     * running. The cluster must reject that. */
    for (int tries = 0; strstr(why, "nothing was changed") == NULL; tries++) {
        const int leader = counter_leader();

        assert_true(tries < 100);
        (void)poll(NULL, 0, 10 * tries);
        assert_int_not_equal(replica_remove(counters.servers[1 - leader],
                                            counters.addresses[leader], why),
                             REPLICA_DONE);
    }
    assert_int_equal(replica_last_error()->code, REPLICA_ERROR_REJECTED);
    assert_null(strstr(replica_last_error()->message, "force"));
}
