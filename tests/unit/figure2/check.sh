#!/bin/sh
# check.sh - checks that the tests of figure2.c catch planted bugs: `make
# check-figure2`.
#
# The lockstep test must catch every bug of bugs.txt that is not marked "rules". The rule
# tests must catch every bug that breaks a rule of Figure 2. The demo must end with a
# repaired log.
# Environment: B, the build directory; COMPILE and LINKER, the commands; RULES and
# LOCKSTEP, the objects that each test program needs besides figure2.c.
set -eu

. tests/unit/figure2/bugs.sh
work=$B/check-figure2
failed=0

complain() { # message
    echo "  FAIL  $1"
    failed=1
}

# Links a test program with the bug, and prints the first test that fails.
first_failure() { # objects
    # shellcheck disable=SC2086 # a command and a list
    $LINKER -o "$work/test" "$work/bug.o" $1
    "$work/test" 2>&1 | sed '/^\[  FAILED  \] [a-z]/q' >"$work/output"
    sed -n 's/^\[  FAILED  \] \([a-z]\)/\1/p' "$work/output"
}

mkdir -p "$work"
for program in rules lockstep; do
    "$B/tests/figure2/test_figure2_$program" >"$work/output" 2>&1 ||
        complain "test_figure2_$program fails without a bug"
done
bugs=$(all_bugs)
[ -n "$bugs" ] || complain "bugs.txt lists no bug"
for bug in $bugs; do
    plant_bug "$bug" >"$work/bug.c"
    $COMPILE -c -o "$work/bug.o" "$work/bug.c"
    by_rules=$(first_failure "$RULES")
    rule=$(rule_of_bug "$bug")
    if [ "$rule" = rules ]; then
        echo "  $bug: ${by_rules:-no rule test}"
        [ -n "$by_rules" ] || complain "the rule tests miss $bug"
        continue
    fi
    by_lockstep=$(first_failure "$LOCKSTEP")
    echo "  $bug: ${by_rules:-no rule test}, ${by_lockstep:-no lockstep test}"
    [ -z "$rule" ] || grep -q "Likely rule: .*$rule" "$work/output" ||
        complain "the lockstep test does not name $rule: $(grep '^Seed' "$work/output")"
    case $by_lockstep in
    '') complain "the lockstep test misses $bug" ;;
    ungraded_*) ;;
    *) [ -n "$by_rules" ] || complain "the rule tests miss $bug" ;;
    esac
done

"$B/figure2" >"$work/output"
for line in 'S1 (down) .* \[x=20, term 1\]$' 'S1 -> S3, term 3: rejected' \
    'S1 follower .* \[x=30, term 2\] \[x=40, term 3\]$' 'S3 applies entry 3: x=40'; do
    grep -q "$line" "$work/output" || complain "the demo prints no line like: $line"
done
[ "$failed" = 0 ] || exit 1
echo "check-figure2: all $(all_bugs | grep -c .) planted bugs are caught"
