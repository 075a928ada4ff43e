/* SPDX-License-Identifier: MIT
 *
 * event_line.c - writes one line of --events. See event_line.h. */
#include "cmd/raftd/narration/event_line.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cmd/raftd/raftd.h"

/* To make room, this forgets a routine line if the older half has one. A burst
 * of writes therefore displaces none of the newest 31 other lines. */
static void remember(struct event_file *events, const char *line)
{
    struct recent_event *recent = events->recent;

    if (events->recent_count == MAX_RECENT_EVENTS) {
        size_t i = 0;

        while (i < MAX_RECENT_EVENTS / 2 && !recent[i].is_routine) {
            i++;
        }
        i = i < MAX_RECENT_EVENTS / 2 ? i : 0;
        memmove(&recent[i], &recent[i + 1],
                (--events->recent_count - i) * sizeof *recent);
    }
    recent += events->recent_count++;
    *recent = (struct recent_event){.us = net_time_us(),
                                    .term_led = events->term_led,
                                    .is_routine = events->next_is_routine};
    events->next_is_routine = false;
    snprintf(recent->line, sizeof recent->line, "%s", line);
}

void event_say(struct raftd *raftd, const char *format, ...)
{
    char line[EVENT_LINE_BYTES];
    va_list arguments;

    snprintf(line, sizeof line / 2, "%s ", raftd->options->server.name);
    size_t length = strlen(line);

    va_start(arguments, format);
    vsnprintf(line + length, sizeof line - length, format, arguments);
    va_end(arguments);
    /* The names of other servers come from the network, and the line goes to a
     * terminal. */
    for (; line[length] != '\0'; length++) {
        if (line[length] < ' ' || line[length] > '~') {
            line[length] = '?';
        }
    }
    if (raftd->options->lab) {
        remember(&raftd->events, line);
    }
    line[length++] = '\n';
    if (raftd->events.is_open &&
        write(raftd->events.descriptor, line, length) < 0) {
        return; /* A full disk loses the line, but must not stop the server. */
    }
}

static const char *name_or(const struct raftd *raftd, raft_server_id id,
                           const char *fallback)
{
    const struct net_hello *hello = net_hello_of(raftd->server.net, id);

    if (id == storage_identity(raftd->server.storage)->server_id) {
        return raftd->options->server.name;
    }
    return hello != NULL && hello->name[0] != '\0' ? hello->name : fallback;
}

/* A server that is not connected has sent no name. */
const char *event_member_name(const struct raftd *raftd,
                              const struct raft_member *member)
{
    return name_or(raftd, member->id,
                   member->name[0] != '\0' ? member->name : member->address);
}

const char *event_name_of(const struct raftd *raftd, raft_server_id id)
{
    const struct raft_config *config = raft_node_config(raftd->server.node);
    const int slot = raft_config_slot(config, id);

    return slot < 0 ? name_or(raftd, id, "another server")
                    : event_member_name(raftd, &config->members[slot]);
}
