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

# Sleeps for $1 seconds, plus a random fraction of a second.
sleep_about() { sleep "$1.$((RANDOM % 10))"; }

# Succeeds if the leader is a server other than $1.
has_other_leader() { try_find_leader && [[ $leader != "$1" ]]; }

# ---- Processes ------------------------------------------------------------------

kill_leader() { kill_node "$leader" && sleep_about 0 && start "$leader"; }
kill_any() { kill_node "$any" && sleep_about 0 && start "$any"; }
kill_all() { restart_all; }

pause_leader() {
    send_signal STOP "${pid[leader]}"
    sleep_about 1
    send_signal CONT "${pid[leader]}"
}

# On SIGTERM, the leader transfers leadership, and keeps serving for a moment. The slow
# links make it learn late that it has been replaced.
stop_leader() {
    links 'SLOW * (to == leader)'
    stop_node "$leader"
    links 0
    start "$leader"
}

kill_leader_in_burst() {
    begin_command burst "$follower" "$any"
    sleep_about 0
    kill_node "$leader"
    await_command
    start "$leader"
}

# The server misses so many entries that it can catch up only from a snapshot.
keep_down() {
    kill_node "$any"
    tell megabytes 32
    sleep_about 2
    start "$any"
}

# ---- The network ----------------------------------------------------------------

cut_briefly() { links "CUT * ($1)" && sleep_about 1 && links 0; }
isolate_leader() { cut_briefly 'from == leader || to == leader'; }
mute_leader() { cut_briefly 'from == leader'; }
deafen_leader() { cut_briefly 'to == leader'; }
cut_one_link() { cut_briefly 'from == leader && to == follower'; }

# Partitions a server, which must then end its clients' blocking queries with an error.
# The manual gives it 3 seconds or ten election timeouts to do so. A query that has only
# just arrived may take --request-timeout longer.
isolate_for_long() {
    tell prepare-cut "$any"
    links 'CUT * (from == any || to == any)'
    tell cut-off "$any" $((12000 + 12 * longest_timeout[any]))
    links 0
}

# The bandwidth is too low for these election timeouts, so elections may occur.
limit_bandwidth() {
    links 'NARROW * (from == any || to == any)'
    tell megabytes 2
    sleep_about 0
    links 0
}

# Makes DNS lookups fail, and meanwhile transfers leadership, so that the followers must
# reach a new leader without resolving its name.
fail_name_lookups() {
    names FAIL
    sleep_about 1
    transfer_to "$follower"
    sleep_about 0
    names 0
}

# ---- Disks ----------------------------------------------------------------------

# A leader whose disk hangs must give up leadership after many election timeouts. This
# waits for that only if the leader's timeouts are short. Otherwise it just hangs the
# disk for two or three seconds.
hang_disk() {
    disks 'HUNG * (server == leader)'
    if ((longest_timeout[leader] <= 400)); then
        wait_until 30 has_other_leader "$leader" ||
            fail "a leader with a hung disk does not step down"
    else
        sleep_about 2
    fi
    disks 0
}

# Slows down one disk or all of them, so that saving a vote takes longer than most
# election timeouts.
slow_disks() {
    local killed=$leader
    disks 'SLOW * (any != leader || server == follower)'
    kill_node "$killed"
    wait_until 30 has_other_leader "$killed" || fail "slow disks prevent an election"
    sleep_about 1
    disks 0
    start "$killed"
}

# Overwrites the header of one of a server's files, and restarts the server. It leaves
# the end of the file alone, because the server could mistake damage there for a write
# torn by the kill.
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

# Deletes the log, the snapshots and the witness file of a running server.
delete_files() {
    local before
    before=$(repairs_of "$any")
    send_signal STOP "${pid[any]}"
    rm -f "${directory[any]}"/{log-????????,snapshot-*,witness}
    send_signal CONT "${pid[any]}"
    wait_until 30 has_repaired_more_than "$any" "$before" ||
        fail "node $any does not repair its files"
}

# ---- Administrative actions --------------------------------------------------

transfer_to() { # server
    request -XPOST "http://${http[leader]}/cluster/transfer" -d "{\"to\":\"node$1\"}"
}

# Makes each server the leader in turn. An old leader must not serve lease reads even if
# it learns late of its successor. So its incoming links are cut at about the moment
# when it tells the successor to start an election.
transfer() {
    local delay
    for _ in 1 2 3; do
        printf -v delay 0.%03d $((5 + RANDOM % 25))
        {
            sleep "$delay" && links 'CUT * (to == leader)' &&
                sleep 0.2 && links 0
        } &
        transfer_to $((leader % 3 + 1))
        wait $!
        await_cluster
        tell settle
    done
}

set_members() { # servers
    request -XPUT "http://${http[follower]}/cluster" -d "$(members_json "$@")"
    [[ $status == 200 ]]
}

# Succeeds if the witnesses on disk of the two servers that stay members have this flag
# for "the other voters form a majority" (CAN_REFILL_AT in raft/storage/witness.c).
witnesses_say() { # 0 or 1
    local i
    for i in "$follower" "$third"; do
        [[ $(od -An -j 112 -N 1 -tu1 "${directory[i]}/witness") == *$1* ]] || return 1
    done
}

# Removes the leader from the cluster, and adds it again. It waits for the witnesses,
# because the next fault may damage a log, and a cluster of two cannot heal that.
change_members() {
    wait_until 20 set_members "$follower" "$third" ||
        fail "node $leader cannot be removed: $body"
    wait_until 20 witnesses_say 0 || fail "the witnesses do not record the removal"
    wait_until 20 set_members 1 2 3 || fail "node $leader cannot be added again: $body"
    wait_until 20 witnesses_say 1 || fail "the witnesses do not record the addition"
}

# Injects random faults through PUT /lab, as the web UI does.
use_fault_injection() {
    local i states=('{}' '{"paused":true}' '{"disk_ms":300}' '{"crash":true}')
    use_mode lab
    for _ in 1 2 3 4 5 6; do
        states[4]="{\"cut\":[\"node$((RANDOM % 3 + 1))\"],\"disk_ms\":$((RANDOM % 50))}"
        request -XPUT "http://${http[RANDOM % 3 + 1]}/lab" -d "${states[RANDOM % 5]}"
        sleep_about 0
    done
    for i in 1 2 3; do
        request -XPUT "http://${http[i]}/lab" -d '{}'
    done
}

# ---- The lists of faults -----------------------------------------------------

# `make linear` injects only these.
basic_faults=(transfer kill_leader isolate_leader kill_all pause_leader mute_leader
    change_members stop_leader hang_disk deafen_leader kill_any cut_one_link
    use_fault_injection slow_disks kill_all)

# rotate_token and load_alone are defined in checks.bash.
more_faults=(isolate_for_long rotate_token keep_down fail_name_lookups limit_bandwidth
    kill_leader_in_burst load_alone corrupt_log delete_files corrupt_small_file)
