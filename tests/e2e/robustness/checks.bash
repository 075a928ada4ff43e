#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# shellcheck disable=SC2034,SC2154 # it shares variables with cluster.bash
#
# checks.bash - the checks of robustness.sh that need control of the servers: tokens,
# elections and memory. The clients make the other checks themselves.

# ---- A revoked token receives nothing that is written later -----------------------

as_guest() { # token number, arguments of `request`
    local authorization
    authorization="Authorization: Bearer $(guest_token "$1")"$'\r\n'
    request "${@:2}"
}

rejects_guest() { # server, token number
    as_guest "$2" "http://${http[$1]}/v1/agent/self"
    [[ $status == 403 ]]
}

write_secret() { # value
    request -XPUT "http://${http[RANDOM % 3 + 1]}/v1/kv/secret" -d "$1"
    [[ $status == 200 ]]
}

# Revokes the previous token at one server, while blocking queries that use it are
# waiting there. They must not receive a value that is written afterwards.
revoke_at() { # server
    local server=$1 old=$((guest - 1)) secret=secret-$guest-$1 index level queries=()
    wait_until 20 write_secret known || fail "cannot write the secret: $body"
    index=$(response_header raft-index)
    for level in consistent stale; do
        {
            as_guest "$old" "http://${http[server]}/v1/kv/secret?raw&$level&index=$index&wait=10s"
            echo "$body" >"$work/guest-$level"
        } 6>&- &
        queries+=($!)
    done
    sleep 0.3
    write_secrets "$server"
    send_signal HUP "${pid[server]}"
    wait_until 10 rejects_guest "$server" "$old" ||
        tell violation tokens "server $server still accepts a token that was removed"
    wait_until 20 write_secret "$secret" || fail "cannot write the secret: $body"
    wait "${queries[@]}"
    as_guest "$old" "http://${http[server]}/v1/kv/secret?raw"
    echo "$body" >"$work/guest-new"
    for level in consistent stale new; do
        [[ $(<"$work/guest-$level") != *"$secret"* ]] ||
            tell violation tokens "a $level query at server $server received a value" \
                "that was written after its token had been revoked there"
    done
}

# Replaces the token of a read-only user, the "guest". The servers get the new token one
# at a time, so for a while they accept different tokens.
rotate_token() {
    local i
    use_mode secrets
    guest=$((guest + 1))
    for i in 0 1 2; do
        revoke_at $(((any + i) % 3 + 1))
    done
}

# ---- Memory stays within the documented bound -------------------------------------

# The bound for a small data set, from "Plan memory and disk capacity" in the manual.
MEMORY_BOUND_MIB=300
peak_mib=0

check_memory() {
    local i name kib
    for i in 1 2 3; do
        while read -r name kib _; do
            if [[ $name == VmHWM: ]] && ((kib / 1024 > peak_mib)); then
                peak_mib=$((kib / 1024))
                ((peak_mib <= MEMORY_BOUND_MIB)) ||
                    tell violation load "server $i used $peak_mib MiB of memory"
            fi
        done <"/proc/${pid[i]}/status"
    done
}

# ---- Load alone causes no election ------------------------------------------------

judged_loads=0 excused_loads=0

highest_term() {
    local i term highest=0
    for i in 1 2 3; do
        request "http://${http[i]}/livez"
        term=$(response_header raft-term)
        ((term <= highest)) || highest=$term
    done
    echo "$highest"
}

# Runs a command that loads the cluster, and reports a violation if the term changes. An
# election is tolerated if the test machine itself stalled during the load, or in the 3
# seconds before it.
without_election() { # command
    local before after began=$SECONDS
    tell say "$1"
    before=$(highest_term)
    "$@"
    await_cluster
    after=$(highest_term)
    tell since-stall
    if ((after == before)); then
        judged_loads=$((judged_loads + 1))
    elif ((answer < 1000 * (SECONDS - began + 4))); then
        excused_loads=$((excused_loads + 1))
        tell say "an election during $1 is excused, because the machine stalled"
    else
        tell violation load "$1 alone raised the term from $before to $after"
    fi
    check_memory
}

# Sends a burst of writes to a follower, over links with the lowest bandwidth that the
# manual allows: 1 MiB within the minimum election timeout. The third server is down, so
# the leader's quorum depends on the same link that carries the forwarded writes.
burst_on_narrow_links() {
    kill_node "$third"
    links NARROW
    tell burst "$follower" "$follower"
    links 0
    start "$third"
}

crowd_of_watchers() { tell crowd $((RANDOM % 2 ? leader : follower)); }

# Checks that locks and the ends of sessions take turns. load_alone runs it, because the
# slow disks need its long election timeouts.
locks_on_slow_disks() {
    tell say locks_on_slow_disks
    disks SLOW
    tell turns "$leader"
    disks 0
}

load_alone() {
    local usual=("${election_timeouts[@]}")
    election_timeouts=(1000-1200)
    restart_all
    await_cluster
    tell settle
    without_election burst_on_narrow_links
    without_election crowd_of_watchers
    locks_on_slow_disks
    election_timeouts=("${usual[@]}")
    restart_all
}
