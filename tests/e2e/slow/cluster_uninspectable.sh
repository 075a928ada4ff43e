#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# cluster_uninspectable.sh - tests the local cluster's commands when they may not inspect the
# servers' processes, as after `newgrp` or in a container. Needs Linux with util-linux.
# shellcheck source-path=SCRIPTDIR source=../lib/e2e.bash
. "$(dirname "$0")/../lib/e2e.bash"

top=$PWD
work=$(cd "$work" && pwd)
export NODES=1 HTTP_BASE=$((port + 1)) RAFT_BASE=$((port + 4))
unset CLUSTER_DIR ALSO_BASE
http[1]=$host:$HTTP_BASE
servers=() # the pids of the running servers, which are not children of this shell

# A user may not inspect a process whose program is unreadable. Root may not inspect one
# that has more capabilities, unless it has CAP_SYS_PTRACE itself.
cp "$RAFTD" "$work/raftd"
chmod 111 "$work/raftd"
export RAFTD=$work/raftd
restricted=()
((EUID != 0)) || restricted=(setpriv --bounding-set=-sys_ptrace --inh-caps=-sys_ptrace)

expect() { # pattern for "exit code:output", clone, subcommand of cluster.sh or "clean"
    local command=(bash "$top/cmd/raftd/cluster.sh" "$3")
    [[ $3 != clean ]] || command=(sh "$top/cmd/packaging/data_dir.sh" clean build)
    exit_code=0
    output=$(cd "$work/$2" && "${restricted[@]}" "${command[@]}" 2>&1) || exit_code=$?
    assert_matches "$3 in $2" "$exit_code:$output" "$1"
}
start_in() { # clone
    mkdir -p "$work/$1"
    output=$(cd "$work/$1" && bash "$top/cmd/raftd/cluster.sh" up 2>&1) || fail "$output"
    read -ra servers <<<"$(cd "$work/$1" && cat "${CLUSTER_DIR:-build/cluster}"/node?.pid | xargs)"
    "${restricted[@]}" test ! -e "/proc/${servers[0]}/fd/0" || fail "the server can be inspected"
}
expect_stopped() {
    ! is_up 1 || fail "the server still runs"
    servers=()
}
stop_all_processes() { ((${#servers[@]} == 0)) || kill -KILL "${servers[@]}" || true; }

# ---- A clone finds its own servers, and a copy leaves them alone -----------------
start_in original
expect "0:*node1 *${servers[0]} Leader *" original status
expect '0:All nodes are already running*' original up
cp -RP "$work/original" "$work/copy"
expect '1:*left alone node1*0 nodes stopped*' copy down
expect '0:*' copy clean
cp -al "$work/original" "$work/hard-linked"
expect '1:*cannot tell*0 nodes stopped*' hard-linked down
rm -r "$work/hard-linked"
is_up 1 || fail "a copy has stopped the original's server"
mv "$work/original" "$work/renamed"
expect '0:1 node stopped*' renamed down
expect_stopped

NODES=3 start_in three
expect '0:Stopping *' three clean
expect_stopped

CLUSTER_DIR=$work/absolute start_in renamed
CLUSTER_DIR=$work/absolute expect '0:1 node stopped*' copy down
expect_stopped

# ---- Data behind a link may belong to a copy, so nothing is stopped or deleted -----
export XDG_STATE_HOME=$work/state
data=$XDG_STATE_HOME/raft-cluster.12345678
mkdir -p "$data" "$work/linked/build"
ln -s "$data" "$work/linked/build/cluster"
start_in linked
expect '0:*cannot tell*node1 * [?] Leader *' linked status
expect '1:*cannot tell*0 nodes stopped*' linked down
expect '1:*cannot tell*may still use the data in build/cluster' linked clean
is_up 1 || fail "a server of unknown ownership was stopped"
[[ -e $data/node1/identity && -e $data/node1.pid ]] || fail "its files were deleted"
kill -KILL "${servers[0]}"
wait_until 10 flock -n "$data/node1/lock" true || fail "the server survives SIGKILL"
servers=()
expect "0:*rm -rf $data" linked clean

# ---- The same holds for a pid that means nothing here, as in another container ------
start_in renamed
echo $$ >"$work/renamed/build/cluster/node1.pid"
expect '1:*cannot tell*may still use the data*' renamed clean
rm "$work/renamed/build/cluster/node1.pid"
expect '1:*cannot tell*may still use the data*' renamed clean
echo "${servers[0]}" >"$work/renamed/build/cluster/node1.pid"
expect '0:1 node stopped*' renamed down
expect_stopped
finish
