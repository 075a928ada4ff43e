#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# shellcheck disable=SC2034,SC2154 # it shares variables with cluster.bash
#
# faults.bash - the faults of robustness.sh. To add one, write a function here and name
# it in a list at the end.
#
# A fault begins with a healthy cluster, in which $leader leads, $follower and $third
# follow, and $any is a random server. It undoes what it has done before it returns, and
# robustness.sh then waits for the cluster to recover.

moment() { sleep "$1.$((RANDOM % 10))"; } # whole seconds, to which a random part is added

another_leads() { look_for_leader && [[ $leader != "$1" ]]; } # server

# ---- Processes ------------------------------------------------------------------

kill_leader() { kill_node "$leader" && moment 0 && start "$leader"; }
kill_any() { kill_node "$any" && moment 0 && start "$any"; }
kill_all() { restart_all; }

pause_leader() {
    signal STOP "${pid[leader]}"
    moment 1
    signal CONT "${pid[leader]}"
}

stop_leader() { # it transfers leadership, and still answers for a moment
    links 'SLOW * (to == leader)'
    stop_node "$leader"
    links 0
    start "$leader"
}

kill_leader_in_burst() {
    begin_command burst "$follower" "$any"
    moment 0
    kill_node "$leader"
    await_command
    start "$leader"
}

# The server misses more than the log keeps for it, so it comes back by a snapshot.
keep_down() {
    kill_node "$any"
    tell megabytes 32
    moment 2
    start "$any"
}

# ---- The network ----------------------------------------------------------------

cut_for_a_moment() { links "CUT * ($1)" && moment 1 && links 0; }
isolate_leader() { cut_for_a_moment 'from == leader || to == leader'; }
mute_leader() { cut_for_a_moment 'from == leader'; }
deafen_leader() { cut_for_a_moment 'to == leader'; }
cut_one_link() { cut_for_a_moment 'from == leader && to == follower'; }

# Lasts until the server has ended its blocking queries. The manual gives it 3 seconds or
# ten election timeouts, and a query that has not begun to wait has the request timeout.
isolate_for_long() {
    tell prepare-cut "$any"
    links 'CUT * (from == any || to == any)'
    tell cut-off "$any" $((12000 + 12 * longest_timeout[any]))
    links 0
}

limit_bandwidth() { # too little for these timeouts, so there may be elections
    links 'NARROW * (from == any || to == any)'
    tell megabytes 2
    moment 0
    links 0
}

fail_name_lookups() { # the followers must also cope with a leader that is new to them
    names FAIL
    moment 1
    transfer_to "$follower"
    moment 0
    names 0
}

# ---- Disks ----------------------------------------------------------------------

# The leader transfers leadership after many election timeouts. With long timeouts, the
# disk recovers before that.
hang_disk() {
    disks 'HUNG * (server == leader)'
    if ((longest_timeout[leader] <= 400)); then
        wait_until 30 another_leads "$leader" || fail "a leader with a hung disk stays"
    else
        moment 2
    fi
    disks 0
}

slow_disks() { # all of them or one, so that a vote takes longer than most timeouts
    local killed=$leader
    disks 'SLOW * (any != leader || server == follower)'
    kill_node "$killed"
    wait_until 30 another_leads "$killed" || fail "slow disks prevent an election"
    moment 1
    disks 0
    start "$killed"
}

# Only headers are corrupted. Damage to the very last records could pass for a torn write,
# because killing a server acts as a power failure.
corrupt() { # server, pattern of the file names to choose from
    kill_node "$1"
    # shellcheck disable=SC2206 # the pattern is meant to expand
    local files=("${directory[$1]}"/$2)
    printf damaged! 1<>"${files[RANDOM % ${#files[@]}]}"
    start "$1"
}

corrupt_log() { corrupt "$any" 'log-*'; }
corrupt_small_file() {
    local names=(identity term witness)
    corrupt "$any" "${names[RANDOM % 3]}"
}

repairs_of() { # server
    grep -c 'the damage has been repaired' "${log[$1]}" || true
}
has_repaired_more_than() { (($(repairs_of "$1") > $2)); } # server, count

delete_files() { # from a running server
    local before
    before=$(repairs_of "$any")
    signal STOP "${pid[any]}"
    rm -f "${directory[any]}"/{log-????????,snapshot-*,witness}
    signal CONT "${pid[any]}"
    wait_until 30 has_repaired_more_than "$any" "$before" || fail "node $any repairs nothing"
}

# ---- Operators ------------------------------------------------------------------

transfer_to() { # server
    request -XPOST "http://${http[leader]}/cluster/transfer" -d "{\"to\":\"node$1\"}"
}

# Makes each server lead in turn. The old leader must not serve reads from its lease when
# it hears late of the new one. So it is deafened at about the moment at which it tells
# its successor to start an election.
transfer() {
    local delay
    for _ in 1 2 3; do
        printf -v delay 0.%03d $((5 + RANDOM % 25))
        { rest "$delay" && links 'CUT * (to == leader)' && rest 0.2 && links 0; } &
        transfer_to $((leader % 3 + 1))
        wait $!
        await_cluster
        tell settle
    done
}

set_members() { # servers
    request -XPUT "http://${http[follower]}/cluster" -d "$(members_of "$@")"
    [[ $status == 200 ]]
}

change_members() { # the leader leaves, and comes back
    wait_until 20 set_members "$follower" "$third" || fail "node $leader cannot leave: $body"
    wait_until 20 set_members 1 2 3 || fail "node $leader cannot come back: $body"
}

use_fault_injection() { # what clicks in the web UI can do, at random
    local i states=('{}' '{"paused":true}' '{"disk_ms":300}' '{"crash":true}')
    use_mode lab
    for _ in 1 2 3 4 5 6; do
        states[4]="{\"cut\":[\"node$((RANDOM % 3 + 1))\"],\"disk_ms\":$((RANDOM % 50))}"
        request -XPUT "http://${http[RANDOM % 3 + 1]}/lab" -d "${states[RANDOM % 5]}"
        moment 0
    done
    for i in 1 2 3; do
        request -XPUT "http://${http[i]}/lab" -d '{}'
    done
}

# ---- The lists ------------------------------------------------------------------

# `make linear` injects only these.
basic_faults=(transfer kill_leader isolate_leader kill_all pause_leader mute_leader
    change_members stop_leader hang_disk deafen_leader kill_any cut_one_link
    use_fault_injection slow_disks kill_all)

# checks.bash has rotate_token and load_alone.
more_faults=(isolate_for_long rotate_token keep_down fail_name_lookups limit_bandwidth
    kill_leader_in_burst load_alone corrupt_log delete_files corrupt_small_file)
