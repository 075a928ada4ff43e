#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# tours.sh - checks the code walkthroughs ("tours") of docs/tour.md, and "The path of a
# write" in docs/architecture.md. It runs each under gdb, and every function that the
# text names must really be called. Part of `make step-check`.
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

# ---- Tours in the simulator --------------------------------------------------

check_in_simulator() { # heading
    local scenario
    section docs/tour.md "$1" >"$work/tour"
    functions_in <"$work/tour" >"$work/stops" || fail "$1: the tour names no function"
    scenario=$(sed -n 's/^    gdb .* --check //p' "$work/tour")
    # A tour without a gdb command of its own uses `make step`.
    scenario=${scenario:-tests/scenarios/fig4-states.raft}
    log_calls >"$work/commands"
    gdb -q -nx -batch -x "$work/commands" -ex run \
        --args "$RAFTSIM" --check "$scenario" >"$work/hits" 2>&1 </dev/null || true
    all_were_hit "$work/hits" ||
        fail "$1: $scenario never calls$missed; gdb said: $(grep -v '^hit ' "$work/hits")"
    report "$1"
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
    [[ $status == 200 ]]
}

check_write() {
    {
        section docs/tour.md 'A write' | functions_in &&
            section docs/architecture.md 'The path of a write' | functions_in
    } | sort -u >"$work/stops" || fail "a description of a write names no function"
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

# The tours are the sections with headings such as "A vote".
while IFS= read -r heading; do
    if [[ $heading == 'A write' ]]; then
        check_write
    else
        check_in_simulator "$heading"
    fi
done <<<"$(sed -n 's/^## A /A /p' docs/tour.md)"
