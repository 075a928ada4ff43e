#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# shellcheck disable=SC2154 # e2e.bash sets them
#
# writers.bash - runs eight writing clients in the background of a test, and checks
# afterwards that their acknowledged writes survived. Each key is written only once.
# Source e2e.bash first.
RAFTBENCH=${RAFTBENCH:-build/raftbench}
writers_pid=''

start_writers() { # further arguments of raftbench, including --targets
    "$RAFTBENCH" --connections 8 --pause-ms 100 --warmup 0 --duration 300 \
        --keys 1000000 --json --verify "$@" \
        >"$work/rows" 2>"$work/writers" </dev/null &
    writers_pid=$!
    background_pids+=("$writers_pid")
}

# Stops the writers, which then read back every acknowledged write. Fails the test if a
# write was lost.
stop_and_verify_writers() {
    exit_code=0
    is_running "$writers_pid" && kill -TERM "$writers_pid"
    wait "$writers_pid" || exit_code=$?
    background_pids=()
    cat "$work/rows"
    [[ $exit_code == 0 ]] || fail "writers: exit code $exit_code: $(cat "$work/writers")"
    passed=$((passed + 1))
}

# After stop_and_verify_writers, prints a field of raftbench's report on the writes,
# such as gap_ms.
writers_stat() { # name
    sed -n "1s/.*\"$1\":\([0-9]*\).*/\1/p" "$work/rows"
}

# Waits until a node has applied COUNT more entries.
wait_for_writes() { # node, count
    local from
    from=$(stat_of "$1" applied_index)
    # shellcheck disable=SC2317 # wait_until calls it
    has_applied() { (($(stat_of "$1" applied_index) >= $2)); }
    wait_until 10 has_applied "$1" $((from + $2)) || fail "node $1 applies no writes"
}
