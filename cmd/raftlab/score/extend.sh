#!/usr/bin/env bash
# extend.sh - runs the tests of sections 6, 7 and 8, which `make extend` has built in the
# folder of lab 0. It stops after the first section that fails, and explains one failure.
# If all pass, it prints the tests' notes about optional steps.
#
# Environment: B, the build directory; PAPER_SEEDS, as for test_paper_random.c.
set -eu
export LC_ALL=C

output=$B/extend.output
explanation=$B/extend.explanation
notes=$B/extend.notes
titles=([6]='membership changes' [7]='snapshots' [8]='clients')

explain() { # program name status
    printf '\nThe first test that fails is %s.\n\n' "$2"
    sed -e 's/^\[  *ERROR  *\] --- //' \
        -e 's/^\[  *LINE  *\] --- \(.*\): error: .*/The check is at \1./' -e '/^\[[ =A-Z]\{10\}\]/d' \
        -e '/FAILED TEST(S)/d' -e '/^$/d' "$output" | tail -n 100
    if (($3 == 137 || $3 == 152)); then # SIGKILL or SIGXCPU
        if [[ $1 == *_random ]]; then
            echo "The test never ends: look for a flood of messages, or for an endless loop."
            echo "A leader floods the network if even a duplicated reply makes it send a request."
            echo "To check your lab 0: make grade && $B/tests/figure2/test_figure2_lockstep"
        else
            echo "The test never ends: look for an endless loop."
        fi
    elif ! grep -q 'Expected: ' "$output"; then
        echo "The test crashes here."
    fi
    printf '\nTo run it alone: %s%s %s\n' "${PAPER_SEEDS:+PAPER_SEEDS=$PAPER_SEEDS }" "$1" "$2"
    echo "Next step: run make story SECTION=$section${PAPER_SEEDS:+ PAPER_SEEDS=$PAPER_SEEDS}," \
        "which explains the failure."
}

# Runs each test whose name has the prefix in a process of its own, so that a crash fails
# no other test. Exits if any fails.
run_tests() { # program prefix seconds
    local program=$B/tests/paper/$1 name status
    rm -f "$explanation"
    while read -r name; do
        (ulimit -c 0 && ulimit -t "$3" && exec "$program" "$name") </dev/null 2>&1 |
            tail -c 20000 >"$output"
        status=${PIPESTATUS[0]}
        if ((status == 0)); then
            echo "  ok    $name"
            sed -n '/^Note: /,/^$/p' "$output" >>"$notes"
        else
            echo "  FAIL  $name"
            [[ -e $explanation ]] || explain "$program" "$name" "$status" >"$explanation"
        fi
    done < <(sed -n "s/^TEST(\($2.*\)).*/\1/p" "tests/unit/paper/$1.c")
    [[ ! -e $explanation ]] || { cat "$explanation" && exit 1; }
} 2>/dev/null # bash reports each program that a signal ends

if [[ ! ${PAPER_SEEDS:-1} =~ ^[1-9][0-9]{0,8}$ ]]; then
    echo "PAPER_SEEDS must be a positive number, as in: make extend PAPER_SEEDS=1000" >&2
    exit 1
fi
: >"$notes"
for section in 6 7 8; do
    echo "Section $section: ${titles[section]}"
    # One test of section 8 fills the log, which takes correct code half a second.
    run_tests "test_paper_section$section" '' $((section == 8 ? 5 : 1))
    run_tests test_paper_random "section$section" $((30 + ${PAPER_SEEDS:-0} / 4))
    printf 'Section %d passes.\n\n' "$section"
done
cat "$notes"
echo "Your Raft passes the tests of the whole paper."
echo "To watch it at work: make paper"
[[ -n ${PAPER_SEEDS:-} ]] || echo "To search for rarer bugs: make extend PAPER_SEEDS=1000"
