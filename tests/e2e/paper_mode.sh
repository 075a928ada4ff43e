#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# paper_mode.sh - tests what servers with --paper must still do without PreVote and
# CheckQuorum. docs_paper_mode.sh tests how they differ from other servers.
# shellcheck source-path=SCRIPTDIR source=lib/e2e.bash
. "$(dirname "$0")/lib/e2e.bash"

flags=(--lab --paper --snapshot-keep-entries 0)
start_cluster 3 "${flags[@]}"

set_faults() { # node, JSON
    request -XPUT "http://${http[$1]}/lab" -d "$2"
    assert_equal "PUT $2" "$status" 200
}
isolate() { # node
    local a=$(($1 % 3 + 1)) b=$((($1 + 1) % 3 + 1))
    set_faults "$1" "{\"cut\":[\"node$a\",\"node$b\"]}"
    set_faults $a "{\"cut\":[\"node$1\"]}"
    set_faults $b "{\"cut\":[\"node$1\"]}"
}
heal() { for i in 1 2 3; do set_faults $i '{}'; done; }
has_fired() { (($(rule_fired_count "$1" "$2") >= $3)); } # node, rule, count
await_rule() { # node, rule, how many more times it must fire
    wait_until 10 has_fired "$1" "$2" $(($(rule_fired_count "$1" "$2") + $3)) ||
        fail "$2 does not fire on node $1"
}

# ---- Every lease read takes a round of heartbeats, even a forwarded one ----------
before=$(rule_fired_count "$leader" CL_1)
for i in "$leader" "$follower" "$leader" "$leader"; do
    request "http://${http[i]}/v1/kv/none?level=default"
    assert_equal "a lease read at node $i" "$status" 404
done
wait_until 2 has_fired "$leader" CL_1 $((before + 4)) || fail "a lease read has bypassed the core"
assert_equal "reads under a lease" "$(rule_fired_count "$leader" LS_1)" 0

# ---- An isolated leader stays leader, but is neither ready nor in touch ----------
isolate "$leader"
is_alone() { request "http://${http[leader]}/leaderz" && [[ $status:$body == 503:*'no majority'* ]]; }
wait_until 10 is_alone || fail "the isolated leader's /leaderz: $status $body"
request "http://${http[leader]}/key/none?level=default"
assert_matches "a lease read at the isolated leader" "$status" '50?'
request "http://${http[leader]}/v1/kv/none?stale"
assert_matches "its last contact" "$(response_header X-Consul-LastContact)" '[1-9]*'
assert_equal "its role" "$(stat_of "$leader" state)" Leader
wait_until 10 responds_200 "$follower" /v1/session/list || fail "no new leader"
heal
wait_ready 10 || fail "the old leader does not return"
find_leader || fail "no leader"

# ---- A restarted server keeps the promise behind another leader's lease ----------
kill_node "$follower"
printf '%0900000d' 0 >"$work/value"
for i in {1..8}; do
    curl -fsS -m 60 -o /dev/null -T "$work/value" "http://${http[leader]}/v1/kv/$i"
done
await_rule "$leader" LDR_1 25 # the leader keeps entries for a follower for an election timeout
request -XPOST "http://${http[leader]}/cluster/snapshot"
assert_equal "a snapshot" "$status" 200
set_faults "$leader" "{\"cut\":[\"node$follower\"]}"
usual_timing=("${timing_flags[@]}")
timing_flags=(--election-timeout 30000) # a new leader would start the transfer afresh
start_node "$follower" "${flags[@]}"
timing_flags=("${usual_timing[@]}")
is_connected() { [[ $(get_json_field "$follower" /cluster/why says) == *'3 of 3 members up. '* ]]; }
wait_until 10 is_connected || fail "the follower does not restart"
assert_equal "waits after a restart" "$(rule_fired_count "$follower" LS_2)" 1

# ---- The lost chunks of a snapshot are sent again ------------------------------
# The follower replies only once the link is cut, so the chunks that its reply releases are lost.
set_faults "$follower" '{"paused":true}'
set_faults "$leader" '{}'
await_rule "$leader" LDR_1 5
set_faults "$leader" "{\"cut\":[\"node$follower\"]}"
set_faults "$follower" '{}'
await_rule "$leader" LDR_1 5
heal
wait_until 5 caught_up "$follower" || fail "the snapshot never arrives"
assert_equal "snapshots installed" "$(rule_fired_count "$follower" IS_8)" 1
kill_node "$follower"
start_node "$follower" "${flags[@]}"
wait_ready 10 || fail "the follower does not restart"
find_leader || fail "no leader"

# ---- An isolated candidate does not blame the others' disks --------------------
isolate "$follower"
await_rule "$follower" CND_1 1
request "http://${http[follower]}/readyz"
assert_matches "the candidate's reason" "$body" '*whether the leader can reach this server*'

# ---- A removed server does not depose the leader (section 6) -------------------
request "http://${http[leader]}/remove?id=node$follower"
assert_equal "the removal" "$status" 200
term=$(stat_of "$leader" term)
await_rule "$follower" CND_1 1
heal
await_rule $((6 - leader - follower)) MB_8 2
assert_equal "the leader's term" "$(stat_of "$leader" term)" "$term"
finish
