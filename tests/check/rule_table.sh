#!/bin/sh
# rule_table.sh - prints how many tests of each section of the paper passed in a run of
# run_tests.sh, and how to debug each rule whose test failed.
#   rule_table.sh DIRECTORY      (which holds PROGRAM.output for each program)
# Environment: TABLE_SHOWN, to leave out the counts, because rule_tests.sh has shown its own.
set -eu

[ -e "$1/test_core_scripts.output" ] || exit 0 # the run was not about the rules
LC_ALL=C awk -f cmd/raftlab/rules.awk -f cmd/raftlab/names.awk -f tests/check/rule_summary.awk \
    -f tests/check/rule_table.awk raft/rules.h "$1"/*.output \
    tests/core/*.txt tests/core/*.c tests/unit/*/test_*.c
