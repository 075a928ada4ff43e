#!/bin/sh
# check_extend.sh - uses `make extend` as a student would: `make check-extend`.
# Environment: B, the build directory; CC; MAKE.
set -eu

work=$B/check-extend
lab="$work/Ann's lab 0"
extended=$lab/raft/paper/extended.c

fail() { # message
    echo "check-extend: $1"
    exit 1
}

# Runs make extend, and checks its result and that its output has each pattern.
extend() { # passes|fails pattern...
    result=passes
    "$MAKE" --no-print-directory -C "$lab" B=build OPTIMIZE=-O0 CFLAGS=-Werror \
        PAPER_SEEDS=3 extend >"$work/output" 2>&1 || result=fails
    [ "$result" = "$1" ] || fail "make extend $result: $(cat "$work/output")"
    shift
    for pattern in "$@"; do
        grep -q "$pattern" "$work/output" || fail "no line like $pattern in: $(cat "$work/output")"
    done
}

# Makes our solution, edited by a sed script, the student's file.
solve() { # script
    sed -e '/#include "sections.h"/d' -e "$1" raft/paper/sections.h raft/paper/section?.c \
        >"$extended"
    rm -rf "$lab/build/raft/paper/extended.o" "$lab/build/tests/paper" # timestamps can be coarse
}

rm -rf "$work"
sh cmd/raftlab/lab.sh 0 "$lab" >/dev/null
(. cmd/raftlab/handout/tree.sh && copy_tree "$work/copy") # as for the other labs and the bug hunt
! grep -rlE 'believes_leader_exists|apply_once\(' "$work" || fail "these files give away raft/paper/"
grep -q '^## Section 8' "$lab/docs/extend.md" || fail "the lab lacks its instructions"
find "$lab" -type f -exec chmod a-x {} +

extend fails '^Finish lab 0 first'
[ ! -e "$extended" ] || fail "an unfinished lab 0 was copied"

cp raft/figure2/figure2.c "$lab/raft/figure2"
rm -r "$lab/build/raft/figure2" "$lab/build/tests/figure2"
extend fails '^Created ' '^Given ' '^Expected: only commands' '^Seen: .* is 2, not 1'
cmp raft/figure2/figure2.c "$lab/raft/figure2/figure2.c"

solve 's/^    s->round++;/    if (s->commit_index == 0) { for (;;) {} }&/'
extend fails '^Section 7 passes' 'FAIL  cl5_' 'never ends'

solve ''
touch "$lab/raft/figure2/figure2.c" # a newer lab 0 must not replace the student's work
extend passes '^Section 8 passes'
! grep '^Note: ' "$work/output" || fail "our solution gets a note"

# This solution leaves out the optional steps.
cp tests/unit/paper/solutions/independent.c "$extended"
rm -rf "$lab/build/raft/paper/extended.o" "$lab/build/tests/paper"
extend passes '^Note: your non-voting members' '^Note: your servers ignore' 'whole paper'

# A random run may also reach its time limit without a loop. This stand-in does so at once.
printf '#!/bin/sh\nkill -XCPU $$\n' >"$lab/build/tests/paper/test_paper_random"
extend fails 'never ends: .*flood'

rm -rf "$work"
echo "check-extend: make extend leads from lab 0 to section 8"
