#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# docs_paper_mode.sh - runs the commands of "Run the paper's Raft" in docs/cluster.md in both
# modes, and checks what the manual says about an isolated leader and an isolated follower.
# shellcheck source-path=SCRIPTDIR source=lib/e2e.bash
. "$(dirname "$0")/lib/e2e.bash"

link_programs
export RAFTD NODES=3 CLUSTER_DIR=$work/it HTTP_BASE=$((port + 1)) RAFT_BASE=$((port + 11))
export SLOW=10 PAPER
unset ALSO_BASE
for i in 1 2 3; do
    http[i]=$host:$((HTTP_BASE + i - 1)) log[i]=$CLUSTER_DIR/node$i.log
done
log[4]=$work/answers # shown if the test fails
stop_all_processes() { cluster down; }

leads() { [[ $(stat_of "$1" state) == Leader ]]; }

# The next three conditions replace the manual's three sleeps, in this order.
leader_is_replaced() {
    leads 2 || leads 3 || return 1
    ! is_ready 1 || return 1
    if ((PAPER)); then leads 1; else [[ $(stat_of 1 state) == [FC]* ]]; fi
}

follower_has_timed_out() {
    term=$(stat_of 2 term)
    if ((PAPER)); then
        (($(stat_of 1 term) > term + 1))
    else
        [[ $(get_json_field 1 /cluster/why says) == *PreVote* ]]
    fi
}

follower_has_returned() {
    is_ready 1 && is_ready 2 || return 1
    if ((PAPER)); then
        (($(stat_of 2 term) > term + 1))
    else
        leads 2 && (($(stat_of 2 term) == term))
    fi
}

await_next_condition() {
    wait_until 10 "${conditions[0]}" || fail "with PAPER=$PAPER, never true: ${conditions[0]}"
    conditions=("${conditions[@]:1}")
}

commands_of() { sed -n "/^## $1/,/^## /s/^    //p" docs/cluster.md; } # heading
# shellcheck disable=SC2016 # the variables are expanded when the commands run
{ commands_of 'Three experiments' | sed -n 1,3p && commands_of 'Run the paper'; } |
    sed -e 's|PATH="[^ ]* ||; s/^sleep .*/await_next_condition/' \
        -e 's|^make cluster-|bash cmd/raftd/cluster.sh |' \
        -e "s/^curl /&-w 'status %{http_code}' /" \
        -e 's/808\([1-3]\)/$((HTTP_BASE + \1 - 1))/g' >"$work/commands"

for PAPER in 1 0; do
    conditions=(leader_is_replaced follower_has_timed_out follower_has_returned)
    cluster up
    assert_matches "up, with PAPER=$PAPER" "$exit_code:$output" '0:*'
    # shellcheck source=/dev/null
    . "$work/commands" >"$work/answers" 2>&1
    assert_equal "conditions without a sleep" "${#conditions[@]}" 0
    assert_matches "the write at the old leader, with PAPER=$PAPER" "$(<"$work/answers")" \
        "*status $((PAPER ? 504 : 503))*"'{"lost":""}*'
    cluster down
done
finish
