#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# remove_leader.sh - shrinks a cluster of five to one by removing its leader with raftctl,
# through itself or a random member. No removal may leave the cluster without a leader. The
# disks are slow, so that a new leader cannot accept the change at once.
# shellcheck source-path=SCRIPTDIR source=lib/e2e.bash
. "$(dirname "$0")/lib/e2e.bash"

raftctl=$(dirname "$RAFTD")/raftctl
start_cluster 5 --lab
for i in "${!pid[@]}"; do
    request -XPUT -d '{"disk_ms":30}' "http://${http[i]}/lab"
    assert_equal "slowing down disk $i" "$status" 200
done

is_healthy() { "$raftctl" --server "${http[leader]}" status --check >/dev/null 2>&1; }
some_node_leads() {
    local i
    for i in "${!pid[@]}"; do
        ! responds_200 "$i" /leaderz || return 0
    done
    return 1
}

while ((${#pid[@]} > 1)); do
    find_leader || fail "no leader"
    wait_until 10 is_healthy || fail "the cluster is not healthy"
    members=("${!pid[@]}")
    asked=${members[RANDOM % ${#members[@]}]}
    ((${#members[@]} != 3)) || asked=$leader
    what="removing node$leader through node$asked"
    output=$("$raftctl" --server "${http[asked]}" --yes member remove "${raft[leader]}" 2>&1) ||
        fail "$what: $output"
    assert_matches "$what" "$output" $'Quorum needed*}\nDone'
    kill_node "$leader"
    unset "pid[leader]"
    some_node_leads || fail "$what left no leader"
done
finish
