#!/usr/bin/env bash
# grade_lab0.sh - runs the tests of lab 0, which `make grade` has built, and prints the
# points.
#
# Usage: grade_lab0.sh [--json]
#
# The script also saves the table of points for grade_all.sh, in $B/lab/told. $B is the
# build directory.
#
# Each test in lab.txt checks one rule of the paper, and is worth one point. Two more
# tests run whole clusters, and are worth seven points together. Do not change that
# total: grade_all.sh assumes that every lab has one point per rule, plus seven.
set -eu
export LC_ALL=C

: "${B:=build}"
work=$B/lab
points=0
total=0
rows=''         # one JSON object per test
first_reason='' # of the first test that fails
first_command=''

# Runs one test in a process of its own, so that a crash fails no other test. Only
# the end of the output is kept, because students print while they debug.
run_test() { # program name seconds
    (ulimit -S -t "$3" && ulimit -H -t $(($3 + 1)) && exec "$1" "$2") </dev/null 2>&1 |
        tail -c 20000 | tr -cd '\n -~' >"$work/output"
    status=${PIPESTATUS[0]}
    ((status == 0)) && grep -q '\[  PASSED  \] 1 test' "$work/output"
}

# Prints in one line why the last test failed.
reason_of_failure() {
    local reason place
    if ((status == 137 || status == 152)); then # SIGKILL or SIGXCPU
        echo "The test never ends: look for an endless loop."
        return
    fi
    reason=$(sed -n -e 's/.*\(Expected: \)/\1/p' -e 's/.*\(Seed [0-9]*, step \)/\1/p' \
        -e '/: runtime error: /p' -e 's/.*\(invariant broken: \)/The core stops: \1/p' \
        -e 's/.*exception: \(.*\)(.*/The test crashes: \1/p' "$work/output" | head -n 1)
    place=$(sed -n 's/.* --- \(.*_rules\.c:[0-9]*\): error: .*/\1/p' "$work/output")
    echo "${reason:-The test crashes, with exit status $status.}${place:+ ($place)}"
}

grade_test() { # program name worth seconds
    local program=$B/tests/$1 name=$2 worth=$3 earned=$3 reason='' failed=''
    if ! run_test "$program" "$name" "$4"; then
        earned=0 failed="\"$name\"" reason=$(reason_of_failure)
        first_reason=${first_reason:-$name: $reason}
        first_command=${first_command:-$program $name}
        [[ -s $work/steps ]] ||
            sed -n '/^The last steps:/,/^\[/{/^\[/!p;}' "$work/output" >"$work/steps"
    fi
    echo "$earned/$worth    $name"
    [[ -z $reason ]] || echo "$reason" | fold -s -w 71 | sed 's/^/         /; s/ *$//'
    points=$((points + earned))
    total=$((total + worth))
    rows="$rows${rows:+,}{\"rule\":\"$name\",\"place\":\"-\",\"points\":$earned"
    rows="$rows,\"of\":$worth,\"tests\":1,\"fail\":[$failed]}"
}

mkdir -p "$work"
: >"$work/steps"
{
    printf 'Lab 0\n\nPoints Test\n'
    while read -r word _ program name; do
        [[ $word != test ]] || grade_test "$program" "$name" 1 1
    done <lab.txt
    program=figure2/test_figure2_lockstep
    grade_test $program lockstep_state_matches_the_core_after_every_step 5 20
    grade_test $program liveness_cluster_recovers_when_faults_stop 2 20
    printf '\n%d of %d points\n' "$points" "$total"
    if [[ -s $work/steps ]]; then
        printf '\nThe lockstep run compares your figure2.c with the production core.\n'
        cat "$work/steps"
    fi
    [[ -z $first_command ]] || printf '\nThe first test that fails: %s\n' "$first_command"
} >"$work/told" 2>/dev/null # bash reports each program that a signal ends

if [[ -n ${1:-} ]]; then
    printf '{"lab":0,"points":%d,"of":%d,"rules":[%s],"breaks":"%s","story":""}\n' \
        "$points" "$total" "$rows" "$(printf %s "$first_reason" | sed 's/["\\]/\\&/g')"
else
    cat "$work/told"
fi
