#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# compat_raftdb.sh - tests compatibility with the demo program raftdb: forming a cluster
# with -join, writing several keys as one JSON map, the three read consistency levels,
# redirects, and a server that has lost its quorum.
# shellcheck source-path=SCRIPTDIR source=lib/e2e.bash
. "$(dirname "$0")/lib/e2e.bash"
# shellcheck source-path=SCRIPTDIR source=lib/compat.bash
. "$(dirname "$0")/lib/compat.bash"
host=localhost

start() { # node
    local begin=()
    case $1 in
    2) begin=(-join "${http[1]}") ;;
    3) begin=(-join "${http[2]}") ;; # a follower can take the join request
    esac # the other nodes bootstrap their own cluster
    start_with_command "$1" "$program_dir/raftd" -id "node$1" -haddr "${http[$1]}" \
        -raddr "${raft[$1]}" "${begin[@]}" "node$1"
}
start_all 3
wait_for_members 3
assert_equal "names" "$(member_names 1 | tr ' ' '\n' | sort)" $'node1\nnode2\nnode3'
L=${http[$leader]}
F=${http[$follower]}

# ---- Maps --------------------------------------------------------------------
before=$(stat_of "$leader" last_log_index)
request -XPOST "http://$L/key" -d '{"foo":"bar","zoo":"cat","tea":"milk"}'
assert_response "writing a map of three keys" 200 ""
assert_equal "the map is one log entry" "$(stat_of "$leader" last_log_index)" $((before + 1))
request -L -XPOST "http://$F/key" -d '{"foo":"other","zoo":["cat"]}'
assert_equal "a map with a value that is not a string" "$status" 400
request -XPOST "http://$L/key" -d '{"foo":"other","zoo":"cat"'
assert_equal "a truncated map" "$status" 400
request -XPOST "http://$L/key" -d '["foo"]'
assert_equal "an array instead of a map" "$status" 400
request "http://$L/key/foo?level=consistent"
assert_response "the rejected maps changed nothing" 200 '{"foo":"bar"}'
request -XDELETE "http://$L/key/tea"
assert_response "a deletion" 200 ""
request -XDELETE "http://$L/key/tea"
assert_response "deleting a missing key" 200 ""
request "http://$L/key/tea"
assert_response "the deleted key" 200 '{"tea":""}'

# ---- Read levels ---------------------------------------------------------------
for level in '' '?level=stale' '?level=default' '?level=consistent'; do
    request "http://$L/key/foo$level"
    assert_response "a read at the leader$level" 200 '{"foo":"bar"}'
    expect_content_type "a read at the leader$level" application/json
    request -L "http://$F/key/foo$level"
    assert_response "a read at a follower$level, with -L" 200 '{"foo":"bar"}'
    [[ $level != '?level=stale' ]] || continue
    request "http://$F/key/foo$level"
    assert_equal "a read at a follower$level, without -L" "$status:$(response_header location)" \
        "307:http://$L/key/foo$level"
done
expect_eventual_body "a stale read at a follower" '{"foo":"bar"}' \
    "http://$F/key/foo?level=stale"
request "http://$F/key/foo?level=newest"
assert_equal "an unknown level" "$status" 400
request -XPOST "http://$F/key" -d '{"foo":"2"}'
assert_equal "a write to a follower" "$status:$(response_header location)" "307:http://$L/key"
request -XDELETE "http://$F/key/foo"
assert_equal "a deletion at a follower" "$status:$(response_header location)" \
    "307:http://$L/key/foo"
request -L -XDELETE "http://$F/key/zoo"
assert_response "a deletion that follows the redirect" 200 ""
for i in 1 2 3; do
    for name in "node$i" "${raft[i]}" "${http[i]}"; do
        request "http://$L/key/$name"
        assert_response "the members' names and addresses are not keys: $name" \
            200 "{\"$name\":\"\"}"
    done
done

# ---- Join --------------------------------------------------------------------
prepare_node 4
start 4
wait_until 10 is_ready 4 || fail "node 4 does not bootstrap its own cluster"
assert_equal "node 4 on its own" "$(stat_of 4 state):$(member_count 4)" "Leader:1"
member="{\"id\":\"node4\",\"httpAddr\":\"${http[4]}\",\
\"raftAddr\":\"${raft[4]}\"}"
for bad in '{"id":"node4"}' "${member/httpAddr/addr_http}" '{}' '{' ''; do
    request -XPOST "http://$L/join" -d "$bad"
    assert_equal "joining '$bad'" "$status" 400
done
request -XPOST "http://$F/join" -d "$member"
assert_equal "joining through a follower" "$status:$(response_header location)" \
    "307:http://$L/join"
request -XPOST "http://$L/join" -d "$member"
assert_response "node 4 joins" 200 ""
wait_for_members 4
expect_eventual_body "node 4 has the earlier write" '{"foo":"bar"}' \
    "http://${http[4]}/key/foo?level=stale"
request -L "http://${http[4]}/remove?id=node4"
assert_response "node 4 leaves" 200 ""
kill_node 4
unset 'pid[4]'

# ---- One of three members is left ----------------------------------------------
wait_for_members 3
alone=$follower
A=${http[$alone]}
expect_rejected() { # description, arguments of request
    request "${@:2}"
    assert_matches "$1, without a leader" "$status:$body" "503:node is not the leader*"
    assert_equal "$1: the body ends with one newline" \
        "$(response_header content-length)" $((${#body} + 1))
    assert_matches "$1: Retry-After" "$(response_header retry-after)" '[0-9]*'
    assert_equal "$1: no redirect" "$(response_header location)" ""
}
has_no_leader() { request -XPOST "http://$A/info" && [[ $body == *'""}' ]]; }
expect_all_rejected() {
    expect_rejected "a read" "http://$A/key/foo"
    expect_rejected "a default read" "http://$A/key/foo?level=default"
    expect_rejected "a consistent read" "http://$A/key/foo?level=consistent"
    expect_rejected "a deletion" -XDELETE "http://$A/key/foo"
    expect_rejected "a write" -XPOST "http://$A/key" -d '{"foo":"3"}'
    expect_rejected "a join" -XPOST "http://$A/join" -d "$member"
}
for i in 1 2 3; do [[ $i == "$alone" ]] || kill_node "$i"; done
wait_until 10 has_no_leader || fail "the remaining node still reports a leader"
request "http://$A/key/foo?level=stale"
assert_response "a stale read" 200 '{"foo":"bar"}'
expect_all_rejected

# After a restart without a quorum, the node cannot know which of its entries are
# committed. Stale reads then see only its last snapshot. It has none, so the key is
# missing.
kill_node "$alone"
start "$alone"
wait_until 3 is_up "$alone" || fail "HTTP is not up without a quorum"
request "http://$A/key/foo?level=stale"
assert_response "a stale read, started alone" 200 '{"foo":""}'
expect_all_rejected

# ---- Restart with the same command lines ---------------------------------------
kill_and_restart 1 2 3
for i in 1 2 3; do
    assert_equal "the members of node $i" "$(member_count "$i")" 3
    request -L "http://${http[i]}/key/foo?level=consistent"
    assert_response "an earlier write, through node $i" 200 '{"foo":"bar"}'
done
old=$leader
kill_node "$old"
wait_new_leader 5
request -L -XPOST "http://${http[$leader]}/key" -d '{"after":"1"}'
assert_response "a write to the new leader" 200 ""
finish
