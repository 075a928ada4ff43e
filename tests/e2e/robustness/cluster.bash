#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# shellcheck disable=SC2034,SC2154 # it shares variables with e2e.bash and faults.bash
#
# cluster.bash - runs the three servers and the clients of robustness.sh, and controls
# the faults that preload.c injects. Source e2e.bash first.

# network.bash changes these for a run over HTTPS.
ca_file=''      # the CA certificate that the clients trust
namespace_of=() # for each server, a process in its network namespace

# ---- The clients --------------------------------------------------------------

CLIENT_TOKEN=token-of-the-clients ADMIN_TOKEN=token-of-the-operator
authorization="Authorization: Bearer $ADMIN_TOKEN"$'\r\n'

start_clients() {
    mkfifo "$work/commands" "$work/answers"
    "$B/robustness" "$SEED" "${http[1]},${http[2]},${http[3]}" "$CLIENT_TOKEN" \
        "$work/requests" ${ca_file:+"$ca_file"} <"$work/commands" 2>&1 >"$work/answers" |
        tee "$work/report" &
    clients=$!
    exec 6>"$work/commands" 7<"$work/answers"
}

# `tell` sends a command to the clients' program (clients/main.c lists them), waits
# until it is complete, and sets $answer. To do something meanwhile, call begin_command
# and await_command separately.
tell() {
    begin_command "$@"
    await_command
}

begin_command() {
    command="$*"
    echo "$command" >&6
}

# The deadline is generous: only a hung run reaches it.
await_command() {
    read -r -t $((300 * PATIENCE)) -u 7 answer ||
        fail "the clients did not complete '$command'"
}

# Makes the clients check the history and print their report. Sets $exit_code to their exit
# status.
end_clients() {
    exec 6>&-
    exit_code=0
    wait "$clients" || exit_code=$?
}

# ---- The injected faults --------------------------------------------------------
# preload.c explains these values.

CUT=1 SLOW=2 NARROW=3 # states of a link
HUNG=1                # state of a disk, which can also be SLOW
FAIL=1                # state of name lookups

export FAULTS_FILE=$work/faults
link_states=000000000 disk_states=000 name_state=0

publish_faults() { printf %s "$link_states$disk_states$name_state" 1<>"$FAULTS_FILE"; }

links() { # the state of each link, as an arithmetic expression of `from` and `to`
    local from to
    link_states=''
    for from in 1 2 3; do
        for to in 1 2 3; do link_states+=$(($1)); done
    done
    publish_faults
}

disks() { # the state of each disk, as an arithmetic expression of `server`
    local server
    disk_states=''
    for server in 1 2 3; do disk_states+=$(($1)); done
    publish_faults
}

names() { # FAIL or 0
    name_state=$(($1))
    publish_faults
}

# ---- The servers ----------------------------------------------------------------

# A server cannot have both --lab and --secrets, so $mode is "lab" or "secrets".
mode=lab
# Each time a server starts, it gets one of these ranges for its election timer, at
# random.
election_timeouts=(100-200 200-400 200-400 800-1600)
longest_timeout=() # each server's maximum election timeout, in milliseconds
guest=1            # the number of the read-only token that rotate_token replaces

guest_token() { echo "token-of-the-guest-$1"; } # number

write_secrets() { # server
    (
        umask 077
        printf '%s\n' "link key-that-the-three-servers-share" "admin operator $ADMIN_TOKEN" \
            "write clients $CLIENT_TOKEN" "read guest $(guest_token "$guest")" >"$work/secrets"
    )
    mv "$work/secrets" "$work/secrets$1"
}

prepare_servers() {
    local i
    prepare_nodes 3
    peers=''
    for i in 1 2 3; do
        http[i]=127.0.0.1$i:${http[i]#*:} raft[i]=server$i:${raft[i]#*:}
        peers+=${peers:+,}${raft[i]}
        write_secrets "$i"
    done
    publish_faults
}

# Starts a server whose clock runs 4.5% fast or slow. Two clocks then differ by less
# than 10%, which is the drift that lease reads tolerate.
start() { # server
    local i=$1 flags=(--lab) enter=() clock=$((RANDOM % 2 ? 955 : 1045))
    local range=${election_timeouts[RANDOM % ${#election_timeouts[@]}]}
    longest_timeout[i]=${range#*-}
    [[ ${MODES:-} != mixed ]] || ((RANDOM % 2)) || flags+=(--paper)
    [[ $mode == lab ]] || flags=(--secrets "$work/secrets$i")
    [[ -z $ca_file ]] || flags+=(--tls-cert "$work/node$i.pem" --tls-key "$work/node$i.key"
        --tls-ca "$work/trusted.pem")
    [[ -z ${namespace_of[i]:-} ]] || enter=(nsenter --net --target "${namespace_of[i]}")
    LD_PRELOAD=$(cd "$B" && pwd)/faults.so FAULTS_SERVER=$i FAULTS_CLOCK=$clock "${enter[@]}" \
        "$RAFTD" -id "node$i" -haddr "server$i:${http[i]##*:}" -raddr "${raft[i]}" \
        --peers "$peers" --election-timeout "$range" --heartbeat 50 \
        --http-workers 400 --snapshot-log-bytes 8MiB "${flags[@]}" "${directory[i]}" \
        </dev/null 2>>"${log[i]}" 6>&- 7<&- &
    pid[i]=$!
    tell pid "$i" "${pid[i]}"
}

# Kills all servers at once, so that any data that none of them has synced is lost, and
# restarts them.
restart_all() {
    local i
    kill -KILL "${pid[@]}"
    for i in 1 2 3; do kill_node "$i"; done
    for i in 1 2 3; do start "$i"; done
}

# Waits for the cluster, and sets $leader, $follower, $third and $any (a random server).
await_cluster() {
    if ! wait_ready 30; then
        end_clients # the history so far can still be checked
        fail "the cluster does not become ready"
    fi
    find_leader || fail "there is no leader"
    third=$((6 - leader - follower))
    any=$((RANDOM % 3 + 1))
}

use_mode() { # lab or secrets
    [[ $mode != "$1" ]] || return 0
    mode=$1
    restart_all
    await_cluster
}
