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
file=raft/figure2/figure2.c
points=0
total=0
rows=''         # one JSON object per test
advice=''       # if set, it replaces the reasons of the failed tests
first_reason='' # of the first test that fails
first_command=''

# Runs one test in a process of its own, so that a crash fails no other test. Only
# the end of the output is kept, because students print while they debug. The test's
# own watchdog ends an endless loop; the CPU time limit is for code that is merely slow.
run_test() { # program name seconds
    (ulimit -S -t "$3" && ulimit -H -t $(($3 + 1)) && FIGURE2_WATCHDOG=1 exec "$1" "$2") \
        </dev/null 2>&1 | tail -c 20000 | tr -cd '\n -~' >"$work/output"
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

wrapped() { # margin text
    echo "$2" | fold -s -w $((80 - ${#1})) | sed "s/^/$1/; s/ *\$//"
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
    [[ -z $reason || -n $advice ]] || wrapped '         ' "$reason"
    points=$((points + earned))
    total=$((total + worth))
    rows="$rows${rows:+,}{\"rule\":\"$name\",\"place\":\"-\",\"points\":$earned"
    rows="$rows,\"of\":$worth,\"tests\":1,\"fail\":[$failed]}"
}

# Prints the first function that is still a stub, in the order that earns points soonest.
next_function() {
    awk '
        /^[a-z].*\(/ { name = $0; sub(/\(.*/, "", name); sub(/.*[ *]/, "", name) }
        /^}/ { name = "" }
        /Yours to write/ { is_stub[name] = 1 }
        !/^[a-z{}]|^ *(\/?\*|\r?$)|^    return false;/ { delete is_stub[name] }
        END {
            count = split("send_to on_message request_vote append_entries apply_committed " \
                "on_election_timeout count_vote become_leader send_to_followers " \
                "send_append_entries on_heartbeat_timeout on_client_command " \
                "on_append_entries_reply advance_commit_index", order, " ")
            for (i = 1; i <= count && !(order[i] in is_stub); i++) continue
            if (i <= count) print order[i] "()"
        }' "$file"
}

mkdir -p "$work"
: >"$work/steps"
{
    if ! run_test "$B/tests/figure2/test_figure2_rules" ungraded_new_leader_appends_no_entry 1 &&
        grep -q 'no no-op entry' "$work/output"; then
        advice="Your new leader appends a no-op entry. That is safe (section 8), but lab 0 has"
        advice+=" none, so its tests expect shorter logs. Remove it, then run make grade again."
    fi
    while read -r word _ program name; do
        [[ $word != test ]] || grade_test "$program" "$name" 1 1
    done <lab.txt
    program=figure2/test_figure2_lockstep
    grade_test $program lockstep_state_matches_the_core_after_every_step 5 20
    grade_test $program liveness_cluster_recovers_when_faults_stop 2 20
} >"$work/table" 2>/dev/null # bash reports each program that a signal ends

next=$(next_function)
next_step=${next:+Next step: write $next in $file.}
{
    printf 'Lab 0\n\n'
    if ((points == 0)) && [[ -n $next ]]; then
        advice=$next_step
        printf '0 of %d points\n\n%s\n' "$total" "$next_step"
    else
        [[ -z $advice ]] || { wrapped '' "$advice" && echo; }
        echo 'Points Test'
        cat "$work/table"
        printf '\n%d of %d points\n' "$points" "$total"
        [[ -z $advice ]] || printf '\nNext step: follow the advice above the table.\n'
    fi
    if ((points < total)) && [[ -z $advice ]]; then
        if [[ -s $work/steps ]]; then
            printf '\nThe first cluster test that fails ends like this.\n'
            cat "$work/steps"
        fi
        printf '\nThe first test that fails: %s\n' "$first_command"
        echo "${next_step:-Next step: run make story, which explains the failure.}"
    fi
} >"$work/told"

if [[ -n ${1:-} ]]; then
    printf '{"lab":0,"points":%d,"of":%d,"rules":[%s],"breaks":"%s","story":""}\n' \
        "$points" "$total" "$rows" "$(printf %s "${advice:-$first_reason}" |
            sed 's/["\\]/\\&/g')"
else
    cat "$work/told"
fi
