#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# cost.sh - counts what a write, a linearizable read and a lease read ("leased") cost
# the leader. Counts vary much less with the machine's load than times do. callgrind
# counts instructions and allocations in our own code only, because the C library's
# code depends on the CPU model. strace counts system calls.
#   cost.sh          fails if a figure is too far above tests/bench/cost.baseline
#   cost.sh --write  writes the baseline
# Environment: RAFTD and RAFTBENCH name optimized builds. LAB=1 runs raftd with --lab.
# shellcheck disable=SC2016 # awk expands the fields
# shellcheck source=tests/e2e/lib/e2e.bash
. "$(dirname "$0")/../e2e/lib/e2e.bash"

baseline=$(dirname "$0")/cost.baseline
count=1000 # requests per load
# Heartbeats are infrequent because they add to the counts. Elections take longer still to
# start, so that the lease survives when a busy machine delays some heartbeats.
timing_flags=(--election-timeout 2000-4000 --heartbeat 500 ${LAB:+--lab})
export RAFTD_HTTP_WORKERS=8

load() { # write, read or leased
    local writes=100 level=consistent
    [[ $1 == write ]] || writes=0
    [[ $1 != leased ]] || level=default
    "$RAFTBENCH" --targets "${http[1]}" --mix $writes --level $level \
        --count $count --keys 50 --warmup 0 --duration 600 >"$work/output" ||
        fail "raftbench failed: $(<"$work/output")"
}

# Starts a cluster in which node 1 runs under a measuring tool. Node 1 bootstraps the
# cluster, so it becomes the leader.
start_under() { # tool with its arguments, number of servers
    local i
    printf '#!/bin/sh\nexec %s "$@"\n' "$1 '$RAFTD'" >"$work/tool"
    chmod +x "$work/tool"
    prepare_nodes "$2"
    for ((i = 2; i <= $2; i++)); do start_node "$i"; done
    RAFTD=$work/tool start_node 1
    wait_ready 60 || fail "the servers did not become ready"
    find_leader
    ((leader == 1)) || fail "the leader is node $leader instead of node 1"
}

# Makes callgrind write its counts since the previous dump to costs.DUMP-THREAD.
dump() {
    vgdb --vgdb-prefix="$work/vgdb" dump >"$work/output" 2>&1 ||
        fail "vgdb: $(<"$work/output")"
}

# An awk program that sums callgrind's output. callgrind gives the name of a function (fn)
# or object file (ob) only once, with an ID, and afterwards only the ID.
sum_callgrind='
    /^c?(fn|ob)=/ {
        kind = substr($1, 1, index($1, "=") - 1)
        id = (kind ~ /ob/ ? "ob" : "fn") substr($1, index($1, "("))
        if (NF > 1) names[id] = $2
        now[kind] = names[id]
    }
    /^calls=/ {
        if (now["ob"] ~ /raftd$/ && now["cfn"] ~ /^(malloc|calloc|realloc)$/)
            allocations += substr($1, 7)
        getline # skip the inclusive cost of the call
        next
    }
    /^[-+*0-9]/ && now["ob"] ~ /raftd$/ { instructions += $2 }
    END {
        print what ", instructions:", instructions / count
        print what ", allocations:", allocations / count
    }'
# An awk program that counts the system calls in strace's output.
count_system_calls='
    / resumed>/ { next } # strace has already printed the start of this call
    { $2 ~ /^(futex|p?select6?)\(/ ? waits++ : calls++ }
    END {
        print what ", system calls that wait for a thread:", waits / count
        print what ", other system calls:", calls / count
    }'

start_under "valgrind -q --tool=callgrind --separate-threads=yes \
    --vgdb-prefix='$work/vgdb' --callgrind-out-file='$work/costs'" 1
dump
load write
dump
load read
dump
load leased
dump
# Leave out the main thread for lease reads. It is idle while the HTTP workers serve them,
# so its count depends only on how long they take.
rm "$work/costs.4-01"
i=2
for what in write read leased; do
    cat "$work"/costs.$i-* | awk -v what=$what -v count=$count "$sum_callgrind"
    i=$((i + 1))
done >"$work/measured"
kill_node 1

for servers in 1 3; do
    rm -r "$work/node1"
    start_under "strace -D -f -A -o '$work/calls'" $servers
    for what in write read leased; do
        : >"$work/calls"
        load $what
        awk -v what="$what in a cluster of $servers" -v count=$count "$count_system_calls" \
            "$work/calls" >>"$work/measured"
    done
    kill_node 1
done

# No request can cost less than this, so a lower figure means that a tool counted nothing,
# or that no requests were sent. The other figures may well be zero.
awk -F ': ' '
    $1 ~ /instructions/ { figures++; if ($2 < 100) { print; low = 1 } }
    $1 ~ /^write, allocations|other system calls/ { figures++; if ($2 < 1) { print; low = 1 } }
    END { exit low || figures != 10 }
' "$work/measured" || fail "some figures are missing, or too low to be true"

if [[ ${1:-} == --write ]]; then
    { gcc --version | head -n 1 && valgrind --version; } | sed 's/^/# /' |
        cat - "$work/measured" >"$baseline"
fi

# A request may exceed the baseline by 20% in instructions, and by 0.5 allocations or system
# calls. The margin is 2.5 calls where the count depends on thread scheduling or on message
# batching. Ten runs, five of them on a busy machine, varied by less than half these margins.
awk -F ': ' '
    /^#/ { next }
    FILENAME == ARGV[1] { expected[$1] = $2; next }
    {
        limit = expected[$1] + ($1 ~ /^(write|read).*(3|wait)/ ? 2.5 : 0.5)
        if ($1 ~ /instructions/) limit = expected[$1] * 1.2
        over = $2 > limit
        bad += over
        printf "%-62s %8.2f, at most %8.2f%s\n", $1, $2, limit,
            over ? " EXCEEDED" : ""
    }
    END { exit bad > 0 }
' "$baseline" "$work/measured" ||
    fail \
    "a request costs more than the baseline allows; if that is intended, run: make cost-baseline"
