# shellcheck shell=bash
# SPDX-License-Identifier: MIT
#
# lib.sh - shared by the benchmark scripts: starts clusters, runs raftbench, and
# collects result rows. It builds on the test library, tests/e2e/lib/e2e.bash.
# Environment: B (the build directory). RAFTD_* variables are passed to the servers.

BUILD=${B:-build}
RAFTD=$BUILD/release/raftd
RAFTBENCH=$BUILD/release/raftbench
raftd_variables=$(export -p | grep ' RAFTD_') || true # e2e.bash unsets them
# shellcheck source=tests/e2e/lib/e2e.bash
. tests/e2e/lib/e2e.bash
unset RAFTD_HTTP_WORKERS
eval "$raftd_variables"
mkdir -p "$BUILD/bench"

timing_flags=()             # extra options for each raftd
ROWS=$work/rows.jsonl # the results, one row per line
errors=0              # the number of loads in which a request failed
loader=''             # the process ID of a raftbench in the background
targets=''            # the HTTP addresses of all servers, separated by commas

say() { echo "bench: $*" >&2; }

# Prints the CPU time, in clock ticks, that the given processes have used.
ticks_of() {
    local p
    for p; do sed 's/.*) //' "/proc/$p/stat"; done |
        awk '{ ticks += $12 + $13 } END { print ticks }'
}

stop_nodes() {
    local i
    for i in "${!pid[@]}"; do kill_node "$i"; done
    rm -rf "${directory[@]}"
}

# Chooses the addresses and directories of three servers, reusing the last ports.
choose_addresses() {
    port=${reserved##*.}
    http=() raft=() directory=() log=() pid=()
    prepare_nodes 3
    targets=$(IFS=, && echo "${http[*]}")
}

# Starts three servers with fresh data, and waits until they are ready.
start_fresh_cluster() {
    local i
    choose_addresses
    for i in 1 2 3; do start_node "$i"; done
    await_ready "$targets" >/dev/null
}

# Waits until the servers are ready, and prints how many milliseconds that took.
await_ready() { # addresses
    "$RAFTBENCH" --await-ready --targets "$1" || fail "the servers did not become ready: $1"
}

# ---- Memory and disk use --------------------------------------------------------

# Prints a server's current (VmRSS) or peak (VmHWM) resident memory, in MiB.
memory_of() { # node, VmRSS or VmHWM
    awk -v what="$2:" '$1 == what { print $2 / 1024 }' \
        "/proc/${pid[$1]}/status"
}

# Runs a command, and prints the peak size in kilobytes of the largest data directory
# meanwhile. du's errors are ignored, because a server may delete a file under it.
largest_during() { # command
    local kilobytes largest=0
    "$@" &
    loader=$!
    while is_running "$loader"; do
        kilobytes=$(du -sk "${directory[@]}" 2>/dev/null | sort -n |
            awk 'END { print $1 }')
        ((kilobytes <= largest)) || largest=$kilobytes
        sleep 0.1
    done
    wait "$loader" || fail "the command failed: $*"
    loader=''
    echo "$largest"
}

# ---- Rows ----------------------------------------------------------------------

# raftbench exits with status 2 if it ran to the end but some requests failed.
count_errors() { # exit status of raftbench
    case $1 in
    0) ;;
    2) errors=$((errors + 1)) ;;
    *) fail "raftbench exited with status $1" ;;
    esac
}

# Starts a load that runs until end_load is called.
load_in_background() { # label, options of raftbench
    local label=$1
    shift
    say "$label $*"
    "$RAFTBENCH" --json --label "$label" \
        --targets "$targets" --leader-auto --duration 3600 "$@" >>"$ROWS" &
    loader=$!
}

end_load() {
    local status=0
    ! is_running "$loader" || kill -TERM "$loader"
    wait "$loader" || status=$?
    loader=''
    count_errors "$status"
}

# load LABEL OPTIONS...: runs raftbench, and records its row, which includes errors.
load() {
    local label=$1 status=0
    shift
    say "$label $*"
    "$RAFTBENCH" --json --label "$label" \
        --targets "$targets" --leader-auto "$@" >>"$ROWS" || status=$?
    count_errors "$status"
}

# figure LABEL NUMBER UNIT: records a row with a single number.
figure() {
    "$RAFTBENCH" --json --label "$1" --figure "$2,$3" >>"$ROWS"
}

# ceilings WHEN: records what the disk, the loopback interface and civetweb can do.
ceilings() {
    say "ceilings, $1"
    "$RAFTBENCH" --ceilings --directory "$work" --json |
        sed "s/\"what\":\"ceiling/\"what\":\"$1/" >>"$ROWS"
}

# numbers NAME PATTERN: prints the field NAME of each row that matches.
numbers() {
    grep -e "$2" "$ROWS" | sed "s/.*\"$1\":\([0-9.]*\).*/\1/"
}

median() {
    sort -n | awk '{ v[NR] = $1 }
        END { print (v[int((NR + 1) / 2)] + v[int(NR / 2) + 1]) / 2 }'
}
mean() { awk '{ sum += $1 } END { print sum / NR }'; }

# finish NAME: prints the table and saves it in build/bench. Fails if any load did.
finish() {
    cp "$ROWS" "$BUILD/bench/$1.jsonl"
    "$RAFTBENCH" --show "$ROWS" | tee "$BUILD/bench/$1.txt"
    say "saved in $BUILD/bench/$1.txt and $1.jsonl"
    ((errors == 0)) || fail "requests failed in $errors of the loads"
}
