#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# bench_log.sh - overwrites the same thousand keys many times, and reports the peak
# disk use, which must not keep growing. One server is down for part of the time.
# Environment: BENCH_WRITES (300000), each of 1 KiB; BENCH_LOG_BYTES (8MiB), the log
# size that triggers a snapshot.
set -euo pipefail
cd "$(dirname "$0")/../.."
# shellcheck source=tests/bench/lib.sh
. tests/bench/lib.sh

writes=${BENCH_WRITES:-300000}
timing_flags=(--snapshot-log-bytes "${BENCH_LOG_BYTES:-8MiB}")

sizes=() # the peak size of the largest data directory in each fifth, in kilobytes

# Sends a fifth of the writes, and records the peak disk use meanwhile.
write_fifth() { # label
    local largest
    largest=$(largest_during load "writes, $1" --connections 64 --warmup 0 \
        --duration 600 --count $((writes / 5)) --keys 1000 --value-bytes 1KiB)
    sizes+=("$largest")
    figure "largest directory, $1" \
        "$(echo "$largest" | awk '{ print $1 / 1024 }')" MiB
}

start_fresh_cluster
write_fifth "1st fifth"
write_fifth "2nd fifth"
find_leader || fail "the cluster has no leader"
kill_node "$follower"
write_fifth "3rd fifth, without node $follower"
start_node "$follower"
write_fifth "4th fifth, it catches up"
await_ready "$targets" >/dev/null
write_fifth "5th fifth"
# The loads ran in subshells, so their errors must be counted from the rows.
errors=$(numbers errors "\"writes" | awk '{ n += $1 > 0 } END { print n + 0 }')
figure "values written in all" $((writes / 1024)) MiB
((sizes[4] * 2 < 3 * (sizes[0] > sizes[1] ? sizes[0] : sizes[1]))) ||
    fail "disk use keeps growing: its peak in the last fifth is 50% or more above the first two"
finish log
