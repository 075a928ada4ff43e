#!/usr/bin/env bash
# submissions.sh - checks which files the grader takes from a submission for lab 5, and
# when it refuses to choose. Nothing is compiled: each file holds its own path, and
# the outline of one of the lab's functions.
# shellcheck source-path=SCRIPTDIR source=../lib/e2e.bash
. "$(dirname "$0")/../lib/e2e.bash"
# shellcheck source=../../../cmd/raftlab/class/submission.bash
. cmd/raftlab/class/submission.bash

work=$(cd "$work" && pwd) # take_files changes the directory
number=5 project=$PWD lab=$work/lab ours='begin() finish() ' student=$work/student
files='raft/membership.c raft/membership_change.c'
stub='Yours to write'
mkdir -p "$lab/raft"
for file in $files raft/internal.h; do echo "$stub" >"$lab/$file"; done
index_handout

hand_in() { # path[=text]...
    local file
    rm -rf "$student" "$work/taken"
    mkdir "$student"
    for file in "$@"; do
        mkdir -p "$(dirname "$student/${file%%=*}")"
        printf '%b\n' "${file#*=}" >"$student/${file%%=*}"
        [[ $file == *=* ]] || printf 'void\nfinish (int a)\n{\n}\n' >>"$student/$file"
    done
}

takes() { # text [file]
    take_files "$student" "$work/taken" >"$work/notes" || fail "$1 is refused: $(<"$work/notes")"
    assert_equal "the graded file" "$(head -n 1 "$work/taken/${2:-raft/membership.c}")" "$1"
}

refuses() { # reason
    ! take_files "$student" "$work/taken" >"$work/notes" || fail "no refusal with: $1"
    [[ $(tail -n 1 "$work/notes") == *"$1"* ]] || fail "expected $1, but got $(<"$work/notes")"
}

handout=('a/lab.txt=lab 5\r' "a/raft/membership.c=$stub" "a/raft/membership_change.c=$stub"
    a/raft/log.c a/cmd/raftlab/given/headers.tar a/tests/former_membership_test.c)

# ---- Names ------------------------------------------------------------------

for name in SRC/MEMBERSHIP.C 'membership (1).c' membership.c.txt doe_LATE_12_34_membership-1.c \
    'Lab 5_doe_attempt_2026-10-01-10-00-00_membership.c'; do
    hand_in "$name" doe_12_35_membership_change.c
    takes "$name"
    takes doe_12_35_membership_change.c raft/membership_change.c
done
for name in 'Lab 5 Membership_doe_quorum.c' 'quorum - Lab 5 Membership changes.c'; do
    hand_in "$name" membership.c
    files="$files raft/quorum.c" takes "$name" raft/quorum.c
done
for name in 'membership_change - lab5 membership.c' lab5_membership_change.c membership_change_quorum.c \
    'lab5_membership_change - Lab 5 Membership.c'; do
    hand_in "$name" membership.c
    files="$files raft/quorum.c" takes "$name" raft/membership_change.c
done
hand_in membership.c {.history,__MACOSX,a/build}/membership.c $'two\nlines/membership.c'
takes membership.c
for name in test_my_membership.c membership_tests.c; do
    hand_in membership.c membership_change.c "$name"
    takes membership.c
    hand_in "${handout[@]}" "a/$name"
    refuses "may be in ./a/$name"
done

# ---- Functions that other files must be able to call ------------------------

for words in static 'static inline' 'inline static'; do
    hand_in "membership.c=$words void finish(void)"
    takes 'void finish(void)'
done

# ---- Several versions -------------------------------------------------------

for other in membership-1.c backup/membership.c raft/membership.c; do
    hand_in final/membership.c "$other"
    refuses 'could be membership.c'
done
hand_in membership.c 'membership-driver.c=void finish(void); int main(void) { if (begin(1)) { } }'
takes membership.c
hand_in membership.c 'membership-driver.c=/* Inputs for finish(). */\nstatic int terms[] = {1};'
takes membership.c
hand_in membership.c 'membership-driver.c=// void finish(void) {}\n/** void begin(void)\n{} **/'
takes membership.c
hand_in membership.c 'membership-2.c=/* http://x */ void finish(int a /* (b) */) // ends (Fig 2)\n{\n}'
refuses 'could be membership.c'
hand_in membership.c=same 'copy/membership.c=same\r'
takes same
hand_in "${handout[@]}" a/raft/membership.c a/backup/membership.c
takes a/raft/membership.c
hand_in "${handout[@]}" a/raft/membership.c final/membership.c
refuses 'could be membership.c'
hand_in "${handout[@]}" a/yours/membership.c
takes a/yours/membership.c
hand_in "${handout[@]}" "a/raft/membership.c=half of it is $stub" a/membership_final.c
refuses 'could be membership.c'
hand_in "${handout[@]}" a/raft/membership.c 'b/lab.txt=lab 5' "b/raft/membership.c=was $stub"
refuses 'could be membership.c'
hand_in "${handout[@]}" membership.c
refuses 'could be membership.c'

# ---- Other labs, and forks of the project -----------------------------------

for marker in 'lab.txt=lab 1' docs/teaching.md tests/mutants/m01.mut; do
    hand_in "$marker" raft/membership.c
    refuses 'do not count'
    hand_in "$marker" raft/membership.c "${handout[@]}"
    takes "$stub"
done

merged=('b/lab.txt=lab 7\r\njoined 7|4|5\r' b/raft/membership.c)
hand_in "${merged[@]}" 'c/lab.txt=lab 6\njoined 6|4' c/raft/membership.c
takes b/raft/membership.c
hand_in "${merged[@]}" "${handout[@]}" a/raft/membership.c
takes a/raft/membership.c
hand_in "${merged[@]}" membership.c
refuses 'could be membership.c'

# ---- Work that the grader cannot read ---------------------------------------

hand_in
refuses 'none of the files'
hand_in mine.zip
refuses 'unpack or rename ./mine.zip'
hand_in membership.c membership_change.c=
refuses './membership_change.c is empty'
hand_in membership.c change.c
refuses 'may be in ./change.c'
hand_in "${handout[@]}" mine.tar.gz
refuses 'may be in ./mine.tar.gz'
hand_in "${handout[@]}" lab0.c # the project has a file of this name
refuses 'may be in ./lab0.c'
hand_in membership.c 'log.c=a supplied file'
takes membership.c
hand_in "${handout[@]}" a/raft/membership.c lab5.tar.gz a/scratch.c
takes a/raft/membership.c

# ---- The student's headers --------------------------------------------------

# A folder of an earlier release has other headers, which its student has not changed.
hand_in "${handout[@]}" 'a/raft/internal.h=as it was then'
tar -cf "$student/a/cmd/raftlab/given/headers.tar" -C "$student/a" raft/internal.h
takes "$stub"
! grep differs "$work/notes" || fail "an unchanged header gets a note"
echo mine >>"$student/a/raft/internal.h"
takes "$stub"
grep -q 'internal.h differs' "$work/notes" || fail "a changed header gets no note"

hand_in 'membership.c=#include "My Debug.h"' 'doe_12_36_My Debug-1.h=mine'
takes mine 'raft/my debug.h'
hand_in 'membership.c=#include "util/a.h"' 'util/a.h=#include "util/b.h"' \
    'util/b.h=cycle\n#include "util/a.h"'
takes cycle util/b.h
hand_in 'membership.c=#include "debug.h"' {old,new}/debug.h
refuses 'could be debug.h'
hand_in 'membership.c=mine\n#include "internal.h"\n#include "../up.h"' internal.h up.h
takes mine
assert_equal "headers that were taken" "$(find "$work"/{taken,*.h} -name '*.h' 2>/dev/null)" ''

echo "submissions: the grader takes the student's files, or says why it cannot"
