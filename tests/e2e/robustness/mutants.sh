#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# mutants.sh - checks that `robustness.sh linear` detects the bugs that the given mutant files
# plant in the server.
#   mutants.sh FILE...
# Environment, set by tests/tests.mk: B, COMPILE, LINKER, SERVER.
set -euo pipefail

# shellcheck source-path=SCRIPTDIR/../../check source=mutants_lib.sh
. tests/check/mutants_lib.sh
directory=$B/linear-mutants
survivors=0

for mutant in "$@"; do
    rm -rf "$directory"
    mkdir -p "$directory"
    mutate "$mutant" >"$directory/mutant.c"
    # shellcheck disable=SC2086 # lists of words
    $COMPILE -c -o "$directory/mutant.o" "$directory/mutant.c"
    # shellcheck disable=SC2086
    $LINKER -o "$directory/raftd" "$directory/mutant.o" $SERVER
    echo "$(basename "$mutant" .mut): $(field "$mutant" says)"
    if RAFTD=$directory/raftd tests/e2e/robustness/robustness.sh linear 60 \
        >"$directory/output" 2>&1; then
        survivors=$((survivors + 1))
        echo "  NOT NOTICED"
    elif ! grep -m 1 'VIOLATION (history)' "$directory/output"; then
        survivors=$((survivors + 1))
        cat "$directory/output"
    fi
done
[[ $survivors == 0 ]]
