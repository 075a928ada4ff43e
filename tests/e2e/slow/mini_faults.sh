#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# mini_faults.sh - checks that raftmini is linearizable for concurrent clients, while its
# servers are killed and cut off at random. `make check-mini` runs it.
#   mini_faults.sh PROGRAM [FAULTS [SEED]]
# shellcheck source-path=SCRIPTDIR source=../lib/mini.bash
. "$(dirname "$0")/../lib/mini.bash"

mini=$1 faults=${2:-6} seed=${3:-$RANDOM}
history=$work/history

# An operation's first event is recorded before its request, and its second after the
# response. Only "not done" counts as a rejection.
run_client() { # number
    local key server value=$(($1 * 1000000))
    RANDOM=$((seed + $1))
    while [[ ! -e $work/stop ]]; do
        key=$((RANDOM % 2)) server=$((RANDOM % 3 + 1))
        if ((RANDOM % 2)); then
            echo "$1 write $key $((++value))"
            write "$server" "{\"k$key\":\"$value\"}"
            [[ $status != 200 ]] || echo "$1 written"
            [[ $body != *'"not done'* ]] || echo "$1 rejected"
        else
            echo "$1 read $key"
            ! is_read "$server" "k$key" || echo "$1 returned 0$(all_matches ':"([0-9]+)"' "$body")"
        fi
        sleep 0.1 # This pace keeps the run within the log's 1000 entries.
    done >>"$history"
}

results() { grep -c -e written -e returned "$history" || true; }
has_results() { (($(results) >= $1)); }
expect_progress() { wait_until 10 has_results $(($(results) + 12)) || fail "seed $seed: no progress $1"; }

# Prints the server that most recently became leader, or else S1.
latest_leader() {
    sed -n 's/^S\(.\) term \([0-9]*\): becomes leader.*/\2 \1/p' "${log[@]}" | sort -n |
        awk 'BEGIN { id = 1 } { id = $2 } END { print id }'
}

: >"$history"
start_mini 1 2 3
# There are many clients, because some will wait at a server that is cut off.
for client in 1 2 3 4 5 6 7 8; do
    run_client "$client" &
    background_pids+=($!)
done
RANDOM=$seed
for ((fault = 0; fault < faults; fault++)); do
    expect_progress "before fault $fault"
    victim=$((RANDOM % 3 + 1))
    ((RANDOM % 4 == 0)) || victim=$(latest_leader)
    case $((RANDOM % 5)) in
    0)
        kill_mini 1 2 3
        start_mini 1 2 3
        ;;
    1 | 2)
        kill_mini "$victim"
        expect_progress "without S$victim"
        start_mini "$victim"
        ;;
    *)
        : >"$work/S$victim.cut"
        expect_progress "while S$victim is cut off"
        rm "$work/S$victim.cut"
        ;;
    esac
done
expect_progress "after the last fault"
: >"$work/stop"
wait "${background_pids[@]}"
kill_mini 1 2 3 # fails if one has crashed
output=$("$B/check_history" <"$history") || fail "seed $seed: $output"
echo "linearizable: $output, $faults faults, seed $seed"
