#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# bench_https.sh - compares HTTPS with plain HTTP, on connections that stay open.
#
# One cluster speaks plain HTTP, and another HTTPS. h2load drives their leaders in turn,
# and the ratio is taken within each round, because the machine's speed varies. By
# default a cluster has one server, so that no replication hides the cost of HTTPS.
ROUNDS=${BENCH_ROUNDS:-5} SECONDS_EACH=${BENCH_SECONDS:-2}
CONNECTIONS=${BENCH_CONNECTIONS:-64} SERVERS=${BENCH_SERVERS:-1}
# shellcheck source=tests/bench/lib.sh
. tests/bench/lib.sh
# shellcheck source=tests/e2e/lib/https.bash
. tests/e2e/lib/https.bash

schemes=() # by node

# Succeeds if one of the nodes is the leader, and then sets $leader to it.
has_leader() { # nodes
    for leader in "$@"; do
        request "http://${http[leader]}/leaderz"
        [[ $status != 200 ]] || return 0
    done
    return 1
}

# Starts a cluster, sets $leader, and creates the key that the loads use.
start_servers() { # first node, http|https, flags
    local i nodes=()
    scheme=$2 peers=''
    for ((i = $1; i < $1 + SERVERS; i++)); do
        nodes+=("$i") schemes[i]=$2 peers+=${peers:+,}${raft[i]}
    done
    for i in "${nodes[@]}"; do start_node "$i" "${@:3}"; done
    wait_until 20 has_leader "${nodes[@]}" || fail "the $2 cluster has no leader"
    expect_eventual_body "a first write" true -XPUT --data-binary "@$work/value" \
        "http://${http[leader]}/v1/kv/a"
}

# Prints the requests per second, and the leader's CPU time per request in microseconds.
measure() { # node, reads|writes
    local before arguments=()
    [[ $2 == reads ]] || arguments=(-d "$work/value" -H ':method: PUT')
    before=$(ticks_of "${pid[$1]}")
    h2load --h1 --clients "$CONNECTIONS" --duration "$SECONDS_EACH" --warm-up-time 0 \
        "${arguments[@]}" "${schemes[$1]}://${http[$1]}/v1/kv/a" >"$work/h2load" 2>&1
    awk -v us=$((($(ticks_of "${pid[$1]}") - before) * 1000000 / $(getconf CLK_TCK))) '
        /^finished in/ { rate = $4 }
        /^requests:/ { done = $8; failed = $10 + $12 }
        END { if (failed || !done) exit 1; print rate, us / done }' "$work/h2load" ||
        fail "h2load had failed requests, or completed none: $(<"$work/h2load")"
}

# Prints the median of an awk expression over the rounds. $1 and $2 are the rate and CPU
# time with HTTP, and $3 and $4 are those with HTTPS.
median_of() { awk "{ print $1 }" "$work/rounds" | median; }

issue_certificate ca
issue_certificate server ca "IP:$host"
use_certificate server
curl_flags=(--cacert "$work/ca.pem")
printf '%0100d' 0 >"$work/value"
prepare_nodes $((2 * SERVERS))
start_servers 1 http
plain_leader=$leader
start_servers $((SERVERS + 1)) https "${tls_flags[@]}"

# shellcheck disable=SC2016 # awk expands the fields
for operation in reads writes; do
    say "$operation, $ROUNDS rounds"
    for ((round = 0; round < ROUNDS; round++)); do
        plain=$(measure "$plain_leader" $operation)
        secure=$(measure "$leader" $operation)
        echo "$plain $secure"
    done >"$work/rounds"
    figure "$operation, HTTP" "$(median_of '$1')" 'per second'
    figure "$operation, HTTPS" "$(median_of '$3')" 'per second'
    figure "$operation, HTTPS / HTTP" "$(median_of '100 * $3 / $1')" %
    figure "$operation, HTTP, leader CPU" "$(median_of '$2')" us
    figure "$operation, HTTPS, leader CPU" "$(median_of '$4')" us
done
finish https
