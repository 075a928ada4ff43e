#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# make_cluster_faults.sh - the local cluster's commands must explain a user's faults, and must
# not add to them.
# shellcheck source-path=SCRIPTDIR source=lib/e2e.bash
. "$(dirname "$0")/lib/e2e.bash"

export RAFTD CLUSTER_DIR=$work/it HTTP_BASE=$((port + 1)) RAFT_BASE=$((port + 11))
unset NODES SLOW ALSO_BASE
log[0]=$work/said
for i in 1 2 3; do http[i]=$host:$((HTTP_BASE + i - 1)); done
stop_all_processes() { cluster down; }
signal() { kill "-$1" "$(<"$CLUSTER_DIR/node$2.pid")"; }
inject() { request -XPUT -d "$2" "http://${http[$1]}/lab" && [[ $status == 200 ]]; }
shows() { wait_until 20 grep -qs "$1" "$work/said" || fail "make cluster does not say: $1"; }

SLOW=3 bash cmd/raftd/cluster.sh run >"$work/said" 2>&1 &
for i in 1 2 3; do shows "node$i commits"; done
wait_until 10 inject 1 '{"cut":["node2"]}'
shows 'node1 cuts a link: .* node2'
inject 1 '{"cut":[]}'
shows 'node1 heals a link: .* node2'

# ---- A restart without a majority fails, but stops nothing ---------------------
inject 3 '{"paused":true}'
signal KILL 2
shows 'node2 exited'
finds_no_majority() { [[ $(grep ^node1 "$CLUSTER_DIR/events" | tail -n 1) == *majority*PreVote* ]]; }
wait_until 20 finds_no_majority || fail "node1 is silent"
said=$(grep -c 'node1 .*no majority' "$CLUSTER_DIR/events")
sleep 2 # two more timeouts
assert_equal "lines about the outage" "$(grep -c 'node1 .*no majority' "$CLUSTER_DIR/events")" "$said"
signal STOP 1
# shellcheck disable=SC2317 # it makes the script's time pass faster
hurried_up() (
    sleep() { SECONDS=$((SECONDS + 30)); }
    export -f sleep
    cluster up && echo "$exit_code:$output"
)
assert_matches "up" "$(hurried_up)" '1:*waited for a majority, and for node1 node2*'
assert_matches "a second up" "$(hurried_up)" '1:All nodes are already running*waited for*'
wait_until 10 is_up 2 || fail "node2 was stopped"
cluster status
assert_matches "status" "$output" '*node1 has a process*paused*node3 is paused*'

# ---- With a majority, it does not wait for a paused server ---------------------
signal KILL 3
shows 'node3 exited'
echo 1 1 >"$CLUSTER_DIR/build"
cluster up
assert_matches "up" "$exit_code:$output" '0:*another build*deletes its keys*rm -rf*node1 is not ready*'
signal CONT 1
inject 3 '{"crash":true}' || true # the response may be lost
shows 'node3 crashes'
wait_until 20 is_ready 3 || fail "node3 does not restart"

kill -TERM $!
wait_for_exit $! || fail "make cluster does not exit"
assert_equal "needless lines" "$(grep -E 'take over|another build' "$work/said" || true)" ''
finish
