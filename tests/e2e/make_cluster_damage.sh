#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# make_cluster_damage.sh - the local cluster must keep its secrets across a restart, and give
# safe advice about a server whose data is corrupt or deleted.
# shellcheck source-path=SCRIPTDIR source=lib/e2e.bash
. "$(dirname "$0")/lib/e2e.bash"

link_programs
export RAFTD NODES=3 CLUSTER_DIR="$work/my data" HTTP_BASE=$((port + 1)) RAFT_BASE=$((port + 11))
unset SLOW ALSO_BASE RAFTD_SECRETS
for i in 1 2 3; do http[i]=$host:$((HTTP_BASE + i - 1)); done
stop_all_processes() { cluster down; }
expect_up() { cluster up && assert_matches "$1" "$exit_code:$output" "$2"; }
is_down() { cluster status && [[ $output == *' - down '* ]] && ! (: <"/dev/tcp/$host/$HTTP_BASE") 2>/dev/null; }
crash_node1() {
    kill -KILL "$(<"$CLUSTER_DIR/node1.pid")"
    wait_until 10 is_down || fail "the server survives SIGKILL"
}
secrets="$work/my secrets"
"$RAFTD" --new-secrets >"$secrets"

RAFTD_SECRETS=$secrets.typo expect_up "a mistyped path" '1:*cannot read RAFTD_SECRETS*has exited*'
[[ $output != *awk:* ]] || fail "awk complains: $output"
[[ ! -e $CLUSTER_DIR/settings ]] || fail "settings that no server accepted are saved"
RAFTD_SECRETS=$secrets expect_up "a new cluster" '0:*'
wait_until 10 raftctl --server "${http[1]}" --secrets "$secrets" put mine kept
cluster down
rm "$CLUSTER_DIR"/node3/{term,witness}
RAFTD_SECRETS=$secrets expect_up "a corrupt server" '1:*is corrupt*recovery.md*node3 has exited*'
rm -r "$CLUSTER_DIR/node3"
expect_up "a wiped server" '1:*node3 has lost its data*member remove*member add*'
wait_until 10 is_up 3
request "http://${http[3]}/lab"
assert_equal "a restarted server, without a token" "$status" 401
expect_up "a second attempt" '0:*member remove*member add*'
advice_restores_key() {
    eval "$(grep -e '--yes member' <<<"$output")" &>/dev/null
    [[ $(raftctl --server "${http[3]}" --secrets "$secrets" get mine) == kept ]]
}
wait_until 10 advice_restores_key || fail "node3 does not serve after: $output"
cluster down

# ---- Without a majority, nothing may be replaced or deleted --------------------
rm -r "$CLUSTER_DIR"/node[23]
bash cmd/raftd/cluster.sh run >"$work/said" 2>&1 &
wait_until 10 grep -qs 'node3 has lost its data' "$work/said" || fail "run: $(<"$work/said")"
expect_up "two wiped servers" '1:*node2 has lost*node3 has lost*recovery.md*'
[[ $output$(<"$work/said") != *'member remove'* ]] || fail "unsafe advice: $output"
cluster down
wait_for_exit $! || fail "make cluster does not exit"

# ---- A running server without a directory has the data only in memory ----------
delete_directory() { wait_until 10 rm -rf "$CLUSTER_DIR/node$1"; } # the server may be writing
CLUSTER_DIR=$work/gone
expect_up "three servers" '0:*'
cluster status
assert_equal "rows beyond 80 columns" "$(awk '/^node/ && length > 80' <<<"$output")" ''
delete_directory 3
expect_up "one deleted directory" '0:*no data directory for node3; see docs/recovery.md*'
delete_directory 2
expect_up "two deleted directories" '1:*no data directory for node2 node3; see docs/recovery.md*'
assert_equal "other advice" "$(grep -E '^cluster:.*(kill|majority)' <<<"$output" || true)" ''
cluster down

# A removed server does not count, even while the only member is starting.
NODES=2 CLUSTER_DIR=$work/removed
expect_up "a cluster that will shrink" '0:*'
removes_node2() {
    raftctl --server "${http[1]}" --yes member remove node2 >/dev/null || true
    has_members 1 1
}
wait_until 10 removes_node2 || fail "node2 cannot be removed"
delete_directory 2
expect_up "a removed server without a directory" '0:*'
crash_node1
expect_up "a restart beside that server" '0:*'
cluster down

NODES=2 CLUSTER_DIR=$work/two
expect_up "two servers" '0:*'
cluster down
rm -r "$CLUSTER_DIR/node1"
expect_up "one wiped server of two" '1:*node1 has lost*new member; see docs/recovery.md?cluster: the cluster did not*'
cluster down

NODES=1 CLUSTER_DIR=$work/one
RAFTD_SECRETS=$secrets expect_up "one server" '0:*'
crash_node1
RAFTD_LOG_LEVEL=typo expect_up "a failed restart" '1:*node1 has exited*'
RAFTD_SECRETS=$secrets.typo expect_up "a restart with a mistyped path" '1:*node1 has exited*'
expect_up "a cluster whose servers have all crashed" '0:*keeping RAFTD_SECRETS*'
request "http://${http[1]}/lab"
assert_equal "that cluster, without a token" "$status" 401
cluster down
rm "$CLUSTER_DIR"/node1/{term,witness}
cluster run
assert_matches "the only server is corrupt" "$exit_code:$output" '1:*is corrupt*recovery.md*node1 exited*'
[[ $output != *'start it again'* ]] || fail "useless advice: $output"
[[ $output != *RAFTD_SECRETS* ]] || fail "cluster-down does not forget the secrets"
finish
