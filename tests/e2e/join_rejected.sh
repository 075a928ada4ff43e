#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# join_rejected.sh - tests that an uninitialized server declines an invitation from a
# cluster that is not in its --peers list. The client must get an error, and the
# membership must not change.
# shellcheck source-path=SCRIPTDIR source=lib/e2e.bash
. "$(dirname "$0")/lib/e2e.bash"

# A new server that says nothing is given up after ten election time-outs.
timing=(--election-timeout 100-200 --heartbeat 20)
start_cluster 1
before=$(cluster_of 1)

start_stranger() { # number: its --peers are itself and nobody we know
    local i=$1
    place "$i"
    peers=127.0.0.1:1,${raft[i]} start_node "$i"
    wait_until 10 is_up "$i" || fail "node $i is not up"
}
members() { shown 1 /cluster raft; }
only_node_1() { [[ $(members) == "${raft[1]}" ]]; }

start_stranger 2
request -XPUT "http://${http[1]}/cluster" -d "$(members_of 1 2)"
same "who refuses is not joined" "$status" 502
like "and it is said why" "$body" \
    "*\"${raft[2]} was invited and stays blank: ${raft[2]} did not accept the request to join, so it was not added. If it has a --peers setting, check that this cluster's leader is listed there\"*"
wait_until 10 only_node_1 || fail "it stays a learner: $(members)"
like "its own log says so" \
    "$(grep -c 'refused to join a cluster: .* is not listed in the --peers setting' "${log[2]}")" "[1-9]*"
request "http://${http[2]}/readyz"
like "it is blank" "$status:$body" "503:blank: *"

# It dies while it is waited for: nobody can say then whether it wanted to.
aside request -XPUT "http://${http[1]}/cluster" -d "$(members_of 1 2)"
is_learner() { ! only_node_1; }
wait_until 10 is_learner || fail "the change does not begin"
kill_node 2
await_answer
same "who dies is not joined" "$status" 503
like "and it is named" "$body" \
    "*\"${raft[2]} does not answer any more; the members are as they were: *"
wait_until 10 only_node_1 || fail "it stays a learner: $(members)"

request -L "http://${http[1]}/key" -d '{"after":"1"}'
same "a write" "$status" 200
same "the cluster" "$(cluster_of 1)" "$before"
finish
