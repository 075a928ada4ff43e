#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# mutants.sh - checks that `robustness.sh linear` detects the bugs that the given mutant files
# plant in the server.
#   mutants.sh FILE...
# Environment, set by tests/make/servers.mk: B, COMPILE, LINKER, SERVER.
set -euo pipefail

# shellcheck source-path=SCRIPTDIR/../../check source=mutants_lib.sh
. tests/check/mutants_lib.sh
directory=$B/linear-mutants
survivors=0

# Some bugs show only if a fault hits within a few milliseconds. So inject only the two
# faults that expose them, and try several runs.
export FAULTS='transfer kill_all'
is_detected() {
    for _ in 1 2 3 4 5; do
        RAFTD=$directory/raftd tests/e2e/robustness/robustness.sh linear 60 \
            >"$directory/output" 2>&1 && continue
        grep -m 1 'VIOLATION (history)' "$directory/output" && return 0
        cat "$directory/output"
        return 1
    done
    echo "  NOT DETECTED"
    return 1
}

for mutant in "$@"; do
    rm -rf "$directory"
    mkdir -p "$directory"
    mutate "$mutant" >"$directory/mutant.c"
    # shellcheck disable=SC2086 # the variables must be split into words
    $COMPILE -c -o "$directory/mutant.o" "$directory/mutant.c"
    # shellcheck disable=SC2086
    $LINKER -o "$directory/raftd" "$directory/mutant.o" $SERVER
    echo "$(basename "$mutant" .mut): $(field "$mutant" says)"
    is_detected || survivors=$((survivors + 1))
done
[[ $survivors == 0 ]]
