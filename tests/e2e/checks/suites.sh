#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# suites.sh - tests how the test programs are divided between `make test` and `make test-slow`.
# shellcheck source-path=SCRIPTDIR source=../lib/e2e.bash
. "$(dirname "$0")/../lib/e2e.bash"

programs_of() { # target
    MAKEFLAGS='' make -n -o test-programs RUN_TESTS=RUNNER "$1" |
        sed -n '/^RUNNER/,/ *-- /p' | tr ' \t' '\n' | grep / | sort
}

quick=$(programs_of test-suite)
assert_equal "each program is in exactly one suite" \
    "$({ echo "$quick" && programs_of test-slow; } | sort)" "$(programs_of run-tests)"
for module in tests/unit/*/; do
    assert_matches "make test covers $module" "$quick" "*/tests/${module#tests/unit/}test_*"
done
assert_matches "make test runs real servers" "$quick" '*/three_servers.sh*'
finish
