/* SPDX-License-Identifier: MIT
 *
 * event_line.c - writes one line of --events. See event_line.h. */
#include "cmd/raftd/event_line.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cmd/raftd/raftd.h"

enum { LINE_BYTES = 200 + EVENT_CONFIG_BYTES };

void event_say(const struct raftd *raftd, const char *format, ...)
{
    char line[LINE_BYTES];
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
    line[length++] = '\n';
    if (write(raftd->events.descriptor, line, length) < 0) {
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
