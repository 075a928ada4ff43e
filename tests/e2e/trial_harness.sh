#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# trial_harness.sh - tests the simulation test harness, cmd/raftsim/trial.h. It
# must find each bug in tests/e2e/trial/trials.c, name the cause, and write a
# scenario that reproduces it. Correct state machines must pass.
# shellcheck source-path=SCRIPTDIR source=lib/e2e.bash
. "$(dirname "$0")/lib/e2e.bash"

[[ $B == /* ]] || B=$PWD/$B
[[ $work == /* ]] || work=$PWD/$work

# Runs a program, and sets $exit_code to its exit code and $output to its output.
# Progress lines are removed, because only a slow run prints them.
try() { # program argument...
    exit_code=0
    output=$(cd "$work" && "$B/$1" "${@:2}" 2>&1) || exit_code=$?
    output=$(sed '/^[0-9,]* runs, .* runs\/s, /d' <<<"$output")
}

# A search of several seeds starts with the clock check, which mostly sleeps.
# Run these searches concurrently, and check their results at the end.
variants=(pointers plain hold bank seconds expiry lease date)
for i in "${!variants[@]}"; do
    (
        program=trials
        [ "${variants[i]}" != bank ] || program=bank
        WITH=${variants[i]} try "$program" --seeds 1..20 --events 1000 --jobs 2
        echo "$exit_code $output" >"$work/${variants[i]}"
    ) &
    searches[i]=$!
done

# Each line gives a bug, a seed that exposes it, and the expected message.
while read -r bug seed message; do
    export WITH=$bug
    scenario=random-$seed.raft
    try trials --seeds "$seed" --events 1000
    assert_matches "$bug: the search finds the bug" "$exit_code $output" "1 seed $seed: $message*"
    # The state of a machine that has crashed is deliberately not freed.
    LSAN_OPTIONS=detect_leaks=0 try trials --check "$scenario"
    assert_matches "$bug: the scenario reproduces it" "$exit_code $output" "1 $scenario:*$message*"
    WITH=pointers try trials --check "$scenario"
    assert_equal "$bug: the scenario passes once the bug is fixed" "$exit_code $output" "0 "
    try raftsim "$scenario"
    assert_matches "$bug: raftsim describes the failure" "$exit_code $output" \
        "0 *state machine reported: ${message%%:*}*"
done <<'END'
keeps          1  nondeterministic result: *a kept input pointer
rand           1  rand() in apply():
static         1  nondeterministic result: *a static variable or
long-answer    1  buffer overflow: apply() wrote past
long-read      1  buffer overflow: read() wrote past
long-write     1  buffer overflow: write() wrote past
crash          1  a crash in apply():
read-changes   1  state changed outside apply(): read() modified
wrong-changes  1  state changed outside apply(): wrong() modified
save-changes   3  state changed outside apply(): save() modified
read-counts    1  state changed outside apply(): two identical calls of your read()
read-clears    1  nondeterministic result: *Does read()
forgets-read   6  incomplete snapshot: *your read() returned
forgets-answer 6  incomplete snapshot: *your apply() returned
hold-shares    18 incomplete snapshot: *hold()
short          6  snapshot loading failed:
save-fails     3  snapshot failed: save() returned false
wrong          1  three items: your wrong() callback reported an invalid state after entry
END
assert_matches "a scenario shows the generated writes" "$output" '*is your write "push ?x23*'

# Which of several concurrent seeds fails first depends on their speed.
WITH='exit' try trials
assert_matches "without arguments, a call of exit() is reported with its seed" \
    "$exit_code $output" "1 seed [0-9]*: Crash*"
WITH=no-load try trials
assert_matches "save() without load() is rejected" \
    "$exit_code $output" "64 *If you set .save or .load, set both"
try bank --explore
assert_matches "a mode that would ignore the state machine is rejected" \
    "$exit_code $output" "64 *--explore, --worlds and --replay cannot test your own state machine*"

wait "${searches[@]}"
for correct in pointers plain hold bank; do
    assert_matches "$correct: a correct state machine passes" \
        "$(cat "$work/$correct")" "0 runs 20,*No failures found."
done
for bug in seconds expiry lease; do
    assert_matches "$bug: the dependence on time() is found" \
        "$(cat "$work/$bug")" "1 apply() depends on a clock: *"
done
# At midnight, the date also changes between two runs in the same time zone.
assert_matches "the dependence on today's date is found" \
    "$(cat "$work/date")" "1 apply() depends on *Use write->time_us*"
finish
