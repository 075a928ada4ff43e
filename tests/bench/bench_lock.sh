#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# bench_lock.sh - measures the log entries, requests and time that it takes to pass a
# lock through many waiting `raftctl lock` commands. It needs `make release`.
# Environment: BENCH_WAITERS (100), BENCH_JOB_SECONDS (0.05); BENCH_RAFTCTL, another
# raftctl for every second waiter.
set -euo pipefail
cd "$(dirname "$0")/../.."
# shellcheck source=tests/bench/lib.sh
. tests/bench/lib.sh

count=${BENCH_WAITERS:-100}
programs=("${RAFTD%/*}/raftctl" "${BENCH_RAFTCTL:-${RAFTD%/*}/raftctl}")
timing_flags=(--election-timeout 1000-2000)
# mkdir fails if two jobs overlap.
# shellcheck disable=SC2016 # the job's shell expands them
job='mkdir "$1/held" && date +%s%3N >>"$1/starts" && sleep "$2" && rmdir "$1/held"'

applied_index() {
    request "http://${http[leader]}/livez"
    response_header Raft-Index
}

request_count() {
    local i
    for i in 1 2 3; do curl -fsS "http://${http[i]}/metrics"; done |
        awk '$1 ~ /http_requests_total/ { sum += $2 } END { print sum + 0 }'
}

start_fresh_cluster
find_leader || fail "the cluster has no leader"
before=$(applied_index)
requests_before=$(request_count)
# The first holder gives the others time to start waiting.
"${programs[0]}" --server "$targets" lock job sh -c "$job" job "$work" 3 &
waiters=($!)
wait_until 10 test -s "$work/starts" || fail "the first job does not start"
for ((i = 0; i < count; i++)); do
    "${programs[i % 2]}" --server "${http[i % 3 + 1]}" lock job \
        sh -c "$job" job "$work" "${BENCH_JOB_SECONDS:-0.05}" &
    waiters+=($!)
done
for waiter in "${waiters[@]}"; do wait "$waiter" || fail "a job failed"; done
figure "log growth with $count waiters" $(($(applied_index) - before)) entries
figure "HTTP requests at all servers" $(($(request_count) - requests_before)) requests
figure "mean time between the starts of jobs" \
    "$(awk 'NR > 2 { print $1 - last } { last = $1 }' "$work/starts" | mean)" ms
finish lock
