#!/usr/bin/env bash
# limit.bash - runs a command with a time limit, like timeout(1), which macOS lacks.
# Source this file.

# Runs a command, and stops it if it takes too long. The exit status is then 143, or 137
# if it ignored SIGTERM. Processes that the command leaves behind are always killed.
limit() { limit_by clock_time "$@"; } # seconds command...

clock_time() { sleep "$1"; }

# Returns when a process group has used the given seconds of CPU time. Each second in
# which the whole group sleeps counts as used, so that a hung program ends too. Time
# spent waiting for a CPU or a disk is free, up to twenty times the limit. Without
# /proc, this measures plain elapsed time. Measuring takes CPU time itself, so it begins only
# after a fifth of the limit, when most programs have long finished. The short sleeps of a
# program that keeps polling are not counted.
processor_time() { # seconds group
    local hertz ticks=0 before awake slept=0 round=0 pause=$(($1 / 5 + 1))
    hertz=$(getconf CLK_TCK)
    while ((ticks / hertz + slept < $1 && round++ < 20 * $1)); do
        sleep "$pause"
        before=$ticks
        # The CPU time of an exited process is included in its parent's.
        read -r ticks awake < <(cat /proc/[0-9]*/stat | awk -v group="$2" '
            { sub(/.*\) /, "") }
            $3 == group { ticks += $12 + $13 + $14 + $15; awake += $1 ~ /[RD]/ }
            END { print ticks + 0, awake + 0 }')
        ((awake > 0 || ticks != before)) || slept=$((slept + pause))
        pause=1
    done
}

# Like limit, but the first argument chooses how time is measured.
limit_by() { # a function such as processor_time, seconds, command...
    local wait_for=$1 seconds=$2 job guard status=0
    shift 2
    set -m # gives each job its own process group
    "$@" &
    job=$!
    {
        "$wait_for" "$seconds" "$job"
        kill -TERM -- "-$job"
        sleep 5
        kill -KILL -- "-$job"
    } >/dev/null 2>&1 &
    guard=$!
    set +m
    trap 'kill -KILL -- "-$job" "-$guard"; exit 130' HUP INT TERM
    wait "$job" || status=$?
    trap - HUP INT TERM
    {
        kill -KILL -- "-$job" "-$guard"
        wait "$guard"
    } 2>/dev/null || true
    return "$status"
}
