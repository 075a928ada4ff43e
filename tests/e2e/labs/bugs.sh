#!/bin/sh
# bugs.sh - tests the bug hunt (cmd/raftlab/handout/bug.sh), an exercise in which a student must
# find a planted bug. For each bug number N, it plants the bug, checks that it is
# reported, restores the correct file, and checks that the fix is accepted.
#   bugs.sh N...
# Environment: B, MAKE. It works in $B/check-bugs, to leave the user's own bug hunt alone.
set -eu

export B="${B:-build}/check-bugs"
# shellcheck source=tests/check/mutants_lib.sh
. tests/check/mutants_lib.sh
mkdir -p "$B"

hunt() {
    sh cmd/raftlab/handout/bug.sh "$@" >"$B/output" 2>&1
}

fail() { # number message
    echo "bugs: $1: $2; bug.sh printed:" >&2
    sed 's/^/  | /' "$B/output" >&2
    exit 1
}

expect() { # number text
    grep -qF -e "$2" "$B/output" || fail "$1" "the output lacks \"$2\""
}

for number in "$@"; do
    mutant=$(mutant_named "$number") || fail "$number" "no such bug"
    file=$(field "$mutant" file)
    rm -f "$B/bugs-fixed"

    hunt build "$number" || fail "$number" "the hunt cannot be started"
    expect "$number" "somewhere in $B/bug/"
    ! hunt check || fail "$number" "the check passes although the bug is still there"
    expect "$number" "still breaks at "
    broken=$(sed -n 's/^still breaks at //p' "$B/output")

    cp "$file" "$B/bug/$file"
    hunt check || fail "$number" "the check fails with the correct $file"
    expect "$number" "fixed. "
    grep -qx "$(number_of "$mutant")" "$B/bugs-fixed" ||
        fail "$number" "the fix is not recorded"

    hunt answer || fail "$number" "the answer cannot be shown"
    expect "$number" "wrong  $(field "$mutant" replace |
        grep -vxF -e "$(field "$mutant" find)" | head -n 1)"
    echo "  $(number_of "$mutant")  $broken"
done

# Asking for a bug from section 9 of the paper, which has none, must fail even in a new
# build directory.
rm -rf "$B/new"
! env B="$B/new" sh cmd/raftlab/handout/bug.sh build '' 9 >"$B/output" 2>&1 ||
    fail 9 "a section without bugs is accepted"
sed -n 1p "$B/output" | grep -q '^There is no bug of section 9 ' ||
    fail 9 "the error does not name the section"

# Given only a section of the paper, the hunt picks its first bug that is not yet fixed.
printf 'm06\nm07\n' >"$B/bugs-fixed"
hunt build '' 5.4 || fail 5.4 "the hunt cannot be started"
expect 5.4 "Bug 11: "
ours=$B/bug/raft/commit.c

# `make page` must notice that its compiled core lacks an edit, here the planted bug.
make_page() { ${MAKE:-make} -s -C "$B/bug" B=build page >"$B/output" 2>&1 || fail 11 "no page"; }
make_page
expect 11 "make page-core"

# A tree in which the bug's line has been edited can plant no bug.
mkdir -p "$B/edited-tree"
tar -cf - cmd/raftlab tests/check tests/mutants raft | tar -xf - -C "$B/edited-tree"
cp "$ours" "$B/edited-tree/raft"
! (cd "$B/edited-tree" && B=build sh cmd/raftlab/handout/bug.sh build 11) >"$B/output" 2>&1 ||
    fail 11 "the bug is planted in an edited line"
expect 11 "git stash"

edit() { # replaces the rest of the commit condition, after "log, n)"
    sed "s/log, n) [<=>]*.*/log, n) $1/" "$ours" >"$B/edited"
    cp "$B/edited" "$ours"
}

# This wrong fix breaks only from log index 60 on, which only the randomized runs reach.
edit '== r->current_term \&\& n < 60)) {'
! hunt check || fail 11 "the check passes although nothing is committed from index 60 on"
expect 11 "still breaks at seed "

cp raft/commit.c "$ours"
make_page
! grep -q page-core "$B/output" || fail 11 "make page sees an edit in the original sources"

# A correct fix is accepted even if it differs from the original code.
edit '>= r->current_term)) {'
hunt check || fail 11 "an equivalent fix is rejected"

# A spare copy is named, and never run. The later checks show that removing it is enough.
for copy in commit.bak.c 'commit copy.c'; do
    sleep 1 # make 3.81 compares whole seconds
    cp "$ours" "$B/bug/raft/$copy"
    ! hunt check || fail 11 "the check passes beside $copy"
    expect 11 "raft/$copy"
    rm "$B/bug/raft/$copy"
done

# A new bug elsewhere is reported. Code that does not compile gets the compiler's error.
mutate "$(mutant_named 50)" >"$B/bug/$(field "$(mutant_named 50)" file)"
! hunt check || fail 11 "the check passes although bug 50 was added"
expect 50 "still breaks at "
echo 'int x = ;' >>"$ours"
! hunt check || fail 11 "the check passes although the code does not compile"
expect 11 "error: "
! grep -q "still breaks" "$B/output" ||
    fail 11 "scenarios are run although the code does not compile"

# The student's edits survive both an invalid bug number and the start of the next hunt.
! hunt build 999 || fail 999 "an unknown bug number is accepted"
grep -q '^int x = ;' "$ours" || fail 999 "an unknown bug number discards the student's edits"
hunt build 11 || fail 11 "the hunt cannot be restarted"
kept=$(sed -n 's/^Your earlier edits were saved in \(.*\)\.$/\1/p' "$B/output")
grep -q '^int x = ;' "$kept/raft/commit.c" ||
    fail 11 "restarting the hunt loses the student's edits"

# A fix that is moved into place keeps its old time. It must still be compiled, and saved.
move_in() { # comment
    echo "/* $1 */" | cat raft/commit.c - >"$B/edited"
    touch -t 200001010000 "$B/edited"
    mv "$B/edited" "$ours"
}
sleep 1 # make 3.81 compares whole seconds
move_in checked
hunt check || fail 11 "a fix that was moved into place is rejected"
move_in saved
hunt build 11 || fail 11 "the hunt cannot be restarted"
kept=$(sed -n 's/^Your earlier edits were saved in \(.*\)\.$/\1/p' "$B/output")
grep -qF '/* saved */' "$kept/raft/commit.c" || fail 11 "a file that was moved into place is lost"
[ "$(find "$kept" -type f | wc -l)" -eq 1 ] || fail 11 "unedited files are saved too"
echo "bugs: all $# bugs were reported, fixed and explained"
