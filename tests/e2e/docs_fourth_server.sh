#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# docs_fourth_server.sh - runs the commands in docs/membership.md that add a server to
# `make cluster`, and remove it again.
# shellcheck source-path=SCRIPTDIR source=lib/e2e.bash
. "$(dirname "$0")/lib/e2e.bash"

export RAFTD NODES=3 CLUSTER_DIR=$work/it ALSO_BASE='' SLOW=1
export HTTP_BASE=$((port + 1)) RAFT_BASE=$((port + 11))
export RAFTCTL_SERVER=$host:$HTTP_BASE
export RAFTD_ELECTION_TIMEOUT=1000-2000 # so that a slow machine causes no failover
http[1]=$host:$HTTP_BASE http[4]=$host:$((HTTP_BASE + 3)) log[4]=$work/node4.log

stop_all_processes() {
    [[ ! ${pid[4]:-} ]] || kill_child "${pid[4]}"
    bash cmd/raftd/cluster.sh down >/dev/null
}

# The manual's commands, with this test's programs, ports and directory.
# shellcheck disable=SC2016,SC2162 # eval expands the variables; read joins continued lines
{ read start && read list && read remove; } <<<"$(
    sed -n '/^## Add a fourth server/,/^## /s/^    //p' docs/membership.md |
        sed -e 's|build/release|"${RAFTD%/*}"|; s|build/cluster|"$CLUSTER_DIR"|' \
            -e 's/:808\([1-4]\)/:$((HTTP_BASE + \1 - 1))/g' \
            -e 's/:908\([1-4]\)/:$((RAFT_BASE + \1 - 1))/g'
)"

bash cmd/raftd/cluster.sh up >/dev/null
eval "exec $start" </dev/null 2>"${log[4]}" &
pid[4]=$!
wait_until 30 grep -qs 'is now a member' "${log[4]}" || fail "node4 does not join"
lists_node4() { [[ $(eval "$list") == *node4*Follower* ]]; }
wait_until 10 lists_node4 || fail "raftctl does not list node4"
assert_equal "members after the join" "$(member_count 4)" 4

# The leader refuses this until it has committed the previous change.
removal_succeeds() { [[ $(eval "$remove") == *Done ]]; }
wait_until 10 removal_succeeds || fail "raftctl does not remove node4"
has_three_members() { [[ $(member_count 1) == 3 ]]; }
wait_until 10 has_three_members || fail "node4 is still a member"
finish
