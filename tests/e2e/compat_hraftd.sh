#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# compat_hraftd.sh - tests compatibility with the demo program hraftd, in its variant
# with the routes /setup and /shutdown. Three standalone servers form a cluster through
# /setup, which also gives them new names. The test then covers failover, moving the
# leadership, and /shutdown with one server down.
# shellcheck source-path=SCRIPTDIR source=lib/e2e.bash
. "$(dirname "$0")/lib/e2e.bash"
# shellcheck source-path=SCRIPTDIR source=lib/compat.bash
. "$(dirname "$0")/lib/compat.bash"

start() { # node
    start_with_command "$1" "$program_dir/hraftd" -id "node$1" -haddr ":${http[$1]#*:}" \
        -raddr ":${raft[$1]#*:}" "d$1"
}

ids=('' boss second third fourth)
setup_body() { # leader's id, leader's node, the other nodes
    local i http_list='' raft_list='' id_list='' id=$1 to=$2
    shift 2
    for i in "$@"; do
        http_list+="${http_list:+,}\"${http[i]}\""
        raft_list+="${raft_list:+,}\"${raft[i]}\""
        id_list+="${id_list:+,}\"${ids[i]}\""
    done
    echo "{\"leaderAddr\":\"${http[to]}\",\"leaderRaftAddr\":\"${raft[to]}\",
        \"leaderId\":\"$id\",\"clientAddrs\":[$http_list],
        \"clientRaftAddrs\":[$raft_list],\"clientIds\":[$id_list],
        \"comment\":\"as the demo's own clients send it\"}"
}
all_name_leader() { # node
    local i
    for i in "${!pid[@]}"; do
        [[ -n ${pid[i]} ]] || continue
        post "$i" /info ''
        [[ $status:$body == "200:{\"leaderAddr\":\"${raft[$1]}\"}" ]] ||
            return 1
    done
}
expect_leader() { # description, node
    wait_until 5 all_name_leader "$2" || fail "$1: node $2 does not lead: $status $body"
    passed=$((passed + 1))
    leader=$2
}

# ---- Setup -------------------------------------------------------------------
start_all 3
for i in 1 2 3; do
    post "$i" /init ''
    assert_response "init of node $i" 200 ""
    wait_until 5 has_members "$i" 1 || fail "node $i has no cluster of its own"
done
first=$(setup_body boss 1 2 3)
post 1 /setup "$first"
assert_response "setup" 200 ""
expect_leader "setup" 1
# The members get their names from the request body, not from their -id flags.
assert_equal "the members' names and the number of other voters" \
    "$(member_names 1):$(stat_of 1 num_peers)" \
    "boss second third:2"
post 1 /setup "$first"
assert_response "the same setup again" 200 ""
assert_equal "repeating the setup adds no member" "$(member_count 1)" 3
post 2 /info ''
expect_content_type info application/json
post 1 /setup "{\"leaderAddr\":\"${http[1]}\"}"
assert_equal "a setup with missing fields" "$status" 400

# ---- Keys --------------------------------------------------------------------
before=$(stat_of 1 last_log_index)
post 1 /key '{"myKey":"myValue","k1":"v1","k2":"v2"}'
assert_response "writing a map of three keys" 200 ""
assert_equal "the map is one log entry" "$(stat_of 1 last_log_index)" $((before + 1))
request "http://${http[1]}/key/myKey"
assert_response "reading a key" 200 '{"myKey":"myValue"}'
expect_content_type "reading a key" application/json
request "http://${http[1]}/key/nothing"
assert_response "a missing key" 200 '{"nothing":""}'
request -XDELETE "http://${http[1]}/key/k2"
assert_response "a deletion" 200 ""
request "http://${http[1]}/key/k2"
assert_response "the deleted key" 200 '{"k2":""}'
post 1 /key '{"k3":"v3","k4":4}'
assert_equal "a map with a value that is not a string" "$status" 400
request "http://${http[1]}/key/k3"
assert_response "no key of the rejected map is stored" 200 '{"k3":""}'
request -L "http://${http[3]}/key/k1"
assert_response "a key through node 3" 200 '{"k1":"v1"}'
expect_eventual_body "a stale read on node 3" '{"k1":"v1"}' "http://${http[3]}/key/k1?level=stale"

# ---- The leader is killed ----------------------------------------------------
kill_node 1
wait_new_leader 5
for i in 2 3; do
    expect_eventual_body "node $i knows the new leader" \
        "{\"leaderAddr\":\"${raft[leader]}\"}" -XPOST "http://${http[i]}/info"
done
post "$leader" /key '{"after":"1"}'
assert_response "a write to the new leader" 200 ""
start 1
wait_for_members 3

# ---- Repeating /setup moves the leadership -------------------------------------
post 2 /setup "${first//127.0.0.1:/:}" # addresses as in the flags
assert_response "setup once more" 200 ""
expect_leader "setup once more" 1
post 1 /setup "$(setup_body second 2 1 3)"
assert_response "setup with node 2 as leader" 200 ""
expect_leader "setup with node 2 as leader" 2
post 1 /setup "$(setup_body third 2 1 3)"
assert_response "setup whose leaderId and addresses name different nodes" 200 ""
expect_leader "leaderId overrides the addresses" 3
assert_equal "no member is listed twice" "$(member_names 3)" "boss second third"
post 3 /key '{"moved":"1"}'
assert_response "a write" 200 ""

# ---- Shutdown ----------------------------------------------------------------
# The request names node 4, which is not a member, and node 1, which is down.
prepare_node 4
start 4
wait_until 10 is_up 4 || fail "node 4 is not up"
kill_node 1
post 3 /shutdown "$(setup_body third 3 1 2 4)"
assert_response "shutdown with one member down" 200 ""
expect_node_exit 3 0
expect_node_exit 2 0
is_up 4 || fail "/shutdown also stopped a server that is not a member"
post 4 /kill ''
assert_response "kill" 200 ""
expect_node_exit 4 0

# ---- Restart with the same command lines ---------------------------------------
kill_and_restart 1 2 3
assert_equal "members after the restart" "$(member_names "$leader")" "boss second third"
for i in 1 2 3; do
    request -L "http://${http[i]}/key/myKey?level=consistent"
    assert_response "the first write, through node $i" 200 '{"myKey":"myValue"}'
    request -L "http://${http[i]}/key/moved?level=consistent"
    assert_response "the last write, through node $i" 200 '{"moved":"1"}'
done
post "$follower" /setup "$first"
assert_response "setup of servers with data" 200 ""
expect_leader "setup of servers with data" 1
finish
