#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# moving_members.sh - restarts members at new addresses, without telling the other
# members. They must find each other, and the leader must record the new addresses.
# shellcheck source-path=SCRIPTDIR source=lib/e2e.bash
. "$(dirname "$0")/lib/e2e.bash"

start_elsewhere() { # node; the member keeps its directory
    prepare_node "$1"
    start_with_flags "$1"
}

lists_new_addresses() { # node
    local listed i
    listed=" $(get_json_field "$1" /cluster raft) "
    for i in 1 2 3; do
        [[ $listed == *" ${raft[i]} "* ]] || return 1
    done
}

expect_new_addresses() { # description
    local i
    wait_ready 10 || fail "$1: a member cannot reach the others"
    for i in 1 2 3; do
        wait_until 10 lists_new_addresses $i || fail "$1: node $i lists an old address"
    done
    passed=$((passed + 1))
}

timing_flags=(--election-timeout 300-600 --heartbeat 30)
start_cluster 3

# In a rolling restart, the operator stops the next member as soon as this one is ready.
# So a moved member must not report ready before the leader has recorded its new
# address. The check is skipped if an election intervened.
term=$(stat_of "$leader" term)
kill_node "$follower"
start_elsewhere "$follower"
wait_ready 10 || fail "a follower that moves does not become ready"
lists_new_addresses "$leader" || (($(stat_of "$leader" term) > term)) ||
    fail "the follower is ready before its move is recorded"
expect_new_addresses "one member moves"

# The leader and a follower move at once, so each can reach only the third member. That
# member misses a write first, so that it cannot become leader and record the moves
# itself.
find_leader
stays=$follower
kill_node "$stays"
expect_eventual_body "a write without the third member" \
    true -L -XPUT -d 1 "http://${http[leader]}/v1/kv/key"
movers=()
for i in 1 2 3; do
    ((i == stays)) || movers+=("$i")
    kill_node $i
done
start_elsewhere "${movers[0]}"
start_elsewhere "${movers[1]}"
start_with_flags "$stays"
expect_new_addresses "two members move at once"

# Each round restarts four randomly chosen members, without waiting for the cluster in
# between. One member ($stays) always keeps its address. The other two get a new address
# at each restart.
seed=${MOVE_SEED:-1}
draw() { # bound; sets $drawn. Unlike $RANDOM, this is the same in every bash.
    seed=$(((seed * 1103515245 + 12345) % 2147483648))
    drawn=$((seed / 65536 % $1))
}
for ((round = 0; round < ${MOVE_ROUNDS:-1}; round++)); do
    description="random moves with MOVE_SEED=$seed"
    draw 3
    stays=$((drawn + 1))
    for _ in 1 2 3 4; do
        draw 3
        member=$((drawn + 1))
        kill_node $member
        ((member == stays)) || prepare_node $member
        start_with_flags $member
        draw 3
        sleep "0.$drawn"
    done
    expect_new_addresses "$description"
done

# A leader that has moved records its new address even if it first fails to add a server.
for i in 1 2 3; do kill_node $i; done
rm -rf "${directory[1]}"
start_with_flags 1
expect_eventual_body "a write to a lone server" true -XPUT -d 1 "http://${http[1]}/v1/kv/key"
kill_node 1
start_elsewhere 1
wait_until 10 is_ready 1 || fail "the lone server does not restart"
request "http://${http[1]}/raft/join" -d "{\"node_id\":\"node2\",\"raft_address\":\"${raft[2]}\"}"
assert_matches "adding a server that is down" "$status:$body" "422:*does not answer*"
lists_own_address() { [[ $(get_json_field 1 /cluster raft) == "${raft[1]}" ]]; }
wait_until 10 lists_own_address || fail "a failed addition hides the leader's move"
finish
