/* SPDX-License-Identifier: MIT
 *
 * member.c - `raftctl member` lists, adds and removes members, and `raftctl
 * transfer` transfers leadership.
 *
 * Before a membership change, raftctl prints how many of which servers must
 * agree at each stage (section 6 and Figure 11 of the Raft paper). */
#include <stdlib.h>
#include <string.h>

#include "cmd/raftctl/ctl.h"

/* Prints the quorum of C_old or C_new, such as "2 of {node1, node2, node3}". */
static void print_majority(FILE *out, const struct raft_config *config,
                           bool is_c_new)
{
    const bool no_votes[RAFT_MAX_SLOTS] = {false};
    const char *separator = "{";

    fprintf(out, "%zu of ",
            raft_count_votes(config, is_c_new, no_votes).majority);
    for (size_t i = 0; i < config->member_count; i++) {
        const struct raft_member *member = &config->members[i];
        char label[RAFT_MAX_ADDRESS_BYTES];

        if (is_c_new ? member->in_new : member->in_old) {
            snprintf(label, sizeof(label), "%s",
                     *member->name != '\0' ? member->name : member->address);
            ctl_sanitize(label);
            fprintf(out, "%s%s", separator, label);
            separator = ", ";
        }
    }
    fputc('}', out);
}

void ctl_print_quorum(FILE *out, const struct raft_config *config)
{
    print_majority(out, config, false);
    if (config->is_joint) {
        fputs(" and ", out);
        print_majority(out, config, true);
    }
}

const char *ctl_member_label(const cJSON *member)
{
    const char *name = ctl_display_string(member, "name");

    return strcmp(name, "-") != 0 ? name : ctl_display_string(member, "raft");
}

/* Adds a member to `config`, which is a preview of a membership change for the
 * user. A current voter goes into C_old. The member goes into C_new if
 * `is_in_new` is true. */
static void add_member(struct raft_config *config, const cJSON *member,
                       bool is_in_new)
{
    struct raft_member *target = &config->members[config->member_count];

    target->in_old =
        strcmp(ctl_display_string(member, "role"), "learner") != 0 &&
        cJSON_HasObjectItem(member, "id");
    target->in_new = is_in_new;
    snprintf(target->name, sizeof(target->name), "%s",
             ctl_member_label(member));
    config->member_count += config->member_count < RAFT_MAX_SLOTS - 1 ? 1 : 0;
}

bool ctl_is_unreachable(const cJSON *member)
{
    return cJSON_IsFalse(cJSON_GetObjectItemCaseSensitive(member, "up"));
}

static bool member_matches(const cJSON *member, const char *text)
{
    return strcmp(ctl_display_string(member, "name"), text) == 0 ||
           strcmp(ctl_display_string(member, "id"), text) == 0 ||
           strcmp(ctl_display_string(member, "raft"), text) == 0;
}

/* Returns the member whose name, ID or Raft address is `text`. Prints an error
 * message and returns NULL unless exactly one member matches. */
static cJSON *find_member(const struct ctl *c, const cJSON *members,
                          const char *text)
{
    cJSON *member, *last = NULL;
    int found = 0;

    cJSON_ArrayForEach(member, members)
    {
        if (member_matches(member, text)) {
            last = member;
            found++;
        }
    }
    if (found == 1) {
        return last;
    }
    (void)ctl_fail(c, CTL_FAILED, "%s: %s", text,
                   found == 0 ? "no member has this name, id or address: run "
                                "\"raftctl member\" to list the members"
                              : "more than one member has this name: use its "
                                "ID or Raft address instead");
    return NULL;
}

/* Returns true if the leader can reach a majority of the planned new
 * configuration, `members`. Otherwise prints the unreachable members, and warns
 * that the cluster will reject the change.
 *
 * A server that is being added counts as reachable here. The real check for
 * that server comes later, on the leader. */
static bool check_new_quorum(const struct ctl *c, const cJSON *members)
{
    const int count = cJSON_GetArraySize(members);
    const char *separator = "Unreachable from the leader: ";
    const cJSON *member;
    int unreachable_count = 0;

    cJSON_ArrayForEach(member, members)
    {
        unreachable_count += ctl_is_unreachable(member) ? 1 : 0;
    }
    if (count - unreachable_count > count / 2) {
        return true;
    }
    cJSON_ArrayForEach(member, members)
    {
        if (ctl_is_unreachable(member)) {
            fprintf(c->out, "%s%s", separator, ctl_member_label(member));
            separator = ", ";
        }
    }
    fputs("\nAfter this change, too few members would be reachable to form a "
          "majority, so\n"
          "the cluster will reject the change unless you add --force. After a "
          "forced\n"
          "change, writes fail until enough members are back. If they never "
          "return, you\n"
          "must rebuild the cluster with raftd --force-new-cluster, which may "
          "lose writes.\n",
          c->out);
    return false;
}

/* Previews a membership change without sending any request. Applies the change
 * to the local JSON list `members`. Prints the quorums before, during and after
 * the change. */
static int preview_change(const struct ctl *c, cJSON *members, bool is_add)
{
    const char *text = c->arguments[1];
    struct raft_config config = {.is_joint = true};
    cJSON *member, *removed = is_add ? NULL : find_member(c, members, text);

    if (!is_add && removed == NULL) {
        return CTL_FAILED;
    }
    cJSON_ArrayForEach(member, members)
    {
        if (is_add && member_matches(member, text)) {
            return ctl_fail(c, CTL_REJECTED, "%s is already a member", text);
        }
        add_member(&config, member, member != removed);
    }
    if (is_add) {
        member = cJSON_CreateObject();
        cJSON_AddStringToObject(member, "raft", text);
        cJSON_AddItemToArray(members, member);
        add_member(&config, member, true);
    } else {
        cJSON_Delete(cJSON_DetachItemViaPointer(members, removed));
    }
    fputs("Quorum needed for each election and each commit:\n  now         ",
          c->out);
    print_majority(c->out, &config, false);
    fputs("\n  C_old,new   ", c->out);
    ctl_print_quorum(c->out, &config);
    fputs("\n  then        ", c->out);
    print_majority(c->out, &config, true);
    fputc('\n', c->out);
    return CTL_OK;
}

/* Requests a membership change or a leadership transfer. */
static int send_change(struct ctl *c, const char *line, const char *body)
{
    const struct ctl_request request = {.line = line,
                                        .body = body,
                                        .body_bytes = strlen(body),
                                        .is_write = true,
                                        .retry = CTL_NEVER_RESEND};

    return ctl_request(c, &request);
}

/* Previews `member add` or `member remove`. With --yes, also sends the new list
 * of members to the cluster. */
static int change_membership(struct ctl *c, cJSON *members)
{
    int status =
        preview_change(c, members, strcmp(c->arguments[0], "add") == 0);
    const bool needs_force = status == CTL_OK && !check_new_quorum(c, members);

    if (status == CTL_OK && !c->yes) {
        fprintf(c->out,
                "This was only a preview. To apply the change, add --yes%s\n",
                needs_force ? " --force" : "");
    } else if (status == CTL_OK) {
        char *body = cJSON_PrintUnformatted(c->json);

        status = body == NULL
                     ? ctl_fail(c, CTL_FAILED, "out of memory")
                     : send_change(
                           c, c->force ? "PUT /cluster?force" : "PUT /cluster",
                           body);
        free(body);
        fputs(status == CTL_OK ? "Done\n" : "", c->out);
    }
    return status;
}

int ctl_member(struct ctl *c)
{
    static const char row_format[] = "%-12s %-16s %-9s %-21s %s\n";
    const int status = ctl_fetch(c, "GET /cluster");
    cJSON *members = cJSON_GetObjectItemCaseSensitive(c->json, "members");
    const cJSON *member;

    if (status != CTL_OK || c->argument_count > 0) {
        return status != CTL_OK ? status : change_membership(c, members);
    }
    fprintf(c->out, row_format, "NAME", "ID", "ROLE", "RAFT", "HTTP");
    cJSON_ArrayForEach(member, members)
    {
        fprintf(c->out, row_format, ctl_display_string(member, "name"),
                ctl_display_string(member, "id"),
                ctl_display_string(member, "role"),
                ctl_display_string(member, "raft"),
                ctl_display_string(member, "http"));
    }
    return CTL_OK;
}

/* ---- transfer ------------------------------------------------------------ */

/* Returns the follower with the highest match index among those that the leader
 * can reach, or NULL if there is none. */
static const cJSON *find_most_up_to_date(const struct ctl *c,
                                         const cJSON *members,
                                         bool must_be_ready)
{
    raft_index highest_match = 0;
    const cJSON *member, *found = NULL;

    cJSON_ArrayForEach(member, members)
    {
        const raft_index match =
            strtoull(ctl_display_string(member, "match"), NULL, 10);

        if (strcmp(ctl_display_string(member, "role"), "follower") == 0 &&
            !ctl_is_unreachable(member) &&
            (found == NULL || match > highest_match) &&
            (!must_be_ready || ctl_is_ready(c, member))) {
            highest_match = match;
            found = member;
        }
    }
    return found;
}

/* Prefers a ready follower, but does not insist, because raftctl may be able to
 * reach only the leader. Reports an error if it returns NULL. */
static const cJSON *find_successor(const struct ctl *c, const cJSON *members)
{
    const cJSON *found = find_most_up_to_date(c, members, true);

    if (found == NULL) {
        found = find_most_up_to_date(c, members, false);
    }
    if (found == NULL) {
        (void)ctl_fail(c, CTL_FAILED,
                       "cannot transfer leadership: the leader is not "
                       "connected to any other voter");
    }
    return found;
}

int ctl_transfer(struct ctl *c)
{
    const int status = ctl_fetch(c, "GET /cluster");
    const cJSON *members = cJSON_GetObjectItemCaseSensitive(c->json, "members");
    char label[RAFT_MAX_NAME_BYTES], body[64];

    if (status != CTL_OK || ctl_report_if_no_leader(c)) {
        return status != CTL_OK ? status : CTL_NO_LEADER;
    }
    const cJSON *target = c->argument_count > 0
                              ? find_member(c, members, c->arguments[0])
                              : find_successor(c, members);

    if (target == NULL) {
        return CTL_FAILED;
    }
    const char *name = ctl_display_string(target, "name"),
               *id = ctl_display_string(target, "id");
    const bool is_leader =
        strcmp(ctl_display_string(target, "role"), "leader") == 0;

    snprintf(label, sizeof(label), "%s", strcmp(name, "-") != 0 ? name : id);
    /* Refuse to transfer leadership to an unreachable member, because the
     * leader would accept no writes until the attempt timed out. */
    if (ctl_is_unreachable(target)) {
        return ctl_fail(
            c, CTL_REJECTED,
            "cannot transfer leadership: %s is not connected to the leader",
            label);
    }
    snprintf(body, sizeof(body), "{\"to\":\"%.16s\"}", id);
    const int transferred =
        is_leader ? CTL_OK : send_change(c, "POST /cluster/transfer", body);

    if (transferred == CTL_OK) {
        fprintf(c->out, "%s is %s the leader\n", label,
                is_leader ? "already" : "now");
    }
    return transferred;
}
