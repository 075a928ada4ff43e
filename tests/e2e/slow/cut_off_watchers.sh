#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# cut_off_watchers.sh - tests a server that is partitioned or removed while clients wait
# there for a key to change (blocking queries). It must end those queries with "no
# leader", and `raftctl watch` and `raftctl lock` must move to another server.
# shellcheck source-path=SCRIPTDIR source=../lib/e2e.bash
. "$(dirname "$0")/../lib/e2e.bash"

raftctl=$(dirname "$RAFTD")/raftctl
timing_flags=(--election-timeout 200-400 --heartbeat 50)
start_cluster 3 --lab
servers=${http[1]},${http[2]},${http[3]}

put() { # value
    expect_eventual_body "writing $1" true -XPUT -d "$1" "http://${http[2]}/v1/kv/k"
}

# Starts a blocking query on k in the background. The response goes to $work/NAME.
start_query() { # name, server, further parameters
    local index
    request "http://${http[$2]}/v1/kv/k?stale"
    index=$(response_header X-Consul-Index)
    curl -s -w ' %{http_code}' "http://${http[$2]}/v1/kv/k?raw&index=$index${3:-}" \
        >"$work/$1" &
}

contains() { grep -q "$2" "$work/$1"; } # name, pattern

expect_output() { # name, pattern
    wait_until 10 contains "$1" "$2" || fail "$1 has no '$2': $(<"$work/$1")"
    passed=$((passed + 1))
}

inject() { # server, faults
    request -XPUT -d "$2" "http://${http[$1]}/lab"
    assert_equal "injecting $2" "$status" 200
}

# ---- Server 1 is partitioned -------------------------------------------------

put old
expect_eventual_body "server 1 has the key" old "http://${http[1]}/v1/kv/k?raw&stale"
start_query linearizable 1
start_query stale 1 '&stale'
"$raftctl" --server "$servers" watch k >"$work/watch" 2>&1 &
watch=$!
# shellcheck disable=SC2016 # the job's shell expands $1
"$raftctl" --server "$servers" lock --ttl 2m job sh -c \
    'echo running; until [ -e "$1" ]; do sleep 0.1; done' sh "$work/done" \
    >"$work/first" 2>&1 &
first=$!
expect_output watch old
expect_output first running
"$raftctl" --server "$servers" lock --ttl 2m job echo running >"$work/second" 2>&1 &

inject 1 '{"cut":["node2","node3"]}'
inject 2 '{"cut":["node1"]}'
inject 3 '{"cut":["node1"]}'
put new
expect_output linearizable '^no leader.* 500$'
expect_output watch new
kill_child "$watch"
touch "$work/done"
expect_output second running
wait_for_exit "$first" || fail "the first raftctl lock does not exit"
assert_equal "the first job kept its lock" "$exit_code" 0
assert_equal "the stale query still waits" "$(<"$work/stale")" ''

for i in 1 2 3; do inject "$i" '{}'; done
expect_output stale '^new 200$'

# ---- Server 3 is removed ------------------------------------------------------------

expect_eventual_body "server 3 has the key" new "http://${http[3]}/v1/kv/k?raw&stale"
start_query removed 3
is_removed() {
    request -L -XPUT -d "$(members_json 1 2)" "http://${http[2]}/cluster"
    [[ $status == 200 ]]
}
wait_until 10 is_removed || fail "server 3 cannot be removed: $body"
expect_output removed '^no leader.* 500$'
finish
