/* SPDX-License-Identifier: MIT
 *
 * cluster_servers.c - the servers of cluster.h: their disks, timers and state
 * machines, and the events that call their handlers.
 */
#include "tests/unit/paper/cluster_internal.h"

#include <stdio.h>
#include <string.h>

struct server servers[SERVERS + 1], disks[SERVERS + 1];
struct machine machines[SERVERS + 1];

/* ---- The environment that paper.h asks for ------------------------------- */

static void copy_persistent_state(struct server *to, const struct server *from)
{
    const int count = from->last_index - from->snapshot.last_included_index;

    expect(count >= 0 && count <= MAX_LOG, "the log fits its array",
           "S%d has %d entries after its snapshot", from->id, count);
    to->current_term = from->current_term;
    to->voted_for = from->voted_for;
    to->snapshot = from->snapshot;
    to->last_index = from->last_index;
    memcpy(&to->log[1], &from->log[1], sizeof(to->log[0]) * (size_t)count);
}

void persist(const struct server *s)
{
    copy_persistent_state(&disks[s->id], s);
}

void apply(const struct server *s, int index, int command)
{
    machines[s->id].state += command;
    FOR_STORY(story_note("calls apply(index %d, x+=%d)", index, command));
    check_apply(s, index, command);
}

void restart_timers(const struct server *s)
{
    machines[s->id].is_past_minimum = false;
    machines[s->id].has_reset_timer = true;
    machines[s->id].minimum_at = now + TIMEOUT;
    machines[s->id].election_at = now + TIMEOUT + random_below(TIMEOUT);
}

void reset_election_timer(const struct server *s)
{
    FOR_STORY(story_note("resets the election timer"));
    restart_timers(s);
}

int read_state(const struct server *s)
{
    return machines[s->id].state;
}

void restore_state(const struct server *s, int state)
{
    machines[s->id].state = state;
    FOR_STORY(story_note("calls restore_state(%d)", state));
}

/* ---- Events -------------------------------------------------------------- */

void boot_machine(int id)
{
    struct server *s = &servers[id];

    FOR_STORY(story_begin((struct story_event){.call = CALL_BOOT, .id = id}));
    *s = (struct server){.id = id, .server_count = disks[id].server_count};
    copy_persistent_state(s, &disks[id]);
    machines[id].state = 0;
    if (begin_event(s, "load_snapshot()")) {
        puts("It boots");
    }
    checker_reboot(s);
    restart_timers(s);
    load_snapshot(s);
    end_event(s);
}

void deliver_packet(struct packet packet)
{
    static const char *const handlers[] = {
        [REQUEST_VOTE] = "on_message(), for RequestVote",
        [REQUEST_VOTE_REPLY] = "on_message(), for a reply to RequestVote",
        [APPEND_ENTRIES] = "on_message(), for AppendEntries",
        [APPEND_ENTRIES_REPLY] = "on_message(), for a follower's reply",
        [INSTALL_SNAPSHOT] = "on_message(), for InstallSnapshot"};
    const struct message *m = &packet.message;
    struct server *s = &servers[m->to];
    int *followed_at = &machines[m->from].followed_at[m->to];
    const bool is_leaderless =
        s->role != LEADER && machines[s->id].is_past_minimum;

    FOR_STORY(story_deliver(m, packet.ticket));
    if ((m->type == APPEND_ENTRIES || m->type == INSTALL_SNAPSHOT) &&
        m->term >= s->current_term && packet.sent > *followed_at) {
        *followed_at = packet.sent;
    }
    if (begin_event(s, handlers[m->type])) {
        print_rpc(m);
    }
    check_delivery(s, m);
    on_message(s, m);
    if (m->type == REQUEST_VOTE && is_leaderless) {
        expect(machines[s->id].sent_to != 0,
               "after on_minimum_timeout(), a server answers any candidate, "
               "even a non-member (FLW_1, MB_8)",
               "S%d ignores S%d, and its leader_id is %d", s->id, m->from,
               s->leader_id);
    }
    check_handled(s, machines[s->id].has_reset_timer);
    end_event(s);
}

void fire_minimum_timer(struct server *s)
{
    FOR_STORY(story_begin(
        (struct story_event){.call = CALL_MINIMUM_TIMEOUT, .id = s->id}));
    machines[s->id].is_past_minimum = true;
    on_minimum_timeout(s);
    FOR_STORY(story_end());
}

void fire_election_timer(struct server *s)
{
    FOR_STORY(story_begin(
        (struct story_event){.call = CALL_ELECTION_TIMEOUT, .id = s->id}));
    if (!machines[s->id].is_past_minimum) {
        on_minimum_timeout(s); /* A replay has left that event out. */
    }
    if (begin_event(s, "on_election_timeout()")) {
        puts("Its election timer fires");
    }
    restart_timers(s);
    on_election_timeout(s);
    check_campaign(s, machines[s->id].sent_to, &disks[s->id]);
    end_event(s);
}

void fire_heartbeat_timer(struct server *s)
{
    FOR_STORY(story_begin(
        (struct story_event){.call = CALL_HEARTBEAT_TIMEOUT, .id = s->id}));
    if (begin_event(s, "on_heartbeat_timeout()")) {
        puts("Its heartbeat timer fires");
    }
    on_heartbeat_timeout(s);
    check_heartbeat(s);
    end_event(s);
}

bool submit_command(struct server *s, int command)
{
    FOR_STORY(story_begin((struct story_event){
        .call = CALL_COMMAND, .id = s->id, .value = command}));
    if (begin_event(s, "on_client_command()")) {
        printf("It gets the command x+=%d\n", command);
    }
    const bool is_accepted = on_client_command(s, command);

    FOR_STORY(story_returned(is_accepted));
    end_event(s);
    return is_accepted;
}

void submit_change(struct server *s, int c_new)
{
    FOR_STORY(story_begin((struct story_event){
        .call = CALL_CHANGE, .id = s->id, .value = c_new}));
    if (begin_event(s, "on_change_request()")) {
        printf("It is asked to change to C_new = ");
        print_set(c_new);
        printf("\n");
    }
    const bool is_accepted = on_change_request(s, c_new);

    FOR_STORY(story_returned(is_accepted));
    end_event(s);
}

void compact_log(struct server *s)
{
    FOR_STORY(
        story_begin((struct story_event){.call = CALL_SNAPSHOT, .id = s->id}));
    if (begin_event(s, "take_snapshot()")) {
        puts("It takes a snapshot");
    }
    take_snapshot(s);
    end_event(s);
}
