#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# tours.sh - checks the code walkthroughs ("tours") of docs/tour.md. It runs each under
# gdb, and every function that the text names must really be called. It also follows each
# walk in order, in one session, as a reader does (step.sh does so for the vote, and
# step_write_check.sh for the leader).
# Part of `make step-check`.
# Environment: RAFTD and RAFTSIM (built for debugging), B (the build directory).
# shellcheck source-path=SCRIPTDIR source=../e2e/lib/e2e.bash
. "$(dirname "$0")/../e2e/lib/e2e.bash"

export DEBUGINFOD_URLS='' # gdb must not download anything

section() { # document, heading
    awk -v heading="## $2" '/^## / { inside = ($0 == heading) } inside' "$1"
}

# Prints each function that the text on stdin names, once.
functions_in() { grep -o '[a-z_0-9][a-z_0-9]*()' | tr -d '()' | sort -u; }

# Prints gdb commands that log each call of the functions in $work/stops.
log_calls() { sed 's/.*/dprintf &,"hit &\\n"/' "$work/stops"; }

# Succeeds if gdb's output in these files shows a call of every function in $work/stops.
# Otherwise, sets $missed to the functions that were never called.
all_were_hit() { # files
    missed=$(awk 'NR == FNR { stops[$1]; next }
        $1 == "hit" { delete stops[$2] }
        END { for (name in stops) printf " %s()", name }' "$work/stops" "$@")
    [[ ! $missed ]]
}

report() { echo "step: $1: all $(($(wc -l <"$work/stops"))) functions are hit"; }

# Prints what a reader types for the text on stdin: the gdb commands that it quotes, and
# `tbreak` and `continue` for each function that it names, unless gdb is already there.
# A quoted `continue` counts only after a complete breakpoint command.
commands_in() {
    tr '\n' ' ' | awk -v RS='`' '
        NR % 2 { next }
        /^(break|brule) / { print; at = $2 }
        /^(run|finish|bt|praft|plog)$/ || (/^continue$/ && last ~ /^(break|brule) /) { print }
        sub(/[(][)]$/, "") && $0 != at { print "tbreak " $0 "\ncontinue"; at = $0 }
        { last = $0 }'
}

# Checks that gdb stopped at each breakpoint of $work/commands in turn, and nowhere else.
assert_stops_in_order() { # heading, file with gdb's output
    assert_equal "$1: gdb's stops in $2" \
        "$(sed -n 's/.*[Bb]reakpoint [0-9.]*, \([a-z_0-9]*\) (.*/\1/p' "$2")" \
        "$(sed -n 's/^t*break //p; s/^brule .*/rule_event/p' "$work/commands")"
    echo "step: $1: gdb stops in the order of the text"
}

# ---- Tours in the simulator --------------------------------------------------

check_vote() {
    section docs/tour.md 'A vote' | functions_in >"$work/stops"
    log_calls >"$work/commands"
    gdb -q -nx -batch -x "$work/commands" -ex run --args "$RAFTSIM" \
        --check tests/scenarios/fig4-states.raft >"$work/hits" 2>&1 </dev/null || true
    all_were_hit "$work/hits" ||
        fail "A vote: raftsim never calls$missed; gdb said: $(grep -v '^hit ' "$work/hits")"
    report 'A vote'
}

follow_in_simulator() { # heading, patterns that gdb's output must match in this order
    local scenario
    scenario=$(section docs/tour.md "$1" | sed -n 's/^    gdb .* --check //p')
    # The tour ends with its numbered list.
    section docs/tour.md "$1" | awk '/^1[.]/ { list = 1 } list && /^[A-Z]/ { over = 1 } !over' |
        commands_in >"$work/commands"
    gdb -q -nx -batch -x docs/raft.gdb -x "$work/commands" \
        --args "$RAFTSIM" --check "$scenario" >"$work/session" 2>&1 </dev/null ||
        fail "$1: $(<"$work/session")"
    assert_stops_in_order "$1" "$work/session"
    assert_matches "$1" "$(<"$work/session")" "*$(printf '%s*' "${@:2}")"
}

# ---- The write, on two real servers ------------------------------------------

# ${pid[N]} is gdb's pid; the kernel kills the server when its gdb exits. The log is
# opened for appending, so that check_write can empty it while gdb runs.
start_node_in_gdb() { # number
    gdb -q -nx -batch -ex 'set print thread-events off' -x "$work/commands" -ex run \
        --args "$RAFTD" -id "node$1" -haddr "${http[$1]}" -raddr "${raft[$1]}" \
        --peers "$peers" --election-timeout 2000-4000 --heartbeat 500 \
        "${directory[$1]}" </dev/null >>"${log[$1]}" 2>&1 &
    pid[$1]=$!
}

write_succeeds() {
    request -L -d '{"x":"1"}' "http://${http[1]}/key"
    [[ $status == 200 ]] || return 1
    request -XPUT -d 1 "http://${http[1]}/v1/kv/x"
    [[ $status == 200 ]]
}

check_write() {
    section docs/tour.md 'A write' | functions_in >"$work/stops" ||
        fail "the tour of a write names no function"
    log_calls >"$work/commands"
    export RAFTD_HTTP_WORKERS=8 # gdb stops every thread at each hit
    prepare_nodes 2
    start_node_in_gdb 1
    start_node_in_gdb 2
    wait_ready 20 || fail "the servers do not get ready"
    ! grep 'not defined' "${log[1]}" || fail "A write: raftd lacks that function"
    : >"${log[1]}" # calls during startup do not count
    : >"${log[2]}"
    wait_until 10 write_succeeds || fail "the write fails: $status $body"
    wait_until 2 all_were_hit "${log[@]}" || fail "A write: raftd never calls$missed"
    report 'A write'
}

# ---- The write, stopping in one server ---------------------------------------

# Stops all servers, and prepares a new cluster. Starts its last node in gdb, with the
# commands under a heading. The reader attaches instead, which may need root.
start_walk() { # heading, number of servers, further arguments of raftd
    local i n=$2
    for i in "${!pid[@]}"; do
        kill_node "$i"
    done
    prepare_nodes "$n"
    for ((i = 1; i <= n; i++)); do
        directory[i]+=-of-$n
    done
    sed -n "/^### $1/,/^##/p" docs/tour.md | commands_in >"$work/commands"
    gdb -q -nx -batch -x docs/raft.gdb -ex starti -x "$work/commands" \
        --args "$RAFTD" -id "node$n" -haddr "${http[n]}" -raddr "${raft[n]}" --peers "$peers" \
        "${@:3}" "${directory[n]}" </dev/null >"$work/session" 2>"${log[n]}" &
    pid[n]=$! debugger=$!
}

end_walk() { # heading
    wait_until 10 has_ended "$debugger" || fail "$1: gdb does not stop: $(<"$work/session")"
    assert_stops_in_order "$1" "$work/session"
}

# Node 1 creates the cluster, so node 2 stops when it gets its first entry.
follow_follower() {
    start_walk 'Debug a follower' 2 "${timing_flags[@]}"
    start_node 1
    end_walk 'Debug a follower'
    assert_matches "the follower's call stack" "$(<"$work/session")" \
        '* raft_on_append_entries (* net_receive (*'
}

# The tours are the sections with headings such as "A vote".
while IFS= read -r heading; do
    case $heading in
    'A vote') check_vote ;;
    'A write')
        check_write
        follow_follower
        ;;
    'A membership change')
        follow_in_simulator "$heading" 'S3: voter?On disk' \
            'commit_index   3' 'from entry 4' 'S4: learner' \
            'S3: voter, in C_old, in C_new' 'S4: voter, in C_new' \
            'commit_index   7' 'from entry 7' 'S4: voter?On disk'
        ;;
    'A snapshot') follow_in_simulator "$heading" 'log            (3:1)' ;;
    *) follow_in_simulator "$heading" ;;
    esac
done <<<"$(sed -n 's/^## A /A /p' docs/tour.md)"
