#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# matrix.sh - runs matrix.py, which damages the files of real clusters, after reserving
# ports and a work directory for it.
#   matrix.sh [REGEX]    runs the cases whose names match; all by default
# Environment: JOBS (how many cases run at once, default 3).
# shellcheck source-path=SCRIPTDIR source=../lib/e2e.bash
. "$(dirname "$0")/../lib/e2e.bash"

prepare_nodes $((3 * ${JOBS:-3}))
log=()
RAFTD=$RAFTD RECORDER=$(cd "$B" && pwd)/record_fsync.so \
    python3 -B "$(dirname "$0")/matrix.py" "$work" "${http[*]}" "${raft[*]}" "${1:-}" |
    tee "$work/results" || fail "some cases did not end as expected"
grep -q '; 0 unexpected$' "$work/results" || fail "matrix.py printed no summary"
