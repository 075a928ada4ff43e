#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# cluster_api.sh - tests the /cluster routes: reading the status, transferring
# leadership, and replacing all three servers in one request and back again.
# shellcheck source-path=SCRIPTDIR source=lib/e2e.bash
. "$(dirname "$0")/lib/e2e.bash"

sees_as_leader() { [[ $(member_field "$1" "${raft[$2]}" role) == leader ]]; } # node to ask, node
has_no_lag() { [[ $(member_field "$follower" "${raft[$1]}" lag) == 0 ]]; } # node
are_ready_with_leader() { # nodes
    local i term=''
    for i in "$@"; do
        [[ $(stat_of "$i" state) != Leader ]] || term=$(stat_of "$i" term)
    done
    for i in "$@"; do # in an older term, a node may still follow a removed leader
        [[ $(stat_of "$i" term) == "$term" ]] && is_ready "$i" || return 1
    done
}

# Heartbeats are rare in this test. A follower that applied a write only at the next
# heartbeat would therefore fail the reads below.
timing_flags=(--election-timeout 2500-4000 --heartbeat 500)
start_cluster 3
request -XPOST "http://${http[leader]}/key" -d '{"before":"1"}'
assert_equal "a write" "$status" 200

# ---- A client that writes through a follower can read its write there ----------
for i in 1 2 3 4 5 6 7 8; do
    request "http://${http[follower]}/keys/own$i/" -d '{"value":"v"}'
    assert_equal "write $i through a follower" "$status" 200
    request "http://${http[follower]}/keys/own$i/"
    assert_equal "read $i from that follower" "$body" '{"value":"v"}'
done

# ---- Reading the cluster's status ----------------------------------------------
request "http://${http[leader]}/cluster"
assert_equal "GET on the leader" "$status" 200
assert_matches "GET on the leader" "$body" \
    '{"cluster":"????????????????","term":"*","leader":"????????????????",*}'
assert_matches "the web UI" "$(curl -sS -m 60 "http://${http[leader]}/")" \
    '<!doctype html>*<template id="live"></template>'
for i in 1 2 3; do
    assert_equal "the leader's role according to node $i" \
        "$(member_field "$i" "${raft[leader]}" role)" leader
    assert_equal "name of node $i" "$(member_field "$follower" "${raft[i]}" name)" "node$i"
    assert_equal "HTTP address of node $i" \
        "$(member_field "$follower" "${raft[i]}" http)" "${http[i]}"
    wait_until 10 has_no_lag "$i" || fail "node $i lags"
    assert_equal "node $i's name in /v1/agent/self" \
        "$(get_json_field "$i" /v1/agent/self NodeName)" "node$i"
done
all_applied() {
    local i
    for i in 1 2 3; do
        [[ $(member_field 1 "${raft[i]}" applied) == $(member_field 1 "${raft[i]}" match) ]] ||
            return 1
    done
}
wait_until 10 all_applied || fail "/cluster does not show that every member has applied its log"

# ---- raftctl --------------------------------------------------------------------
export RAFTCTL_SERVER=${http[follower]}
output=$("$B/raftctl" status) || fail "raftctl status: $?"
assert_matches "raftctl status shows the leader" "$output" "NAME *node$leader *Leader *node3 *"
assert_equal "raftctl status shows no unreachable member" "${output#*NOT HEARD}" "$output"
"$B/raftctl" backup "$work/backup" || fail "raftctl backup: $?"
assert_equal "raftctl backup saves a snapshot" "$(head -c 8 "$work/backup")" RAFTSNAP
assert_equal "raftctl backup leaves no temporary file" "$(echo "$work"/backup*)" "$work/backup"

# ---- Leadership transfer -------------------------------------------------------
request -XPOST "http://${http[leader]}/cluster/transfer" \
    -d "{\"to\":\"node$follower\"}"
assert_equal "transfer" "$status" 200
wait_until 5 sees_as_leader "$follower" "$follower" || fail "node $follower does not lead"
request -XPOST "http://${http[leader]}/cluster/transfer" \
    -d "{\"to\":\"node$leader\"}"
assert_equal "a transfer requested at a follower" "$status" 200
request -XPOST "http://${http[leader]}/cluster/transfer" -d '{"to":"node9"}'
assert_equal "a transfer to an unknown member" "$status" 422
assert_matches "raftctl transfer" "$("$B/raftctl" transfer)" 'node? is now the leader'
exactly_one_passes_leaderz() { # as a load balancer would check
    local i count=0
    for i in 1 2 3; do
        ! responds_200 "$i" /leaderz || count=$((count + 1))
    done
    ((count == 1))
}
wait_until 5 exactly_one_passes_leaderz || fail "/leaderz does not succeed on exactly one node"

# ---- A snapshot -----------------------------------------------------------------
request -XPOST "http://${http[follower]}/cluster/snapshot"
assert_equal "snapshot" "$status" 200
assert_matches "snapshot" "$body" '{"index":"*","term":"*"}'

# ---- Membership changes --------------------------------------------------------
request -XPUT "http://${http[1]}/cluster" -d '{"members":[]}'
assert_equal "an empty member list" "$status" 400

for i in 4 5 6; do start_uninitialized "$i"; done
for i in 4 5 6; do wait_until 10 is_up "$i" || fail "node $i is not up"; done

request -XPUT "http://${http[follower]}/cluster" -d "$(members_json 4 5 6)"
assert_equal "replacing all three members, requested at a follower" "$status" 200
wait_until 20 are_ready_with_leader 4 5 6 || fail "none of the new members becomes leader"
for i in 4 5 6; do
    request -L "http://${http[i]}/key?key=before&level=consistent"
    assert_equal "the old write through node $i" "$body" 1
done
request -L -XPOST "http://${http[4]}/key" -d '{"after":"2"}'
assert_equal "a write to the new members" "$status" 200

# Bring back the original members, which still have their old data directories.
request -XPUT "http://${http[5]}/cluster" -d "$(members_json 1 2 3)"
assert_equal "restoring the original members" "$status" 200
wait_until 20 are_ready_with_leader 1 2 3 || fail "none of the original members becomes leader"
for i in 1 2 3; do
    request -L "http://${http[i]}/key?key=after&level=consistent"
    assert_equal "the later write through node $i" "$body" 2
    assert_equal "node $i knows the other members" "$(member_field "$i" "${raft[2]}" name)" node2
    assert_equal "node $i no longer lists node 4" "$(member_field "$i" "${raft[4]}" name)" ""
done

# ---- A pending change fails if another leader changes the membership first -----
for i in 5 6; do kill_node "$i"; done
transfer_to() { # node
    request -XPOST "http://${http[1]}/cluster/transfer" -d "{\"to\":\"node$1\"}"
    assert_equal "transfer to node $1: $body" "$status" 200
    wait_until 5 sees_as_leader "$1" "$1" || fail "node $1 does not lead"
}
change_is_pending() { # the leader rejects a second change while one is pending
    is_running "$request_pid" || return 0
    request "http://${http[1]}/cluster"
    request -XPUT "http://${http[1]}/cluster" -d "$body"
    [[ $status == 409 ]]
}
# Node 1 is asked to add node 4, and waits because node 4 is down. Meanwhile, another
# leader removes node 3.
overtake_pending_change() {
    request -L -XPUT "http://${http[1]}/cluster" -d "$(members_json 1 2 3 4)"
    assert_equal "four members" "$status" 200
    kill_node 4
    transfer_to 1
    in_background request -XPUT "http://${http[1]}/cluster" -d "$(members_json 1 2 3 4)"
    wait_until 5 change_is_pending || fail "the request to add node 4 is not pending: $status $body"
    transfer_to 2
    request -L "http://${http[2]}/remove?id=node3"
    assert_equal "removing node 3" "$status" 200
    transfer_to 1
    restart_uninitialized 4
    wait_for_response
}
# On a busy machine, node 1 may not be leader when the request to add node 4 arrives. It
# then redirects (307), or the probe gets there first, and the sequence is repeated.
for _ in 1 2 3 4 5; do
    overtake_pending_change
    [[ $status == 307 || $body == *'is under way'* ]] || break
done
assert_matches "the overtaken change is rejected" "$status $body" '409 *another leader changed*'
assert_equal "node 3 stays removed" "$(member_field 1 "${raft[3]}" name)" ""
finish
