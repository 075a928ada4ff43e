#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# missing_verdicts.sh - the project's own checks must fail when their tools do nothing, or
# when there is nothing to check. It replaces the tools with stubs, so it needs none of them.
# shellcheck source-path=SCRIPTDIR source=../lib/e2e.bash
. "$(dirname "$0")/../lib/e2e.bash"

unset MAKEFLAGS MAKELEVEL
mkdir "$work/bin"

stub() { # program, its shell code
    printf '#!/bin/sh\n%s\n' "${2:-}" >"$work/bin/$1"
    chmod +x "$work/bin/$1"
}

# Runs a check with the stubs, and then removes them.
expect_failure() { # part of the output, command...
    exit_code=0
    output=$(PATH=$work/bin:$PATH B=$work "${@:2}" 2>&1 </dev/null) || exit_code=$?
    ((exit_code != 0)) || fail "${*:2} succeeds: $output"
    assert_matches "the output of ${*:2}" "$output" "*$1*"
    rm -f "$work"/bin/*
}

# ---- Mutation testing ----------------------------------------------------------

export COMPILE=true LINKER=true SIM_LIBRARIES='' TEST_LIBRARIES=''
mutants=(bash tests/check/mutants.sh)
for mode in kill search random explore; do
    stub killed "kill -KILL \$PPID"
    COMPILE=killed expect_failure '1 mutants, 1 survive*not checked: m11' "${mutants[@]}" "$mode" 11
done
stub xargs
expect_failure 'not checked: ' "${mutants[@]}" server
stub find
expect_failure 'found no mutant' "${mutants[@]}" server
expect_failure 'there is no mutant 999' "${mutants[@]}" kill 999 11

grep -v '^killed-by: ' tests/mutants/m11-*.mut >"$work/m11-untested.mut"
expect_failure 'has no killed-by line' "${mutants[@]}" --kill-one "$work/m11-untested.mut"

# This linker's simulator fails without a word.
stub linker "echo 'exit 1' >\"\$2\" && chmod +x \"\$2\""
LINKER=linker expect_failure 'reports no violation' "${mutants[@]}" --random-one tests/mutants/m11-*.mut

# ---- Linters -------------------------------------------------------------------

stub clang-format-14 'echo version 14.0'
expect_failure 'accepts even' sh tests/check/format.sh check kv/kv.h
stub clang-tidy-14
expect_failure 'does not enable' sh tests/check/lint.sh kv/apply.c
stub shellcheck
expect_failure 'does not report' sh tests/check/shellcheck.sh tests/check/lint.sh
stub eslint
stub pyflakes3 'echo undefined name'
expect_failure 'does not report' sh tests/check/script_lint.sh
stub eslint 'echo no-undef'
stub pyflakes3
expect_failure 'does not report' sh tests/check/script_lint.sh
stub eslint 'echo no-undef'
stub pyflakes3 'echo undefined name'
stub mypy
expect_failure 'mypy does not report' sh tests/check/script_lint.sh

stub grep
expect_failure 'do not see any #include' sh tests/check/layers.sh
stub awk
expect_failure 'measured no file' sh tests/check/layers.sh
stub nm 'echo U raft_panic'
stub objdump
expect_failure 'do not show' sh tests/check/purity.sh core.o
stub nm
stub objdump 'echo .text 0 raft_step'
expect_failure 'do not show' sh tests/check/purity.sh core.o

# ---- Documents -----------------------------------------------------------------

# An option counts only for the program that has it, and this simulator lists none.
stub raftsim
printf '    %s\n' 'raftd --lab --json data' '$ raftctl list --json --lab | jq --tab' 'raftsim --random' >"$work/page"
expect_failure 'raftd has no option --json*raftctl has no option --lab*raftsim has no option --random*: 3 things' \
    sh tests/check/docs.sh raftsim "$work/page"

# ---- Compilers and test runners --------------------------------------------------

make=(make -s B="$work" RAFT_DEPS=check)
expect_failure 'no no-such-cc' "${make[@]}" strict COMPILERS=no-such-cc
stub gcc
expect_failure 'apply.o' "${make[@]}" analyze ALL_OBJECTS="$work/analyze/kv/apply.o"
expect_failure 'has no harness' "${make[@]}" -n fuzz FUZZERS=

mkdir "$work/fuzz"
cp "$(type -P true)" "$work/fuzz/json"
expect_failure 'ended before its last input' "${make[@]}" -o "$work/fuzz/json" fuzz-json
expect_failure 'does not set FUZZ_RUNS_json' "${make[@]}" -o "$work/fuzz/json" fuzz-json FUZZ_RUNS_json=

expect_failure 'no test to run' bash tests/check/run_tests.sh --
stub python3
expect_failure 'printed no summary' bash tests/e2e/disk/matrix.sh
stub python3
expect_failure 'printed no summary' bash tests/e2e/disk/availability.sh
finish
