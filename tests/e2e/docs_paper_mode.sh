#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# docs_paper_mode.sh - runs the commands of "Run the paper's Raft" in docs/cluster.md in both
# modes, and checks what the manual says about an isolated leader and an isolated follower.
# With PAPER=1, it also runs "Watch a follower lose an election".
# shellcheck source-path=SCRIPTDIR source=lib/e2e.bash
. "$(dirname "$0")/lib/e2e.bash"

link_programs
export RAFTD NODES=3 CLUSTER_DIR=$work/it HTTP_BASE=$((port + 1)) RAFT_BASE=$((port + 11))
export SLOW=10 PAPER
unset ALSO_BASE
for i in 1 2 3; do
    http[i]=$host:$((HTTP_BASE + i - 1)) log[i]=$CLUSTER_DIR/node$i.log
done
log[4]=$work/answers log[5]=$CLUSTER_DIR/events # shown if the test fails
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
adapt_commands() {
    sed -e 's|PATH="[^ ]* ||; s/^sleep .*/await_next_condition/' \
        -e 's|^make cluster-|bash cmd/raftd/cluster.sh |; s|build/cluster|"$CLUSTER_DIR"|' \
        -e "s/^curl /&-w 'status %{http_code}' /" \
        -e 's/808\([1-3]\)/$((HTTP_BASE + \1 - 1))/g'
}
{ commands_of 'Three experiments' | sed -n 1,3p && commands_of 'Run the paper'; } |
    adapt_commands >"$work/commands"

vote_is_denied() { grep -q '^node3 denies .* node1 .* up to date' "$CLUSTER_DIR/events"; }
is_repaired() { [[ $(<"$CLUSTER_DIR/events") == *'node1 rejects node3'*'node1 commits'* ]]; }

check_lost_election() {
    local expected
    # node1 gets a head start, so that its term keeps up with node3's on a busy machine.
    commands_of 'Watch a follower' | adapt_commands |
        sed 's/^kill /await_next_condition; &/' >"$work/election"
    conditions=(follower_has_timed_out vote_is_denied)
    : >"$CLUSTER_DIR/events"
    # shellcheck source=/dev/null
    . "$work/election" >"$work/answers" 2>&1
    assert_matches "the write that node1 missed" "$(<"$work/answers")" '*{"y":"2"}*'
    wait_until 10 is_repaired || fail "node1 is not repaired after a rejection"
    expected=$(sed -n '/^## Watch a follower/,/^## /p' docs/cluster.md | sed '1,/^```/d' |
        sed -n '/^node/s/ [0-9][0-9]*/ N/gp' | tr '\n' '*')
    assert_matches "the manual's lines" \
        "$(sed 's/ [0-9][0-9]*/ N/g' "$CLUSTER_DIR/events")" "*$expected"
}

for PAPER in 1 0; do
    conditions=(leader_is_replaced follower_has_timed_out follower_has_returned)
    cluster up
    assert_matches "up, with PAPER=$PAPER" "$exit_code:$output" '0:*'
    ! grep 'lacks entry 1$' "$CLUSTER_DIR/events" || fail "a new cluster reports a rejection"
    # shellcheck source=/dev/null
    . "$work/commands" >"$work/answers" 2>&1
    assert_equal "conditions without a sleep" "${#conditions[@]}" 0
    assert_matches "the write at the old leader, with PAPER=$PAPER" "$(<"$work/answers")" \
        "*status $((PAPER ? 504 : 503))*"'{"lost":""}*'
    ((!PAPER)) || check_lost_election
    cluster down
done
finish
