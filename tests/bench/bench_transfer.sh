#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# bench_transfer.sh - measures how long a server behind a slow link takes to restart and
# catch up from a snapshot. It needs python3 and `make release`. Below 18 MB, the leader
# still has the log entries, and sends no snapshot.
# Environment: BENCH_MB (30), BENCH_ROUND_TRIP_MS (100), BENCH_BYTES_PER_S (125000000),
# BENCH_ELECTION_TIMEOUT (1000-2000); BENCH_RECEIVER, another raftd for that server.
set -euo pipefail
cd "$(dirname "$0")/../.."
# shellcheck source=tests/bench/lib.sh
. tests/bench/lib.sh

raftctl=${RAFTD%/*}/raftctl
timing_flags=(--election-timeout "${BENCH_ELECTION_TIMEOUT:-1000-2000}")

start_receiver() { RAFTD=${BENCH_RECEIVER:-$RAFTD} start_node 3 --raft-advertise "$proxy"; }

choose_addresses
pick_free_port
proxy=$host:$port
peers=${raft[1]},${raft[2]},$proxy
python3 tests/bench/slow_link.py "$proxy" "${raft[3]}" "${BENCH_ROUND_TRIP_MS:-100}" \
    "${BENCH_BYTES_PER_S:-125000000}" &
start_node 1
start_node 2
start_receiver
await_ready "$targets" >/dev/null
"$raftctl" --server "$targets" put first 1
kill_node 3
sleep 2 # the leader keeps log entries for a follower until it seems dead

head -c 1000000 /dev/urandom >"$work/value"
for ((i = 0; i < ${BENCH_MB:-30}; i++)); do
    curl -fsS -o /dev/null -T "$work/value" "http://${http[1]}/v1/kv/big/$i"
done
for i in 1 2; do
    curl -fsS -o /dev/null "http://${http[i]}/v1/kv/first" # waits for the last write
    curl -fsS -o /dev/null -XPOST "http://${http[i]}/cluster/snapshot"
done

term=$(stat_of 1 term)
began=$(date +%s%3N)
start_receiver
wait_until 120 is_ready 3 || fail "the server does not catch up"
figure "time to catch up" $(($(date +%s%3N) - began)) ms
figure "elections meanwhile" $(($(stat_of 1 term) - term)) terms
wait_until 5 grep -q "installed a snapshot" "${log[3]}" || fail "no snapshot was needed"
finish transfer
