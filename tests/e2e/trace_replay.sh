#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# trace_replay.sh - records traces on three servers under load, while the leader is
# killed and restarted. Replaying the traces must reproduce the servers' behavior to
# the end.
# shellcheck source-path=SCRIPTDIR source=lib/e2e.bash
. "$(dirname "$0")/lib/e2e.bash"
# shellcheck source-path=SCRIPTDIR source=lib/writers.bash
. "$(dirname "$0")/lib/writers.bash"
RAFTSIM=${RAFTSIM:-build/raftsim}

timing_flags=() # raftd's default timeouts, for a quick failover
prepare_nodes 3
for i in 1 2 3; do
    start_node "$i" --trace "$work/trace$i"
done
wait_ready 20 || fail "the cluster does not become ready"
find_leader || fail "no leader"
start_writers --targets "${http[1]},${http[2]},${http[3]}"
wait_for_writes "$leader" 100
killed=$leader
kill_node "$killed"
wait_for_writes "$follower" 20
start_node "$killed" --trace "$work/trace$killed"
wait_ready 15 || fail "node$killed does not become ready again"
stop_and_verify_writers
for i in 1 2 3; do
    kill_node "$i"
done

exit_code=0
"$RAFTSIM" --replay "$work"/trace[123] >"$work/replay" 2>&1 || exit_code=$?
cat "$work/replay"
assert_equal "exit code of the replay" "$exit_code" 0
# Other elections may occur between these events.
assert_matches "the replay shows the leader's election, crash and restart" "$(<"$work/replay")" \
    "*S$killed leader *crash S$killed *restart S$killed *"
finish
