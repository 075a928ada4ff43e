#!/bin/sh
# SPDX-License-Identifier: MIT
#
# judge.sh RAFTSIM RAFT_TLA TLA2TOOLS SCENARIO... - TLA+ trace validation. Records each
# scenario with raftsim, and asks TLC whether the trace is a behaviour of raft.tla.
# Exits with 1 if TLC rejects a trace (other than those of disks that lose synced data) or
# accepts none, and with 2 if a file is missing or a tool fails.
set -eu
raftsim=$1 spec=$2 tools=$3
shift 3

give_up() {
    echo "tla: $1" >&2
    exit 2
}
[ -f "$spec" ] || give_up "RAFT_TLA='$spec' is not a file; docs/testing.md says where to get raft.tla"
[ -f "$tools" ] || give_up "TLA2TOOLS='$tools' is not a file; docs/testing.md says where to get tla2tools.jar"

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 2' INT TERM
cp "$(dirname "$0")"/RaftTrace.* "$work"
cp "$spec" "$work/raft.tla"
cp "$tools" "$work/tla2tools.jar"

explained=0 refused=0 lying=0 left_out=0
for story; do
    # If a scenario fails (exit status 1), raftsim still prints its trace up to the failure.
    code=0
    "$raftsim" --format tla "$story" >"$work/Seen.tla" 2>"$work/said" || code=$?
    if [ $code -gt 1 ]; then
        grep ": Raft's specification " "$work/said" || give_up "$(cat "$work/said")"
        left_out=$((left_out + 1))
        continue
    fi
    cat "$work/said"
    (cd "$work" && java -Xmx2g -Xss64m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC \
        -Djava.io.tmpdir=. -cp tla2tools.jar tlc2.TLC -workers 1 -noGenerateSpecTE \
        -config RaftTrace.cfg Seen.tla >said 2>&1) && code=0 || code=$?
    verdict=$(sed -n 's/^"\(.*\)"$/\1/p' "$work/said")
    case $code:$verdict:$story in
    0:ACCEPTED*/disk-lost-*.raft | 0:ACCEPTED*/*-damaged.raft) give_up "TLC accepted $story, but should reject it because a disk loses synced data" ;;
    0:ACCEPTED*) explained=$((explained + 1)) ;;
    *:REJECTED*/disk-lost-*.raft | *:REJECTED*/*-damaged.raft) lying=$((lying + 1)) ;;
    *:REJECTED*) refused=$((refused + 1)) ;;
    *) give_up "TLC gave no verdict for $story: $(grep -A8 -i -m1 error "$work/said" || tail "$work/said")" ;;
    esac
    printf '%s: %s\n' "$story" "$verdict"
done
echo "$explained accepted, $refused rejected, $lying rejected as expected (a disk loses synced data), $left_out skipped"
[ $refused -eq 0 ] && [ $explained -gt 0 ]
